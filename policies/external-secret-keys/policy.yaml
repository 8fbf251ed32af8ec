apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: external-secret-keys
  annotations:
    postern/category: Add-ons
    postern/severity: high
    postern/standards: External Secrets' guide to multi-tenancy
    postern/kubernetes: "1.30"
    postern/denied: "key: teams/billing/database in the namespace shop"
    postern/instead: "key: teams/shop/database"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["external-secrets.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["externalsecrets", "pushsecrets"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # The controller drops the empty fields of a PushSecret in the update that removes its finalizer. So the update that ends a
  # deletion always passes.
  - name: entries-or-stores-are-new-or-changed
    expression: >-
      oldObject == null || (has(object.metadata.finalizers) || !has(oldObject.metadata.deletionTimestamp)) && (
        object.?spec.?secretStoreRef.orValue({}) != oldObject.?spec.?secretStoreRef.orValue({}) ||
        object.?spec.?secretStoreRefs.orValue([]) != oldObject.?spec.?secretStoreRefs.orValue([]) ||
        object.?spec.?data.orValue([]) != oldObject.?spec.?data.orValue([]) ||
        object.?spec.?dataFrom.orValue([]) != oldObject.?spec.?dataFrom.orValue([]) ||
        object.?spec.?dataTo.orValue([]) != oldObject.?spec.?dataTo.orValue([]))
  variables:
  - name: prefixes
    expression: params.?data.orValue({})
  - name: hasNoStores
    expression: size(variables.prefixes) == 0
  - name: data
    expression: "object.?spec.?data.orValue(null) == null ? [] : object.spec.data"
  - name: dataFrom
    expression: "object.?spec.?dataFrom.orValue(null) == null ? [] : object.spec.dataFrom"
  - name: dataTo
    expression: "object.?spec.?dataTo.orValue(null) == null ? [] : object.spec.dataTo"
  # An entry of an ExternalSecret can replace this store with another. A store without a kind is a SecretStore.
  - name: store
    expression: object.?spec.?secretStoreRef.orValue({})
  - name: pushStores
    expression: object.?spec.?secretStoreRefs.orValue([]).filter(ref, ref.?kind.orValue('') == 'ClusterSecretStore')
  # The three kinds of entry have the same test. One list for all of them would make the prefilter much larger.
  - name: foreignData
    expression: >-
      variables.data.filter(e, has(e.remoteRef) &&
        [e.?sourceRef.?storeRef.?name.hasValue() ? e.sourceRef.storeRef : variables.store].exists(ref,
          ref.?kind.orValue('') == 'ClusterSecretStore' && variables.prefixes.exists(store, ref.?name.orValue('') == store &&
            (e.remoteRef.key.contains('..') || !variables.prefixes[store].split('\n').exists(prefix,
              prefix != '' && e.remoteRef.key.startsWith(prefix.replace('{namespace}', request.namespace)))))))
  # In v1alpha1, an entry of dataFrom has the key itself.
  - name: foreignExtracts
    expression: >-
      variables.dataFrom.filter(e, e.?extract.?key.or(e.?key).hasValue() &&
        [e.?sourceRef.?storeRef.?name.hasValue() ? e.sourceRef.storeRef : variables.store].exists(ref,
          ref.?kind.orValue('') == 'ClusterSecretStore' && variables.prefixes.exists(store, ref.?name.orValue('') == store &&
            [e.?extract.orValue(e).key].exists(key, key.contains('..') || !variables.prefixes[store].split('\n').exists(prefix,
              prefix != '' && key.startsWith(prefix.replace('{namespace}', request.namespace)))))))
  - name: foreignPushes
    expression: >-
      variables.data.filter(e,
        variables.prefixes.exists(store, variables.pushStores.exists(ref, ref.?name.orValue('') == store) &&
          (e.match.remoteRef.remoteKey.contains('..') || !variables.prefixes[store].split('\n').exists(prefix,
            prefix != '' && e.match.remoteRef.remoteKey.startsWith(prefix.replace('{namespace}', request.namespace))))))
  validations:
  - expression: |-
      // check: read
      variables.hasNoStores || size(variables.foreignData) == 0 && size(variables.foreignExtracts) == 0
    messageExpression: >-
      'the namespace ' + request.namespace + ' may not read ' +
      (variables.foreignData.map(e, string(e.remoteRef.key)) +
        variables.foreignExtracts.map(e, string(e.?extract.orValue(e).key))).join(', ') +
      ', write a key that begins with one of its prefixes in that store and has no ..'
    message: a key is not for this namespace
    reason: Forbidden
  - expression: |-
      // check: find
      variables.hasNoStores || !variables.dataFrom.exists(e, e.?find.orValue(null) != null &&
        [e.?sourceRef.?storeRef.?name.hasValue() ? e.sourceRef.storeRef : variables.store].exists(ref,
          ref.?kind.orValue('') == 'ClusterSecretStore' && ref.?name.orValue('') in variables.prefixes))
    message: find can reach the keys of other namespaces, name each key in data or extract
    reason: Forbidden
  - expression: "variables.hasNoStores || size(variables.foreignPushes) == 0 // check: push"
    messageExpression: >-
      'the namespace ' + request.namespace + ' may not write ' +
      variables.foreignPushes.map(e, string(e.match.remoteRef.remoteKey)).join(', ') +
      ', write a key that begins with one of its prefixes in that store and has no ..'
    message: a key is not for this namespace
    reason: Forbidden
  - expression: |-
      // check: store-selector
      variables.hasNoStores || variables.pushStores.all(ref, ref.?labelSelector.orValue(null) == null)
    message: a labelSelector can choose any ClusterSecretStore, name each store
    reason: Forbidden
  # An entry without the name of a store can go to each store of the PushSecret.
  - expression: |-
      // check: data-to
      variables.hasNoStores || !(variables.pushStores.exists(ref, ref.?name.orValue('') in variables.prefixes) &&
        variables.dataTo.exists(e, e.?storeRef.?name.orValue('') == '' || e.storeRef.name in variables.prefixes))
    message: dataTo can write the keys of other namespaces, name each key in data
    reason: Forbidden
