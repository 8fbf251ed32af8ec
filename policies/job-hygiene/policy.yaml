apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: job-hygiene
  annotations:
    postern/category: Reliability
    postern/severity: low
    postern/controls: "nist-800-53: SC-6"
    postern/standards: SOC 2 A1.1
    postern/kubernetes: "1.30"
    postern/denied: "concurrencyPolicy: Allow"
    postern/instead: "concurrencyPolicy: Forbid"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["jobs", "cronjobs"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  - name: cleanup-is-new-or-changed
    expression: >-
      oldObject == null ||
      ['ttlSecondsAfterFinished', 'concurrencyPolicy'].exists(field, object.spec[?field] != oldObject.spec[?field])
  variables:
  - name: leftovers
    # A CronJob deletes its own Jobs, and Helm and Argo CD their hooks.
    expression: >-
      object.kind == 'Job' && !object.spec.?ttlSecondsAfterFinished.hasValue() &&
      !object.metadata.?ownerReferences.hasValue() &&
      !object.metadata.?annotations.orValue({}).exists(key, key in ['helm.sh/hook', 'argocd.argoproj.io/hook']) ?
        ['Job ' + object.metadata.name + ': ttlSecondsAfterFinished is not set, write after how many seconds it is ' +
        'deleted, such as 86400. But Flux, Argo CD, Helm and Terraform run a deleted Job again: if one of them manages it, ' +
        'make it a hook or ask for an exception instead'] : []
  - name: pileUps
    expression: >-
      object.kind == 'CronJob' && object.spec.?concurrencyPolicy.orValue('Allow') == 'Allow' ?
        ['CronJob ' + object.metadata.name +
          ': concurrencyPolicy is Allow, write Forbid or Replace, so that slow runs ' +
        'do not pile up'] : []
  - name: violations
    expression: variables.leftovers + variables.pileUps
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: Jobs must be deleted when they are done, and CronJobs must not pile up
    reason: Forbidden
