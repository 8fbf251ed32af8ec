apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: team-team
  annotations:
    postern/original-engine: Kyverno
    postern/original-kind: ClusterPolicy
    postern/original-name: team
    postern/original-rule: team
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [CREATE]
      resources: [configmaps]
  matchConditions:
  - name: except-from-team
    expression: |-
      // PolicyException: names: agent
      object.metadata.name != "agent"
  - name: user-not-excluded
    expression: '!("ops" in request.userInfo.?groups.orValue([]))'
  validations:
  - expression: object.metadata.?labels.?team.orValue("") != ""
    message: name the team
    reason: Forbidden
