apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: owner-labels
  annotations:
    postern/category: Labels
    postern/severity: medium
    postern/controls: "nist-800-53: CM-5"
    postern/standards: SOC 2 CC6.3, CC8.1
    postern/kubernetes: "1.30"
    postern/denied: "team: shop changed to team: blog"
    postern/instead: the team that it had
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      # Their subresources can change labels too.
      resources: ["namespaces", "namespaces/status", "namespaces/finalize", "services"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["cronjobs"]
  matchConditions:
  - name: user-may-not-change-owners
    expression: >-
      !request.userInfo.?groups.orValue([]).exists(group, group in params.?data.?groups.orValue('').split('\n'))
  variables:
  - name: before
    expression: oldObject.metadata.?labels.orValue({})
  - name: now
    expression: object.metadata.?labels.orValue({})
  - name: violations
    expression: >-
      params.data.labels.split('\n').filter(l, l in variables.before &&
        variables.now[?l].orValue('') != variables.before[l])
      .map(l, object.kind + ' ' + object.metadata.name + ': the label ' + l + ' cannot change, write ' +
        variables.before[l] + ' again')
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: labels of owners cannot change
    reason: Forbidden
