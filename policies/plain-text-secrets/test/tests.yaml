policies: [..]
tests:
- name: references, files and switches
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - name: app
        image: app:1
        env:
        - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
        - {name: TOKEN, value: $(OTHER)}
        - {name: PRIVATE_KEY, value: /etc/tls/tls.key}
        - {name: ALLOW_EMPTY_PASSWORD, value: "yes"}
        - {name: PASSWORD_FILE, value: secret.txt}
        - {name: USE_TOKEN, value: "true"}
  expect: {allowed: true, violations: []}

- name: a password in plain text is named, not shown
  object: &plain
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1", env: [{name: DB_PASSWORD, value: hunter2}, {name: apiKey, value: abc}]}]
  expect:
    violations: ["container app: the value of env DB_PASSWORD, apiKey is in plain text, put it into a Secret"]

- name: a running Pod is not checked again
  oldObject: *plain
  object: *plain
  expect: {allowed: true, violations: []}

- name: a container without environment
  object: {apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image: "app:1"}]}}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *plain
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
          containers: [{name: app, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}]
  expect: {violations: ['SECRET_KEY']}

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
          containers: [{name: app, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}]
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
          containers: [{name: app, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}]
  expect: {allowed: true, violations: []}

- name: only a new ephemeral container counts
  subResource: ephemeralcontainers
  oldObject:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      ephemeralContainers: [{name: first, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}]
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers: [{name: app, image: "app:1"}]
      ephemeralContainers:
      - {name: first, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}
      - {name: second, image: "app:1", env: [{name: SECRET_KEY, value: made-up}]}
  expect: {violations: ['/^container second: [^;]*$/']}

- name: a public key is no secret, a password with a dollar sign is
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - {name: app, image: "app:1", env: [{name: PUBLIC_KEY, value: a}, {name: DB_PASS, value: $ecret}]}
  expect: {violations: ['env DB_PASS is']}

- name: references to a vault
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - name: app
        image: app:1
        env:
        - {name: A_PASSWORD, value: "vault:secret/data/db#password"}
        - {name: B_PASSWORD, value: ">>bao:database/creds/db#password"}
        - {name: C_PASSWORD, value: "vault:v1:bWFkZS11cA=="}
        - {name: VAULT_TOKEN, value: "vault:login"}
        - {name: D_PASSWORD, value: "op://shop/db/password"}
        - {name: E_PASSWORD, value: "db@azurekeyvault?password"}
        - {name: F_PASSWORD, value: "ref+vault://secret/db#/password"}
        - {name: G_PASSWORD, value: "arn:aws:secretsmanager:eu-west-1:111122223333:secret:db"}
        - {name: H_PASSWORD, value: "gcp:secretmanager:projects/shop/secrets/db"}
        - {name: I_PASSWORD, value: "sm://shop/db"}
  expect: {allowed: true, violations: []}

- name: passwords that only resemble a reference
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: web}
    spec:
      containers:
      - name: app
        image: app:1
        env:
        - {name: A_PASSWORD, value: "vault:hunter2"}
        - {name: B_PASSWORD, value: "shop://hunter2"}
        - {name: C_PASSWORD, value: "me@azurekeyvault2"}
  expect: {violations: ['env A_PASSWORD, B_PASSWORD, C_PASSWORD is']}
