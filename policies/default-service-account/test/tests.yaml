policies: [..]
tests:
- name: an account of its own
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      serviceAccountName: web
      containers:
      - name: app
        image: app:1
        volumeMounts: [{name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]
  expect: {allowed: true, violations: []}

- name: no token
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec: {automountServiceAccountToken: false, serviceAccountName: default, containers: [{name: app, image: "app:1"}]}
  expect: {allowed: true, violations: []}

- name: the token of the default account
  object: &shared
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      serviceAccountName: default
      volumes: [{name: token, projected: {sources: [{serviceAccountToken: {path: token}}]}}]
      containers:
      - name: app
        image: app:1
        volumeMounts: [{name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]
  expect: {violations: ["it has the token of the service account default, write automountServiceAccountToken false"]}

- name: a running Pod is not checked again
  oldObject: *shared
  object: *shared
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *shared
  expect: {allowed: true, violations: []}

- name: a new template whose Pods will be denied
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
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
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
          hostname: web
  expect: {violations: ['token of the service account default']}

- name: an older Deployment is scaled
  oldObject:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
          hostname: web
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
          hostname: web
  expect: {allowed: true, violations: []}

- name: a template that turns the token off
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "app:1"}]
          automountServiceAccountToken: false
  expect: {allowed: true, violations: []}

- name: a token that the Pod projects itself
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      automountServiceAccountToken: false
      volumes: [{name: own, projected: {sources: [{serviceAccountToken: {path: token}}]}}]
  expect: {violations: ['it has the token']}

- name: a token for another audience
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1", volumeMounts: [{name: own, mountPath: /own}]}]
      automountServiceAccountToken: false
      volumes:
      - {name: own, projected: {sources: [{configMap: {name: ca}}, {serviceAccountToken: {path: token, audience: vault}}]}}
  expect: {allowed: true, violations: []}

- name: a Secret at the path of the token, in an init container
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      automountServiceAccountToken: false
      initContainers:
      - {name: setup, image: "app:1", volumeMounts: [{name: own, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]}
      volumes: [{name: own, secret: {secretName: token}}]
  expect: {violations: ['it has the token']}

- name: a token that names the API server as its audience
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      automountServiceAccountToken: false
      containers: [{name: app, image: "app:1"}]
      volumes: [{name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: "https://kubernetes.default.svc"}}]}}]
  expect: {violations: ['the token of the service account default']}

- name: a projected volume without sources
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      automountServiceAccountToken: false
      volumes: [{name: empty, projected: {}}]
      containers: [{name: app, image: "app:1"}]
  expect: {allowed: true, violations: []}
