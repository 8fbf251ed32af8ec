/** Observes a cluster by all that its sender has stored. */
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { readCopyNotice, readReport } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { isRecent, observeBySender, olderCopyIn } from './by-sender.ts';
import type { Observation } from './observation.ts';
import { observeSnapshot } from './snapshot.ts';

export interface StoredObservations {
  /** What only the store knows: the snapshot, and the state of the sender. */
  readonly stored: Observation;
  /** What a command would otherwise ask the cluster. Absent for a cluster without `sender: true`. */
  readonly bySender: Observation | undefined;
}

/**
 * Reads the report, the notice of a copy and the snapshot that the store has for a cluster. `isFunctionDown` matters
 * for a sender that reports through the function. Rejects with `StoreError` when the store does not answer.
 */
export async function observeInStore(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  isFunctionDown = false,
): Promise<StoredObservations> {
  const { store, now } = fleet;
  const { sender: probes, service, record } = connectionOf(name, cluster);
  if (!probes && !cluster.keys && cluster.facts?.source !== 'snapshot') return { stored: {}, bySender: undefined };

  const [found, notice, snapshot] = await Promise.all([
    readReport(store, name, cluster),
    readCopyNotice(store, name, cluster),
    observeSnapshot(store, name, cluster),
  ]);

  // Tell this cluster's report from that of a copy.
  const last = found instanceof Error ? {} : found;
  const reportedUid = last.sender?.uid || last.proof?.uid;
  const uid = record.uid ?? reportedUid ?? '';
  // The report of a copy, or of the cluster that this one has replaced, says nothing about this one.
  const isOwn = !reportedUid || reportedUid === uid;
  const isNoticed = notice && notice.uid !== uid && isRecent(notice.time, now());
  const copy = olderCopyIn(last, uid, now()) ?? (isNoticed ? notice : undefined);

  // This machine need not reach a function behind a Service.
  const isCutOff = isFunctionDown && cluster.keys !== undefined && !service;
  return {
    stored: { snapshot, copy, sender: isOwn ? last.sender : undefined },
    bySender: probes ? observeBySender(fleet, name, cluster, isOwn ? found : {}, isCutOff) : undefined,
  };
}
