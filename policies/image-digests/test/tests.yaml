policies: [..]
tests:
- name: images with a digest
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "nginx:1.29@sha256:0123456789012345678901234567890123456789012345678901234567890123"}]
  expect: {allowed: true, violations: []}

- name: a tag alone can move
  object: &denied
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          initContainers: [{name: setup, image: "busybox:1.36"}]
          containers: [{name: app, image: "nginx:1.29"}]
  expect:
    violations: ["container app: image nginx:1.29 has no digest, write it as <image>@sha256:<digest>; container setup: image busybox:1.36"]

- name: the template of a CronJob counts
  object: &nightly
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: nightly}
    spec:
      schedule: "0 3 * * *"
      jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: job, image: "job:1"}]}}}}
  expect: {violations: ["container job: image job:1 has no digest"]}

- name: an update of something else is not checked
  oldObject: *nightly
  object:
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: nightly}
    spec:
      suspend: true
      schedule: "0 3 * * *"
      jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: job, image: "job:1"}]}}}}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *denied
  expect: {allowed: true, violations: []}

- name: a new template whose Pods will be denied
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:2"}]
  expect: {violations: ['app:2 has no digest']}

- name: only a new ephemeral container counts
  subResource: ephemeralcontainers
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      ephemeralContainers: [{name: first, image: "app:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      ephemeralContainers:
      - {name: first, image: "app:1"}
      - {name: second, image: "shell:1"}
  expect: {violations: ['/^container second: [^;]*$/']}

- name: an image volume
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app@sha512:abc"}]
      volumes: [{name: tools, image: {reference: tools}}]
  expect: {violations: ['/^volume tools: /']}

- name: a template with Istio's placeholder
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: gateway}
    spec:
      selector: {matchLabels: {app: gateway}}
      template:
        metadata: {labels: {app: gateway}}
        spec: &placeholder {containers: [{name: istio-proxy, image: auto}]}
  expect: {allowed: true, violations: []}

- name: a Pod in which nothing has replaced the placeholder
  object: {apiVersion: v1, kind: Pod, metadata: {name: gateway}, spec: *placeholder}
  expect: {violations: [auto]}
