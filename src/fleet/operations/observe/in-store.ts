/** Observes a cluster by all that its sender has stored. */
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { readReport } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { observeBySender } from './by-sender.ts';
import type { Observation } from './observation.ts';
import { observeSnapshot } from './snapshot.ts';

export interface StoredObservations {
  /** What only the store knows: the snapshot, and the state of the sender. */
  readonly stored: Observation;
  /** What a command would otherwise ask the cluster. Absent for a cluster without `sender: true`. */
  readonly bySender: Observation | undefined;
}

/** `isFunctionDown` matters for a sender that reports through the function. Rejects with `StoreError` when the store does not answer. */
export async function observeInStore(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  isFunctionDown = false,
): Promise<StoredObservations> {
  const { sender: probes, service } = connectionOf(name, cluster);
  const hasSender = probes || cluster.keys || cluster.facts?.source === 'snapshot';
  const [report, snapshot] = await Promise.all([
    hasSender ? readReport(fleet.store, name, cluster) : undefined,
    observeSnapshot(fleet.store, name, cluster),
  ]);
  // This machine need not reach a function behind a Service.
  const isCutOff = isFunctionDown && cluster.keys !== undefined && !service;
  return {
    stored: { snapshot, sender: report instanceof Error ? undefined : report?.sender },
    bySender: probes && report ? observeBySender(fleet, name, cluster, report, isCutOff) : undefined,
  };
}
