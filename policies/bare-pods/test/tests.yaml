policies: [..]
tests:
- name: a bare Pod
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect: {violations: ["Pod web: it has no owner"]}

- name: a Pod of a ReplicaSet
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web-x2k9z, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: a, controller: true}]}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}

- name: a task
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: test}
    spec: {restartPolicy: Never, containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}

- name: an older bare Pod gets a label
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec: {containers: [{name: app, image: "app:1"}]}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, labels: {a: b}}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}

- name: an exempt namespace
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: kube-system}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}

- name: a Pod that Velero restores
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: db-0, labels: {velero.io/restore-name: nightly-1}}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}
