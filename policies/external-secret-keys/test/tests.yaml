policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: external-secret-keys, namespace: kube-system}
  data: {vault: "teams/{namespace}/\nshared/\npush: scratch/\n"}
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

- name: dataTo without a store
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{}]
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

- name: a shared key cannot be pushed
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: shared/registry}}}]
  expect: {violations: ["the namespace shop may not write shared/registry,"]}

- name: a shared prefix that the params open can be pushed to
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: scratch/db}}}]
  expect: {allowed: true, violations: []}

- name: and it can be read
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data: [{secretKey: k0, remoteRef: {key: scratch/db}}]
  expect: {allowed: true, violations: []}

- name: dataTo for an own store with the name of the listed one
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs:
      - {kind: ClusterSecretStore, name: vault}
      - {kind: SecretStore, name: vault}
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
      dataTo:
      - {storeRef: {kind: SecretStore, name: vault}}
      - {storeRef: {labelSelector: {matchLabels: {a: b}}}}
  expect: {allowed: true, violations: []}

- name: an older PushSecret loses empty fields, and gains defaults
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs:
      - {kind: ClusterSecretStore, name: vault}
      - {name: own}
      selector: {secret: {name: web}}
      data: [{match: {secretKey: '', remoteRef: {remoteKey: teams/billing/db, property: ''}}, metadata: null}]
      dataTo: []
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs:
      - {kind: ClusterSecretStore, name: vault}
      - {kind: SecretStore, name: own}
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}, conversionStrategy: None}]
  expect: {allowed: true, violations: []}

- name: an older ExternalSecret does the same
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data: []
      dataFrom: [{extract: {key: teams/billing/db, version: ''}, rewrite: []}]
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      dataFrom: [{extract: {key: teams/billing/db, decodingStrategy: None}}]
  expect: {allowed: true, violations: []}

- name: an older ExternalSecret reads another property
  oldObject:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data: [{secretKey: k0, remoteRef: {key: teams/billing/db, property: host}}]
  object:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRef: {kind: ClusterSecretStore, name: vault}
      data: [{secretKey: k0, remoteRef: {key: teams/billing/db, property: password}}]
  expect: {violations: ["may not read teams/billing/db,"]}

- name: an empty labelSelector is a change, because it chooses all stores
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault, labelSelector: {}}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  expect: {violations: ["a labelSelector can choose"]}

- name: the status gains keys that the namespace may push
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/shop/db: {match: {remoteRef: {remoteKey: teams/shop/db}}}, scratch/db: {match: {remoteRef: {remoteKey: scratch/db}}}}}
  expect: {allowed: true, violations: []}

- name: the status gains the key of another namespace
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/shop/db: {match: {remoteRef: {remoteKey: teams/shop/db}}}}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status gains a shared key
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {shared/registry: {match: {remoteRef: {remoteKey: shared/registry}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status gains a key that leaves its prefix
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/shop/../billing/db: {match: {remoteRef: {remoteKey: teams/shop/../billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status has the foreign key under the name of an own one
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/shop/db: {match: {remoteRef: {remoteKey: teams/shop/db}}}}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/shop/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status has more after the name of the store
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault/x: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the spec has that key only for other stores
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: SecretStore, name: vault}, {kind: ClusterSecretStore, name: open}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: SecretStore, name: vault}, {kind: ClusterSecretStore, name: open}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status of a push to an own store
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: SecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: SecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
    status:
      syncedPushSecrets: {SecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {allowed: true, violations: []}

- name: the status of an older PushSecret gains the key of its spec
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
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
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {allowed: true, violations: []}

- name: the same for one that chooses stores by their labels
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, labelSelector: {}}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, labelSelector: {}}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/billing/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {allowed: true, violations: []}

- name: the same for one with dataTo
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: vault}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      dataTo: [{storeRef: {kind: ClusterSecretStore, name: vault}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {password: {match: {remoteRef: {remoteKey: password}}}}}
  expect: {allowed: true, violations: []}

- name: its dataTo goes to another store or key
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs:
      - {kind: ClusterSecretStore, name: vault}
      - {kind: SecretStore, name: vault}
      selector: {secret: {name: web}}
      dataTo:
      - {storeRef: {kind: SecretStore, name: vault}}
      - {storeRef: {kind: ClusterSecretStore, name: open}}
      - {storeRef: {kind: ClusterSecretStore, name: vault}, remoteKey: bundle}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs:
      - {kind: ClusterSecretStore, name: vault}
      - {kind: SecretStore, name: vault}
      selector: {secret: {name: web}}
      dataTo:
      - {storeRef: {kind: SecretStore, name: vault}}
      - {storeRef: {kind: ClusterSecretStore, name: open}}
      - {storeRef: {kind: ClusterSecretStore, name: vault}, remoteKey: bundle}
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {violations: ["the controller would delete"]}

- name: the status keeps a key that the spec had before
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}, teams/shop/db: {match: {remoteRef: {remoteKey: teams/shop/db}}}}}
  expect: {allowed: true, violations: []}

- name: the status loses all keys
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedResourceVersion: '2'
  expect: {allowed: true, violations: []}

- name: the status keeps its keys
  subResource: status
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
      syncedResourceVersion: '2'
  expect: {allowed: true, violations: []}

- name: without listed stores, the status is free
  subResource: status
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: external-secret-keys, namespace: kube-system}}]
  oldObject:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
  object:
    apiVersion: external-secrets.io/v1alpha1
    kind: PushSecret
    metadata: {name: web, namespace: shop}
    spec:
      secretStoreRefs: [{kind: ClusterSecretStore, name: vault}]
      selector: {secret: {name: web}}
      data: [{match: {remoteRef: {remoteKey: teams/shop/db}}}]
    status:
      syncedPushSecrets: {ClusterSecretStore/vault: {teams/billing/db: {match: {remoteRef: {remoteKey: teams/billing/db}}}}}
  expect: {allowed: true, violations: []}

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
