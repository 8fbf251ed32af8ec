apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rbac-secrets
  annotations:
    postern/category: RBAC
    postern/severity: high
    postern/controls: "cis-1.12: 5.1.2; nsa-cisa: rbac, secrets; nist-800-53: AC-3, AC-6"
    postern/standards: SOC 2 CC6.3
    postern/kubernetes: "1.30"
    postern/denied: "resources: [secrets], verbs: [list] in a ClusterRole"
    postern/instead: "a Role, or resourceNames: [web-tls]"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["rbac.authorization.k8s.io"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["clusterroles", "clusterrolebindings"]
  matchConditions:
  # Kubernetes writes its own roles, and GKE, EKS, k3s and RKE2 those of their add-ons.
  - name: not-by-kubernetes
    expression: >-
      !(request.userInfo.username in
        ['system:apiserver', 'system:kube-controller-manager',
        'system:serviceaccount:kube-system:clusterrole-aggregation-controller',
        'system:addon-manager', 'eks:addon-manager', 'system:k3s-supervisor', 'system:rke2-supervisor'])
  - name: role-is-not-exempt
    expression: >-
      !params.?data.?roles.orValue('').split('\n').exists(name,
        name == object.metadata.name || (name.endsWith('*') && object.metadata.name.startsWith(name.replace('*', ''))))
  variables:
  - name: rules
    # The new ones. Roles that are aggregated from others have null.
    expression: >-
      object.kind == 'ClusterRoleBinding' || dyn(object).?rules.orValue(null) == null ? [] :
        dyn(object).rules.filter(r, dyn(oldObject).?rules.orValue(null) == null || !(r in dyn(oldObject).rules))
  - name: verbs
    # With which the role reads all Secrets.
    expression: >-
      ['get', 'list', 'watch'].filter(verb, variables.rules.exists(r,
        sets.intersects(r.?apiGroups.orValue([]), ['', '*']) &&
        sets.intersects(r.?resources.orValue([]), ['secrets', '*']) &&
        sets.intersects(r.verbs, [verb, '*']) &&
        size(r.?resourceNames.orValue([])) == 0))
  validations:
  - expression: "size(variables.verbs) == 0 // check: secrets"
    messageExpression: >-
      'ClusterRole ' + object.metadata.name + ': it may ' + variables.verbs.join(', ') +
      ' all secrets, write resourceNames, or a Role in the namespace that needs it'
    message: ClusterRoles must not read all Secrets
    reason: Forbidden
  # These built-in roles have such rules. Subjects that the binding had before may stay.
  - expression: |-
      // check: built-in-roles
      object.kind != 'ClusterRoleBinding' || !(dyn(object).roleRef.name in ['admin', 'edit', 'system:aggregate-to-edit']) ||
      dyn(object).?subjects.orValue([]).all(s, s in dyn(oldObject).?subjects.orValue([]))
    messageExpression: >-
      'ClusterRoleBinding ' + object.metadata.name + ': with the role ' + dyn(object).roleRef.name +
      ' it reads all Secrets, write a Role with only what it needs'
    message: this built-in role must not be bound for the whole cluster
    reason: Forbidden
  # Kubernetes fills an aggregated role with the rules of all roles that one of its selectors matches. The built-in roles with
  # these rights have the labels below, and a selector that requires no other label can match them. Only its first
  # expression counts: a loop here would make the prefilter too costly for large roles.
  - expression: |-
      // check: aggregation
      object.kind != 'ClusterRole' || !dyn(object).?aggregationRule.?clusterRoleSelectors.orValue([]).exists(s,
        has(s.matchLabels) ? 'kubernetes.io/bootstrapping' in s.matchLabels ||
        'rbac.authorization.k8s.io/aggregate-to-admin' in s.matchLabels ||
        'rbac.authorization.k8s.io/aggregate-to-edit' in s.matchLabels :
        !has(s.matchExpressions) || !(s.matchExpressions[0].operator in ['In', 'Exists']) ||
        s.matchExpressions[0].key in [
          'kubernetes.io/bootstrapping', 'rbac.authorization.k8s.io/aggregate-to-admin', 'rbac.authorization.k8s.io/aggregate-to-edit']) ||
      dyn(object).?aggregationRule == dyn(oldObject).?aggregationRule
    messageExpression: >-
      'ClusterRole ' + object.metadata.name + ': its aggregationRule can take the rights of built-in roles, write matchLabels of your own'
    message: ClusterRoles must not aggregate the rights of built-in roles
    reason: Forbidden
