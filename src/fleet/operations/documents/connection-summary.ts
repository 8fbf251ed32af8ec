/** How a cluster is connected, for `status` and `clusters`. */

import type { Cluster } from '#runtime/bundle';
import { without } from '../without.ts';
import { type Connection, connectionOf } from './connection.ts';
import { wasSynced } from './defaults.ts';

export interface ConnectionSummary extends Omit<Connection, 'facts' | 'record'> {
  /** Where the function gets the cluster's facts now, which can differ from the setting `facts`. */
  readonly facts: 'none' | 'live' | 'snapshot';
}

/**
 * Returns a cluster's stored settings, without postern's internal `record`. `status -o json` and `clusters` print the
 * result, so each field of `Connection` becomes public output unless it is left out here and in the type.
 */
export function connectionSummary(name: string, cluster: Cluster): ConnectionSummary {
  const summary: ConnectionSummary = {
    facts: cluster.facts?.source ?? 'none',
    ...without(connectionOf(name, cluster), 'facts', 'record'),
  };
  return hasOwnFailMode(name, cluster) ? without(summary, 'failClosed') : summary;
}

/** Whether a cluster's webhooks may be hand-written, so that only their own `failurePolicy` tells what an outage does. */
export function hasOwnFailMode(name: string, cluster: Cluster): boolean {
  const { record } = connectionOf(name, cluster);
  return record.handWritten === true && !wasSynced(record);
}
