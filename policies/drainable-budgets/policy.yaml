apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: drainable-budgets
  annotations:
    postern/category: Reliability
    postern/severity: medium
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.36"
    postern/denied: "minAvailable: 2 for a Deployment with 2 replicas"
    postern/instead: "maxUnavailable: 1"
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: ["policy"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["poddisruptionbudgets"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "deployments/scale", "statefulsets", "statefulsets/scale"]
    - apiGroups: ["autoscaling"]
      apiVersions: ["v1", "v2"]
      operations: ["CREATE", "UPDATE"]
      resources: ["horizontalpodautoscalers"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  - name: is-new-or-may-be-worse
    expression: >-
      oldObject == null || request.resource.group == 'autoscaling' ||
      (request.resource.group == 'policy' ? dyn(object).spec != dyn(oldObject).spec :
        dyn(object).spec.?replicas.orValue(0) < dyn(oldObject).spec.?replicas.orValue(0))
  variables:
  - name: isLeftOpen
    # A release that leaves `replicas` to an autoscaler creates that last, and the API server fills in 1 until then. Server-side
    # apply and kubectl record whether the manifest had the field. Helm 3 does not, so its single replicas pass.
    expression: >-
      oldObject == null && dyn(object).spec.replicas == 1 &&
      !(object.metadata.?managedFields.orValue([]).exists(m, m.?operation.orValue('') == 'Apply') ?
        object.metadata.managedFields.exists(m, dyn(m).?fieldsV1[?'f:spec'][?'f:replicas'].hasValue()) :
        !object.metadata.?annotations.orValue({}).exists(key, key == 'meta.helm.sh/release-name') &&
        object.metadata.?annotations[?'kubectl.kubernetes.io/last-applied-configuration'].orValue('"replicas":')
          .contains('"replicas":'))
  - name: stored
    expression: >-
      resource.List('apps/v1', 'deployments', request.namespace).items +
      resource.List('apps/v1', 'statefulsets', request.namespace).items
  - name: target
    # The workload that the request is about, as `deployments/web`. That of a budget matches none.
    expression: >-
      request.resource.group == 'autoscaling' ?
        dyn(object).spec.scaleTargetRef.kind.lowerAscii() + 's/' + dyn(object).spec.scaleTargetRef.name :
        request.resource.resource + '/' + request.name
  - name: own
    # That workload as it is stored, in a list. A Scale and an autoscaler have no Pod template.
    expression: variables.stored.filter(w, w.kind.lowerAscii() + 's/' + w.metadata.name == variables.target)
  - name: storedBudgets
    expression: resource.List('policy/v1', 'poddisruptionbudgets', request.namespace).items
  - name: selecting
    # The budgets of that workload, or the budget of the request.
    expression: >-
      request.resource.group == 'policy' ? [dyn(object)] : variables.storedBudgets.filter(b,
        (request.kind.group == 'autoscaling' ? variables.own : [dyn(object)])
        .exists(w, resource.Selects(b.spec.?selector.orValue(null), w.spec.template.metadata.?labels.orValue({}))))
  - name: autoscalers
    # As they are after the request.
    expression: >-
      resource.List('autoscaling/v2', 'horizontalpodautoscalers', request.namespace).items
      .filter(a, request.resource.group != 'autoscaling' || a.metadata.name != request.name) +
      (request.resource.group == 'autoscaling' ? [dyn(object)] : [])
  - name: lowest
    # For each autoscaled workload, as `deployments/web`, the number of Pods that its autoscaler keeps.
    expression: >-
      variables.autoscalers.map(a, {'workload': dyn(a.spec.scaleTargetRef.kind.lowerAscii() + 's/' + a.spec.scaleTargetRef.name),
        'pods': dyn(a.spec.?minReplicas.orValue(1))})
  - name: budgets
    # An autoscaled workload may always shrink: if that were denied, it would stay at its peak. So its autoscaler is checked
    # instead, when that is new or gets a lower minimum.
    expression: >-
      (request.resource.group == 'apps' &&
        (variables.isLeftOpen || oldObject != null && variables.lowest.exists(a, a.workload == variables.target))) ||
      (request.resource.group == 'autoscaling' && oldObject != null &&
        dyn(object).spec.?minReplicas.orValue(1) >= dyn(oldObject).spec.?minReplicas.orValue(1)) ? [] :
        variables.selecting.filter(b, has(b.spec.minAvailable))
  - name: others
    expression: >-
      request.resource.group != 'apps' ? variables.stored :
        variables.stored.filter(w, w.kind.lowerAscii() + 's/' + w.metadata.name != variables.target)
  - name: counts
    # For each budget, its workloads after the request.
    expression: >-
      variables.budgets.map(b, (request.resource.group != 'apps' ? [] :
          [{'workload': dyn(variables.target), 'pods': dyn(dyn(object).spec.?replicas.orValue(0))}]) +
        variables.others.map(w, resource.Selects(b.spec.?selector.orValue(null), w.spec.template.metadata.?labels.orValue({})),
          {'workload': dyn(w.kind.lowerAscii() + 's/' + w.metadata.name), 'pods': dyn(w.spec.replicas)}))
  - name: pods
    # For each budget, the lowest number of its Pods. An autoscaler leaves a workload without replicas alone.
    expression: >-
      variables.counts.map(workloads, workloads.map(w, w.pods == 0 ? 0 :
        variables.lowest.map(a, a.workload == w.workload, int(a.pods))[?0].orValue(int(w.pods))).sum())
  - name: overlapping
    # The names of the budgets that the request gives to one workload. Kubernetes evicts no Pod that has two.
    expression: >-
      request.resource.group != 'policy' ? (oldObject == null ? variables.selecting.map(b, string(b.metadata.name)) : []) :
        oldObject != null && dyn(object).spec.?selector == dyn(oldObject).spec.?selector ? [] :
          [request.name] + variables.storedBudgets.map(b, b.metadata.name != request.name && variables.stored.exists(w,
            resource.Selects(dyn(object).spec.?selector.orValue(null), w.spec.template.metadata.?labels.orValue({})) &&
            resource.Selects(b.spec.?selector.orValue(null), w.spec.template.metadata.?labels.orValue({}))), string(b.metadata.name))
  - name: violations
    # Kubernetes rounds a percentage up.
    expression: >-
      variables.budgets.transformList(i, b, variables.pods[i] > 0 && variables.pods[i] <= (type(b.spec.minAvailable) == int ?
          b.spec.minAvailable : (int(b.spec.minAvailable.replace('%', '')) * variables.pods[i] + 99) / 100),
        'PodDisruptionBudget ' + b.metadata.name + ': minAvailable is ' + string(b.spec.minAvailable) + ' of ' +
        string(variables.pods[i]) + ' Pods, so no node can be drained, write maxUnavailable 1 instead')
  validations:
  - expression: "size(variables.violations) == 0 // check: min-available"
    messageExpression: variables.violations.join('; ')
    message: a PodDisruptionBudget must let at least one Pod go
    reason: Forbidden
  - expression: |-
      // check: empty-budget
      request.resource.group != 'policy' || has(dyn(object).spec.minAvailable) || has(dyn(object).spec.maxUnavailable)
    messageExpression: >-
      'PodDisruptionBudget ' + object.metadata.name +
      ': it has neither minAvailable nor maxUnavailable, so no node can be drained, write maxUnavailable 1'
    message: a PodDisruptionBudget must say how many Pods may go
    reason: Forbidden
  - expression: "size(variables.overlapping) < 2 // check: two-budgets"
    messageExpression: >-
      'the PodDisruptionBudgets ' + variables.overlapping.join(', ') +
      ' select the same Pods, so no node can be drained, keep only one of them'
    message: a Pod must not have two PodDisruptionBudgets
    reason: Forbidden
