/** Objects of the namespace `shop` that comply with all shipped policies. Each function takes a JSON merge patch. */
import { compliantTemplate } from '../support/fixtures/workloads.ts';

export function patched(object, patch) {
  if (patch === null || typeof patch !== 'object' || Array.isArray(patch)) return patch;
  const fields = Object.entries(patch).map(([key, value]) => [key, patched(object?.[key], value)]);
  return Object.fromEntries(
    Object.entries({ ...object, ...Object.fromEntries(fields) }).filter(([, value]) => value !== null),
  );
}

const RBAC = 'rbac.authorization.k8s.io';
const GATEWAY = 'gateway.networking.k8s.io/v1';

const maker =
  (apiVersion, kind, fields = {}, namespace = 'shop') =>
  (patch = {}) =>
    patched(patched({ apiVersion, kind, metadata: { name: 'web', ...(namespace && { namespace }) } }, fields), patch);

const template = compliantTemplate('web');
const labelled = { labels: { 'app.kubernetes.io/name': 'web', team: 'shop' } };
const selector = { matchLabels: { app: 'web' } };
const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'u1', controller: true };
const task = { template: patched(template, { spec: { restartPolicy: 'Never' } }) };
const size = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

export const containersWith = (patch) => [patched(template.spec.containers[0], patch)];
export const pod = maker('v1', 'Pod', patched(template, { metadata: { ownerReferences: [owner] } }));
export const podWith = (container, spec = {}) => pod({ spec: { containers: containersWith(container), ...spec } });
export const deployment = maker('apps/v1', 'Deployment', {
  metadata: labelled,
  spec: { replicas: 2, selector, template },
});
export const statefulSet = maker('apps/v1', 'StatefulSet', { metadata: labelled, spec: { selector, template } });
export const job = maker('batch/v1', 'Job', { spec: { ...task, ttlSecondsAfterFinished: 86_400 } });
export const cronJob = maker('batch/v1', 'CronJob', {
  metadata: labelled,
  spec: { schedule: '0 0 * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: task } },
});
export const budget = maker('policy/v1', 'PodDisruptionBudget', { spec: { selector, maxUnavailable: 1 } });
export const autoscaler = maker('autoscaling/v2', 'HorizontalPodAutoscaler', {
  spec: { minReplicas: 2, maxReplicas: 9, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } },
});
export const claim = maker('v1', 'PersistentVolumeClaim', { spec: size });
export const volume = maker('v1', 'PersistentVolume', { spec: { csi: { driver: 'disks', volumeHandle: 'a' } } }, '');
export const secret = maker('v1', 'Secret');
export const namespace = maker('v1', 'Namespace', { metadata: { name: 'shop', ...labelled } }, '');
export const definition = maker('apiextensions.k8s.io/v1', 'CustomResourceDefinition', {}, '');

export const service = maker('v1', 'Service', { metadata: labelled, spec: { ports: [{ port: 80 }] } });
export const endpoints = maker('v1', 'Endpoints');
export const endpointSlice = maker('discovery.k8s.io/v1', 'EndpointSlice', { addressType: 'IPv4' });
export const networkPolicy = maker('networking.k8s.io/v1', 'NetworkPolicy', { spec: { podSelector: {} } });
export const hosts = (host) => ({ spec: { rules: [{ host }], tls: [{ hosts: [host], secretName: 'web' }] } });
export const ingress = maker('networking.k8s.io/v1', 'Ingress', {
  spec: { ingressClassName: 'internal', ...hosts('shop.example.com').spec },
});
export const route = maker(GATEWAY, 'HTTPRoute', {
  spec: { parentRefs: [{ name: 'edge', namespace: 'gateways' }], hostnames: ['shop.example.com'] },
});
export const gatewayWith = (listener, spec = {}) =>
  maker(
    GATEWAY,
    'Gateway',
  )({ spec: { listeners: [{ name: 'web', port: 443, protocol: 'HTTPS', ...listener }], ...spec } });

export const rule = (group, resource, verb, more = {}) => ({
  rules: [{ apiGroups: [group], resources: [resource], verbs: [verb], ...more }],
});
export const role = maker(`${RBAC}/v1`, 'Role', rule('', 'configmaps', 'get'));
export const clusterRole = maker(`${RBAC}/v1`, 'ClusterRole', {}, '');
export const aggregating = (matchLabels) =>
  clusterRole({ aggregationRule: { clusterRoleSelectors: [{ matchLabels }] } });
const subjects = [{ kind: 'User', name: 'jane' }];
export const roleBinding = maker(`${RBAC}/v1`, 'RoleBinding', { roleRef: { kind: 'Role', name: 'web' }, subjects });
export const boundEverywhere = (name, patch = {}) =>
  maker(`${RBAC}/v1`, 'ClusterRoleBinding', { roleRef: { kind: 'ClusterRole', name }, subjects }, '')(patch);

// Requests for subresources.
export const exec = { subResource: 'exec', object: maker('v1', 'PodExecOptions')() };
export const tokenFor = (expirationSeconds) => ({
  resource: 'serviceaccounts',
  subResource: 'token',
  object: maker('authentication.k8s.io/v1', 'TokenRequest')({ spec: { expirationSeconds } }),
});
export const scaling = (from, to) => {
  const [oldObject, object] = [from, to].map((replicas) => maker('autoscaling/v1', 'Scale')({ spec: { replicas } }));
  return { resource: 'deployments', subResource: 'scale', oldObject, object };
};
export const debugging = (container, oldObject = pod()) => ({
  subResource: 'ephemeralcontainers',
  oldObject,
  object: patched(oldObject, { spec: { ephemeralContainers: containersWith({ name: 'shell', ...container }) } }),
});
export const update = (oldObject, patch, subResource = '') => ({
  oldObject,
  object: patched(oldObject, patch),
  subResource,
});

const clusterIssuer = (name) => ({ spec: { issuerRef: { kind: 'ClusterIssuer', name } } });
export const certificate = maker('cert-manager.io/v1', 'Certificate', clusterIssuer('internal'));
export const certificateRequest = maker('cert-manager.io/v1', 'CertificateRequest', clusterIssuer('internal'));
export const application = maker('argoproj.io/v1alpha1', 'Application', { spec: { project: 'shop' } }, 'argocd');
export const helmRelease = maker('helm.toolkit.fluxcd.io/v2', 'HelmRelease', {
  spec: { serviceAccountName: 'deployer' },
});

const vault = { kind: 'ClusterSecretStore', name: 'vault' };
export const externalSecret = maker('external-secrets.io/v1', 'ExternalSecret', { spec: { secretStoreRef: vault } });
export const reading = (key) => externalSecret({ spec: { data: [{ secretKey: 'password', remoteRef: { key } }] } });
export const pushSecret = maker('external-secrets.io/v1alpha1', 'PushSecret', { spec: { secretStoreRefs: [vault] } });
export const pushing = (remoteKey) => pushSecret({ spec: { data: [{ match: { remoteRef: { remoteKey } } }] } });
export const secretStore = maker('external-secrets.io/v1', 'SecretStore', {
  spec: { provider: { aws: { service: 'SecretsManager', region: 'eu-west-1' } } },
});
