/**
 * An API server whose namespaces each call one function, in one state, through the webhooks of one set of policies. The
 * functions run in this process, so that their calls can be counted.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect } from 'vitest';
import { hasGuards } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { viewOf } from '#engine/policy';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { encodeBundle, publish } from '#runtime/bundle';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { compile, mutation, namespace, object } from '../../support/fixtures/manifests.ts';
import { putCluster, putFacts, TOKEN } from '../../support/fixtures/served.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { soon } from '../harness/soon.ts';
import { startNeighbours } from './neighbours.ts';

const CONFIGURATIONS = 'apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const ROUTING = 'a'.repeat(24);
const FAILED_CALL = /failed calling webhook ".*mutation\.policy\.admission\.k8s\.io"/;
/** How the function itself refuses a shared call that would miss a patch. It may do so only for stale facts. */
const MISSED_PATCH = /denied the request: postern: .* was not decided: .*facts/;
const HOUR_MS = 3_600_000;

/** `releases` has by name the `planRouting`, `configurationsOf`, `createApp` and `createDecider` of each. */
export async function openCallSite(releases) {
  const [cluster, others] = await Promise.all([borrowCluster(), startNeighbours()]);
  const client = connect({ url: cluster.url, token: 'admin' });
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  const store = memoryStore();
  const calls = new Map();

  const functions = {};
  for (const [name, { createApp, createDecider }] of Object.entries(releases)) {
    const app = createApp({ store, decider: createDecider(), log: () => undefined });
    const fetch = async (request, ...rest) => {
      const sent = (await request.clone().json()).request;
      const key = `${sent.namespace}/${sent.name}`;
      calls.set(key, (calls.get(key) ?? 0) + 1);
      return app.fetch(request, ...rest);
    };
    functions[name] = await listen({ fetch }, { host: '127.0.0.1', port: 0, tls });
  }

  const sockets = new Set();
  const standIns = {
    stopped: createServer((socket) => socket.destroy()),
    hanging: createServer((socket) => sockets.add(socket.on('error', () => undefined))),
  };
  for (const server of Object.values(standIns)) await once(server.listen(0, '127.0.0.1'), 'listening');

  await client.create(CONFIGURATIONS, others.configuration('mesh-istio', 'istio'));
  let places = 0;

  /** `state` is `up`, `stale` for old facts, `stopped` or `hanging`. Returns the routing, and how to create a Pod. */
  async function install({ compiled, release, state = 'up', labels = {}, ...options }) {
    const place = `place-${places++}`;
    const created = namespace(place, { env: 'prod', owner: 'ann', ...labels });
    await client.create('api/v1/namespaces', created);

    const bundle = await encodeBundle({ compiled });
    await publish(store, place, bundle, new Date().toISOString());
    const routings = [{ routing: ROUTING, revision: 1, digest: bundle.digest }];
    await putCluster(store, place, [TOKEN], {
      channel: place,
      routings,
      facts: { source: 'snapshot', maxAgeSeconds: 1_800 },
    });
    const time = new Date(Date.now() - (state === 'stale' ? HOUR_MS : 0)).toISOString();
    await putFacts(store, place, { time, namespaces: [created] });

    const { planRouting, configurationsOf } = releases[release];
    const timeoutSeconds = state === 'hanging' ? 1 : 30;
    const settings = { failClosed: true, mutateFirst: true, prefilter: true, kubernetes: '1.36', timeoutSeconds };
    const { routing } = planRouting([viewOf(compiled, { now: Date.now() })], { ...settings, ...options });

    const port = standIns[state]?.address().port ?? functions[release].port;
    const url = `https://127.0.0.1:${port}/v1/clusters/${place}/${TOKEN}`;
    for (const document of configurationsOf(routing, { name: place, url, caBundle: tls.cert, routing: ROUTING })) {
      const configuration = structuredClone(document.object);
      for (const webhook of configuration.webhooks) webhook.namespaceSelector.matchLabels = { [NAMESPACE_NAME]: place };
      if (configuration.kind.startsWith('Mutating')) await client.create(CONFIGURATIONS, configuration);
    }
    const mayDeny = state === 'stale' && hasGuards(routing.entries);
    return { routing, create: (sent) => create(sent, place, mayDeny) };
  }

  /** `stored` has what mutations can change, and is absent if the object is refused. */
  async function create(sent, place, mayDeny) {
    const key = `${place}/${sent.metadata.name}`;
    calls.delete(key);
    const path = `api/v1/namespaces/${place}/${sent.kind.toLowerCase()}s?dryRun=All`;
    const { status, text } = await client.send('POST', path, sent);

    const { metadata, spec, message } = JSON.parse(text);
    const isMissedPatch = mayDeny && status === 500 && MISSED_PATCH.test(message);
    if (status >= 300 && !isMissedPatch) expect(message).toMatch(FAILED_CALL);
    const stored = status < 300 ? { labels: metadata.labels, annotations: metadata.annotations, spec } : undefined;
    return { stored, calls: calls.get(key) ?? 0 };
  }

  return {
    install,
    /** The API server takes up configurations in the order of their creation, so a last one shows that all work. */
    async waitForWebhooks() {
      const marker = await install({ compiled: compile(mutation('marker')), release: Object.keys(releases)[0] });
      await soon(async () => {
        const { stored } = await marker.create(object('ConfigMap', 'marker', ''));
        expect(stored.annotations).toEqual({ marker: 'x' });
      });
    },
    async stop() {
      client.close();
      await cluster.stop();
      others.stop();
      for (const socket of sockets) socket.destroy();
      for (const server of Object.values(standIns)) server.close();
      await Promise.all(Object.values(functions).map((listening) => listening.stop(0)));
    },
  };
}
