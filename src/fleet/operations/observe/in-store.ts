/**
 * Observes a cluster by all that its sender has stored. A "copy" here is another cluster that has this one's Secrets,
 * as after a restore from a backup, and so can report in its name. It is not a local copy.
 */
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { readCopyNotice, readReport } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { isRecent, observeBySender } from './by-sender.ts';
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
  const { sender: hasProbingSender, service, record } = connectionOf(name, cluster);
  const mayHaveSender = hasProbingSender || cluster.keys || cluster.facts?.source === 'snapshot';
  if (!mayHaveSender) return { stored: {}, bySender: undefined };

  const [reportOrError, notice, snapshot] = await Promise.all([
    readReport(store, name, cluster),
    readCopyNotice(store, name, cluster),
    observeSnapshot(store, name, cluster),
  ]);

  // Tell this cluster's report from that of a copy.
  const report = reportOrError instanceof Error ? {} : reportOrError;
  const reportedUid = report.sender?.uid || report.proof?.uid;
  const uid = record.uid ?? reportedUid ?? '';
  // The report of a copy, or of the cluster that this one has replaced, says nothing about this one.
  const isFromThisCluster = !reportedUid || reportedUid === uid;
  const isNoticeCurrent = notice && notice.uid !== uid && isRecent(notice.time, now());
  const copy = isNoticeCurrent ? notice : undefined;

  // A sender with `keys` reports through the function, so an outage cuts it off. But a function behind a Service may be
  // well although this machine cannot reach it.
  const isCutOff = isFunctionDown && cluster.keys !== undefined && !service;
  return {
    stored: { snapshot, copy, sender: isFromThisCluster ? report.sender : undefined },
    bySender: hasProbingSender
      ? observeBySender(fleet, name, cluster, isFromThisCluster ? reportOrError : {}, isCutOff)
      : undefined,
  };
}
