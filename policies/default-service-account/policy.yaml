apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: default-service-account
  annotations:
    postern/category: Identity
    postern/severity: medium
    postern/controls: "cis-1.12: 5.1.5, 5.1.6; nsa-cisa: tokens; nist-800-53: AC-6"
    postern/kubernetes: "1.30"
    postern/denied: "serviceAccountName: default"
    postern/instead: "serviceAccountName: web"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["jobs", "cronjobs"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # An update that leaves the Pod or the template of a workload as it was is not checked.
  - name: pod-is-new-or-changed
    expression: >-
      oldObject == null ||
      object.spec.?template.or(object.spec.?jobTemplate).orValue(object.spec) !=
      oldObject.spec.?template.or(oldObject.spec.?jobTemplate).orValue(oldObject.spec)
  variables:
  - name: spec
    # Of the Pod itself, or of the template of a workload.
    expression: object.spec.?template.or(object.spec.?jobTemplate.spec.template).orValue(object).spec
  - name: isCustom
    # A kind that `postern add --kind` has added. The API server does not normalise its template.
    expression: object.apiVersion.contains('.')
  - name: hasToken
    # The API server adds the volume to a Pod, not to a template. A token for another audience does not count.
    expression: >-
      (object.kind != 'Pod' && variables.spec.?automountServiceAccountToken.orValue(true)) ||
      variables.spec.?volumes.orValue([]).exists(v,
        v.?projected.?sources.orValue([]) != null && v.?projected.?sources.orValue([]).exists(s,
          has(s.serviceAccountToken) && !(variables.isCustom && s.serviceAccountToken == null) &&
          (variables.isCustom && s.serviceAccountToken.?audience.orValue('') == null ||
            s.serviceAccountToken.?audience.orValue('').matches('^$|kubernetes[.]default')))) ||
      (variables.spec.containers + variables.spec.?initContainers.orValue([])).exists(c,
        c.?volumeMounts.orValue([]).exists(m, m.mountPath == '/var/run/secrets/kubernetes.io/serviceaccount'))
  - name: account
    # In a custom kind, the name can be empty, or be only in the deprecated field `serviceAccount`.
    expression: >-
      variables.isCustom && variables.spec.?serviceAccountName.orValue('') == '' ?
        variables.spec.?serviceAccount.orValue('default') : variables.spec.?serviceAccountName.orValue('default')
  - name: violations
    expression: >-
      (variables.account == 'default' || variables.isCustom && variables.account == '') && variables.hasToken ?
        ['Pod: it has the token of the service account default, write automountServiceAccountToken false, or the ' +
        'serviceAccountName of its own account'] : []
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: Pods must not have the token of the service account default
    reason: Forbidden
