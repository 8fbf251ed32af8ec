# postern inside a cluster, for clusters whose API server cannot call a URL outside: private ones, and AKS.
# docs/deploy/in-cluster.md says how to use it. Replace what stands between < and >.
apiVersion: v1
kind: Namespace
metadata:
  name: postern
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postern
  namespace: postern
# The server does not use it: it asks the API with the tokens that `postern connect` seals for it.
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postern
  namespace: postern
data:
  POSTERN_STORE: s3://<bucket>
  POSTERN_PUBLIC_KEYS: <publicKeys of postern.yaml>
  POSTERN_CLUSTERS: <name of this cluster>
  # "true" keeps what policies denied or warned of in the bucket. The credentials must allow to write `violations/*` then.
  POSTERN_VIOLATIONS: "false"
---
apiVersion: v1
kind: Service
metadata:
  name: postern
  namespace: postern
spec:
  selector:
    app.kubernetes.io/name: postern
  ports:
  - name: https
    port: 443
    targetPort: https
---
# The API server is not a Pod, so no selector can name it as the only caller.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postern
  namespace: postern
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: postern
  policyTypes: [Ingress]
  ingress:
  - ports:
    - port: 8443
---
# GKE allows the priority class only with a quota that names it. This one limits nothing.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: postern
  namespace: postern
spec:
  scopeSelector:
    matchExpressions:
    - scopeName: PriorityClass
      operator: In
      values: [system-cluster-critical]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postern
  namespace: postern
spec:
  maxUnavailable: 1
  # Remove this line for Kubernetes 1.25.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: postern
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: postern
  namespace: postern
  labels:
    app.kubernetes.io/name: postern
spec:
  replicas: 2
  strategy:
    rollingUpdate:
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: postern
  template:
    metadata:
      labels:
        app.kubernetes.io/name: postern
    spec:
      serviceAccountName: postern
      # The Service would set POSTERN_PORT to tcp://<address>.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: postern
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: postern
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: postern
        image: <registry>/postern:<version>
        envFrom:
        - configMapRef:
            name: postern
        env:
        - name: POSTERN_SECRETS_DIR
          value: /secrets
        - name: POSTERN_TLS_CERT
          value: /tls/tls.crt
        - name: POSTERN_TLS_KEY
          value: /tls/tls.key
        ports:
        - name: https
          containerPort: 8443
        lifecycle:
          preStop:
            # Until the Service has forgotten the Pod, requests still arrive.
            exec:
              command: [node, -e, "setTimeout(() => {}, 8000)"]
        readinessProbe:
          httpGet:
            scheme: HTTPS
            path: /readyz
            port: https
          periodSeconds: 5
          timeoutSeconds: 3
        livenessProbe:
          httpGet:
            scheme: HTTPS
            path: /healthz
            port: https
          timeoutSeconds: 3
          failureThreshold: 6
        resources:
          requests:
            cpu: 100m
            memory: 256Mi
          limits:
            memory: 1Gi
        securityContext:
          # The files of a Secret belong to this group.
          runAsGroup: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        volumeMounts:
        - name: tls
          mountPath: /tls
          readOnly: true
        - name: secrets
          mountPath: /secrets
          readOnly: true
      volumes:
      # Credentials of the store, and POSTERN_UNSEALING_KEY for live facts.
      - name: secrets
        secret:
          secretName: postern-store
          optional: true
          defaultMode: 288 # 0440
      - name: tls
        secret:
          secretName: postern-tls
          defaultMode: 288 # 0440
