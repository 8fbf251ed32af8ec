/** A backup of a cluster is restored into another one, with its Secrets and without the objects that policies look up. */
import { deepStrictEqual as equal, ok } from 'node:assert';
import { fleetStatus } from '#fleet/operations';
import { auditKey, factsKey, probeKey } from '#runtime/bundle';
import { createAuditor, createProber, snapshotSender } from '#sender';
import { fakeCluster } from '../../fleet/operations/fake-cluster.ts';
import { withOwnKey } from './joins.ts';

/** Runs each job of the copy's sender once. `alone` makes the fleet of a sender, or with `false` that of a command. */
export async function runCopy(site, name, alone) {
  const copy = fakeCluster(`copy-of-${name}`, () => Promise.reject(new Error('no route to host')));
  copy.put(...site.backUp(name).map(([, object]) => object));
  const sender = { ...(await withOwnKey(site, name, alone())), cluster: () => copy.client };
  const stored = () => Promise.all([factsKey, probeKey, auditKey].map((keyOf) => sender.store.get(keyOf(name))));
  const before = await stored();
  const jobs = [
    snapshotSender(sender, name),
    createProber(sender, name, { everyMs: 0 }).send,
    createAuditor(sender, name),
  ];
  for (const job of jobs) await job().catch(({ message }) => ok(message.includes('is another one'), message));
  equal(await stored(), before, `a copy has replaced a document of ${name}`);
  const { clusters } = await fleetStatus(alone(false), true);
  equal(clusters.find((one) => one.name === name).copy?.uid, `copy-of-${name}`, 'status does not name the copy');
}
