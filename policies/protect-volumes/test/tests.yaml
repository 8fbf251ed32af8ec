policies: [..]
tests:
- name: a claim without the label
  oldObject: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: cache}}
  expect: {allowed: true, violations: []}

- name: a protected claim
  oldObject:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: db, labels: {deletion-protection: "true"}}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  expect: {violations: ["PersistentVolumeClaim db: it has the label deletion-protection: true, remove the label first"]}

- name: a protected volume
  oldObject: {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-1, labels: {deletion-protection: "true"}}}
  expect: {violations: ["PersistentVolume pv-1: it has the label"]}

- name: another value of the label
  oldObject: {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-1, labels: {deletion-protection: "false"}}}
  expect: {allowed: true, violations: []}

- name: the claim of a protected volume is gone
  subResource: status
  oldObject: &bound
    apiVersion: v1
    kind: PersistentVolume
    metadata: &protected {name: pv-1, labels: {deletion-protection: "true"}}
    spec: {persistentVolumeReclaimPolicy: Delete}
    status: {phase: Bound}
  object: &released
    apiVersion: v1
    kind: PersistentVolume
    metadata: *protected
    spec: {persistentVolumeReclaimPolicy: Delete}
    status: {phase: Released}
  expect: {violations: ["PersistentVolume pv-1: it has the label deletion-protection: true, and its disk would be erased"]}

- name: a volume that keeps its disk is released
  subResource: status
  oldObject: *bound
  object: &retained
    apiVersion: v1
    kind: PersistentVolume
    metadata: *protected
    spec: {persistentVolumeReclaimPolicy: Retain}
    status: {phase: Released}
  expect: {allowed: true, violations: []}

- name: a released volume no longer keeps its disk
  oldObject: *retained
  object: *released
  expect: {violations: ["its disk would be erased"]}

- name: a volume without the label is released
  subResource: status
  oldObject: {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-1}, status: {phase: Bound}}
  object: &unprotected
    apiVersion: v1
    kind: PersistentVolume
    metadata: {name: pv-1}
    spec: {persistentVolumeReclaimPolicy: Delete}
    status: {phase: Released}
  expect: {allowed: true, violations: []}

- name: a volume that was released before the policy
  oldObject: *released
  object: *released
  expect: {allowed: true, violations: []}

- name: a StatefulSet that would delete its protected claims
  object: &scaled
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
      selector: {matchLabels: {app: db}}
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}
      volumeClaimTemplates:
      - metadata: {name: cache}
        spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
      - metadata: {name: data, labels: {deletion-protection: "true"}}
        spec: *claim
  expect: {violations: ["write whenScaled Retain"]}

- name: an older StatefulSet of that kind is changed
  oldObject: *scaled
  object: *scaled
  expect: {allowed: true, violations: []}

- name: a StatefulSet that keeps its claims
  object: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {}}
  expect: {allowed: true, violations: []}

- name: a StatefulSet without protected claims
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}
  expect: {allowed: true, violations: []}
