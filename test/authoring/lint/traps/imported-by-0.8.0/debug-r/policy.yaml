apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: debug-r
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE, DELETE]
      resources: [pods/ephemeralcontainers]
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-node-lease, kube-public, kube-system, kyverno]
  matchConditions:
  - name: user-not-excluded
    expression: '!("system:nodes" in request.userInfo.?groups.orValue([]))'
  validations:
  - expression: request.operation == "UPDATE"
    message: rule r failed
