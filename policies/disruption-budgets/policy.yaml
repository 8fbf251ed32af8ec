apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: disruption-budgets
  annotations:
    postern/category: Reliability
    postern/severity: medium
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.30"
    postern/denied: "maxUnavailable: 0"
    postern/instead: "maxUnavailable: 1"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["policy"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["poddisruptionbudgets"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  - name: budget-is-new-or-changed
    expression: >-
      oldObject == null ||
      ['maxUnavailable', 'minAvailable'].exists(field, object.spec[?field] != oldObject.spec[?field])
  variables:
  - name: violations
    expression: >-
      ((string(object.spec.?maxUnavailable.orValue(dyn(''))).matches('^0+%?$') ? ['maxUnavailable'] : []) +
      (string(object.spec.?minAvailable.orValue(dyn(''))).matches('^0*100%$') ? ['minAvailable'] : []))
      .map(field, 'PodDisruptionBudget ' + object.metadata.name + ': ' + field + ' is ' + string(object.spec[field]) +
        ', so no node can be drained, write maxUnavailable 1')
  validations:
  - expression: "size(variables.violations) == 0 // check: no-eviction"
    messageExpression: variables.violations.join('; ')
    message: a PodDisruptionBudget must let at least one Pod go
    reason: Forbidden
  - expression: "has(object.spec.minAvailable) || has(object.spec.maxUnavailable) // check: empty-budget"
    messageExpression: >-
      'PodDisruptionBudget ' + object.metadata.name +
      ': it has neither minAvailable nor maxUnavailable, so no node can be drained, write maxUnavailable 1'
    message: a PodDisruptionBudget must say how many Pods may go
    reason: Forbidden
