policies: [..]
namespaces:
- {apiVersion: v1, kind: Namespace, metadata: {name: ml, labels: {node-pool: gpu}}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
tests:
- name: a Pod of a namespace with nodes of its own
  raw: true
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec: {containers: [{name: app, image: "app:1"}]}
  expect:
    allowed: true
    patched:
      spec:
        nodeSelector: {node-pool: gpu}
        tolerations: [{key: node-pool, operator: Equal, value: gpu, effect: NoSchedule}]

- name: its other selectors and tolerations stay
  raw: true
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{key: spot, operator: Exists}]
      containers: [{name: app, image: "app:1"}]
  expect:
    allowed: true
    patched:
      spec:
        nodeSelector: {kubernetes.io/os: linux, node-pool: gpu}
        tolerations: [{key: spot, operator: Exists}, {key: node-pool, operator: Equal, value: gpu, effect: NoSchedule}]

- name: a Pod that tolerates the taint already
  raw: true
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      tolerations: [{key: node-pool, operator: Equal, value: gpu}]
      containers: [{name: app, image: "app:1"}]
  expect:
    allowed: true
    patched: {spec: {nodeSelector: {node-pool: gpu}, tolerations: [{key: node-pool, operator: Equal, value: gpu}]}}

- name: a Pod that selects its nodes itself
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml}
    spec: {nodeSelector: {node-pool: cpu}, containers: [{name: app, image: "app:1", resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: a Pod of a DaemonSet
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: logs, namespace: ml, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: logs, uid: a}]}
    spec: {containers: [{name: app, image: "app:1", resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: a namespace on all nodes
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: shop}
    spec: {containers: [{name: app, image: "app:1", resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: a Pod that names its node
  namespaces: [{metadata: {name: default, labels: {node-pool: gpu}}}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      nodeName: node
  expect: {unchanged: true}

- name: tolerations of another pool or effect are not enough
  namespaces: [{metadata: {name: default, labels: {node-pool: gpu}}}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: web, uid: "1"}]}
    spec:
      containers: [{name: app, image: "app:1"}]
      tolerations: [{key: node-pool, value: arm}, {key: node-pool, value: gpu, effect: NoExecute}]
  expect: {patched: {spec: {tolerations: [{}, {}, {}, {}, {value: gpu, effect: NoSchedule}]}}}

- name: a Pod whose affinity requires another pool
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      containers: [{name: app, image: "app:1"}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [arm64]}]
            - matchExpressions: [{key: node-pool, operator: In, values: [cpu]}]
  expect: {allowed: true, unchanged: true}

- name: a manifest that is applied again gets back what the Pod has, also on a node and in another pool
  raw: true
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      nodeName: node-1
      nodeSelector: {node-pool: cpu}
      tolerations: [{key: spot, operator: Exists}, {key: node-pool, operator: Equal, value: cpu, effect: NoSchedule}]
      containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec: {nodeName: node-1, tolerations: [{key: spot, operator: Exists}], containers: [{name: app, image: "app:1"}]}
  expect:
    allowed: true
    patched:
      spec:
        nodeSelector: {node-pool: cpu}
        tolerations: [{key: spot, operator: Exists}, {key: node-pool, operator: Equal, value: cpu, effect: NoSchedule}]

- name: an update of a Pod from before the policy
  oldObject:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml}
    spec: {containers: [{name: app, image: "app:1", resources: {}}]}
  object:
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml, labels: {tier: web}}
    spec: {containers: [{name: app, image: "app:1", resources: {}}]}
  expect: {allowed: true, unchanged: true}

- name: a client-side apply keeps the selector, and tolerations for other taints do not count
  raw: true
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {node-pool: gpu}
      tolerations:
      - {key: node-pool, operator: Exists, effect: NoExecute}
      - {key: node-pool, operator: Equal, value: cpu, effect: NoSchedule}
      - {key: node-pool, operator: Equal, value: gpu, effect: NoSchedule}
      containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {node-pool: gpu}
      tolerations:
      - {key: node-pool, operator: Exists, effect: NoExecute}
      - {key: node-pool, operator: Equal, value: cpu, effect: NoSchedule}
      containers: [{name: app, image: "app:1"}]
  expect:
    allowed: true
    patched:
      spec:
        tolerations: [{effect: NoExecute}, {value: cpu}, {key: node-pool, operator: Equal, value: gpu, effect: NoSchedule}]

- name: an update gets no toleration that the Pod lacks
  oldObject: &own-pool
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {node-pool: gpu}
      tolerations: [{key: node-pool, operator: Equal, value: gpu, effect: NoExecute}]
      containers: [{name: app, image: "app:1", resources: {}}]
  object: *own-pool
  expect: {allowed: true, unchanged: true}

- name: an update of a Pod that has only the selector
  oldObject: &only-selector
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml}
    spec: {nodeSelector: {node-pool: gpu}, containers: [{name: app, image: "app:1", resources: {}}]}
  object: *only-selector
  expect: {allowed: true, unchanged: true}

- name: an update that drops nothing
  oldObject: &whole
    apiVersion: v1
    kind: Pod
    status: {}
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {node-pool: gpu}
      tolerations: [{key: node-pool, operator: Equal, value: gpu, effect: NoSchedule}]
      containers: [{name: app, image: "app:1", resources: {}}]
  object: *whole
  expect: {allowed: true, unchanged: true}

- name: a manifest that is applied again gets back the selector, but no toleration that the Pod lacks
  raw: true
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      nodeSelector: {node-pool: gpu}
      tolerations: [{key: node-pool, operator: Equal, value: gpu, effect: NoExecute}]
      containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web, namespace: ml}
    spec:
      tolerations: [{key: node-pool, operator: Equal, value: gpu, effect: NoExecute}]
      containers: [{name: app, image: "app:1"}]
  expect:
    allowed: true
    patched:
      spec:
        nodeSelector: {node-pool: gpu}
        tolerations: [{effect: NoExecute}]
