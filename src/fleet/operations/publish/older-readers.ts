/**
 * Keeps a channel readable for the sender and the local copy of each cluster. Both read the channel too, and a copy
 * that cannot read it has no policies after a restart.
 *
 * So a newer store format waits until they have reported that they can read it. But a silent cluster must not block the
 * fleet. It moves to a holding channel instead: a copy of its channel from before the change, which it leaves once it
 * has reported.
 */
import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { BUNDLE_FORMATS, type Channel, type Cluster, moveChannel, readChannel } from '#runtime/bundle';
import { holdingChannelName, iso } from '../documents/channels.ts';
import { changeCluster, existingCluster } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import { readReport } from '../documents/reports.ts';
import { promotionReason } from '../documents/revision-reasons.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { isRecent } from '../observe/by-sender.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import { without } from '../without.ts';
import type { MoveTarget } from './intent.ts';

/** A cluster's sender, its local copy or server, or both, that cannot read a store format. */
export interface OlderReader {
  readonly cluster: string;
  /** Like "the local copy of prod". */
  readonly text: string;
  /** The sender's last report is not recent, so the cluster may have been upgraded since, or be gone. */
  readonly isSilent: boolean;
}

/** A sync continues after this error, because it is the sync that delivers the newer readers. */
export class WaitsForReaders extends InputError {}

/**
 * Returns what in a cluster cannot read a store format, according to the sender's last report. `undefined` if all can,
 * or if there is no report. Rejects with `StoreError`.
 */
export async function olderReaderIn(
  { store, now }: Fleet,
  name: string,
  cluster: Cluster,
  format: number,
): Promise<OlderReader | undefined> {
  const connection = connectionOf(name, cluster);
  // The report of a sender that was removed stays in the store.
  if (format < BUNDLE_FORMATS[0] || !(connection.sender || connection.record.hasSender)) return undefined;

  const report = await readReport(store, name, cluster);
  const { sender, proof } = report instanceof Error ? {} : report;
  const time = sender?.time ?? proof?.time;
  if (time === undefined) return undefined;

  // If the webhooks call a Service, it is a server in the cluster that has answered the sender's probe.
  const answer = connection.service !== undefined && proof?.probed.kind === 'answered' && proof.probed.report;
  const server = connection.service === LOCAL_SERVICE ? 'local copy' : 'server';
  const readers: string[] = [];
  if ((sender?.format ?? 0) < format) readers.push('sender');
  if (answer && (answer.format ?? 0) < format) readers.push(server);
  if (readers.length === 0) return undefined;
  return { cluster: name, text: `the ${readers.join(' and ')} of ${name}`, isSilent: !isRecent(time, now()) };
}

/**
 * Returns the readers whose clusters must leave a channel before it gets the revision `next`. Throws `WaitsForReaders`
 * if one of them still reports, except in a rollback, which never waits.
 */
export async function readersToHold(
  fleet: Fleet,
  name: string,
  { found, restored }: MoveTarget,
  next: Channel,
  clusters: ReadonlyMap<string, Cluster>,
): Promise<readonly OlderReader[]> {
  const format = next.bundleFormat ?? 0;
  if (!found || format <= (found.channel.bundleFormat ?? 0)) return [];

  const members = [...clusters].filter(([, { channel }]) => channel === name);
  const readerOfMember = await pMap(members, (member) => olderReaderIn(fleet, ...member, format), IN_PARALLEL);
  const older = readerOfMember.filter((reader) => reader !== undefined);

  const reporting = older.filter(({ isSilent }) => !isSilent).map(({ text }) => text);
  if (restored || reporting.length === 0) return older;
  throw new WaitsForReaders(
    `deploy first: these policies need store format ${format}, which ${someOf(reporting, 'clusters')} cannot read. A sync gives postern's Pods the \`image\` of this version. Once they have reported with it, run this again`,
  );
}

/**
 * Copies `current` into a holding channel, and moves the readers' clusters there. It is safe to repeat. Throws
 * `InputError`.
 */
export async function holdClusters(
  { store, now }: Fleet,
  name: string,
  current: Channel,
  readers: readonly OlderReader[],
): Promise<void> {
  const holding = holdingChannelName(name, current.revision);
  // No sync renews a holding channel, so it must not expire. The other fields refer to a history that it lacks.
  const content = without(
    current,
    'revision',
    'createdAt',
    'expires',
    'candidate',
    'restored',
    'rollbacks',
    'relabels',
  );
  const reason = promotionReason(name, current.revision);
  await moveChannel(store, holding, await readChannel(store, holding), { ...content, reason }, iso(now()));

  for (const { cluster } of readers) {
    const document = await existingCluster(store, cluster);
    await changeCluster(store, cluster, document, { ...document, channel: holding });
  }
}

/** Tells the user that a cluster does not follow `channel` until its Pods are upgraded. */
export function heldText({ cluster, text }: OlderReader, channel: string): string {
  return `${cluster} keeps its policies, in another channel: by its last report, ${text} cannot read the format of ${channel}. Once it has reported a newer version, a sync moves it to ${channel}`;
}
