# One policy and one binding for all clusters. The limit comes from params.yaml.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: max-replicas}
spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, deployments/scale]}
  matchConditions:
  # An update that leaves the replicas alone passes, so that an older violator can still be changed and deleted.
  - name: replicas-are-new-or-changed
    expression: oldObject == null || object.spec.?replicas != oldObject.spec.?replicas
  validations:
  - expression: object.spec.?replicas.orValue(0) <= int(params.data.max)
    messageExpression: "'a Deployment may have at most ' + params.data.max + ' replicas here'"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: max-replicas}
spec:
  policyName: max-replicas
  validationActions: [Deny]
  paramRef: {name: max-replicas, namespace: kube-system, parameterNotFoundAction: Deny}
