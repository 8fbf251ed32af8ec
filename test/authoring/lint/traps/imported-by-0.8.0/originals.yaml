# postern 0.8.0 wrote the folders beside this file from it.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: debug}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Pod/ephemeralcontainers]}}]}
      validate: {deny: {}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: replicas}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Deployment, Deployment/scale]}}]}
      validate: {pattern: {spec: {replicas: <2}}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: status}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Pod/status]}}]}
      validate: {pattern: {metadata: {labels: {team: "?*"}}}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: with-parent}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Pod, Pod/status]}}]}
      validate: {pattern: {metadata: {labels: {team: "?*"}}}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: namespaces}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Namespace]}}]}
      validate: {pattern: {metadata: {labels: {team: "?*"}}}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: exec}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Pod/exec]}}]}
      validate: {deny: {}}
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: {name: mixed}
spec:
  validationFailureAction: Enforce
  rules:
    - name: r
      match: {any: [{resources: {kinds: [Service, Deployment/scale]}}]}
      validate: {pattern: {metadata: {labels: {team: "?*"}}}}
---
apiVersion: templates.gatekeeper.sh/v1
kind: ConstraintTemplate
metadata: {name: owner}
spec:
  crd: {spec: {names: {kind: Owner}}}
  targets:
    - target: admission.k8s.gatekeeper.sh
      rego: |-
        package o
        violation[{"msg":"no owner"}] { not input.review.object.metadata.labels.owner }
---
apiVersion: constraints.gatekeeper.sh/v1beta1
kind: Owner
metadata: {name: claims}
spec:
  match: {kinds: [{apiGroups: [""], kinds: [PersistentVolumeClaim]}]}
