apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: bare-pods
  annotations:
    postern/category: Reliability
    postern/severity: low
    postern/controls: "nist-800-53: CP-10"
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.30"
    postern/denied: "a Pod without an owner"
    postern/instead: "a Deployment"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  validations:
  # Velero restores a Pod without its owner, and writes the files of its volumes through it. Its controller adopts it later.
  - expression: >-
      size(object.metadata.?ownerReferences.orValue([])) > 0 || object.spec.restartPolicy != 'Always' ||
      'velero.io/restore-name' in object.metadata.?labels.orValue({})
    messageExpression: >-
      'Pod ' + object.metadata.name + ': it has no owner, so nothing replaces it, write a Deployment, or ' +
      'restartPolicy Never for a task'
    message: a Pod that keeps running must have an owner
    reason: Forbidden
