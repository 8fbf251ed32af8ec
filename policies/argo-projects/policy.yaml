apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: argo-projects
  annotations:
    postern/category: Add-ons
    postern/severity: high
    postern/standards: Argo CD's guide to projects
    postern/kubernetes: "1.30"
    postern/denied: "project: default"
    postern/instead: "project: shop"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["argoproj.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["applications", "applicationsets"]
  variables:
  - name: isSet
    expression: request.resource.resource == 'applicationsets'
  - name: written
    expression: >-
      variables.isSet ? object.?spec.?template.?spec.?project.orValue('') : object.?spec.?project.orValue('')
  - name: writtenBefore
    expression: >-
      variables.isSet ? oldObject.?spec.?template.?spec.?project.orValue('') : oldObject.?spec.?project.orValue('')
  # For Argo CD, no project means the project default, and its controller writes that name into such an Application.
  - name: project
    expression: "variables.written == null || variables.written == '' ? 'default' : variables.written"
  - name: before
    expression: "variables.writtenBefore == '' ? 'default' : variables.writtenBefore"
  - name: generators
    expression: "object.?spec.?generators.orValue(null) != null ? object.spec.generators : []"
  - name: generatorsBefore
    expression: "oldObject.?spec.?generators.orValue(null) != null ? oldObject.spec.generators : []"
  # Only scmProvider and pullRequest can name a Secret. matrix and merge hold other generators, down to a third level.
  - name: hasOnlyPlainGenerators
    expression: >-
      variables.generators.all(top, !has(top.scmProvider) && !has(top.pullRequest) && !has(top.matrix) && !has(top.merge))
  - name: secretFields
    expression: "['tokenRef', 'accessTokenRef', 'appPasswordRef', 'appSecretName', 'basicAuth', 'bearerToken']"
  - name: emptyValues
    expression: "[dyn(null), dyn(''), dyn(false), dyn({})]"
  # The generators that an update has changed, each as a list of itself and its children.
  - name: changed
    expression: >-
      variables.generators.map(top, !(top in variables.generatorsBefore),
        [top] + top.?matrix.?generators.orValue([]) + top.?merge.?generators.orValue([]))
  - name: earlier
    expression: >-
      variables.generatorsBefore.map(top, [top] + top.?matrix.?generators.orValue([]) + top.?merge.?generators.orValue([]))
  # A reference is the same as before if it sends the same Secret to the same server, and no template computes either.
  - name: hasNewReference
    expression: >-
      variables.changed.exists(family, family.exists(generator, ['scmProvider', 'pullRequest'].exists(kind,
        generator[?kind].orValue(null) != null && generator[kind].exists(provider, [generator[kind][provider]].exists(now,
          type(now) == map && variables.secretFields.exists(field, !(now[?field].orValue(null) in variables.emptyValues)) &&
          !variables.earlier.exists(oldFamily, oldFamily.exists(old, (variables.secretFields + ['api', 'insecure', 'caRef']).all(field,
            [[now[?field].orValue(null), old[?kind][?provider][?field].orValue(null)]].all(both,
              both.all(value, value in variables.emptyValues) ||
              both[0] == both[1] && !'%s'.format([both[0]]).contains('{{'))))))))))
  # The third level has no schema. Argo CD reads its keys in any case, and a template can compute them.
  - name: hasDeepReference
    expression: >-
      variables.changed.exists(family, family.exists(child, child != family[0] &&
        [child.?matrix.orValue(null), child.?merge.orValue(null)].exists(nested, type(nested) == map && nested.exists(key,
          type(nested[key]) == list && nested[key].exists(generator, type(generator) == map && generator.exists(kind,
            kind.matches('(?i)^(scmProvider|pullRequest)$|[{]') && type(generator[kind]) == map && generator[kind].exists(provider,
              type(generator[kind][provider]) == map && generator[kind][provider].exists(field,
                field.matches('(?i)^(tokenRef|accessTokenRef|appPasswordRef|appSecretName|basicAuth|bearerToken)$|[{]')))))))))
  # The prefilter leaves a variable whose name begins like this to postern's function, because it would become too large.
  - name: posternUnfilteredNamesNewSecret
    expression: variables.hasNewReference || variables.hasDeepReference
  validations:
  # An Application has no subresource for its status, so each write of the status is an update that must pass.
  - expression: |-
      // check: project
      oldObject != null && variables.project == variables.before ||
      !(variables.project in params.?data.?projects.orValue('').split('\n'))
    messageExpression: "'the project ' + variables.project + ' is reserved, write the project of your team'"
    message: this project is reserved
    reason: Forbidden
  - expression: |-
      // check: generator-secret
      !variables.isSet || variables.hasOnlyPlainGenerators ||
      oldObject != null && object.?spec.?generators == oldObject.?spec.?generators || !variables.posternUnfilteredNamesNewSecret
    message: a generator can send any Secret of this namespace to any server, remove its reference to a Secret
    reason: Forbidden
