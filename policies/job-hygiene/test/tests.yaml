policies: [..]
tests:
- name: a Job that is deleted
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: import}, spec: {ttlSecondsAfterFinished: 600}}
  expect: {allowed: true, violations: []}

- name: a Job of a CronJob
  object:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: nightly-1, ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: nightly, uid: a}]}
    spec: {}
  expect: {allowed: true, violations: []}

- name: a hook of Helm
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: hook, annotations: {contact: jane, helm.sh/hook: pre-install}}, spec: {}}
  expect: {allowed: true, violations: []}

- name: a Job that stays for ever
  object: &leftover
    apiVersion: batch/v1
    kind: Job
    metadata: {name: import}
    spec: &job {template: {spec: {restartPolicy: Never, containers: [{name: job, image: "job:1"}]}}}
  expect: {violations: ["Job import: ttlSecondsAfterFinished is not set, write after how many seconds"]}

- name: one run at a time
  object: {apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly}, spec: {concurrencyPolicy: Forbid}}
  expect: {allowed: true, violations: []}

- name: runs that pile up
  object: {apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly}, spec: {concurrencyPolicy: Allow}}
  expect: {violations: ["CronJob nightly: concurrencyPolicy is Allow, write Forbid or Replace"]}

- name: a new label is not checked
  oldObject: *leftover
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: import, labels: {a: b}}, spec: *job}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *leftover
  expect: {allowed: true, violations: []}

- name: an older Job is suspended
  oldObject:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: web}
    spec:
      template:
        spec:
          containers: [{name: app, image: "app:1"}]
          restartPolicy: Never
  object:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: web}
    spec:
      suspend: true
      template:
        spec:
          containers: [{name: app, image: "app:1"}]
          restartPolicy: Never
  expect: {allowed: true, violations: []}

- name: a Job loses its time to live
  oldObject:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: web}
    spec:
      ttlSecondsAfterFinished: 60
      template:
        spec:
          containers: [{name: app, image: "app:1"}]
          restartPolicy: Never
  object:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: web}
    spec:
      template:
        spec:
          containers: [{name: app, image: "app:1"}]
          restartPolicy: Never
  expect: {violations: ['ttlSecondsAfterFinished is not set']}

- name: a hook of Argo CD
  object:
    apiVersion: batch/v1
    kind: Job
    metadata:
      name: migrate
      annotations: {argocd.argoproj.io/hook: PreSync, argocd.argoproj.io/hook-delete-policy: HookSucceeded}
    spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: "app:1"}]}}}
  expect: {allowed: true, violations: []}
