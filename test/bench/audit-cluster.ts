/** The objects of `audit.ts`, and an API server that makes each page when it is asked for. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';

/** Of 20 objects, one is a Deployment, one its ReplicaSet, and the others its Pods. */
const REPLICAS = 18;
export const NAMESPACES = 200;
const HASH = '7d9f8c6b5';

const placeOf = (index: number) => ({ name: `app-${index}`, namespace: `team-${index % NAMESPACES}` });
const labelsOf = (index: number) => ({ app: `app-${index}`, 'pod-template-hash': HASH });
const ownedBy = (kind: string, name: string) => [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }];

/** Each tenth workload has the tag `latest`. */
function podSpec(index: number): object {
  const container = {
    name: 'app',
    image: `registry.example.com/app-${index}:${index % 10 === 0 ? 'latest' : '1.2.3'}`,
    env: Array.from({ length: 20 }, (_, at) => ({ name: `SETTING_${at}`, value: `value-of-${index}-${at}` })),
    resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  };
  return {
    containers: [container],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  };
}

function workloadSpec(index: number): object {
  const labels = labelsOf(index);
  return {
    replicas: REPLICAS,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: podSpec(index) },
  };
}

export function barePod(index: number): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...placeOf(index), labels: labelsOf(index) },
    spec: podSpec(index),
  };
}

/** With the size that `managedFields` and `status` give a real one: about 5 KB. */
function replica(at: number): object {
  const index = Math.floor(at / REPLICAS);
  const { name, namespace } = placeOf(index);
  const fieldsV1 = Object.fromEntries(Array.from({ length: 100 }, (_, field) => [`f:field-of-the-pod-${field}`, {}]));
  return {
    metadata: {
      name: `${name}-${HASH}-${at}`,
      namespace,
      labels: labelsOf(index),
      ownerReferences: ownedBy('ReplicaSet', `${name}-${HASH}`),
      managedFields: [{ manager: 'kube-controller-manager', fieldsV1 }],
    },
    spec: { ...podSpec(index), nodeName: `node-${at % 1_000}` },
    status: {
      phase: 'Running',
      conditions: Array(5).fill({ type: 'Ready', status: 'True', lastTransitionTime: '2027-01-01T00:00:00Z' }),
    },
  };
}

function replicaSet(index: number): object {
  const { name, namespace } = placeOf(index);
  const ownerReferences = ownedBy('Deployment', name);
  return {
    metadata: { name: `${name}-${HASH}`, namespace, labels: labelsOf(index), ownerReferences },
    spec: workloadSpec(index),
  };
}

export function teamNamespace(index: number): object {
  const name = `team-${index}`;
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { team: name, 'kubernetes.io/metadata.name': name } },
  };
}

/**
 * Serves discovery, paged lists and watches on loopback, over TLS if it has a certificate. With `areDistinct`, all objects are Pods without
 * a controller.
 */
export async function startListServer(objects: number, areDistinct: boolean, tls?: { cert: string; key: string }) {
  const workloads = areDistinct ? 0 : objects / (REPLICAS + 2);
  const resources = [
    ['/api/v1', 'namespaces', 'Namespace', NAMESPACES, teamNamespace],
    ['/api/v1', 'pods', 'Pod', areDistinct ? objects : workloads * REPLICAS, areDistinct ? barePod : replica],
    [
      '/apis/apps/v1',
      'deployments',
      'Deployment',
      workloads,
      (at: number) => ({ metadata: placeOf(at), spec: workloadSpec(at) }),
    ],
    ['/apis/apps/v1', 'replicasets', 'ReplicaSet', workloads, replicaSet],
  ] as const;
  const apps = { groupVersion: 'apps/v1', version: 'v1' };
  const answerTo = ({ pathname, searchParams }: URL): object => {
    if (pathname === '/version') return { major: '1', minor: '36', gitVersion: 'v1.36.0' };
    if (pathname === '/api') return { kind: 'APIVersions', versions: ['v1'] };
    if (pathname === '/apis')
      return { kind: 'APIGroupList', groups: [{ name: 'apps', versions: [apps], preferredVersion: apps }] };
    const apiVersion = pathname.startsWith('/apis/apps') ? 'apps/v1' : 'v1';
    const served = resources
      .filter(([root]) => root === pathname)
      .map(([, name, kind]) => ({ name, kind, namespaced: kind !== 'Namespace', verbs: ['list'] }));
    if (served.length > 0) return { kind: 'APIResourceList', groupVersion: apiVersion, resources: served };
    const [, , kind, count = 0, make] = resources.find(([root, name]) => pathname === `${root}/${name}`) ?? [];
    const start = Number(searchParams.get('continue'));
    const end = Math.min(start + Number(searchParams.get('limit') ?? count), count);
    const items = Array.from({ length: end - start }, (_, at) => make?.(start + at));
    return {
      apiVersion,
      kind: `${kind}List`,
      metadata: { resourceVersion: '1', ...(end < count && { continue: String(end) }) },
      items,
    };
  };
  let [podListings, version] = [0, 1];
  const podWatches = new Set<ServerResponse>();
  const respond = ({ url = '' }: IncomingMessage, response: ServerResponse): void => {
    const asked = new URL(url, 'http://127.0.0.1');
    const isOfPods = asked.pathname === '/api/v1/pods';
    response.setHeader('content-type', 'application/json');
    if (!asked.searchParams.has('watch')) {
      if (isOfPods && !asked.searchParams.has('continue')) podListings++;
      response.end(JSON.stringify(answerTo(asked)));
      return;
    }
    response.flushHeaders();
    if (isOfPods) podWatches.add(response.on('close', () => podWatches.delete(response)));
    // The sender takes a watch that outlasts its time for stalled.
    const end = (): void => void podWatches.delete(response.end());
    setTimeout(end, Number(asked.searchParams.get('timeoutSeconds')) * 1000).unref();
  };
  const server = tls ? createTlsServer(tls, respond) : createServer(respond);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${port}`,
    port,
    podListings: () => podListings,
    /** Tells the watches of one more Pod. */
    addPod(): void {
      const pod = barePod(objects + ++version) as { metadata: object };
      const object = { ...pod, metadata: { ...pod.metadata, resourceVersion: String(version) } };
      for (const watch of podWatches) watch.write(`${JSON.stringify({ type: 'ADDED', object })}\n`);
    },
    close(): void {
      server.close();
      server.closeAllConnections();
    },
  };
}
