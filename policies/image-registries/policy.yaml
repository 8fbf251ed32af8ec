apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: image-registries
  annotations:
    postern/category: Images
    postern/severity: high
    postern/controls: "cis-1.12: 5.5.1; nsa-cisa: trusted-images; nist-800-53: CM-11, SR-4"
    postern/standards: SOC 2 CC6.8
    postern/kubernetes: "1.30"
    postern/denied: "image: docker.io/someone/miner"
    postern/instead: "image: registry.example.com/miner"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["pods", "pods/ephemeralcontainers"]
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
  - name: running
    # A running Pod may keep the images that it has. A template may have `auto`, which Istio replaces in the Pod.
    expression: >-
      object.kind != 'Pod' ? ['auto'] : oldObject == null ? [] :
        (oldObject.spec.containers + oldObject.spec.?initContainers.orValue([]) +
          oldObject.spec.?ephemeralContainers.orValue([])).map(c, c.?image.orValue('')) +
        oldObject.spec.?volumes.orValue([]).map(v, v.?image.?reference.orValue(''))
  - name: images
    # Each new image with its place: a container of any type, or a volume.
    expression: >-
      ((variables.spec.containers + variables.spec.?initContainers.orValue([]) +
        variables.spec.?ephemeralContainers.orValue([]))
        .map(c, {'place': 'container ' + c.name, 'image': string(c.?image.orValue(''))}) +
      variables.spec.?volumes.orValue([]).map(v, v.?image.?reference.hasValue(),
        {'place': 'volume ' + v.name, 'image': string(v.image.reference)}))
      .filter(i, !(i.image in variables.running))
  - name: registries
    expression: params.data.registries.split('\n').map(line, line.trim()).filter(prefix, prefix != '')
  - name: spelled
    # An image of Docker Hub also has its full name: nginx is docker.io/library/nginx.
    expression: >-
      variables.images.map(i, {'place': dyn(i.place), 'names': dyn([i.image] +
        [i.image.find('^([^/]*[.:A-Z][^/]*|localhost)/')]
        .map(host, host in ['', 'docker.io/', 'index.docker.io/', 'registry-1.docker.io/'], i.image.substring(size(host)))
        .map(path, 'docker.io/' + (path.contains('/') ? '' : 'library/') + path))})
  - name: violations
    # A prefix counts in whole names: example.com does not allow example.com.evil.example.
    expression: >-
      variables.spelled.map(i, !i.names.exists(name, variables.registries.exists(prefix, name.startsWith(prefix) &&
          (prefix.endsWith('/') || name.substring(size(prefix) - 1).matches('^[-_:@][^/]*$|^.($|[/@]|:[^/]*$)')))),
        i.place + ': image ' + i.names[0] + ' is not from ' + variables.registries.join(', '))
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: images may only come from the allowed registries
    reason: Forbidden
