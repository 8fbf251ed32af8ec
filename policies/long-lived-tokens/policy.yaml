apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: long-lived-tokens
  annotations:
    postern/category: Identity
    postern/severity: high
    postern/controls: "nsa-cisa: tokens; nist-800-53: IA-5"
    postern/standards: SOC 2 CC6.1
    postern/kubernetes: "1.30"
    postern/denied: "type: kubernetes.io/service-account-token"
    postern/instead: kubectl create token <account>
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["secrets", "serviceaccounts/token"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # With live facts, the function reads the cluster with a token of this account.
  - name: is-not-for-postern
    expression: request.namespace != 'postern' || request.?name.orValue('') != 'postern-facts'
  # The token of a projected volume ends with its Pod.
  - name: is-not-bound-to-a-pod
    expression: object.kind == 'Secret' || dyn(object).?spec.?boundObjectRef.?kind.orValue('') != 'Pod'
  validations:
  - expression: "object.kind != 'Secret' || dyn(object).?type.orValue('') != 'kubernetes.io/service-account-token' // check: secrets"
    messageExpression: >-
      'Secret ' + object.metadata.name + ': its type is kubernetes.io/service-account-token, ' +
      'use `kubectl create token` or a projected volume, whose tokens expire'
    message: tokens of service accounts must expire
    reason: Forbidden
  # 604800 seconds are seven days.
  - expression: "object.kind == 'Secret' || dyn(object).?spec.?expirationSeconds.orValue(0) <= 604800 // check: duration"
    messageExpression: "'ServiceAccount ' + request.name + ': the token would hold for more than 7 days, write a --duration of at most 168h'"
    message: tokens of service accounts must expire soon
    reason: Forbidden
