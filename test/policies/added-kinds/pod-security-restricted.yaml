# Further items for the policy's tests.yaml, once it matches Rollouts.
- name: in a custom workload, a volume without a type is an emptyDir, and a null is no type
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata: {name: web}
    spec:
      template:
        spec:
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          containers: [{name: app, image: "app:1", securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]
          volumes: [{name: tmp}, {name: cache, hostPath: null}, {name: data, secret: null, nfs: {server: files, path: /}}]
  expect: {violations: ["/^volume data: its type is nfs, use [^;]*$/"]}
