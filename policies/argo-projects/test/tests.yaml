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

- name: a generator names a Secret
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: a generator for a public repository
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{pullRequest: {github: {owner: shop, repo: web, appSecretName: ''}, requeueAfterSeconds: 60}}]
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: a Secret in a child of a matrix
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{matrix: {generators: [{clusters: {}}, {scmProvider: {github: {organization: shop, appSecretName: app}}}]}}]
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: a Secret in a child of a merge
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {merge: {mergeKeys: [server], generators: [{clusters: {}}, {scmProvider: {bitbucketServer: {project: shop, api: 'https://git.example.com', basicAuth: {username: shop, passwordRef: {secretName: git, key: token}}}}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: a Secret on the third level
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{clusters: {}}, {merge: {mergeKeys: [server], generators: [{clusters: {}}, {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}]}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: the third level in other letters
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{clusters: {}}, {matrix: {Generators: [{clusters: {}}, {PullRequest: {gitea: {TOKENREF: {secretName: git, key: token}}}}]}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: the third level with a computed key
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{list: {elements: [{field: tokenRef}]}}, {matrix: {generators: [{clusters: {}}, {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, '{{.field}}': {secretName: git, key: token}}}}]}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: the third level without a Secret
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{clusters: {}}, {merge: {mergeKeys: [server], generators: [{clusters: {}}, {pullRequest: {github: {owner: shop, repo: web}, requeueAfterSeconds: 60}}]}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: an older set keeps its generators
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: an older set gains another generator
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{clusters: {}}, {merge: {mergeKeys: [server], generators: [{clusters: {}}, {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}]}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{clusters: {}}, {merge: {mergeKeys: [server], generators: [{clusters: {}}, {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}]}}]}}
      - {clusters: {}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: an older set keeps its reference, and changes other fields
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}, insecure: false}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: api, tokenRef: {secretName: git, key: token}}, template: {metadata: {}, spec: {destination: {}, project: ''}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: an older set names another Secret
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: argocd-secret, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: an older set sends its Secret to another server
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://git.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {pullRequest: {gitea: {api: 'https://other.example.com', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: an older set computes another server
  oldObject:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{list: {elements: [{url: 'https://git.example.com'}]}}, {pullRequest: {gitea: {api: '{{.url}}', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators:
      - {matrix: {generators: [{list: {elements: [{url: 'https://other.example.com'}]}}, {pullRequest: {gitea: {api: '{{.url}}', owner: shop, repo: web, tokenRef: {secretName: git, key: token}}}}]}}
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: a set without generators
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {allowed: true, violations: []}

- name: a Secret for the repositories of an organization
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{scmProvider: {azureDevOps: {organization: shop, accessTokenRef: {secretName: git, key: token}}}}]
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
  expect: {violations: ["a generator can send any Secret"]}

- name: empty fields on the third level
  object:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: web, namespace: argocd}
    spec:
      generators: [{matrix: {generators: [{clusters: {}}, {matrix: {template: {}, generators: [{clusters: {}, pullRequest: null}]}}]}}]
      template: {metadata: {name: web}, spec: {project: shop, destination: {name: in-cluster}}}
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
