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
    - apiGroups: ["external-secrets.io"]
      apiVersions: ["*"]
      operations: ["UPDATE"]
      resources: ["pushsecrets/status"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # The update that ends a deletion always passes.
  - name: entries-or-stores-are-new-or-changed
    expression: >-
      request.?subResource.orValue('') == 'status' ? object.?status.?syncedPushSecrets != oldObject.?status.?syncedPushSecrets :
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
  # A prefix that all namespaces share can be pushed to only if its line begins with `push: `.
  - name: stores
    expression: >-
      variables.prefixes.map(store, {
        'name': dyn(store),
        'read': dyn(variables.prefixes[store].split('\n').map(line, line.replace('push: ', '')).filter(prefix, prefix != '')),
        'push': dyn(variables.prefixes[store].split('\n').filter(line, line.matches('[{]namespace[}]|^push: .'))
          .map(line, line.replace('push: ', '')))})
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
          ref.?kind.orValue('') == 'ClusterSecretStore' && variables.stores.exists(store, ref.?name.orValue('') == store.name &&
            (e.remoteRef.key.contains('..') || !store.read.exists(prefix,
              e.remoteRef.key.startsWith(prefix.replace('{namespace}', request.namespace)))))))
  # In v1alpha1, an entry of dataFrom has the key itself.
  - name: foreignExtracts
    expression: >-
      variables.dataFrom.filter(e, e.?extract.?key.or(e.?key).hasValue() &&
        [e.?sourceRef.?storeRef.?name.hasValue() ? e.sourceRef.storeRef : variables.store].exists(ref,
          ref.?kind.orValue('') == 'ClusterSecretStore' && variables.stores.exists(store, ref.?name.orValue('') == store.name &&
            [e.?extract.orValue(e).key].exists(key, key.contains('..') || !store.read.exists(prefix,
              key.startsWith(prefix.replace('{namespace}', request.namespace)))))))
  - name: foreignPushes
    expression: >-
      variables.data.filter(e,
        variables.stores.exists(store, variables.pushStores.exists(ref, ref.?name.orValue('') == store.name) &&
          (e.match.remoteRef.remoteKey.contains('..') || !store.push.exists(prefix,
            e.match.remoteRef.remoteKey.startsWith(prefix.replace('{namespace}', request.namespace))))))
  # The stores and entries of the spec, now and before an update.
  - name: items
    expression: >-
      [object, oldObject].map(o, [dyn(o.?spec.?secretStoreRef.orValue({}))] + o.?spec.?secretStoreRefs.orValue([]) +
        (o.?spec.?data.orValue(null) == null ? [] : o.spec.data) +
        (o.?spec.?dataFrom.orValue(null) == null ? [] : o.spec.dataFrom) +
        (o.?spec.?dataTo.orValue(null) == null ? [] : o.spec.dataTo))
  # What each of them reaches. The fields are listed one by one, because the controller drops those that are empty, and
  # the API server fills in defaults.
  - name: reach
    expression: >-
      variables.items.map(items, items.map(e, {
        'stores': dyn([e, e.?storeRef.orValue({}), e.?sourceRef.?storeRef.orValue({})].map(ref,
          [dyn(ref.?kind.orValue('') == 'ClusterSecretStore'), ref.?name.orValue(''), ref.?labelSelector.orValue(null)])),
        'searches': dyn(e.?find.orValue(null) != null),
        'keys': dyn([
          e.?remoteRef.?key, e.?remoteRef.?property, e.?remoteRef.?version, e.?key, e.?property, e.?version,
          e.?extract.?key, e.?extract.?property, e.?extract.?version, e.?find.?path, e.?find.?name.?regexp, e.?find.?tags,
          e.?match.?remoteRef.?remoteKey, e.?match.?remoteRef.?property, e.?remoteKey, e.?match.?regexp, e.?rewrite, e.?metadata
        ].map(field, field.orValue(null) in [dyn(''), dyn([]), dyn({})] ? dyn(null) : field.orValue(null)))}))
  # The prefilter leaves a variable whose name begins like this to postern's function, because it would become too large.
  - name: posternUnfilteredReachIsUnchanged
    expression: oldObject != null && variables.reach[0] == variables.reach[1]
  - name: skipsSpec
    expression: variables.hasNoStores || request.?subResource.orValue('') == 'status' || variables.posternUnfilteredReachIsUnchanged
  # The status lists what has been pushed, by `<kind>/<store>`, and the controller deletes each key that the spec lacks.
  # A key is fine if the namespace may push it, if the status had it before, or if the spec pushes it to that store, as an
  # older or excepted one can. The controller ignores what follows a second slash.
  - name: posternUnfilteredStatusIsOwn
    expression: >-
      [object.?status.?syncedPushSecrets.orValue(null)].all(synced, synced == null || variables.stores.all(store, synced.all(place,
        !(place + '/').startsWith('ClusterSecretStore/' + store.name + '/') || synced[place].all(id,
          [synced[place][id].match.remoteRef.remoteKey].all(key,
            !key.contains('..') && store.push.exists(prefix, key.startsWith(prefix.replace('{namespace}', request.namespace))) ||
            key == oldObject.?status.?syncedPushSecrets[?place][?id].?match.?remoteRef.?remoteKey.orValue(null) ||
            variables.pushStores.exists(ref, ref.?name.orValue('') == store.name || has(ref.labelSelector)) && (
              variables.data.exists(e, e.match.remoteRef.remoteKey == key) ||
              variables.dataTo.exists(e, e.?storeRef.?kind.orValue('') == 'ClusterSecretStore' &&
                e.storeRef.?name.orValue('') in [dyn(''), store.name] && e.?remoteKey.orValue('') in [dyn(''), key])))))))
  validations:
  - expression: |-
      // check: read
      variables.skipsSpec || size(variables.foreignData) == 0 && size(variables.foreignExtracts) == 0
    messageExpression: >-
      'the namespace ' + request.namespace + ' may not read ' +
      (variables.foreignData.map(e, string(e.remoteRef.key)) +
        variables.foreignExtracts.map(e, string(e.?extract.orValue(e).key))).join(', ') +
      ', write a key that begins with one of its prefixes in that store and has no ..'
    message: a key is not for this namespace
    reason: Forbidden
  - expression: |-
      // check: find
      variables.skipsSpec || !variables.dataFrom.exists(e, e.?find.orValue(null) != null &&
        [e.?sourceRef.?storeRef.?name.hasValue() ? e.sourceRef.storeRef : variables.store].exists(ref,
          ref.?kind.orValue('') == 'ClusterSecretStore' && ref.?name.orValue('') in variables.prefixes))
    message: find can reach the keys of other namespaces, name each key in data or extract
    reason: Forbidden
  - expression: "variables.skipsSpec || size(variables.foreignPushes) == 0 // check: push"
    messageExpression: >-
      'the namespace ' + request.namespace + ' may not write ' +
      variables.foreignPushes.map(e, string(e.match.remoteRef.remoteKey)).join(', ') +
      ', write a key that begins with one of its own prefixes in that store and has no ..'
    message: a key is not for this namespace
    reason: Forbidden
  - expression: |-
      // check: store-selector
      variables.skipsSpec || variables.pushStores.all(ref, ref.?labelSelector.orValue(null) == null)
    message: a labelSelector can choose any ClusterSecretStore, name each store
    reason: Forbidden
  # An entry goes to a store of its kind. Without a name, that can be each such store of the PushSecret.
  - expression: |-
      // check: data-to
      variables.skipsSpec || !(variables.pushStores.exists(ref, ref.?name.orValue('') in variables.prefixes) &&
        variables.dataTo.exists(e, !has(e.storeRef) || e.storeRef.?kind.orValue('') == 'ClusterSecretStore' &&
          (e.storeRef.?name.orValue('') == '' || e.storeRef.name in variables.prefixes)))
    message: dataTo can write the keys of other namespaces, name each key in data
    reason: Forbidden
  - expression: |-
      // check: status
      variables.hasNoStores || request.?subResource.orValue('') != 'status' || variables.posternUnfilteredStatusIsOwn
    message: the controller would delete a key of another namespace, leave status.syncedPushSecrets as it is
    reason: Forbidden
