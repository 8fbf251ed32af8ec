policies: [..]
tests:
- name: a labelled Deployment
  object: &labelled
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {app.kubernetes.io/name: web}}
  expect: {allowed: true, violations: []}

- name: missing labels are named
  object: &bare
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "app:1"}]}}
  expect: {violations: ["Deployment web lacks the labels app.kubernetes.io/name, write them into metadata.labels"]}

- name: an empty label is a missing one
  object: {apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly, labels: {app.kubernetes.io/name: ""}}}
  expect: {violations: ["CronJob nightly lacks the labels app.kubernetes.io/name"]}

- name: a change may not take the labels away
  oldObject: *labelled
  object: *bare
  expect: {violations: ["lacks the labels"]}

- name: what never had labels may be changed
  oldObject: *bare
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {a: b}}}
  expect: {allowed: true, violations: []}

- name: a Pod gets its labels from a template
  object: {apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image: "app:1"}]}}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *bare
  expect: {allowed: true, violations: []}

- name: a rollback by Helm removes the label
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: web}}
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {app.kubernetes.io/managed-by: Helm}}
  expect: {violations: ["lacks the labels app.kubernetes.io/name"]}
