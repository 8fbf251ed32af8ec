policies: [..]
tests:
- name: a Kustomization with an account
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      serviceAccountName: deployer
  expect: {allowed: true, violations: []}

- name: a Kustomization without one
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: a HelmRelease without one
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: an older version of the API
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2beta2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: an empty name
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      serviceAccountName: ""
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: null as the name
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      serviceAccountName: null
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: a kubeconfig that the team has written
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
  expect: {violations: ["spec.kubeConfig can make Flux"]}

- name: null as the name of the Secret
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: null}}
  expect: {violations: ["Flux would apply this with its own rights", "spec.kubeConfig can make Flux"]}

- name: a Secret without a name
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: ""}}
  expect: {violations: ["Flux would apply this with its own rights", "spec.kubeConfig can make Flux"]}

- name: another cluster, by the controller's identity
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      kubeConfig: {configMapRef: {name: edge}}
  expect: {violations: ["Flux would apply this with its own rights", "spec.kubeConfig can make Flux"]}

- name: an account does not make up for a kubeconfig
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      kubeConfig: {configMapRef: {name: edge}}
      serviceAccountName: deployer
  expect: {violations: ["spec.kubeConfig can make Flux"]}

- name: a ConfigMap beside the Secret
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      kubeConfig: {secretRef: {name: edge}, configMapRef: {name: edge}}
  expect: {violations: ["Flux would apply this with its own rights", "spec.kubeConfig can make Flux"]}

- name: Flux's controller is not exempt
  user: system:serviceaccount:flux-system:kustomize-controller
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: an update removes the account
  oldObject:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      serviceAccountName: deployer
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: an update removes the kubeconfig
  oldObject:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
  expect: {violations: ["Flux would apply this with its own rights"]}

- name: an older Kustomization turns to another cluster
  oldObject:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      kubeConfig: {configMapRef: {name: edge}}
  expect: {violations: ["Flux would apply this with its own rights", "spec.kubeConfig can make Flux"]}

- name: an older Kustomization loses its finalizer
  oldObject:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop, finalizers: [example.com/held]}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
      serviceAccountName: ""
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
  expect: {allowed: true, violations: []}

- name: an older HelmRelease keeps its kubeconfig, and gains an account
  oldObject:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge, key: ''}}
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
      serviceAccountName: deployer
  expect: {allowed: true, violations: []}

- name: an older HelmRelease keeps its kubeconfig, and loses its account
  oldObject:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
      serviceAccountName: deployer
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
  expect: {violations: ["spec.kubeConfig can make Flux"]}

- name: an older HelmRelease takes another key of the Secret
  oldObject:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge}}
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 10m
      chartRef: {kind: OCIRepository, name: web}
      kubeConfig: {secretRef: {name: edge, key: other}}
  expect: {violations: ["spec.kubeConfig can make Flux"]}

- name: Flux's own namespace
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: web, namespace: flux-system}
    spec:
      interval: 10m
      prune: true
      sourceRef: {kind: GitRepository, name: web}
  expect: {allowed: true, violations: []}
