policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: external-secret-keys, namespace: kube-system}
  data: {vault: "teams/{namespace}/\nshared/\n"}
tests:
- name: its own and shared keys
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/shop/db}}
      - {secretKey: k1, remoteRef: {key: shared/registry}}
      dataFrom: [{extract: {key: teams/shop/db}}]
  expect: {allowed: true, violations: []}

- name: a key of another namespace
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/shop/db}}
      - {secretKey: k1, remoteRef: {key: teams/billing/db}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: a namespace with a longer name
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/shop-test/db}}
  expect: {violations: ["the namespace shop may not read teams/shop-test/db,"]}

- name: a key that leaves its prefix
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/shop/../billing/db}}
  expect: {violations: ["the namespace shop may not read teams/shop/../billing/db,"]}

- name: an older version of the API
  object:
    apiVersion: external-secrets.io/v1beta1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: dataFrom in the oldest version
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{key: teams/billing/db}]
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an extract
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{extract: {key: teams/billing/db}}]
      data: null
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an extract that leaves its prefix
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{extract: {key: shared/../root}}]
  expect: {violations: ["the namespace shop may not read shared/../root,"]}

- name: no kind means SecretStore
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
      dataFrom: [{extract: {key: teams/billing/db}}, {find: {name: {regexp: .*}}}]
  expect: {allowed: true, violations: []}

- name: a store that is not listed
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: open}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
      dataFrom: [{extract: {key: teams/billing/db}}, {find: {name: {regexp: .*}}}]
  expect: {allowed: true, violations: []}

- name: an entry names the listed store
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}, sourceRef: {storeRef: {kind: ClusterSecretStore, name: vault}}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an extract names the listed store
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {name: vault}
      dataFrom: [{extract: {key: teams/billing/db}, sourceRef: {storeRef: {kind: ClusterSecretStore, name: vault}}}]
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an entry names another store
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}, sourceRef: {storeRef: {name: vault}}}
  expect: {allowed: true, violations: []}

- name: null as an entry's store
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}, sourceRef: {storeRef: null}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: a generator has no key
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{sourceRef: {generatorRef: {kind: Password, name: web}}}]
  expect: {allowed: true, violations: []}

- name: an extract beside a generator
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{extract: {key: teams/billing/db}, sourceRef: {generatorRef: {kind: Password, name: web}}}]
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: find
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{find: {name: {regexp: .*}}}]
  expect: {violations: ["find can reach"]}

- name: find names the listed store
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {name: vault}
      dataFrom: [{find: {name: {regexp: .*}}, sourceRef: {storeRef: {kind: ClusterSecretStore, name: vault}}}]
  expect: {violations: ["find can reach"]}

- name: a push to its own key
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  expect: {allowed: true, violations: []}

- name: a push to a key of another namespace
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: open}, {kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  expect: {violations: ["the namespace shop may not write teams/billing/db,"]}

- name: a push that leaves its prefix
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: shared/../root}}}]
  expect: {violations: ["the namespace shop may not write shared/../root,"]}

- name: a push to other stores
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{name: vault}, {kind: ClusterSecretStore, name: open}, {labelSelector: {matchLabels: {a: b}}}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: open}}]
  expect: {allowed: true, violations: []}

- name: ClusterSecretStores by their labels
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: open, labelSelector: {matchLabels: {a: b}}}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  expect: {violations: ["a labelSelector can choose"]}

- name: dataTo
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: vault}}]
  expect: {violations: ["dataTo can write"]}

- name: dataTo chooses among the stores by their labels
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{storeRef: {kind: ClusterSecretStore, labelSelector: {matchLabels: {a: b}}}}]
  expect: {violations: ["dataTo can write"]}

- name: dataTo for another store
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}, {kind: ClusterSecretStore, name: open}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: open}}]
  expect: {allowed: true, violations: []}

- name: an update of the key
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/shop/db}}
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an update of the store
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  expect: {violations: ["the namespace shop may not read teams/billing/db,"]}

- name: an update adds find
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{find: {name: {regexp: .*}}}]
  expect: {violations: ["find can reach"]}

- name: an update of a PushSecret's stores
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  expect: {violations: ["the namespace shop may not write teams/billing/db,"]}

- name: an update adds dataTo
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: vault}}]
  expect: {violations: ["dataTo can write"]}

- name: an older ExternalSecret loses its finalizer
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop, finalizers: [example.com/held]}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
      refreshInterval: 5m
  expect: {allowed: true, violations: []}

- name: an older PushSecret loses an empty field with its finalizer
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop, deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: [example.com/held]}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db, property: ""}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop, deletionTimestamp: "2026-01-01T00:00:00Z"}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  expect: {allowed: true, violations: []}

- name: a finalizer keeps a deleted PushSecret checked
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop, deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: [example.com/held]}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop, deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: [example.com/held]}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  expect: {violations: ["the namespace shop may not write teams/billing/db,"]}

- name: as long as nobody lists stores, all are free
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: external-secret-keys, namespace: kube-system}}]
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: kube-system}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data:
      - {secretKey: k0, remoteRef: {key: teams/billing/db}}
  expect: {allowed: true, violations: []}
