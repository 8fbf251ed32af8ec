/**
 * Keeps a channel readable for the sender and the local copy of each cluster. Both read the channel too, and a copy
 * that cannot read it has no policies after a restart.
 *
 * So a newer store format waits until they have reported that they can read it. A silent cluster must not block the
 * fleet, so only recent reports count.
 */
import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { BUNDLE_FORMATS, type Channel, type Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { readReport } from '../documents/reports.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { isRecent } from '../observe/by-sender.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import type { MoveTarget } from './intent.ts';

/** A sync continues after this error, because it is the sync that delivers the newer readers. */
export class WaitsForReaders extends InputError {}

/**
 * Names what in a cluster cannot read a store format, such as "the local copy of prod". `undefined` if all can, or if
 * the sender has no recent report. Rejects with `StoreError`.
 */
export async function olderReaderIn(
  { store, now }: Fleet,
  name: string,
  cluster: Cluster,
  format: number,
): Promise<string | undefined> {
  const connection = connectionOf(name, cluster);
  // The report of a sender that was removed stays in the store.
  if (format < BUNDLE_FORMATS[0] || !(connection.sender || connection.record.hasSender)) return undefined;

  const report = await readReport(store, name, cluster);
  const { sender, proof } = report instanceof Error ? {} : report;
  const time = sender?.time ?? proof?.time;
  if (time === undefined || !isRecent(time, now())) return undefined;

  // If the webhooks call a Service, it is a server in the cluster that has answered the sender's probe.
  const answer = connection.service !== undefined && proof?.probed.kind === 'answered' && proof.probed.report;
  const server = connection.service === LOCAL_SERVICE ? 'local copy' : 'server';
  const readers: string[] = [];
  if ((sender?.format ?? 0) < format) readers.push('sender');
  if (answer && (answer.format ?? 0) < format) readers.push(server);
  return readers.length === 0 ? undefined : `the ${readers.join(' and ')} of ${name}`;
}

/**
 * Throws `WaitsForReaders` if a cluster of the channel `name` has lately reported that it cannot read the revision
 * `next`. A rollback never waits.
 */
export async function refuseOlderReaders(
  fleet: Fleet,
  name: string,
  { found, restored }: MoveTarget,
  next: Channel,
  clusters: ReadonlyMap<string, Cluster>,
): Promise<void> {
  const format = next.bundleFormat ?? 0;
  if (!found || restored || format <= (found.channel.bundleFormat ?? 0)) return;

  const members = [...clusters].filter(([, { channel }]) => channel === name);
  const readerOfMember = await pMap(members, (member) => olderReaderIn(fleet, ...member, format), IN_PARALLEL);
  const older = readerOfMember.filter((reader) => reader !== undefined);
  if (older.length === 0) return;

  throw new WaitsForReaders(
    `deploy first: these policies need store format ${format}, which ${someOf(older, 'clusters')} cannot read. A sync gives postern's Pods the \`image\` of this version. Once they have reported with it, run this again`,
  );
}
