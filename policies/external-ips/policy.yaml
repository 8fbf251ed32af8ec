apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: external-ips
  annotations:
    postern/category: Network
    postern/severity: high
    postern/controls: "nsa-cisa: network-separation; nist-800-53: AC-4, SC-7"
    postern/standards: CVE-2020-8554
    postern/kubernetes: "1.30"
    postern/denied: "externalIPs: [203.0.113.7]"
    postern/instead: an Ingress for the Service
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["services"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: allowed
    expression: params.?data.?addresses.orValue('').split('\n')
  - name: violations
    # An address that the Service had before may stay.
    expression: >-
      object.spec.?externalIPs.orValue([])
      .filter(ip, !(ip in variables.allowed) && !(ip in oldObject.?spec.?externalIPs.orValue([])))
      .map(ip, 'Service ' + object.metadata.name + ': externalIPs has ' + ip + ', remove it and use an Ingress')
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: Services must not claim external IP addresses
    reason: Forbidden
