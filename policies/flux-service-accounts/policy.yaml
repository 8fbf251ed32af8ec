apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: flux-service-accounts
  annotations:
    postern/category: Add-ons
    postern/severity: high
    postern/standards: Flux's guide to multi-tenancy
    postern/kubernetes: "1.30"
    postern/denied: a Kustomization or HelmRelease without serviceAccountName
    postern/instead: "serviceAccountName: deployer"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["kustomize.toolkit.fluxcd.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["kustomizations"]
    - apiGroups: ["helm.toolkit.fluxcd.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["helmreleases"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system', 'flux-system'])"
  variables:
  - name: hasAccount
    expression: "!(object.?spec.?serviceAccountName.orValue('') in [dyn(''), dyn(null)])"
  - name: hadAccount
    expression: "!(oldObject.?spec.?serviceAccountName.orValue('') in [dyn(''), dyn(null)])"
  - name: kubeConfig
    expression: object.?spec.?kubeConfig.orValue(null)
  # The prefilter leaves a variable whose name begins like this to postern's function, because it would become too large.
  - name: posternUnfilteredKubeConfigIsEquivalent
    expression: >-
      object.?spec.?kubeConfig.?secretRef.?name.orValue('') == oldObject.?spec.?kubeConfig.?secretRef.?name.orValue('') &&
      object.?spec.?kubeConfig.?secretRef.?key.orValue('') == oldObject.?spec.?kubeConfig.?secretRef.?key.orValue('') &&
      object.?spec.?kubeConfig.?configMapRef.orValue(null) == oldObject.?spec.?kubeConfig.?configMapRef.orValue(null)
  # An update passes if it keeps the kubeconfig, and removes no account. An empty field is the same as none.
  - name: isNoWorse
    expression: >-
      oldObject != null && (variables.hasAccount || !variables.hadAccount) &&
      (object.?spec.?kubeConfig == oldObject.?spec.?kubeConfig || variables.posternUnfilteredKubeConfigIsEquivalent)
  - name: posternUnfilteredNamesOnlySecret
    expression: >-
      !(object.?spec.?kubeConfig.?secretRef.?name.orValue('') in [dyn(''), dyn(null)]) &&
      object.?spec.?kubeConfig.?configMapRef.orValue(null) == null
  validations:
  # A kubeconfig in a Secret is left to the next check. With a configMapRef, Flux signs in with the controller's identity.
  - expression: |-
      // check: service-account
      variables.hasAccount || variables.isNoWorse || variables.kubeConfig != null && variables.posternUnfilteredNamesOnlySecret
    message: Flux would apply this with its own rights, write spec.serviceAccountName
    reason: Forbidden
  # An account does not help here, because the kubeconfig also chooses the server to which Flux sends its credentials.
  - expression: "variables.kubeConfig == null || variables.isNoWorse // check: kubeconfig"
    message: spec.kubeConfig can make Flux use its own credentials, remove it and name a ServiceAccount
    reason: Forbidden
