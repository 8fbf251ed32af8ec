apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: plain-text-secrets
  annotations:
    postern/category: Secrets
    postern/severity: high
    postern/controls: "cis-1.12: 5.4.1; nsa-cisa: secrets; nist-800-53: IA-5"
    postern/standards: SOC 2 CC6.1
    postern/kubernetes: "1.30"
    postern/denied: "env: [{name: DB_PASSWORD, value: hunter2}]"
    postern/instead: "volumes: [{secret: {secretName: ...}}]"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["pods/ephemeralcontainers"]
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
  - name: containers
    # A running Pod can only get new ephemeral containers.
    expression: >-
      request.?subResource.orValue('') == 'ephemeralcontainers' ?
        object.spec.?ephemeralContainers.orValue([]).filter(c,
          !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) :
        variables.spec.containers + variables.spec.?initContainers.orValue([])
  - name: found
    # Each container with its variables that hold a secret. References to others, paths and switches are no secrets.
    # Nor are references to a vault, of which the README has examples.
    expression: >-
      variables.containers.map(c, {'container': dyn(c.name), 'names': dyn(c.?env.orValue([]).filter(e,
        e.name.matches('(?i)(pass(word|wd|phrase)|secret|token|credentials?|key(_?base)?|[_.-](pass|pwd))$') &&
        !e.name.matches('(?i)(public|sort|partition|routing|cache|label|topology|primary)[_.-]?key$') &&
        !e.?value.orValue('').matches(r'^($|/|\$[({]|\$[A-Z_]+$|(?i:true|false|yes|no)$|>*(vault|bao):(login$|v\d+:|.+#)|(op|sm|ref\+\w+)://|arn:aws|gcp:secret)|@azurekeyvault\b'))
        .map(e, e.name))})
  - name: violations
    expression: >-
      variables.found.map(f, size(f.names) > 0,
        'container ' + f.container + ': the value of env ' + f.names.join(', ') +
        ' is in plain text, put it into a Secret and mount that as a file, but do not commit the Secret to Git unencrypted')
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: secrets must not stand in plain text
    reason: Forbidden
