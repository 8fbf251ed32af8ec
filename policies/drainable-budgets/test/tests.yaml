policies: [..]
params:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec: {replicas: 3, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web, tier: front}}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec: {replicas: 2, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db, tier: back}}}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: web, namespace: shop}
  spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: api, namespace: shop}
  spec: {minAvailable: 1, selector: {matchLabels: {app: api}}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: idle, namespace: shop}
  spec: {minAvailable: 9}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: worker, namespace: shop}
  spec: {replicas: 1, selector: {matchLabels: {app: worker}}, template: {metadata: {labels: {app: worker}}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: worker, namespace: shop}
  spec: {minReplicas: 3, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: worker}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: web, namespace: shop}
  spec: {replicas: 5, selector: {matchLabels: {app: cache}}, template: {metadata: {labels: {app: cache}}}}
tests:
- name: a budget that leaves one Pod
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: a budget for all replicas
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
  expect: {violations: ["minAvailable is 3 of 3 Pods"]}

- name: a percentage is rounded up
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 67%, selector: {matchLabels: {app: web}}}
  expect: {violations: ["67% of 3 Pods"]}

- name: a lower percentage
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 66%, selector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: two workloads count together
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 5, selector: {matchExpressions: [{key: tier, operator: Exists}]}}
  expect: {violations: ["5 of 5 Pods"]}

- name: a budget without a selector
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 5}
  expect: {allowed: true, violations: []}

- name: maxUnavailable
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: an update that keeps a bad budget
  oldObject:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: a raised budget
  oldObject:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
  expect: {violations: ["3 of 3 Pods"]}

- name: a workload after its budget
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: api, namespace: shop}
    spec: {replicas: 1, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api, tier: back}}}}
  expect: {violations: ["PodDisruptionBudget api: minAvailable is 1 of 1 Pods"]}

- name: fewer replicas
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 3, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web, tier: front}}}}
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web, tier: front}}}}
  expect: {violations: ["2 of 2 Pods"]}

- name: scaling down
  request:
    operation: UPDATE
    kind: {group: autoscaling, version: v1, kind: Scale}
    resource: {group: apps, version: v1, resource: deployments}
    subResource: scale
    name: web
    namespace: shop
    userInfo: {username: jane}
    oldObject: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {replicas: 3}}
    object: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {replicas: 2}}
  expect: {violations: ["2 of 2 Pods"]}

- name: scaling to zero
  request:
    operation: UPDATE
    kind: {group: autoscaling, version: v1, kind: Scale}
    resource: {group: apps, version: v1, resource: deployments}
    subResource: scale
    name: web
    namespace: shop
    userInfo: {username: jane}
    oldObject: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {replicas: 3}}
    object: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {}}
  expect: {allowed: true, violations: []}

- name: scaling up
  request:
    operation: UPDATE
    kind: {group: autoscaling, version: v1, kind: Scale}
    resource: {group: apps, version: v1, resource: deployments}
    subResource: scale
    name: web
    namespace: shop
    userInfo: {username: jane}
    oldObject: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {}}
    object: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {replicas: 1}}
  expect: {allowed: true, violations: []}

- name: an exempt namespace
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: kube-system}
    spec: {minAvailable: 3, selector: {matchLabels: {app: web}}}
  expect: {allowed: true, violations: []}

- name: a budget for a workload whose autoscaler keeps more Pods
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: worker, namespace: shop}
    spec: {minAvailable: 2, selector: {matchLabels: {app: worker}}}
  expect: {allowed: true, violations: []}

- name: a budget for all that the autoscaler keeps
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: worker, namespace: shop}
    spec: {minAvailable: 3, selector: {matchLabels: {app: worker}}}
  expect: {violations: ["3 of 3 Pods"]}

- name: Helm 3 creates a workload before its autoscaler
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      annotations: {meta.helm.sh/release-name: api}
    spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {allowed: true, violations: []}

- name: server-side apply without replicas
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      managedFields: [{manager: helm, operation: Apply, fieldsType: FieldsV1, fieldsV1: {"f:spec": {"f:selector": {}}}}]
    spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {allowed: true, violations: []}

- name: server-side apply with one replica
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      managedFields: [{manager: helm, operation: Apply, fieldsType: FieldsV1, fieldsV1: {"f:spec": {"f:replicas": {}}}}]
      annotations: {meta.helm.sh/release-name: api}
    spec: {replicas: 1, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {violations: ["1 of 1 Pods"]}

- name: kubectl apply without replicas
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec":{}}'}
    spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {allowed: true, violations: []}

- name: kubectl apply with one replica
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"replicas":1}}'}
    spec: {replicas: 1, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {violations: ["1 of 1 Pods"]}

- name: a new workload with two replicas
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      managedFields: [{manager: kubectl, operation: Update}]
    spec: {replicas: 2, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {allowed: true, violations: []}

- name: a workload that kubectl creates with one replica
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: api
      namespace: shop
      managedFields: [{manager: kubectl, operation: Update}]
    spec: {replicas: 1, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}
  expect: {violations: ["1 of 1 Pods"]}

- name: an autoscaler whose minimum is all that the budget wants
  object: &autoscaler
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web, namespace: shop}
    spec: {minReplicas: 2, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  expect: {violations: ["PodDisruptionBudget web: minAvailable is 2 of 2 Pods"]}

- name: a lower minimum
  oldObject: &higher
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web, namespace: shop}
    spec: {minReplicas: 3, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  object: *autoscaler
  expect: {violations: ["2 of 2 Pods"]}

- name: an autoscaler that keeps one Pod more
  object: *higher
  expect: {allowed: true, violations: []}

- name: an older autoscaler scales down
  params:
  - *autoscaler
  - &web
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 9, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}
  - &budget
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
  resource: deployments
  subResource: scale
  oldObject: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: shop}, spec: {replicas: 9}}
  object: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: shop}, spec: {replicas: 2}}
  expect: {allowed: true, violations: []}

- name: a budget for a workload that is at its peak
  params: [*autoscaler, *web]
  object: *budget
  expect: {violations: ["2 of 2 Pods"]}

- name: neither field
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {selector: {matchLabels: {app: web}}}
  expect: {violations: ["it has neither minAvailable nor maxUnavailable"]}

- name: a second budget for a workload
  object: &second
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: all, namespace: shop}
    spec: {maxUnavailable: 1, selector: {}}
  expect: {violations: ["the PodDisruptionBudgets all, web select the same Pods"]}

- name: a budget that comes to select more
  oldObject: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: all, namespace: shop}, spec: {maxUnavailable: 1}}
  object: *second
  expect: {violations: ["all, web select the same Pods"]}

- name: a workload after its two budgets
  params: [*budget, *second]
  object: *web
  expect: {violations: ["select the same Pods"]}

- name: an older autoscaler gets another maximum
  params: [*autoscaler, *web, *budget]
  oldObject: *autoscaler
  object:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web, namespace: shop}
    spec: {minReplicas: 2, maxReplicas: 20, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  expect: {allowed: true, violations: []}

- name: an older autoscaler gets a lower minimum
  params: [*higher, *web, *budget]
  oldObject: *higher
  object: *autoscaler
  expect: {violations: ["2 of 2 Pods"]}

- name: a budget is no second one to itself
  params: [*web, *budget]
  oldObject: *budget
  object:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: web, namespace: shop}
    spec: {maxUnavailable: 1, selector: {}}
  expect: {allowed: true, violations: []}
