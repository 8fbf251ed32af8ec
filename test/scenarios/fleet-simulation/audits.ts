/**
 * Audits among the commits and rollbacks of the simulation. A sender may be late or fail, so its audit can be of any earlier revision.
 * One that a reader calls `current` must still name exactly the objects that the cluster's present revision denies.
 */
import { deepStrictEqual as equal, ok } from 'node:assert';
import { readAudits } from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import { createAuditor } from '#sender';
import { fakeCluster } from '../../fleet/operations/fake-cluster.ts';
import { REQUESTS, STORED } from '../../fleet/operations/model-steps.ts';
import { NAMES } from './commits.ts';
import { expected, PHASES } from './oracle.ts';

/** The requests of the oracle that can be stored side by side, by their index. Audits read no Secret. */
const AUDITED = [...REQUESTS.keys()].filter((at) => REQUESTS[at].kind === 'ConfigMap' && at % 2 === 1);
const nameOf = ({ namespace, name }) => `${namespace}/${name}`;

/** The result takes `alone`, which makes the fleet of a sender. */
export function createAuditCheck(site, judge, { chance }, count) {
  // A copy of each cluster has the objects, because look-ups of the other checks would find them.
  const copies = Object.fromEntries(NAMES.map((name) => [name, fakeCluster(name)]));
  for (const { put } of Object.values(copies)) put(...STORED, ...AUDITED.map((at) => REQUESTS[at]));

  async function audit(fleet, name) {
    const isFailing = chance(0.2);
    const refuse = () => Promise.reject(new StoreError('unavailable', 'fault'));
    const store = isFailing ? { ...fleet.store, putIfAbsent: refuse, putIfMatch: refuse } : fleet.store;
    const { list } = site.clusters[name].client;
    const cluster = () => ({ ...copies[name].client, list });
    const own = { ...fleet, store, cluster, sleep: async () => undefined };
    return createAuditor(own, name)().catch((error) => ok(isFailing, error));
  }

  return async (alone) => {
    for (const name of NAMES) {
      const stored = chance(0.6) && (await audit(alone(), name));
      const { store, now } = alone(false);
      const [{ state, audit: found }] = await readAudits(store, [name], now(), () => undefined);
      count(`audit ${state}`);
      ok(!stored || state === 'current', `a new audit of ${name} is ${state}`);
      if (state !== 'current') continue;
      const { excludedNamespaces } = (await site.read(`clusters/${name}.json`)).connection;
      // A mutation denies too, when its param is missing.
      const phases = await Promise.all(PHASES.map((phase) => expected(name, judge.wanted(name), phase)));
      const denied = AUDITED.filter((at) => phases.some((results) => results[at] === 'denied'))
        .map((at) => REQUESTS[at].metadata)
        .filter(({ namespace }) => !excludedNamespaces.includes(namespace));
      const named = found.findings.filter(({ result, name: own }) => result === 'denied' && own !== 'limits');
      equal(new Set(named.map(nameOf)), new Set(denied.map(nameOf)), `the audit of ${name} is current, and wrong`);
    }
  };
}
