apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: protect-namespaces
  annotations:
    postern/category: Protection
    postern/severity: high
    postern/controls: "nist-800-53: CM-5"
    postern/standards: SOC 2 A1.2, CC8.1
    postern/kubernetes: "1.30"
    postern/denied: kubectl delete namespace shop
    postern/instead: kubectl label namespace shop deletion-protection-, then delete
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["DELETE"]
      resources: ["namespaces"]
  validations:
  - expression: oldObject.metadata.?labels['deletion-protection'].orValue('') != 'true'
    messageExpression: >-
      oldObject.kind + ' ' + oldObject.metadata.name +
      ': it has the label deletion-protection: true, remove the label first' +
      '. Do that only if you mean to lose the data: a deploy tool also deletes what was renamed or moved'
    message: it is protected from deletion
    reason: Forbidden
