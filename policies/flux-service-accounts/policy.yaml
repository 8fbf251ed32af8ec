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
  - name: account
    expression: object.?spec.?serviceAccountName.orValue('')
  - name: secret
    expression: object.?spec.?kubeConfig.?secretRef.?name.orValue('')
  - name: hasAccount
    expression: variables.account != null && variables.account != ''
  # With a configMapRef, Flux can sign in to the other cluster with the controller's own identity.
  - name: hasKubeconfig
    expression: >-
      variables.secret != null && variables.secret != '' && object.?spec.?kubeConfig.?configMapRef.orValue(null) == null
  - name: isOldViolator
    expression: >-
      oldObject != null && oldObject.?spec.?serviceAccountName.orValue('') == '' &&
      object.?spec.?kubeConfig == oldObject.?spec.?kubeConfig
  validations:
  - expression: "variables.hasAccount || variables.hasKubeconfig || variables.isOldViolator // check: service-account"
    message: Flux would apply this with its own rights, write spec.serviceAccountName, or spec.kubeConfig.secretRef for another cluster
    reason: Forbidden
