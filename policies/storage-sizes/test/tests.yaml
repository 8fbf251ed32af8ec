policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: storage-sizes, namespace: kube-system}
  data: {fast: 100Gi, others: 1Ti}
tests:
- name: below the maximum of its class
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {storageClassName: fast, resources: {requests: {storage: 100Gi}}}
  expect: {allowed: true, violations: []}

- name: above the maximum of its class
  object: &big
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 200Gi}}}
  expect: {violations: ["PersistentVolumeClaim data: storage is 200Gi, write at most 100Gi for the class fast"]}

- name: a class without a maximum of its own
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {resources: {requests: {storage: 10Ti}}}
  expect: {violations: ["storage is 10Ti, write at most 1Ti"]}

- name: a claim that was as large before
  oldObject: *big
  object: *big
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *big
  expect: {allowed: true, violations: []}

- name: a claim grows
  oldObject:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: web}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: web}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 5Ti}}
  expect: {violations: ['storage is 5Ti']}

- name: a claim gets its class afterwards
  oldObject:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: web}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 5Ti}}
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: web}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 5Ti}}
      storageClassName: fast
  expect: {violations: ['the class fast']}

- name: the class in the old annotation
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: web, annotations: {volume.beta.kubernetes.io/storage-class: fast}}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 5Ti}}
  expect: {violations: ['the class fast']}

- name: Kubernetes gives an older claim the default class
  user: system:serviceaccount:kube-system:persistent-volume-binder
  oldObject: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {resources: {requests: {storage: 200Gi}}}}
  object: *big
  expect: {allowed: true, violations: []}

- name: the claims of a StatefulSet
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      selector: {matchLabels: {app: db}}
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}
      volumeClaimTemplates:
      - metadata: {name: data}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Ti}}}
  expect: {violations: ["PersistentVolumeClaim data: storage is 10Ti, write at most 1Ti"]}
