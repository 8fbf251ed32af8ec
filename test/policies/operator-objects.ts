/**
 * What the operators of common add-ons create at run time, which no chart shows. Each object is model-written after the
 * operator's source, with its default settings, and has only the fields that policies read.
 */

const RESOURCES = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '64Mi' } };
const HARDENED = {
  runAsNonRoot: true,
  readOnlyRootFilesystem: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};
const SERVING = { ports: [{ containerPort: 8080 }], readinessProbe: { tcpSocket: { port: 8080 } } };

const container = (name, fields = {}) => ({ name, image: `example.com/${name}:1`, ...fields });
const hardened = (name, fields = {}) => container(name, { securityContext: HARDENED, resources: RESOURCES, ...fields });
const fromSecret = (name) => ({ env: [{ name, valueFrom: { secretKeyRef: { name: 'secret', key: 'key' } } }] });
const ownedBy = (apiVersion, kind) => ({
  ownerReferences: [{ apiVersion, kind, name: 'owner', uid: 'u1', controller: true }],
});

const named = (name) => ({ labels: { 'app.kubernetes.io/name': name } });

const maker = (apiVersion, kind) => (name, metadata, spec) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', ...metadata },
  spec,
});
const pod = maker('v1', 'Pod');
const service = (name, metadata, type) => maker('v1', 'Service')(name, metadata, { type, ports: [{ port: 8089 }] });
const budget = (name, minAvailable, matchLabels) =>
  maker('policy/v1', 'PodDisruptionBudget')(name, {}, { minAvailable, selector: { matchLabels } });
const cephBudget = (name, maxUnavailable) =>
  maker('policy/v1', 'PodDisruptionBudget')(
    name,
    { namespace: 'rook-ceph' },
    { maxUnavailable, selector: { matchLabels: { app: 'osd' } } },
  );
const workload = (kind, name, metadata, spec, labels = { app: name }) => {
  return maker('apps/v1', kind)(name, metadata, {
    replicas: 1,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
  });
};

const OF_ECK = { 'elasticsearch.k8s.elastic.co/cluster-name': 'search' };

const SOLVER = {
  ...ownedBy('acme.cert-manager.io/v1', 'Challenge'),
  labels: { 'acme.cert-manager.io/http01-solver': 'true' },
};

/** By the name that a policy's README uses: the operator's service account, its objects, and whether it runs `exec`. */
export const OPERATORS = {
  'cert-manager': {
    account: 'cert-manager:cert-manager',
    objects: [
      service('cm-acme-http-solver-b7k2p', SOLVER, 'NodePort'),
      pod('cm-acme-http-solver-x2k9z', SOLVER, {
        restartPolicy: 'OnFailure',
        automountServiceAccountToken: false,
        containers: [hardened('acmesolver')],
      }),
    ],
  },
  Knative: {
    account: 'knative-serving:controller',
    objects: [
      workload('Deployment', 'hello-00001-deployment', ownedBy('serving.knative.dev/v1', 'Revision'), {
        serviceAccountName: 'hello',
        containers: [
          hardened('user-container', { ports: SERVING.ports }),
          hardened('queue-proxy', { ...SERVING, resources: { requests: { cpu: '25m' } } }),
        ],
      }),
    ],
  },
  Tekton: {
    account: 'tekton-pipelines:tekton-pipelines-controller',
    objects: [
      workload('StatefulSet', 'affinity-assistant-3f9a1c07be', ownedBy('tekton.dev/v1', 'PipelineRun'), {
        containers: [container('affinity-assistant', { resources: RESOURCES })],
      }),
    ],
  },
  'Argo Workflows': {
    account: 'argo:argo',
    runsCommands: true,
    objects: [
      pod('build-x7k2p', ownedBy('argoproj.io/v1alpha1', 'Workflow'), {
        restartPolicy: 'Never',
        containers: [container('wait'), hardened('main')],
      }),
    ],
  },
  'Actions Runner Controller': {
    account: 'arc-systems:arc-gha-rs-controller',
    objects: [
      pod('set-b7k2p-runner-x2k9z', ownedBy('actions.github.com/v1alpha1', 'EphemeralRunner'), {
        restartPolicy: 'Never',
        serviceAccountName: 'runner',
        containers: [container('runner', { image: 'example.com/runner:latest', ...fromSecret('JITCONFIG') })],
      }),
    ],
  },
  CloudNativePG: {
    account: 'cnpg-system:cnpg-manager',
    runsCommands: true,
    objects: [
      budget('db-primary', 1, { role: 'primary' }),
      maker('batch/v1', 'Job')('db-1-initdb', ownedBy('postgresql.cnpg.io/v1', 'Cluster'), {
        template: {
          spec: {
            restartPolicy: 'Never',
            serviceAccountName: 'db',
            containers: [hardened('initdb', { resources: {} })],
          },
        },
      }),
    ],
  },
  Zalando: {
    account: 'default:postgres-operator',
    runsCommands: true,
    objects: [
      budget('postgres-db-pdb', 1, { app: 'db', role: 'master' }),
      workload(
        'StatefulSet',
        'db',
        { labels: { application: 'spilo' } },
        {
          serviceAccountName: 'postgres-pod',
          containers: [
            container('postgres', {
              ports: SERVING.ports,
              resources: RESOURCES,
              securityContext: { allowPrivilegeEscalation: true, readOnlyRootFilesystem: false },
              ...fromSecret('PGPASSWORD_SUPERUSER'),
            }),
          ],
        },
      ),
    ],
  },
  Strimzi: {
    account: 'kafka:strimzi-cluster-operator',
    objects: [
      budget('events-kafka', 2, { app: 'kafka' }),
      service('events-kafka-external-bootstrap', {}, 'LoadBalancer'),
    ],
  },
  RabbitMQ: {
    account: 'rabbitmq-system:rabbitmq-cluster-operator',
    runsCommands: true,
    objects: [
      workload(
        'StatefulSet',
        'queue-server',
        { labels: { 'app.kubernetes.io/name': 'queue' } },
        { serviceAccountName: 'queue-server', containers: [hardened('rabbitmq', SERVING)] },
      ),
    ],
  },
  Rook: {
    account: 'rook-ceph:rook-ceph-system',
    // At the start of a drain, the budget that blocks one host stands beside the general one. The workload is a stand-in.
    objects: [
      cephBudget('rook-ceph-osd', 1),
      cephBudget('rook-ceph-osd-host-b', 0),
      workload(
        'StatefulSet',
        'osd',
        { ...named('osd'), namespace: 'rook-ceph' },
        { serviceAccountName: 'osd', containers: [hardened('osd')] },
      ),
    ],
  },
  ECK: {
    account: 'elastic-system:elastic-operator',
    objects: [
      budget('search-es-default', 1, OF_ECK),
      workload(
        'StatefulSet',
        'search',
        named('search'),
        { serviceAccountName: 'search', containers: [hardened('elasticsearch', SERVING)] },
        OF_ECK,
      ),
    ],
  },
  Istio: {
    account: 'flux-system:helm-controller',
    objects: [
      workload(
        'Deployment',
        'istio-ingress',
        { ...named('istio-ingress'), namespace: 'istio-ingress' },
        {
          serviceAccountName: 'istio-ingress',
          containers: [hardened('istio-proxy', { image: 'auto', ports: SERVING.ports })],
        },
      ),
    ],
  },
  Rancher: {
    account: 'cattle-system:rancher',
    objects: [
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'rancher-token', namespace: 'cattle-system' },
        type: 'kubernetes.io/service-account-token',
      },
    ],
  },
  Patroni: {
    account: 'shop:postgres-pod',
    objects: [{ apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'db-config', namespace: 'shop' } }],
  },
  MetalLB: {
    account: 'kube-system:daemon-set-controller',
    objects: [
      pod(
        'metallb-speaker-x2k9z',
        { namespace: 'metallb-system', ...ownedBy('apps/v1', 'DaemonSet') },
        {
          hostNetwork: true,
          serviceAccountName: 'metallb-speaker',
          containers: [
            hardened('speaker', {
              ...SERVING,
              securityContext: { ...HARDENED, capabilities: { drop: ['ALL'], add: ['NET_RAW'] } },
            }),
          ],
        },
      ),
    ],
  },
  'node-exporter': {
    account: 'flux-system:helm-controller',
    objects: [
      workload(
        'DaemonSet',
        'metrics-prometheus-node-exporter',
        { ...named('node-exporter'), namespace: 'monitoring' },
        {
          hostNetwork: true,
          hostPID: true,
          serviceAccountName: 'node-exporter',
          containers: [hardened('node-exporter', SERVING)],
        },
      ),
    ],
  },
  Linkerd: {
    account: 'kube-system:replicaset-controller',
    objects: [
      pod('web-5c9d7-x2k9z', ownedBy('apps/v1', 'ReplicaSet'), {
        serviceAccountName: 'web',
        initContainers: [
          hardened('linkerd-init', {
            securityContext: { ...HARDENED, capabilities: { drop: ['ALL'], add: ['NET_ADMIN', 'NET_RAW'] } },
          }),
        ],
        containers: [hardened('web', SERVING)],
      }),
    ],
  },
  OpenEBS: {
    account: 'openebs:openebs-localpv-provisioner',
    objects: [
      pod(
        'init-pvc-1',
        { namespace: 'openebs' },
        {
          restartPolicy: 'Never',
          serviceAccountName: 'openebs-localpv-provisioner',
          volumes: [{ name: 'data', hostPath: { path: '/var/openebs/local' } }],
          containers: [
            container('local-path-init', {
              securityContext: { privileged: true },
              volumeMounts: [{ name: 'data', mountPath: '/data' }],
            }),
          ],
        },
      ),
    ],
  },
  KubeVirt: {
    account: 'cdi:cdi-sa',
    // For a disk of 1Ti, its importer asks for 6 % more.
    objects: [
      maker('v1', 'PersistentVolumeClaim')('disk-scratch', {}, { resources: { requests: { storage: '1086Gi' } } }),
    ],
  },
  'local-path-provisioner': {
    account: 'local-path-storage:local-path-provisioner-service-account',
    objects: [
      pod(
        'helper-pod-create-pvc-1',
        { namespace: 'local-path-storage' },
        {
          restartPolicy: 'Never',
          serviceAccountName: 'local-path-provisioner-service-account',
          priorityClassName: 'system-node-critical',
          volumes: [{ name: 'data', hostPath: { path: '/opt/local-path-provisioner/' } }],
          containers: [
            container('helper-pod', { image: 'busybox', volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
          ],
        },
      ),
    ],
  },
};
