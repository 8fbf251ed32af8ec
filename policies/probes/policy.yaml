apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: probes
  annotations:
    postern/category: Reliability
    postern/severity: medium
    postern/controls: "nist-800-53: CP-10"
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.30"
    postern/denied: ports without readinessProbe
    postern/instead: "readinessProbe: {httpGet: {path: /healthz, port: 8080}}"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: unprobed
    # The containers and sidecars now, and before an update. One without ports, such as a worker, gets no requests. One
    # probe is enough for the whole Pod.
    expression: >-
      [object.spec.template.spec, oldObject.?spec.?template.?spec.orValue({})]
      .map(spec, spec.?containers.orValue([]) + spec.?initContainers.orValue([]).filter(c, has(c.restartPolicy)))
      .map(running, running.exists(c, has(c.readinessProbe)) ? [] : running.map(c, size(c.?ports.orValue([])) > 0, c.name))
  - name: violations
    expression: >-
      size(variables.unprobed[1]) > 0 ? [] : variables.unprobed[0].map(name,
        'container ' + name + ': it has ports and no readinessProbe, write one, so that requests wait until it is ready')
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: workloads with ports must have a readinessProbe
    reason: Forbidden
