apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: image-mirror
  annotations:
    postern/category: Images
    postern/severity: medium
    postern/standards: SOC 2 A1.2
    postern/kubernetes: "1.36"
    postern/changes: "image: nginx:1.29"
    postern/into: "image: mirror.example.com/docker.io/library/nginx:1.29"
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["pods", "pods/ephemeralcontainers"]
  matchConditions:
  - name: there-are-mirrors
    expression: params.?data.hasValue()
  # The kubelet runs a static Pod from its file; the API server only has a mirror of it.
  - name: not-a-mirror-pod
    expression: >-
      !('kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))
  variables:
  - name: mirrors
    # Without a scheme, a final slash and spaces, none of which the name of an image can have.
    expression: >-
      params.data.transformMap(host, mirror,
        mirror.replace('https://', '').replace('http://', '').findAll('[^/\\s]+').join('/'))
  - name: images
    # Each new image with its path. To change one that is running would restart its container. `auto` is a placeholder
    # that Istio replaces. A manifest that is applied again has the first name of a volume, which so gets its stored one back.
    expression: >-
      ['containers', 'initContainers', 'ephemeralContainers'].map(list, object.spec[?list].orValue([]).transformList(i, c,
        has(c.image) && c.image != 'auto' &&
        !oldObject.?spec[?list].orValue([]).exists(old, old.name == c.name && old.image == c.image),
        {'path': '/spec/' + list + '/' + string(i) + '/image', 'image': string(c.image)})).flatten() +
      object.spec.?volumes.orValue([]).transformList(i, v, v.?image.?reference.hasValue() && (oldObject == null ||
        !oldObject.spec.?volumes.orValue([]).exists(old, old.name == v.name && old.?image.?reference.orValue('') == v.image.reference)),
        {'path': '/spec/volumes/' + string(i) + '/image/reference', 'image': string(v.image.reference)})
  - name: fullNames
    # nginx and docker.io/nginx are short for docker.io/library/nginx, and grafana/loki for docker.io/grafana/loki.
    expression: >-
      variables.images.map(i, i.image).distinct().transformMapEntry(index, image, {image:
        [image.find('^([^/]*[.:A-Z][^/]*|localhost)/')].map(host,
          host in ['', 'docker.io/', 'index.docker.io/', 'registry-1.docker.io/'] ?
            'docker.io/' + (image.substring(size(host)).contains('/') ? '' : 'library/') + image.substring(size(host)) :
            host.lowerAscii().replace(':443/', '/') + image.substring(size(host)))[0]})
  - name: mirrored
    # Each image by the name that it had. One that comes from a mirror already stays.
    expression: >-
      variables.fullNames.transformMap(image, full,
        full.split('/')[0] in params.data && !params.data.exists(host, full.startsWith(variables.mirrors[host] + '/')),
        variables.mirrors[full.split('/')[0]] + full.substring(full.indexOf('/')))
  - name: posternNeedsPatch
    # While this is false, a prefilter makes no call.
    expression: >-
      (['containers', 'initContainers', 'ephemeralContainers'].map(list, object.spec[?list].orValue([]).map(c,
        has(c.image) && c.image != 'auto' &&
        !oldObject.?spec[?list].orValue([]).exists(old, old.name == c.name && old.image == c.image), c.image)).flatten() +
      object.spec.?volumes.orValue([]).map(v, v.?image.?reference.hasValue() && (oldObject == null ||
        !oldObject.spec.?volumes.orValue([]).exists(old, old.name == v.name && old.?image.?reference.orValue('') == v.image.reference)),
        v.image.reference))
      .exists(image, !params.data.exists(host, image.startsWith(variables.mirrors[host] + '/')) &&
        [image.find('^([^/]*[.:A-Z][^/]*|localhost)/')].exists(host,
          (host in ['', 'index.docker.io/', 'registry-1.docker.io/'] ? 'docker.io/' : host.lowerAscii().replace(':443/', '/'))
            in params.data.map(source, source + '/')))
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        !variables.posternNeedsPatch ? [] : variables.images.map(i, i.image in variables.mirrored,
          JSONPatch{op: 'replace', path: i.path, value: variables.mirrored[i.image]})
