apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: topology-spread
  annotations:
    postern/category: Reliability
    postern/severity: low
    postern/controls: "nist-800-53: CP-10"
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.30"
    postern/denied: "replicas: 3 without topologySpreadConstraints"
    postern/instead: "topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone, labelSelector: ...}]"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: isCustom
    # A kind that `postern add --kind` has added. The API server does not normalise its template.
    expression: object.apiVersion.contains('.')
  - name: isCrowded
    # Now, and before an update. A constraint without a selector counts no Pods, so it spreads nothing.
    expression: >-
      [object.spec, oldObject.?spec.orValue({})].map(spec,
        spec.?replicas.orValue(0) >= int(params.?data.?replicas.orValue('3')) &&
        !spec.template.spec.?topologySpreadConstraints.orValue([]).exists(c, has(c.labelSelector)) &&
        [spec.template.spec.?affinity.?podAntiAffinity.orValue({})].all(rules,
          variables.isCustom ? rules.all(field, size(rules[field]) == 0) : size(rules) == 0))
  - name: violations
    expression: >-
      !variables.isCrowded[0] || variables.isCrowded[1] ? [] :
        [object.kind + ' ' + object.metadata.name + ': it has ' + string(object.spec.replicas) + ' replicas and no ' +
        'topologySpreadConstraints, write one with the topologyKey topology.kubernetes.io/zone and a labelSelector']
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: workloads with several replicas must have topologySpreadConstraints
    reason: Forbidden
