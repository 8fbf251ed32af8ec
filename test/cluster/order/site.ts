/** An API server, the built function and the webhooks of others. Each way to run a scene gets a namespace. */
import { expect } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { clusterKey, digestOf, encodeBundle, encodeCluster, publish, toBytes } from '#runtime/bundle';
import { connect } from '../../compiler/webhook/api-client.ts';
import { signed, startNode, TRUST } from '../../e2e/platforms.ts';
import { compile, mutation, namespace, object, resourceOf } from '../../support/fixtures/manifests.ts';
import { putFacts } from '../../support/fixtures/served.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { soon } from '../harness/soon.ts';
import { startNeighbours } from './neighbours.ts';

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
const TOKEN = 'a'.repeat(32);

/** The settings of each way through the function. The other way is `native`. */
const WAYS = { plain: { mutateFirst: true }, filtered: { mutateFirst: true, prefilter: true }, unordered: {} };

const SMALL_RANGE = {
  metadata: { name: 'small' },
  spec: {
    limits: [
      { type: 'Container', default: { cpu: '50m', memory: '64Mi' }, defaultRequest: { cpu: '20m', memory: '32Mi' } },
    ],
  },
};

/** Native policies with names of their own, for one namespace. */
function nativeIn(place, manifests) {
  return structuredClone(manifests).map((manifest) => {
    const { metadata, spec } = manifest;
    metadata.name += `-${place}`;
    if (spec.policyName) spec.policyName += `-${place}`;
    else spec.matchConstraints.namespaceSelector = { matchLabels: { [NAMESPACE_NAME]: place } };
    return manifest;
  });
}

export async function openSite() {
  const [cluster, others, server] = await Promise.all([borrowCluster(), startNeighbours(), startNode(TRUST)]);
  const client = connect({ url: cluster.url, token: 'admin' });
  const store = signed(server.store);
  const register = (manifest) => client.create(`${REGISTRATION}/${resourceOf(manifest)}`, manifest);
  let scenes = 0;

  /** Publishes policies for a cluster of this name, and returns its configurations. */
  async function serve(name, compiled, settings, hasFacts) {
    const facts = hasFacts && { facts: { source: 'snapshot' } };
    await publish(store, name, await encodeBundle({ compiled }), new Date().toISOString());
    await store.putIfAbsent(
      clusterKey(name),
      encodeCluster({ channel: name, tokens: [await digestOf(toBytes(TOKEN))], ...facts }),
    );

    const { port, certificate: caBundle } = server.listening;
    const address = {
      name: `postern-${name}`,
      url: `https://127.0.0.1:${port}/v1/clusters/${name}/${TOKEN}`,
      caBundle,
    };
    const { documents } = webhookConfigurations(compiled, { ...address, ...settings, timeoutSeconds: 30 });
    return documents.map((document) => structuredClone(document.object));
  }

  async function install(
    { manifests, neighbours = [], hasLimitRange, hasFacts, isOfNamespaces, failClosed, labels = { env: 'prod' } },
    ways,
  ) {
    const scene = `s${scenes++}`;
    const compiled = compile(manifests);
    for (const { neighbour, prefix = 'mesh', reinvocationPolicy } of neighbours) {
      const fields = { reinvocationPolicy, namespaceSelector: { matchLabels: { scene } } };
      await register(others.configuration(`${prefix}-${neighbour}-${scene}`, neighbour, fields));
    }

    for (const way of ways) {
      const place = `${scene}-${way}`;
      const created = namespace(place, { scene, ...labels });
      if (!isOfNamespaces) await client.create('api/v1/namespaces', created);
      if (hasFacts) await putFacts(store, place, { time: new Date().toISOString(), namespaces: [created] });
      if (hasLimitRange) await client.create(`api/v1/namespaces/${place}/limitranges`, SMALL_RANGE);

      const objects =
        way === 'native'
          ? nativeIn(place, manifests)
          : await serve(place, compiled, { ...WAYS[way], failClosed }, hasFacts);
      for (const webhook of objects.flatMap(({ webhooks = [] }) => webhooks))
        webhook.namespaceSelector.matchLabels = { [NAMESPACE_NAME]: place };
      for (const manifest of objects) await register(manifest);
    }

    const send = async (sent) =>
      Object.fromEntries(await Promise.all(ways.map(async (way) => [way, await stored(sent, `${scene}-${way}`)])));
    return Object.assign(send, { namespaces: ways.map((way) => `${scene}-${way}`) });
  }

  /** What mutations can change in the object that the API server would store, or why it refuses that. */
  async function stored(sent, place) {
    // A Namespace gets the name that selects its way.
    const [path, body] =
      sent.kind === 'Namespace'
        ? ['namespaces', { ...sent, metadata: { ...sent.metadata, name: place } }]
        : [`namespaces/${place}/${resourceOf(sent)}`, sent];
    const { status, text } = await client.send('POST', `api/v1/${path}?dryRun=All`, body);

    const { metadata, spec, message } = JSON.parse(text);
    if (status >= 300) return { refusal: message };
    delete metadata.labels?.[NAMESPACE_NAME];
    return { labels: metadata.labels, annotations: metadata.annotations, spec };
  }

  return {
    kubectl: cluster.kubectl,
    /** For each scene, a function that sends an object in each of the ways, and gives the results by way. */
    async stage(given, ways) {
      const senders = [];
      for (const scene of given) senders.push(await install(scene, ways));

      // The API server takes up each kind of configuration in the order of creation, so the last scene shows that all work.
      const sendMarker = await install({ manifests: mutation('marker') }, ways);
      await soon(async () => {
        for (const result of Object.values(await sendMarker(object('ConfigMap', 'marker', ''))))
          expect(result).toEqual({ annotations: { marker: 'x' } });
      });
      return senders;
    },
    async stop() {
      client.close();
      await cluster.stop();
      others.stop();
      await server.stop();
    },
  };
}
