apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: protect-crds
  annotations:
    postern/category: Protection
    postern/severity: high
    postern/controls: "nist-800-53: CM-5"
    postern/standards: SOC 2 A1.2, CC8.1
    postern/kubernetes: "1.30"
    postern/denied: kubectl delete crd certificates.cert-manager.io
    postern/instead: kubectl label crd certificates.cert-manager.io deletion-protection=false, then delete
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["apiextensions.k8s.io"]
      apiVersions: ["v1"]
      operations: ["DELETE"]
      resources: ["customresourcedefinitions"]
  validations:
  - expression: oldObject.metadata.?labels['deletion-protection'].orValue('') == 'false'
    messageExpression: >-
      'CustomResourceDefinition ' + oldObject.metadata.name +
      ': all its objects would be deleted too, set the label deletion-protection: false first' +
      '. Do that only if you mean to lose the data: a deploy tool also deletes what was renamed or moved'
    message: all objects of the definition would be deleted too
    reason: Forbidden
