policies: [..]
tests:
- name: an ordinary Secret
  object: {apiVersion: v1, kind: Secret, metadata: {name: db}, type: Opaque}
  expect: {allowed: true, violations: []}

- name: a Secret without a type
  object: {apiVersion: v1, kind: Secret, metadata: {name: db}}
  expect: {allowed: true, violations: []}

- name: a token that never expires
  object: &denied
    apiVersion: v1
    kind: Secret
    metadata: {name: ci, annotations: {kubernetes.io/service-account.name: ci}}
    type: kubernetes.io/service-account-token
  expect: {violations: ["Secret ci: its type is kubernetes.io/service-account-token, use `kubectl create token`"]}

- name: a token that is there already may be changed
  oldObject: &token {apiVersion: v1, kind: Secret, metadata: {name: ci}, type: kubernetes.io/service-account-token}
  object: *token
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *denied
  expect: {allowed: true, violations: []}

- name: a token for an hour
  resource: serviceaccounts
  subResource: token
  object: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, metadata: {name: ci}, spec: {expirationSeconds: 3600}}
  expect: {allowed: true, violations: []}

- name: a token for ten years
  resource: serviceaccounts
  subResource: token
  object: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, metadata: {name: ci}, spec: {expirationSeconds: 315360000}}
  expect: {violations: ["ServiceAccount ci: the token would hold for more than 7 days"]}

- name: the token of a projected volume
  resource: serviceaccounts
  subResource: token
  object:
    apiVersion: authentication.k8s.io/v1
    kind: TokenRequest
    metadata: {name: ci}
    spec: {expirationSeconds: 31536000, boundObjectRef: {apiVersion: v1, kind: Pod, name: web}}
  expect: {allowed: true, violations: []}

- name: the token with which postern reads the cluster
  object: {apiVersion: v1, kind: Secret, metadata: {name: postern-facts, namespace: postern}, type: kubernetes.io/service-account-token}
  expect: {allowed: true, violations: []}

- name: another token beside it
  object:
    apiVersion: v1
    kind: Secret
    metadata: {name: ci, namespace: postern, annotations: {kubernetes.io/service-account.name: ci}}
    type: kubernetes.io/service-account-token
  expect: {violations: ["Secret ci"]}
