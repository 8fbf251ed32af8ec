apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gateway-allowed-routes
  annotations:
    postern/category: Gateway API
    postern/severity: high
    postern/controls: "nsa-cisa: network-separation; nist-800-53: AC-4, SC-7"
    postern/standards: SOC 2 CC6.6
    postern/kubernetes: "1.30"
    postern/denied: "allowedRoutes: {namespaces: {from: All}}"
    postern/instead: "allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {edge: allowed}}}}"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["gateway.networking.k8s.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["gateways", "listenersets"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: takeAll
    # The `matchExpressions` that every namespace fits. Each has the label with its name.
    expression: "[[], [{'key': 'kubernetes.io/metadata.name', 'operator': 'Exists'}]]"
  - name: open
    # The new and changed listeners that take all routes.
    expression: >-
      object.?spec.?listeners.orValue([]).map(l,
        (l.?allowedRoutes.?namespaces.?from.orValue('Same') == 'All' ||
          (l.?allowedRoutes.?namespaces.?from.orValue('Same') == 'Selector' &&
          size(l.allowedRoutes.namespaces.?selector.?matchLabels.orValue({})) == 0 &&
          l.allowedRoutes.namespaces.?selector.?matchExpressions.orValue([]) in variables.takeAll)) &&
        (oldObject == null || !(l in oldObject.?spec.?listeners.orValue([]))),
        'listener ' + l.name + ': allowedRoutes takes all namespaces, write from Same, or a Selector with labels')
  - name: sets
    expression: object.?spec.?allowedListeners.?namespaces.orValue({})
  - name: takesAllSets
    expression: >-
      variables.sets.?from.orValue('None') == 'All' || (variables.sets.?from.orValue('None') == 'Selector' &&
        size(variables.sets.?selector.?matchLabels.orValue({})) == 0 &&
        variables.sets.?selector.?matchExpressions.orValue([]) in variables.takeAll)
  validations:
  - expression: "size(variables.open) == 0 // check: routes"
    messageExpression: variables.open.join('; ')
    message: listeners must not take the routes of all namespaces
    reason: Forbidden
  - expression: |-
      // check: listener-sets
      !variables.takesAllSets || (oldObject != null && object.spec.?allowedListeners == oldObject.?spec.?allowedListeners)
    message: allowedListeners takes all namespaces, write from Same, or a Selector with labels
    reason: Forbidden
