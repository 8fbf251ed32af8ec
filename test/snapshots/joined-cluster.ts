/**
 * A joined cluster whose policies read each kind of source, with a sender that keeps its tables between turns, as one in a
 * Pod does. Only the watches are missing: each turn lists the cluster, and lays that over the tables.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { factsKey } from '#runtime/bundle';
import { snapshotSender } from '#sender';
import { directReader } from '#snapshots';
import { exportedFleet } from '../fleet/operations/exported-fleet.ts';
import { mutation, namespace, object, policy, withParam } from '../support/fixtures/manifests.ts';

const RBAC = 'rbac.authorization.k8s.io';
/** Each policy is about the ConfigMaps of one name, so a request reads one source. */
export const only = (name, more = {}) => ({
  ...more,
  spec: { ...more.spec, matchConditions: [{ name: 'name', expression: `object.metadata.name == '${name}'` }] },
  binding: { ...more.binding, matchResources: { objectSelector: { matchLabels: { reads: name } } } },
});

export const POLICIES = [
  policy('label', "!('frozen' in namespaceObject.metadata.labels)", only('label')),
  policy('param', "params.data.open == 'yes'", only('param', withParam({ name: 'rules' }))),
  policy(
    'lookup',
    "resource.List('v1', 'serviceaccounts', request.namespace).items.all(one, !has(one.data) || !has(one.data.taken) && one.data != {'note': 'x'})",
    only('lookup'),
  ),
  policy('right', "authorizer.requestResource.check('use').allowed()", only('right')),
  mutation('patch', "namespaceObject.metadata.labels[?'pool'].orValue('none')", only('patch')),
];

export const rules = (place, data) => object('ConfigMap', 'rules', place, { data: { open: 'yes', ...data } });
export const account = (name, place, data) => object('ServiceAccount', name, place, { data });
export const role = (name, place, more = {}) => ({
  apiVersion: `${RBAC}/v1`,
  kind: 'Role',
  metadata: { name, namespace: place },
  rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['use'], ...more }],
});
export const roleBinding = (name, place) => ({
  apiVersion: `${RBAC}/v1`,
  kind: 'RoleBinding',
  metadata: { name, namespace: place },
  roleRef: { kind: 'Role', name },
  subjects: [{ kind: 'User', name: 'admin' }],
});

/** The objects with which each policy admits. */
export const tenant = (name) => [namespace(name), rules(name), role('user', name), roleBinding('user', name)];
/** Makes the snapshot large enough for a base. */
export const BALLAST = [namespace('ballast'), rules('ballast', { text: 'x'.repeat(600_000) })];

export async function joinedCluster(objects, settings = {}, policies = POLICIES) {
  const fleet = await exportedFleet({ prod: { failClosed: false, prefilter: false, ...settings } });
  const { world, prod } = fleet;
  prod.put(...objects);
  await fleet.join();
  for (let stage = 0; stage < 3; stage++) {
    await fleet.sync(policies);
    await fleet.deliver();
  }

  /** The error of each list that fails, by `<resource>` or `<resource>/<name>`. */
  const failing = new Map();

  function mirrorsOf(maxBytes) {
    const list = (query) => {
      const error = failing.get(query.resource) ?? failing.get(`${query.resource}/${query.name}`);
      return error ? Promise.reject(error) : prod.client.list(query);
    };
    const states = new Map();
    const read = async (lists) => {
      const own = lists.map((one) => states.get(one.id)?.list ?? one);
      return (await directReader({ list }, world.now, maxBytes).read(own)).map((listed) => {
        const known = states.get(listed.list.id);
        for (const [index, table] of listed.tables?.entries() ?? []) known?.tables?.[index].replaceBy(table);

        const confirmedAt = listed.error ? (known?.confirmedAt ?? listed.confirmedAt) : listed.confirmedAt;
        states.set(listed.list.id, { ...listed, tables: known?.tables ?? listed.tables, confirmedAt });
        return states.get(listed.list.id);
      });
    };
    const receiveEvents = () => read([...states.values()].map((state) => state.list));
    return { maxBytes, read, receiveEvents, isWatching: () => true };
  }

  return {
    ...fleet,
    failing,

    /** A new sender. Each call of the result is one turn, and `receiveEvents` updates its tables in between. `changes` makes changes to its `Fleet`. */
    async startSender({ maxBytes = 2 ** 25, changes = () => ({}) } = {}) {
      const own = await fleet.senderFleet();
      const mirrors = mirrorsOf(maxBytes);
      const send = snapshotSender({ ...own, ...changes(own) }, 'prod', { mirrors });
      const takeTurn = async () => {
        world.tick();
        return send().finally(() => world.tick());
      };
      return Object.assign(takeTurn, { receiveEvents: mirrors.receiveEvents });
    },

    /** A request that only the policy of this name decides. */
    ask: (name, place) => prod.create(object('ConfigMap', name, place, { labels: { reads: name } })),

    async stored(key = factsKey('prod')) {
      const bytes = Buffer.from((await world.bucket.get(key)).bytes);
      return JSON.parse(gunzipSync(bytes.subarray(bytes.indexOf('\n') + 1)));
    },
  };
}

/** `changes` for a sender that reports a failing list for the whole snapshot, as snapshots before version 8 do. */
export function withWholeFailure({ store }) {
  let lastTime = 0;
  const putIfMatch = (key, bytes, etag) => {
    const snapshot = JSON.parse(gunzipSync(bytes));
    const [note] = snapshot.params['postern.dev/v1/Sender'] ?? [];
    const [source] = note?.sources ?? [];
    if (source) {
      snapshot.time = new Date(Math.max(Date.parse(source.confirmedAt), lastTime + 1)).toISOString();
      Object.assign(note, { failure: source.failure, sources: undefined, delayMs: undefined });
    }
    lastTime = Date.parse(snapshot.time);
    return store.putIfMatch(key, new Uint8Array(gzipSync(JSON.stringify(snapshot))), etag);
  };
  return { store: { ...store, putIfMatch } };
}

export const READERS = ['label', 'param', 'lookup', 'right'];

/** For each of the `READERS`: `admitted`, `denied`, or `warned`. */
export async function verdictsIn(cluster, place) {
  const verdicts = {};
  for (const name of READERS) {
    const { allowed, warnings = [] } = await cluster.ask(name, place);
    verdicts[name] = allowed ? (warnings.length > 0 ? 'warned' : 'admitted') : 'denied';
  }
  return verdicts;
}

export const ALL_ADMITTED = Object.fromEntries(READERS.map((name) => [name, 'admitted']));
