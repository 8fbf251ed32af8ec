apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: image-digests
  annotations:
    postern/category: Images
    postern/severity: medium
    postern/controls: "cis-1.12: 5.5.1; nsa-cisa: trusted-images; nist-800-53: CM-2, SI-7"
    postern/standards: SLSA
    postern/kubernetes: "1.30"
    postern/denied: "image: nginx:1.29"
    postern/instead: "image: nginx:1.29@sha256:<digest>"
spec:
  failurePolicy: Fail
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
  - name: violations
    expression: >-
      variables.images.map(i, !i.image.contains('@sha256:') && !i.image.contains('@sha512:'),
        i.place + ': image ' + i.image + ' has no digest, write it as <image>@sha256:<digest>')
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: "images must have a digest: <image>@sha256:<digest>"
    reason: Forbidden
