/**
 * The manifests of a local copy: the Node server for a cluster whose API server cannot call out. Its store is the
 * function, so it needs no bucket. The chart and deploy/server.yaml describe the same server;
 * test/fleet/operations/pods/server-pod.long.test.ts compares the three.
 */

import { InputError } from '#engine/diagnostics';
import { minorOf } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { Project } from '#fleet/project';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import { urlOf } from '../fleet.ts';
import { tokenDigest } from '../tokens.ts';
import { type CopyReserve, RESERVE_FILE, RESERVE_STAMP } from './copy-reserve.ts';
import { type BasePod, nodeAction, type PodSettings, podTemplate, secretVolume } from './pod-template.ts';
import { SENDER_KEY_FILE, SENDER_KEY_SECRET } from './sender.ts';

/** The name of each object of a local copy: its Deployment, Service, ConfigMap and so on. */
export const COPY_NAME = 'postern';
const DEFAULT_PORT = 8443;
/** Each node's kubelet listens there. */
const KUBELET_PORT = 10_250;
/** The copy's Service, in the form of the setting `service`: `<namespace>/<name>`. */
export const LOCAL_SERVICE = `${OWN_NAMESPACE}/${COPY_NAME}`;
/** The name that its certificate is for. */
export const LOCAL_HOST = `${COPY_NAME}.${OWN_NAMESPACE}.svc`;
/** `postern join` makes this Secret. */
export const LOCAL_TLS_SECRET = 'postern-tls';
const CERTIFICATE_FILE = 'function.crt';
/** k8s: `unhealthyPodEvictionPolicy` is on by default since 1.27. 1.26 drops the field, and 1.25 refuses it. */
const EVICTION_POLICY_SINCE = 27;

export interface LocalCopy {
  readonly project: Pick<Project, 'url' | 'publicKeys' | 'image'>;
  readonly name: string;
  /** The certificate of the central function, in PEM. */
  readonly certificate?: string | undefined;
  /** The cluster's minor version. */
  readonly kubernetes: string;
  readonly reserve?: CopyReserve | undefined;
  readonly pod?: PodSettings | undefined;
}

/**
 * Builds a local copy's account, ConfigMap, Service, NetworkPolicy, disruption budget and Deployment. Throws
 * `InputError` for a project without `url`, and for a port that the host's network has no room for.
 *
 * A new kind of object needs a right in `PLAN_RULES` (roles/rules.ts). The ConfigMap must exist even without data,
 * because plan/present-copy.ts recognises a local copy by it.
 */
export function localCopyManifests(copy: LocalCopy): readonly JsonObject[] {
  const { name, certificate, kubernetes, reserve, pod = {} } = copy;
  const { replicas = 2, port = DEFAULT_PORT, hostNetwork, serviceAccountAnnotations: annotations } = pod;
  if (hostNetwork && port === KUBELET_PORT)
    throw new InputError(
      `cluster ${name}: with \`pod.hostNetwork\`, the port ${port} is the kubelet's: choose another`,
    );

  const labels = { 'app.kubernetes.io/name': COPY_NAME };
  const metadata = { name: COPY_NAME, namespace: OWN_NAMESPACE, labels };
  const selector = { matchLabels: labels };
  // The default port stays open, for the old Pods while new ones move to another.
  const ports = [...new Set([DEFAULT_PORT, port])].map((open) => ({ port: open }));
  const data = {
    ...(certificate && { [CERTIFICATE_FILE]: certificate }),
    ...(reserve?.text && { [RESERVE_FILE]: reserve.text }),
  };

  return [
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { ...metadata, ...(annotations && { annotations }) },
      automountServiceAccountToken: false,
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { ...metadata, ...(reserve && { annotations: { [RESERVE_STAMP]: reserve.stamp } }) },
      ...(Object.keys(data).length > 0 && { data }),
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ name: 'https', port: 443, targetPort: 'https' }] },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata,
      // The API server is not a Pod, so no selector can name it as the only caller.
      spec: { podSelector: selector, policyTypes: ['Ingress'], ingress: [{ ports }] },
    },
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: {
        maxUnavailable: 1,
        selector,
        ...(minorOf(kubernetes) >= EVICTION_POLICY_SINCE && { unhealthyPodEvictionPolicy: 'AlwaysAllow' }),
      },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas,
        // A new Pod is ready only once it has the policies. Until then, the old Pods stay. But in the host's network a
        // node has room for one Pod, so an old one may have to go first.
        strategy: { rollingUpdate: { maxUnavailable: hostNetwork && replicas > 1 ? 1 : 0 } },
        selector,
        template: copyPodTemplate(copy, labels),
      },
    },
  ];
}

function copyPodTemplate(
  { project, name: cluster, certificate, pod = {} }: LocalCopy,
  labels: Readonly<Record<string, string>>,
): JsonObject {
  const spec = {
    serviceAccountName: COPY_NAME,
    // The Service would set POSTERN_PORT to tcp://<address>.
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 45,
    ...(pod.hostNetwork && { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }),
    ...spreading({ matchLabels: labels }),
    volumes: [
      secretVolume('tls', LOCAL_TLS_SECRET),
      secretVolume('keys', SENDER_KEY_SECRET),
      { name: 'project', configMap: { name: COPY_NAME } },
      ...(pod.registryAuthSecret ? [secretVolume('secrets', pod.registryAuthSecret)] : []),
    ],
  };

  const container = containerOf(project, cluster, certificate !== undefined, pod);
  // The server reads the function's certificate only at its start. With this digest, a new certificate replaces the
  // Pods.
  const annotations = certificate === undefined ? {} : { 'postern/certificate': tokenDigest(certificate) };
  return podTemplate({ labels, annotations, spec, container }, pod);
}

/**
 * Makes the scheduler prefer different zones and different nodes. Nodes use an anti-affinity and not a second spread
 * constraint, because the scheduler skips all constraints for a node that lacks the label of one, and many clusters
 * have no zones.
 */
function spreading(labelSelector: JsonObject): JsonObject {
  const otherNode = { weight: 100, podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector } };
  return {
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway', labelSelector },
    ],
    affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [otherNode] } },
  };
}

function containerOf(
  project: LocalCopy['project'],
  cluster: string,
  hasCertificate: boolean,
  pod: PodSettings,
): BasePod['container'] {
  const { port = DEFAULT_PORT, hostNetwork, registryIdentity = [], registryAuthSecret } = pod;
  const volumes = ['tls', 'keys', 'project', ...(registryAuthSecret ? ['secrets'] : [])];
  const variables = {
    POSTERN_STORE: urlOf(project),
    ...(hasCertificate && { POSTERN_STORE_CA: `/project/${CERTIFICATE_FILE}` }),
    POSTERN_CLUSTERS: cluster,
    POSTERN_CLUSTER_KEY: `/keys/${SENDER_KEY_FILE}`,
    POSTERN_PUBLIC_KEYS: project.publicKeys.join(','),
    POSTERN_RESERVE: `/project/${RESERVE_FILE}`,
    POSTERN_VIOLATIONS: 'true',
    POSTERN_TLS_CERT: '/tls/tls.crt',
    POSTERN_TLS_KEY: '/tls/tls.key',
    ...(port !== DEFAULT_PORT && { POSTERN_PORT: String(port) }),
    ...(registryIdentity.length > 0 && { POSTERN_REGISTRY_IDENTITY: registryIdentity.join(',') }),
    ...(registryAuthSecret && { POSTERN_SECRETS_DIR: '/secrets' }),
  };
  const check = (path: string): JsonObject => ({ scheme: 'HTTPS', path, port: 'https' });
  return {
    name: COPY_NAME,
    image: project.image ?? '',
    command: ['node', '/postern/node/index.mjs'],
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    ports: [{ name: 'https', containerPort: port, ...(hostNetwork && { hostPort: port }) }],
    // Until the Service has forgotten the Pod, requests still arrive.
    lifecycle: { preStop: nodeAction('setTimeout(() => {}, 8000)') },
    readinessProbe: { httpGet: check('/readyz'), periodSeconds: 5, timeoutSeconds: 3 },
    livenessProbe: { httpGet: check('/healthz'), timeoutSeconds: 3, failureThreshold: 6 },
    resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '1Gi' } },
    volumeMounts: volumes.map((name) => ({ name, mountPath: `/${name}`, readOnly: true })),
  };
}
