# Further items for the policy's tests.yaml, once it matches Rollouts.
- name: a custom workload with null for a token
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          automountServiceAccountToken: false
          containers: [{name: app, image: "app:1"}]
          volumes: [{name: a, projected: {sources: null}}, {name: b, projected: {sources: [{serviceAccountToken: null}]}}]
  expect: {violations: []}

- name: a custom workload with an empty account, and null for the audience
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          serviceAccountName: ''
          serviceAccount: ''
          automountServiceAccountToken: false
          containers: [{name: app, image: "app:1"}]
          volumes: [{name: a, projected: {sources: [{serviceAccountToken: {audience: vault}}, {serviceAccountToken: {audience: null}}]}}]
  expect: {violations: ['the token of the service account default']}

- name: a custom workload with an account of its own
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          serviceAccountName: web
          containers: [{name: app, image: "app:1"}]
  expect: {violations: []}
