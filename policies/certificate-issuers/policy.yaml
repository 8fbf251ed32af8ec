apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: certificate-issuers
  annotations:
    postern/category: Add-ons
    postern/severity: high
    postern/standards: cert-manager's guide to issuers
    postern/kubernetes: "1.30"
    postern/denied: "issuerRef: {kind: ClusterIssuer, name: public} in any namespace"
    postern/instead: "issuerRef: {kind: Issuer, name: shop}"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["cert-manager.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["certificates", "certificaterequests"]
    - apiGroups: ["acme.cert-manager.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["orders", "challenges"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: name
    expression: object.?spec.?issuerRef.?name.orValue('')
  - name: kind
    expression: object.?spec.?issuerRef.?kind.orValue('')
  - name: group
    expression: object.?spec.?issuerRef.?group.orValue('')
  - name: oldKind
    expression: oldObject.?spec.?issuerRef.?kind.orValue('')
  - name: oldGroup
    expression: oldObject.?spec.?issuerRef.?group.orValue('')
  # Each list has the spellings of one value.
  - name: defaultKind
    expression: "[dyn('Issuer'), dyn(''), dyn(null)]"
  - name: defaultGroup
    expression: "[dyn('cert-manager.io'), dyn(''), dyn(null)]"
  # External issuers have cluster-wide kinds of their own, so only cert-manager's Issuer is known to belong to the namespace.
  - name: isOwn
    expression: variables.kind in variables.defaultKind && variables.group in variables.defaultGroup
  - name: isUnchanged
    expression: >-
      oldObject != null && variables.name == oldObject.?spec.?issuerRef.?name.orValue('') &&
      (variables.kind == variables.oldKind || [variables.kind, variables.oldKind].all(kind, kind in variables.defaultKind)) &&
      (variables.group == variables.oldGroup || [variables.group, variables.oldGroup].all(group, group in variables.defaultGroup))
  # An issuer that is not listed is free.
  - name: isForeign
    expression: >-
      !variables.isOwn && !variables.isUnchanged && size(params.?data.orValue({})) > 0 &&
      variables.name in params.data.filter(issuer, !(request.namespace in params.data[issuer].split('\n')))
  - name: message
    expression: >-
      'the issuer ' + variables.name + ' is not for the namespace ' + request.namespace + ', write another issuerRef'
  validations:
  # Nobody is exempt here, because cert-manager writes a Certificate for whoever annotates an Ingress or a Gateway.
  - expression: "request.resource.resource != 'certificates' || !variables.isForeign // check: certificate"
    messageExpression: variables.message
    message: this issuer is not for this namespace
    reason: Forbidden
  # cert-manager must be able to renew older and excepted Certificates.
  - expression: |-
      // check: request
      request.resource.resource == 'certificates' || !variables.isForeign ||
      request.userInfo.?username.orValue('') == 'system:serviceaccount:cert-manager:cert-manager'
    messageExpression: variables.message
    message: this issuer is not for this namespace
    reason: Forbidden
