policies: [..]
params:
- apiVersion: v1
  kind: Pod
  metadata: {name: vault, namespace: shop, labels: {exec: "false"}}
  spec: {containers: [{name: a, image: "a:1"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: web, namespace: shop}
  spec: {containers: [{name: a, image: "a:1"}]}
tests:
- name: a Pod without the label
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: web
    namespace: shop
    userInfo: {username: jane}
    object: {apiVersion: v1, kind: PodExecOptions}
  expect: {allowed: true, violations: []}

- name: a Pod with the label
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: vault
    namespace: shop
    userInfo: {username: jane}
    object: {apiVersion: v1, kind: PodExecOptions}
  expect: {violations: ["Pod vault: it has the label exec=false"]}

- name: attaching to it
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodAttachOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: attach
    name: vault
    namespace: shop
    userInfo: {username: jane}
    object: {apiVersion: v1, kind: PodAttachOptions}
  expect: {violations: ["Pod vault: it has the label"]}

- name: a Pod that does not exist is left to the API server
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: gone
    namespace: shop
    userInfo: {username: jane}
    object: {apiVersion: v1, kind: PodExecOptions}
  expect: {allowed: true, violations: []}

- name: an exempt namespace
  request:
    operation: CONNECT
    kind: {group: "", version: v1, kind: PodExecOptions}
    resource: {group: "", version: v1, resource: pods}
    subResource: exec
    name: vault
    namespace: kube-system
    userInfo: {username: jane}
    object: {apiVersion: v1, kind: PodExecOptions}
  expect: {allowed: true, violations: []}
