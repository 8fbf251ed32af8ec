policies: [..]
tests:
- name: a member of a listed group
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: web
    namespace: shop
    userInfo: {username: ann, groups: ["system:masters", "system:authenticated"]}
    object: {apiVersion: v1, kind: PodExecOptions, command: [sh]}
  expect: {allowed: true, violations: []}

- name: anybody else
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: web
    namespace: shop
    userInfo: {username: jane, groups: ["system:authenticated"]}
    object: {apiVersion: v1, kind: PodExecOptions, command: [sh]}
  expect: {violations: ["Pod web: you may not run commands in it, use `kubectl logs`, or ask a member of one of the groups system:masters"]}

- name: a user without groups
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodAttachOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: attach
    name: web
    namespace: shop
    userInfo: {username: bob}
    object: {apiVersion: v1, kind: PodAttachOptions}
  expect: {violations: ["Pod web: you may not run commands in it"]}

- name: a namespace that is exempt
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: dns
    namespace: kube-system
    userInfo: {username: bob}
    object: {apiVersion: v1, kind: PodExecOptions}
  expect: {allowed: true, violations: []}

- name: other subresources are free
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodPortForwardOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: portforward
    name: web
    namespace: shop
    userInfo: {username: bob}
    object: {apiVersion: v1, kind: PodPortForwardOptions}
  expect: {allowed: true, violations: []}

- name: an ephemeral container runs a command too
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
      - {name: second, image: "app:1"}
  expect: {violations: ['may not run commands']}
