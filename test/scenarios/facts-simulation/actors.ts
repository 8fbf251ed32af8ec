/** The real senders, commands and instances. Each of their calls waits until the simulation picks it. */
import { ClusterError } from '#cluster-client';
import { sendFactsOnce } from '#fleet/operations/facts/send.ts';
import { abortable, StoreError, signedStore } from '#runtime/bundle';
import { functionStore } from '#runtime/store/function.ts';
import { snapshotSender } from '#sender';
import { cachedStore } from '#sender/cached-store.ts';
import { directReader, startMirrors } from '#snapshots';
import { requestOf } from '../../support/fixtures/manifests.ts';
import { REQUESTS } from './cluster.ts';
import { namespaceApi, namespaceHistory } from './namespace-api.ts';

/** A watch is confirmed so often. */
const WATCH_MS = 10_000;
/** The clock that all share can be so far ahead. */
export const CLOCK_ERROR_MS = 3_600_000;

export async function actorsOf(cluster, scheduler) {
  const { world, prod } = cluster;
  const { publicKeys: trusted, url } = world.project;
  const { signer } = await cluster.senderFleet();
  const history = namespaceHistory(prod);
  /** Each read by an instance takes `delayMs`. With `isScheduled`, that of a snapshot then waits for its turn too. */
  const slowness = { delayMs: 0, isScheduled: true };
  let count = 0;
  const newActor = (kind) => ({ id: `${kind} ${++count}` });

  function bucketFor(actor) {
    const scheduled =
      (method) =>
      (key, ...rest) =>
        key.startsWith('facts/')
          ? scheduler.call(actor, `${method} ${key}`, () => world.bucket[method](key, ...rest))
          : world.bucket[method](key, ...rest);
    return Object.fromEntries(Object.keys(world.bucket).map((method) => [method, scheduled(method)]));
  }

  function slowBucketFor(actor) {
    const scheduled = bucketFor(actor);
    const read = async (key, options) => {
      if (slowness.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, slowness.delayMs));
      return (slowness.isScheduled ? scheduled : world.bucket).get(key, options);
    };

    const get = (key, options) =>
      abortable(read(key, options), options?.signal).catch((error) => {
        throw error instanceof StoreError ? error : new StoreError('unavailable', 'no answer in time');
      });
    return { ...scheduled, get };
  }

  const startApp = (bucket) => world.startFunction({ store: signedStore(bucket, { trusted }) });

  /** `network` is that to its API server: `up`, `down`, `stalled` while it has not noticed, or `backlog`. */
  function startSender(skewMs) {
    const sender = { ...newActor('sender'), network: 'up' };
    const now = () => world.now() + skewMs;
    const mirrors = mirrorsOf(sender, now);

    // The function finishes a write also if the sender is killed meanwhile.
    const routes = startApp(bucketFor(newActor('routes')));
    const fetch = async (address, call) => {
      const response = await routes.fetch(new Request(address, call));
      return scheduler.call(sender, `answer to ${call.method} ${address.split('/prod/').at(-1)}`, () => response);
    };
    const raw = functionStore({ url, cluster: 'prod', signers: async () => [signer], fetch, now });
    const store = signedStore(cachedStore(raw, 'prod', now), { trusted, signer });

    const send = snapshotSender(world.fleet({ signer, store, now }), 'prod', { mirrors });
    return Object.assign(sender, { send, receiveEvents: mirrors.receiveEvents, stop: mirrors.stop });
  }

  /**
   * The namespaces have a real mirror. The other lists have a model of its states. All change their tables at any step,
   * also during an upload.
   */
  function mirrorsOf(sender, now) {
    const stop = new AbortController();
    const { api, deliverEvents } = namespaceApi(cluster, history, sender);
    const real = startMirrors(api, {}, { signal: stop.signal, now, maxBytes: 2 ** 25 });
    const isReal = ({ query }) => query.resource === 'namespaces';

    const states = new Map();
    const list = async (query) => {
      if (sender.network === 'down') throw new ClusterError('other', 'connection refused');
      return cluster.list(query, true);
    };

    const update = async (known, since) => {
      if (sender.network === 'stalled') return;
      const [{ tables, error }] = await directReader({ list }, now).read([known.list]);
      for (const [index, table] of tables?.entries() ?? []) known.tables?.[index].replaceBy(table);

      const isConfirmed = tables && (known.error || !known.tables || known.confirmedAt < since);
      Object.assign(
        known,
        { tables: known.tables ?? tables, error, failedAt: now() },
        isConfirmed && { confirmedAt: now() },
      );
    };

    const read = async (lists, since = 0) => {
      const known = lists.map((needed) => states.get(needed.id) ?? { list: needed, confirmedAt: now() });
      const dueAt = Math.max(since, now() - WATCH_MS);
      states.clear();
      for (const state of known) {
        states.set(state.list.id, state);
        // The clock was set back.
        if (state.confirmedAt > now()) state.confirmedAt -= CLOCK_ERROR_MS;
        if (!state.tables || state.confirmedAt < dueAt) await update(state, dueAt);
      }
      return known.map((state) => ({ ...state }));
    };

    return {
      maxBytes: 2 ** 25,
      isWatching: () => true,
      stop: () => stop.abort(),

      async read(lists, since) {
        if (stop.signal.aborted) await scheduler.call(sender, 'is gone');
        await real.read(lists.filter(isReal), since);
        real.dropUnused();

        const others = lists.filter((needed) => !isReal(needed));
        const modelled = await scheduler.call(sender, 'read its mirrors', () => read(others, since));
        return [...(await real.read(lists.filter(isReal))), ...modelled];
      },

      async receiveEvents() {
        await deliverEvents();
        await Promise.all([...states.values()].map((state) => update(state, now() - WATCH_MS)));
      },
    };
  }

  /** The step of `postern sync` that sends a snapshot, with an administrator's rights. */
  function startCommand(skewMs) {
    const command = newActor('sync');
    const list = (query) => scheduler.call(command, `list ${query.resource}`, () => cluster.list(query, false));
    const fleet = world.fleet({
      store: signedStore(bucketFor(command), { trusted, signer: world.fleet().signer }),
      cluster: () => ({ ...prod.client, list }),
      now: () => world.now() + skewMs,
    });
    return Object.assign(command, { send: () => sendFactsOnce(fleet, 'prod') });
  }

  /** `ask` resolves to the response to one of the `REQUESTS`. Without `bucket`, its reads are scheduled. */
  function startInstance(bucket = slowBucketFor(newActor('instance'))) {
    const app = startApp(bucket);

    async function ask(name) {
      const body = JSON.stringify({
        apiVersion: 'admission.k8s.io/v1',
        kind: 'AdmissionReview',
        request: requestOf(REQUESTS[name]),
      });
      const headers = { 'content-type': 'application/json', 'content-length': String(body.length) };
      const reply = await app.fetch(new Request(cluster.webhooks[name], { method: 'POST', headers, body }));
      return (await reply.json()).response;
    }
    return { ask, seen: {} };
  }

  return { startSender, startCommand, startInstance, slowness };
}
