# Further items for the policy's tests.yaml, once it matches Rollouts.
- name: a custom workload keeps other spellings of 0
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          containers:
          - {name: app, image: "app:1", resources: {requests: {cpu: 0, memory: 0Mi}, limits: {memory: 0Gi}}}
          - {name: log, image: "app:1", resources: {requests: {cpu: null, memory: null}, limits: {memory: null}}}
  expect: {violations: ['/app: resources.requests.cpu.*log: resources.requests.cpu.*app: resources.limits.memory.*log: resources.limits.memory/']}

- name: a custom workload with numbers for quantities
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          containers: [{name: app, image: "app:1", resources: {requests: {cpu: 0.5, memory: 1000000}, limits: {memory: 1000000}}}]
  expect: {violations: []}
