apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pod-exec
  annotations:
    postern/category: Access
    postern/severity: high
    postern/controls: "nist-800-53: AC-17"
    postern/standards: SOC 2 CC6.3; MITRE T1609
    postern/kubernetes: "1.30"
    postern/denied: kubectl exec by anybody
    postern/instead: kubectl logs, or a member of the listed groups
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    # A connection has no fields to look at; only who asks counts.
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CONNECT"]
      resources: ["pods/exec", "pods/attach"]
    # `kubectl debug` runs a command too.
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["pods/ephemeralcontainers"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: groups
    expression: params.?data.?groups.orValue('').split('\n')
  validations:
  - expression: request.userInfo.?groups.orValue([]).exists(group, group in variables.groups)
    messageExpression: >-
      'Pod ' + request.name + ': you may not run commands in it, use `kubectl logs`, or ask a member of ' +
      'one of the groups ' + variables.groups.filter(group, group != '').join(', ')
    message: only listed groups may run commands in Pods
    reason: Forbidden
