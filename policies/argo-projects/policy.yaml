apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: argo-projects
  annotations:
    postern/category: Add-ons
    postern/severity: high
    postern/standards: Argo CD's guide to projects
    postern/kubernetes: "1.30"
    postern/denied: "project: default"
    postern/instead: "project: shop"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["argoproj.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["applications", "applicationsets"]
  variables:
  - name: isSet
    expression: request.resource.resource == 'applicationsets'
  - name: written
    expression: >-
      variables.isSet ? object.?spec.?template.?spec.?project.orValue('') : object.?spec.?project.orValue('')
  - name: writtenBefore
    expression: >-
      variables.isSet ? oldObject.?spec.?template.?spec.?project.orValue('') : oldObject.?spec.?project.orValue('')
  # For Argo CD, no project means the project default, and its controller writes that name into such an Application.
  - name: project
    expression: "variables.written == null || variables.written == '' ? 'default' : variables.written"
  - name: before
    expression: "variables.writtenBefore == '' ? 'default' : variables.writtenBefore"
  validations:
  # An Application has no subresource for its status, so each write of the status is an update that must pass.
  - expression: |-
      // check: project
      oldObject != null && variables.project == variables.before ||
      !(variables.project in params.?data.?projects.orValue('').split('\n'))
    messageExpression: "'the project ' + variables.project + ' is reserved, write the project of your team'"
    message: this project is reserved
    reason: Forbidden
