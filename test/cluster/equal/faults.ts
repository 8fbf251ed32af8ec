/** The faults of a joined cluster, by name. Each resolves to the function that ends it. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect } from 'vitest';
import { factsKey, readSigningKey, signedStore } from '#runtime/bundle';
import { MIRROR_TIMES } from '#snapshots/mirror.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from '../production/api.ts';
import { changeFact } from './play.ts';
import { GROUP } from './policies.ts';

const SENDER = 'postern-facts';
const COPY = 'postern';
const DEFINITION = `apis/apiextensions.k8s.io/v1/customresourcedefinitions/limits.${GROUP}`;
/** A listing, and one whole watch. */
const RECOVERY_MS = 1.5 * MIRROR_TIMES.watchSeconds * 1000;

/** It lasts for several stories, so it is not among `faultsOf`. */
export const UPGRADE = 'the control plane is upgraded';

/** For each fault that makes sources old: those that it may. */
export const OLD_SOURCES = {
  'a conversion fails': /Limit params/,
  'the sender is away for an hour': /./,
  [UPGRADE]: /./,
};
/** During these, the sender is behind by design. */
export const STOPS_SENDER = ['the sender is away for seconds', 'the sender is away for an hour', UPGRADE];

export function faultsOf({ server, host, pods, relay, postern, warm }) {
  const { api } = server;
  const healthy = () => soon(() => postern('status'));
  const nothing = async () => undefined;

  /** A watch that breaks again before it has run its time is a failure, and makes its source old. So faults keep apart. */
  let watchesBrokeAt = 0;
  const untilWatchesRecover = () => sleep(Math.max(0, watchesBrokeAt + RECOVERY_MS - Date.now()));

  async function mustSend(...call) {
    const { status, text } = await api.send(...call);
    if (status >= 300) throw new Error(text.slice(0, 300));
  }

  async function stopSender() {
    const start = await pods.hold(SENDER);
    return async () => {
      start();
      await soon(pods.check);
      await healthy();
    };
  }

  async function renewInstances() {
    await host.kill();
    await warm();
  }

  async function restartCopy() {
    const isReady = async () =>
      (await callApi(server, `/apis/apps/v1/namespaces/postern/deployments/${COPY}`)).status.readyReplicas > 0;
    const start = await pods.hold(COPY);
    await soon(async () => expect(await isReady()).toBe(false));
    start();
    await soon(async () => expect(await isReady()).toBe(true));
  }

  async function makeSnapshotOld() {
    const { data } = await callApi(server, '/api/v1/namespaces/postern/secrets/postern-facts-key');
    const signer = await readSigningKey(atob(data['signing-key.pem']));
    const store = signedStore(host.store, { trusted: [signer.publicKey], signer });

    // R2 takes one write a second, and an instance asks for a newer snapshot as often.
    await sleep(1_100);
    const { bytes, etag } = await store.get(factsKey('prod'));
    const old = { ...JSON.parse(gunzipSync(bytes)), time: new Date(Date.now() - 3_600_000).toISOString() };
    await store.putIfMatch(factsKey('prod'), new Uint8Array(gzipSync(JSON.stringify(old))), etag);
    await sleep(1_100);
  }

  return {
    async 'a conversion fails'() {
      // A Service that does not exist stands for a webhook without a running Pod.
      const clientConfig = { service: { namespace: 'default', name: 'converter' } };
      const webhook = { conversionReviewVersions: ['v1'], clientConfig };
      await mustSend('PATCH', DEFINITION, { spec: { conversion: { strategy: 'Webhook', webhook } } });
      await soon(async () => expect(await postern('status').catch(String)).toContain('Limit params'));

      return async () => {
        await mustSend('PATCH', DEFINITION, { spec: { conversion: { strategy: 'None', webhook: null } } });
        await healthy();
        watchesBrokeAt = Date.now();
      };
    },

    async 'connections are cut'() {
      await untilWatchesRecover();
      relay.cut();
      watchesBrokeAt = Date.now();
      return nothing;
    },

    'the sender is away for seconds': stopSender,

    async 'the sender is away for an hour'() {
      const end = await stopSender();
      await makeSnapshotOld();

      // A running instance would keep its newer snapshot.
      await renewInstances();
      if (pods.podOf(COPY)) await restartCopy();
      return end;
    },

    /** In another namespace. The large param stays, so the snapshot has a base from then on. */
    async 'a deep and a huge object are stored'() {
      await changeFact(api, 'odd', { change: 'label' });
      const data = `{"fraction":1.5,"deep":${'{"a":'.repeat(5_000)}1${'}'.repeat(5_000)}}`;
      const deep = `{"apiVersion":"${GROUP}/v1","kind":"Limit","metadata":{"name":"custom"},"data":${data}}`;
      await mustSend('POST', `apis/${GROUP}/v1/namespaces/odd/limits`, deep);
      await api.create('api/v1/namespaces/odd/configmaps', {
        metadata: { name: 'named' },
        data: { text: '€'.repeat(300_000) },
      });

      return async () => {
        await mustSend('DELETE', `apis/${GROUP}/v1/namespaces/odd/limits/custom`);
        await healthy();
      };
    },

    async 'all instances are new'() {
      await renewInstances();
      return nothing;
    },
  };
}

/** A load balancer before the API server, which can cut all connections, and move them to another server. */
export async function startRelay(url, onEnd) {
  let target = Number(new URL(url).port);
  const open = new Set();
  const relay = createServer((client) => {
    const upstream = connect(target, '127.0.0.1');
    open.add(client);
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ])
      one
        .on('error', () => undefined)
        .on('close', () => other.destroy())
        .pipe(other);
    client.on('close', () => open.delete(client));
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');

  const cut = () => {
    for (const client of open) client.destroy();
  };
  onEnd(() => [relay.close(), cut()]);
  const moveTo = (port) => {
    if (port !== target) cut();
    target = port;
  };
  return { port: relay.address().port, cut, moveTo };
}
