apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: with-parent-r
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [pods, pods/ephemeralcontainers, pods/status]
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-node-lease, kube-public, kube-system, kyverno]
  matchConditions:
  - name: user-not-excluded
    expression: '!("system:nodes" in request.userInfo.?groups.orValue([]))'
  variables:
  - name: newAndOld
    expression: "[object, oldObject].filter(item, item != null)"
  - name: compliant
    expression: variables.newAndOld.map(resource, resource.metadata.?labels.?team.orValue("") != "")
  - name: isExistingViolation
    expression: request.operation == "UPDATE" && !variables.compliant[1]
  validations:
  - expression: variables.compliant[0] || variables.isExistingViolation
    message: rule r failed
