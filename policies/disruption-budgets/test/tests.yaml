policies: [..]
tests:
- name: one Pod may go
  object: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 1}}
  expect: {allowed: true, violations: []}

- name: half of them must stay
  object: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {minAvailable: 50%}}
  expect: {allowed: true, violations: []}

- name: none may go
  object: &stuck {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 0}}
  expect: {violations: ["PodDisruptionBudget web: maxUnavailable is 0, so no node can be drained, write maxUnavailable 1"]}

- name: all must stay
  object: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {minAvailable: 100%}}
  expect: {violations: ["minAvailable is 100%"]}

- name: a new label is not checked
  oldObject: *stuck
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, labels: {a: b}}
    spec: {maxUnavailable: 0}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *stuck
  expect: {allowed: true, violations: []}

- name: an update to another spelling of nothing
  oldObject:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web}
    spec: {maxUnavailable: 1}
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web}
    spec: {maxUnavailable: 00%}
  expect: {violations: ['maxUnavailable is 00%']}

- name: neither field
  object: &empty {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}}}
  expect: {violations: ["PodDisruptionBudget web: it has neither minAvailable nor maxUnavailable"]}

- name: an update drops the only field
  oldObject: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 1}}
  object: *empty
  expect: {violations: ["it has neither"]}
