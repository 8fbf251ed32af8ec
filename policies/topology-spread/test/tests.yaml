policies: [..]
tests:
- name: a constraint
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 3
      template:
        spec:
          topologySpreadConstraints:
          - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: anti-affinity
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec: {replicas: 3, template: {spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}}}}
  expect: {allowed: true, violations: []}

- name: two replicas
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2, template: {spec: {}}}}
  expect: {allowed: true, violations: []}

- name: three replicas wherever they fit
  object: &anywhere
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec: &spread
      replicas: 3
      selector: {matchLabels: {app: db}}
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}
  expect: {violations: ["StatefulSet db: it has 3 replicas and no topologySpreadConstraints, write one with the topologyKey"]}

- name: a new label on the workload is not checked
  oldObject: *anywhere
  object:
    {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, labels: {a: b}}, spec: *spread}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *anywhere
  expect: {allowed: true, violations: []}

- name: an empty anti-affinity spreads nothing
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
          affinity: {podAntiAffinity: {}}
  expect: {violations: ['3 replicas']}

- name: an older Deployment gets a new image
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:2"}]
  expect: {allowed: true, violations: []}

- name: a constraint without a selector
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 3
      template:
        spec:
          topologySpreadConstraints:
          - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
  expect: {violations: ["and a labelSelector"]}

- name: a preferred anti-affinity
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      replicas: 3
      template: {spec: {affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: zone}}]}}}}
  expect: {allowed: true, violations: []}
