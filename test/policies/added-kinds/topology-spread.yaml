# Further items for the policy's tests.yaml, once it matches Rollouts.
- name: an anti-affinity without terms in a custom workload
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      replicas: 3
      template:
        spec:
          affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: []}}
  expect: {violations: ["and a labelSelector"]}

- name: an anti-affinity with a term in a custom workload
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      replicas: 3
      template:
        spec:
          affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}
  expect: {violations: []}
