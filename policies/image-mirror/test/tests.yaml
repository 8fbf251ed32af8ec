policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: image-mirror, namespace: kube-system}
  data: {docker.io: mirror.example.com/hub, quay.io: mirror.example.com/quay}
tests:
- name: short and long names
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      initContainers: [{name: setup, image: "quay.io/a/setup:1"}]
      containers:
      - {name: app, image: "nginx:1.29"}
      - {name: again, image: "nginx:1.29"}
      - {name: logs, image: grafana/loki}
      - {name: own, image: "registry.example.com:5000/own:1"}
  expect:
    allowed: true
    patched:
      spec:
        initContainers: [{name: setup, image: "mirror.example.com/quay/a/setup:1"}]
        containers:
        - {name: app, image: "mirror.example.com/hub/library/nginx:1.29"}
        - {name: again, image: "mirror.example.com/hub/library/nginx:1.29"}
        - {name: logs, image: mirror.example.com/hub/grafana/loki}
        - {name: own, image: "registry.example.com:5000/own:1"}

- name: an image of the mirror stays
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web}
    spec: {containers: [{name: app, image: "mirror.example.com/hub/library/nginx:1.29", resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: without mirrors nothing changes
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}}]
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web}
    spec: {containers: [{name: app, image: nginx, resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: a local registry
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web}
    spec: {containers: [{name: app, image: localhost/app, resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: every spelling of an official image
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: m.example/hub}}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: c0, image: "docker.io/nginx:1"}
      - {name: c1, image: "index.docker.io/library/nginx:1"}
  expect: {patched: {spec: {containers: [{image: "m.example/hub/library/nginx:1"}, {image: "m.example/hub/library/nginx:1"}]}}}

- name: an image volume
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: m.example/hub}}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      volumes: [{name: tools, image: {reference: tools}}]
  expect: {patched: {spec: {volumes: [{image: {reference: m.example/hub/library/tools}}, {}]}}}

- name: an image volume that is applied again gets its stored name back, and one from before the policy stays
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: m.example/hub}}
  raw: true
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      volumes: [{name: data, image: {reference: data}}, {name: tools, image: {reference: m.example/hub/library/tools}}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      volumes: [{name: data, image: {reference: data}}, {name: tools, image: {reference: tools}}]
  expect: {patched: {spec: {volumes: [{image: {reference: data}}, {image: {reference: m.example/hub/library/tools}}]}}}

- name: an update mirrors only the new image
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: m.example/hub}}
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: c0, image: "app:1"}
      - {name: c1, image: "nginx:0"}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: c0, image: "app:1"}
      - {name: c1, image: "nginx:1"}
  expect: {patched: {spec: {containers: [{image: "app:1"}, {image: "m.example/hub/library/nginx:1"}]}}}

- name: an ephemeral container
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: m.example/hub}}
  subResource: ephemeralcontainers
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      ephemeralContainers: [{name: shell, image: "nginx:1"}]
  expect: {patched: {spec: {ephemeralContainers: [{image: "m.example/hub/library/nginx:1"}]}}}

- name: a mirror in the registry itself is not applied twice
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {docker.io: docker.io/copy}}
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: c0, image: "docker.io/copy/app:1"}]
  expect: {unchanged: true}

- name: a container without an image is left to the API server
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app}]
  expect: {unchanged: true}

- name: the mirror of a static Pod
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, annotations: {kubernetes.io/config.mirror: x}}
    spec:
      containers: [{name: app, image: "app:1"}]
      nodeName: node
  expect: {unchanged: true}

- name: one image is new, beside one of the mirror and a container without image
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {quay.io: quay.io/copy}}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: a, image: "quay.io/copy/a:1"}, {name: b, image: "quay.io/b:1"}, {name: c}]
  expect: {patched: {spec: {containers: [{image: "quay.io/copy/a:1"}, {image: "quay.io/copy/b:1"}, {name: c}]}}}

- name: the placeholder of an injector is left alone
  object: {apiVersion: v1, kind: Pod, metadata: {name: gateway}, spec: {containers: [{name: istio-proxy, image: auto}]}}
  expect: {allowed: true, unchanged: true}

- name: a placeholder beside an image that is mirrored
  object: {apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: istio-proxy, image: auto}, {name: app, image: nginx}]}}
  expect: {patched: {spec: {containers: [{image: auto}, {image: mirror.example.com/hub/library/nginx}]}}}

- name: a mirror that is written as a URL, with a final slash
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: image-mirror, namespace: kube-system}, data: {quay.io: "https://quay.io/copy/\n"}}]
  object: {apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: a, image: "quay.io/a:1"}]}}
  expect: {patched: {spec: {containers: [{image: "quay.io/copy/a:1"}]}}}
