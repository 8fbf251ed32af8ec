/** How a cluster is connected, for `status` and `clusters`. */

import type { Cluster } from '#runtime/bundle';
import { without } from '../without.ts';
import type { Connection } from './connection.ts';
import { connectionOf } from './connection.ts';

export interface ConnectionSummary extends Omit<Connection, 'facts' | 'record'> {
  /** Where the function gets the cluster's facts now, which can differ from the setting `facts`. */
  readonly facts: 'none' | 'live' | 'snapshot';
}

export function connectionSummary(name: string, cluster: Cluster): ConnectionSummary {
  return { facts: cluster.facts?.source ?? 'none', ...without(connectionOf(name, cluster), 'facts', 'record') };
}
