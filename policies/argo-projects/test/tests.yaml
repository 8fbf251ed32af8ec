policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: argo-projects, namespace: kube-system}
  data: {projects: "default\nplatform\n"}
tests:
- name: the project of a team
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: shop
      destination: {name: in-cluster}
  expect: {allowed: true, violations: []}

- name: the project default
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: default
      destination: {name: in-cluster}
  expect: {violations: ["the project default is reserved"]}

- name: another reserved project
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: platform
      destination: {name: in-cluster}
  expect: {violations: ["the project platform is reserved"]}

- name: an empty project means default
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: ""
      destination: {name: in-cluster}
  expect: {violations: ["the project default is reserved"]}

- name: so does null
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: null
      destination: {name: in-cluster}
  expect: {violations: ["the project default is reserved"]}

- name: a set with the project of a team
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: a set with a reserved project
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: default, destination: {name: in-cluster}}}
  expect: {violations: ["the project default is reserved"]}

- name: a set with an empty project
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: "", destination: {name: in-cluster}}}
  expect: {violations: ["the project default is reserved"]}

- name: a computed project is checked in the Applications
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: "{{.team}}", destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: Argo CD's controller is not exempt
  user: system:serviceaccount:argocd:argocd-applicationset-controller
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: default
      destination: {name: in-cluster}
  expect: {violations: ["the project default is reserved"]}

- name: an update into a reserved project
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: shop
      destination: {name: in-cluster}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: default
      destination: {name: in-cluster}
  expect: {violations: ["the project default is reserved"]}

- name: an update of a set into a reserved project
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: default, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{clusters: {}}]
      template: {metadata: {name: web}, spec: {project: platform, destination: {name: in-cluster}}}
  expect: {violations: ["the project platform is reserved"]}

- name: an older Application gets a status, and loses its finalizer
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd, finalizers: [example.com/held]}
    spec:
      project: ""
      destination: {name: in-cluster}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: default
      destination: {name: in-cluster}
    status: {health: {status: Healthy}}
  expect: {allowed: true, violations: []}

- name: without reserved projects, all are free
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: argo-projects, namespace: kube-system}}]
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: web, namespace: argocd}
    spec:
      project: default
      destination: {name: in-cluster}
  expect: {allowed: true, violations: []}
