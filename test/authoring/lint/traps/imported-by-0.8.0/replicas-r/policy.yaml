apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: replicas-r
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [apps]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [deployments, deployments/scale]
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
    expression: |-
      variables.newAndOld.map(resource,
        has(resource.spec) &&
        (
          !has(resource.spec.replicas) ||
          (
            type(resource.spec.replicas) == list
              ? resource.spec.replicas.all(replica,
                isQuantity(string(replica)) && quantity(string(replica)).compareTo(quantity("2")) < 0
              )
              : isQuantity(string(resource.spec.replicas)) &&
              quantity(string(resource.spec.replicas)).compareTo(quantity("2")) < 0
          )
        )
      )
  - name: isExistingViolation
    expression: request.operation == "UPDATE" && !variables.compliant[1]
  validations:
  - expression: variables.compliant[0] || variables.isExistingViolation
    message: rule r failed
