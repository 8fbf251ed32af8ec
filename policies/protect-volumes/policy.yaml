apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: protect-volumes
  annotations:
    postern/category: Protection
    postern/severity: high
    postern/controls: "nist-800-53: CM-5"
    postern/standards: SOC 2 A1.2, CC8.1
    postern/kubernetes: "1.30"
    postern/denied: kubectl delete pvc db
    postern/instead: kubectl label pvc db deletion-protection-, then delete
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["DELETE"]
      resources: ["persistentvolumes", "persistentvolumeclaims"]
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["persistentvolumes", "persistentvolumes/status"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["statefulsets"]
  variables:
  - name: isErasable
    # Now, and before the update. When its claim is gone, a volume becomes Released. Only then is its disk erased, and the
    # object is deleted last. So a protected volume must not reach this state.
    expression: >-
      [dyn(object), dyn(oldObject)].map(volume, volume.?status.?phase.orValue('') in ['Released', 'Failed'] &&
        volume.?spec.?persistentVolumeReclaimPolicy.orValue('Retain') != 'Retain')
  - name: deletesClaims
    # A StatefulSet waits for the claim of a removed Pod to go, before it creates that Pod again. An older one may stay.
    expression: >-
      dyn(object).spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue('') == 'Delete' &&
      dyn(oldObject).?spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue('') != 'Delete' &&
      dyn(object).spec.?volumeClaimTemplates.orValue([]).exists(claim,
        claim.?metadata.?labels['deletion-protection'].orValue('') == 'true')
  validations:
  - expression: |-
      // check: deletion
      request.operation != 'DELETE' || oldObject.metadata.?labels['deletion-protection'].orValue('') != 'true'
    messageExpression: >-
      oldObject.kind + ' ' + oldObject.metadata.name +
      ': it has the label deletion-protection: true, remove the label first' +
      '. Do that only if you mean to lose the data: a deploy tool also deletes what was renamed or moved'
    message: it is protected from deletion
    reason: Forbidden
  - expression: |-
      // check: erased-disk
      request.operation != 'UPDATE' || request.kind.kind != 'PersistentVolume' ||
      !variables.isErasable[0] || variables.isErasable[1] || object.metadata.?labels['deletion-protection'].orValue('') != 'true'
    messageExpression: >-
      'PersistentVolume ' + object.metadata.name + ': it has the label deletion-protection: true, and its disk would be erased, ' +
      'write persistentVolumeReclaimPolicy Retain'
    message: the disk of a protected volume must not be erased
    reason: Forbidden
  - expression: |-
      // check: scaled-claims
      request.kind.kind != 'StatefulSet' || !variables.deletesClaims
    messageExpression: >-
      'StatefulSet ' + object.metadata.name + ': its claims have the label deletion-protection: true, so a Pod that is ' +
      'scaled away could never return, write whenScaled Retain'
    message: a StatefulSet must not delete protected claims when it scales down
    reason: Forbidden
