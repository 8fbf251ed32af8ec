policies: [../policy.yaml, ../binding.yaml]
params:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: image-registries, namespace: kube-system}, data: {registries: "registry.example.com/\nghcr.io/example/\n"}}
tests:
- name: images of both registries are allowed
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      initContainers: [{name: setup, image: "ghcr.io/example/setup:1"}]
      containers: [{name: app, image: "registry.example.com/app:1"}]
  expect: {allowed: true, violations: []}

- name: an image from elsewhere is named
  object: &denied
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: app, image: "registry.example.com/app:1"}
      - {name: helper, image: "docker.io/library/busybox:1.36"}
  expect:
    violations:
    - "container helper: image docker.io/library/busybox:1.36 is not from registry.example.com/, ghcr.io/example/"

- name: a registry whose name only begins like an allowed one
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "registry.example.com.evil.example/app:1"}]
  expect: {violations: ["image registry.example.com.evil.example/app:1 is not from"]}

- name: an ephemeral container counts when it is added
  subResource: ephemeralcontainers
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "nginx:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "nginx:1"}]
      ephemeralContainers: [{name: shell, image: busybox}]
  expect: {violations: ["/^container shell: image busybox is not from [^;]*$/"]}

- name: a new label on a running Pod is not checked
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: nginx}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, labels: {a: b}}
    spec:
      containers: [{name: app, image: nginx}]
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
  expect: {violations: ['app:2 is not from']}

- name: an image volume
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      volumes: [{name: tools, image: {reference: tools}}]
  expect: {violations: ['volume tools: image tools is not from']}

- name: every spelling of an image of Docker Hub
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-registries, namespace: kube-system}, data: {registries: docker.io/library/nginx}}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: c0, image: "nginx"}
      - {name: c1, image: "library/nginx:1"}
      - {name: c2, image: "docker.io/nginx:1"}
      - {name: c3, image: "index.docker.io/library/nginx"}
  expect: {allowed: true, violations: []}

- name: a prefix counts in whole names
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-registries, namespace: kube-system}, data: {registries: "example.com\nnginx:"}}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: c0, image: "example.com.evil.example/a"}
      - {name: c1, image: "nginx:5000/a"}
      - {name: c2, image: "example.com/a"}
      - {name: c3, image: "nginx:1"}
  expect: {violations: ['/^container c0: [^;]*; container c1: [^;]*$/']}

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
