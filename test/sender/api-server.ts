/** An API server for a Pod, over TLS on loopback: discovery, pages and watches of a few resources, with the faults that a test asks for. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export const TLS = await selfSigned(['127.0.0.1'], Date.now());

const RESOURCES = {
  v1: { namespaces: 'Namespace', configmaps: 'ConfigMap', pods: 'Pod' },
  'admissionregistration.k8s.io/v1': {
    validatingwebhookconfigurations: 'ValidatingWebhookConfiguration',
    mutatingwebhookconfigurations: 'MutatingWebhookConfiguration',
  },
};

export const status = (code, message = '') => ({ kind: 'Status', status: 'Failure', code, message });

/** It ends with the test. `folder` is that of the service account, and `env` leads a process to both. */
export async function startApiServer() {
  const folder = temporaryFolder('pod');
  await writeFile(join(folder, 'ca.crt'), TLS.cert);
  await writeFile(join(folder, 'token'), 'first');
  const [objects, events, watches] = [new Map(), [], new Map()];

  const change = (type, { metadata, ...rest }) => {
    const object = { ...rest, metadata: { ...metadata, resourceVersion: String(events.length + 1) } };
    const key = `${object.kind} ${metadata.namespace}/${metadata.name}`;
    if (type === 'DELETED') objects.delete(key);
    else objects.set(key, object);
    events.push({ type, object });
    for (const [response, kind] of watches)
      if (kind === object.kind && !api.isStalled && !api.hasBacklog && !response.writableEnded)
        response.write(line(events.at(-1)));
  };
  const line = (event) => `${JSON.stringify(event)}\n`;

  const answer = ({ pathname, searchParams }, response) => {
    const [, apiVersion, resource] = /^\/apis?\/((?:[^/]+\.[^/]+\/)?v1)(?:\/(\w+))?$/.exec(pathname) ?? [];
    const kind = RESOURCES[apiVersion]?.[resource];
    if (pathname === '/version') return { gitVersion: 'v1.36.0' };
    if (pathname === '/apis')
      return {
        kind: 'APIGroupList',
        groups: [{ name: 'admissionregistration.k8s.io', versions: [{ version: 'v1' }] }],
      };
    if (RESOURCES[apiVersion] && !resource) {
      const resources = Object.keys(RESOURCES[apiVersion]).map((name) => ({ name, verbs: ['list'] }));
      return { kind: 'APIResourceList', resources };
    }
    if (!kind) return status(404);
    if (searchParams.has('watch')) {
      response.flushHeaders();
      const missed = api.hasBacklog ? [] : events.slice(Number(searchParams.get('resourceVersion')));
      for (const event of missed) if (event.object.kind === kind) response.write(line(event));
      const timer = setTimeout(() => api.isStalled || response.end(), searchParams.get('timeoutSeconds') * 1000);
      watches.set(
        response.on('close', () => [watches.delete(response), clearTimeout(timer)]),
        kind,
      );
      return undefined;
    }
    if (searchParams.get('limit') === '1' && !searchParams.has('continue')) {
      // The watch cache knows only the changes of its own resource.
      const isCached = searchParams.get('resourceVersion') === '0';
      const version = isCached ? events.findLastIndex(({ object }) => object.kind === kind) + 1 : events.length;
      return { apiVersion, kind: `${kind}List`, metadata: { resourceVersion: String(version) }, items: [] };
    }
    if (!searchParams.has('continue')) api.listings.push(resource);
    const all = [...objects.values()].filter((one) => one.kind === kind);
    const start = Number(searchParams.get('continue'));
    const end = start + Number(searchParams.get('limit'));
    const metadata = { resourceVersion: String(events.length), ...(end < all.length && { continue: String(end) }) };
    return { apiVersion, kind: `${kind}List`, metadata, items: all.slice(start, end) };
  };

  const server = createServer(TLS, (request, response) => {
    const url = new URL(request.url, 'https://127.0.0.1');
    const isKnown = request.headers.authorization === `Bearer ${api.token}`;
    const body = isKnown ? (api.fault(url, response) ?? answer(url, response)) : status(401);
    if (body && !response.destroyed) response.writeHead(body.code ?? 200).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    server.close().closeAllConnections();
  });

  const api = {
    folder,
    env: {
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: String(server.address().port),
      POSTERN_SERVICE_ACCOUNT_DIR: folder,
    },
    token: 'first',
    /** Open watches get no event, and do not end. */
    isStalled: false,
    /** Watches get no event, and end on time. */
    hasBacklog: false,
    /** The resource of each listing that was begun, but for those that only ask for a version. */
    listings: [],
    /** Returns the body that replaces the right answer, if any. Its `code` is the status. */
    fault: (_url, _response) => undefined,
    watches: () => [...watches.keys()],
    put: (...some) => some.map((one) => change('MODIFIED', one)),
    delete: (one) => change('DELETED', one),
  };
  return api;
}
