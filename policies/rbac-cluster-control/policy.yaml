apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rbac-cluster-control
  annotations:
    postern/category: RBAC
    postern/severity: critical
    postern/controls: "cis-1.12: 5.1.9, 5.1.10, 5.1.11, 5.1.12, 5.1.13; nsa-cisa: rbac; nist-800-53: AC-6, CM-5"
    postern/check-controls: |
      persistent-volumes = cis-1.12: 5.1.9
      nodes-proxy = cis-1.12: 5.1.10
      certificate-approval = cis-1.12: 5.1.11
      webhooks = cis-1.12: 5.1.12
      tokens = cis-1.12: 5.1.13
    postern/standards: SOC 2 CC6.3
    postern/kubernetes: "1.30"
    postern/denied: "resources: [nodes/proxy]"
    postern/instead: "resources: [nodes/metrics]"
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
      resources: ["roles", "clusterroles", "clusterrolebindings"]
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
  # A Role gives no right to cluster-scoped resources, whatever its rules say.
  validations:
  - expression: |-
      // check: nodes-proxy
      object.kind == 'Role' || !variables.rules.exists(r,
        r.?apiGroups.orValue([]).exists(group, group in ['*', '']) &&
        r.?resources.orValue([]).exists(resource, resource in ['*', '*/proxy', 'nodes/proxy']) &&
        r.verbs.exists(verb, verb in ['*', 'get', 'create', 'update', 'patch', 'delete']))
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': nodes/proxy runs commands in every Pod, even with get, write nodes/metrics or nodes/stats'
    message: roles must not allow nodes/proxy
    reason: Forbidden
  - expression: |-
      // check: webhooks
      object.kind == 'Role' || !variables.rules.exists(r,
        r.?apiGroups.orValue([]).exists(group, group in ['*', 'admissionregistration.k8s.io']) &&
        r.?resources.orValue([]).exists(resource, resource in ['*',
          'validatingwebhookconfigurations', 'validatingadmissionpolicies', 'validatingadmissionpolicybindings',
          'mutatingwebhookconfigurations', 'mutatingadmissionpolicies', 'mutatingadmissionpolicybindings']) &&
        r.verbs.exists(verb, verb in ['*', 'create', 'update', 'patch', 'delete', 'deletecollection']))
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': it may change webhooks or admission policies, and so switch them off, allow only get, list and watch'
    message: roles must not change webhooks or admission policies
    reason: Forbidden
  - expression: |-
      // check: certificate-approval
      object.kind == 'Role' || !variables.rules.exists(r,
        r.?apiGroups.orValue([]).exists(group, group in ['*', 'certificates.k8s.io']) &&
        r.?resources.orValue([]).exists(resource, resource in ['*', '*/approval', 'certificatesigningrequests/approval']) &&
        r.verbs.exists(verb, verb in ['*', 'update', 'patch']))
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': it may approve certificates, and so act as other users, remove certificatesigningrequests/approval'
    message: roles must not approve certificates
    reason: Forbidden
  - expression: |-
      // check: tokens
      !variables.rules.exists(r, size(r.?resourceNames.orValue([])) == 0 &&
        r.?apiGroups.orValue([]).exists(group, group in ['*', '']) &&
        r.?resources.orValue([]).exists(resource, resource in ['*', '*/token', 'serviceaccounts/token']) &&
        r.verbs.exists(verb, verb in ['*', 'create']))
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': it may create tokens of any service account, list the accounts in resourceNames'
    message: roles must not create tokens of any service account
    reason: Forbidden
  - expression: |-
      // check: persistent-volumes
      object.kind == 'Role' || !variables.rules.exists(r,
        r.?apiGroups.orValue([]).exists(group, group in ['*', '']) &&
        r.?resources.orValue([]).exists(resource, resource in ['*', 'persistentvolumes']) &&
        r.verbs.exists(verb, verb in ['*', 'create']))
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': it may create PersistentVolumes, and so mount any path of a node, allow persistentvolumeclaims'
    message: roles must not create PersistentVolumes
    reason: Forbidden
  # These built-in roles have such rules. Subjects that the binding had before may stay, and so may the API server of kubeadm.
  - expression: |-
      // check: built-in-roles
      object.kind != 'ClusterRoleBinding' || !(dyn(object).roleRef.name in ['admin', 'edit', 'system:aggregate-to-edit', 'system:kubelet-api-admin']) ||
      dyn(object).?subjects.orValue([]).all(s, s in dyn(oldObject).?subjects.orValue([]) ||
        (s.kind == 'User' && s.name == 'kube-apiserver-kubelet-client'))
    messageExpression: >-
      'ClusterRoleBinding ' + object.metadata.name + ': with the role ' + dyn(object).roleRef.name +
      ' it gives control of the cluster, write a Role with only what it needs'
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
