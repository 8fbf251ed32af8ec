/** The Node server for a cluster whose API server cannot call out. Its store is the function, so it needs no bucket. */

import type { JsonObject } from '#engine/values';
import type { Project } from '#fleet/project';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import { urlOf } from '../fleet.ts';
import { tokenDigest } from '../tokens.ts';
import type { OwnPod, PodSettings } from './pod-template.ts';
import { podTemplate } from './pod-template.ts';
import { SENDER_KEY_FILE, SENDER_KEY_SECRET } from './sender.ts';

const NAME = 'postern';
const PORT = 8443;
/** As the setting `service` has it. */
export const LOCAL_SERVICE = `${OWN_NAMESPACE}/${NAME}`;
/** The name that its certificate is for. */
export const LOCAL_HOST = `${NAME}.${OWN_NAMESPACE}.svc`;
/** `postern join` makes this Secret. */
export const LOCAL_TLS_SECRET = 'postern-tls';
const CERTIFICATE_FILE = 'function.crt';

/** `certificate` is that of the function, in PEM. Throws `InputError` for a project without `url`. */
export function localCopyManifests(
  project: Project,
  cluster: string,
  certificate: string | undefined,
  pod: PodSettings | undefined,
): readonly JsonObject[] {
  const labels = { 'app.kubernetes.io/name': NAME };
  const metadata = { name: NAME, namespace: OWN_NAMESPACE, labels };
  const selector = { matchLabels: labels };
  const spec = {
    serviceAccountName: NAME,
    // The Service would set POSTERN_PORT to tcp://<address>.
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 45,
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: selector,
      },
    ],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    volumes: [
      { name: 'tls', secret: { secretName: LOCAL_TLS_SECRET } },
      { name: 'keys', secret: { secretName: SENDER_KEY_SECRET } },
      { name: 'project', configMap: { name: NAME } },
    ],
  };
  const container = containerOf(project, cluster, certificate !== undefined);
  // The server reads the function's certificate only at its start.
  const annotations = certificate === undefined ? {} : { 'postern/certificate': tokenDigest(certificate) };
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata, automountServiceAccountToken: false },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      ...(certificate && { data: { [CERTIFICATE_FILE]: certificate } }),
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ name: 'https', port: 443, targetPort: 'https' }] },
    },
    { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec: { minAvailable: 1, selector } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas: 2,
        // A new Pod is ready only once it has the policies. So while the function is down, the old Pods stay.
        strategy: { rollingUpdate: { maxUnavailable: 0 } },
        selector,
        template: podTemplate({ labels, annotations, spec, container }, pod),
      },
    },
  ];
}

function containerOf(project: Project, cluster: string, hasCertificate: boolean): OwnPod['container'] {
  const variables = {
    POSTERN_STORE: urlOf(project),
    ...(hasCertificate && { POSTERN_STORE_CA: `/project/${CERTIFICATE_FILE}` }),
    POSTERN_CLUSTERS: cluster,
    POSTERN_CLUSTER_KEY: `/keys/${SENDER_KEY_FILE}`,
    POSTERN_PUBLIC_KEYS: project.publicKeys.join(','),
    POSTERN_TLS_CERT: '/tls/tls.crt',
    POSTERN_TLS_KEY: '/tls/tls.key',
  };
  const check = (path: string): JsonObject => ({ scheme: 'HTTPS', path, port: 'https' });
  return {
    name: NAME,
    image: project.image ?? '',
    command: ['node', '/postern/node/index.mjs'],
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    ports: [{ name: 'https', containerPort: PORT }],
    // Until the Service has forgotten the Pod, requests still arrive.
    lifecycle: { preStop: { exec: { command: ['sleep', '8'] } } },
    readinessProbe: { httpGet: check('/readyz'), periodSeconds: 5 },
    livenessProbe: { httpGet: check('/healthz'), periodSeconds: 10, failureThreshold: 6 },
    resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '1Gi' } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
    volumeMounts: ['tls', 'keys', 'project'].map((name) => ({ name, mountPath: `/${name}`, readOnly: true })),
  };
}
