policies: [..]
tests:
- name: other labels change
  oldObject: &shop {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {team: shop, env: test}}}
  object: {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {team: shop, env: prod}}}
  expect: {allowed: true, violations: []}

- name: an owner is set for the first time
  oldObject: {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  object: *shop
  expect: {allowed: true, violations: []}

- name: another owner
  oldObject: *shop
  object: {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {team: blog}}}
  expect: {violations: ["Namespace shop: the label team cannot change, write shop again"]}

- name: no owner any more
  oldObject: *shop
  object: {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  expect: {violations: ["Namespace shop: the label team cannot change"]}

- name: an administrator gives it to another team
  user: {username: ann, groups: ["system:masters"]}
  oldObject: *shop
  object: {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {team: blog}}}
  expect: {allowed: true, violations: []}

- name: a change through a subresource
  subResource: finalize
  oldObject:
    apiVersion: v1
    kind: Namespace
    metadata: {name: web, labels: {team: a}}
  object:
    apiVersion: v1
    kind: Namespace
    metadata: {name: web, labels: {team: b}}
  expect: {violations: ['the label team']}

- name: the owner of a Service
  oldObject: {apiVersion: v1, kind: Service, metadata: {name: web, labels: {team: shop}}}
  object: {apiVersion: v1, kind: Service, metadata: {name: web, labels: {team: blog}}}
  expect: {violations: ["Service web: the label team cannot change"]}
