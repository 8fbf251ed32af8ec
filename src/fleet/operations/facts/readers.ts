/** Finds out which snapshots the function can read. */

import { parseJson, valueAt } from '#engine/values';
import { type Cluster, FIRST_FORMAT } from '#runtime/bundle';
import type { Readers } from '#snapshots';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';

/**
 * Asks the function which form of snapshot it can read. Returns `undefined` if it does not say, and for a cluster that
 * calls a Service: what answers there need not be what this machine reaches, and only the sender's probes can tell.
 */
export async function snapshotReadersOf(fleet: Fleet, name: string, cluster: Cluster): Promise<Readers | undefined> {
  if (connectionOf(name, cluster).service !== undefined) return undefined;
  return formatsOf(fleet);
}

/**
 * Asks `/formats` which form and size of snapshot the function reads. `undefined` if it does not say. Never rejects.
 *
 * `runtime/serve/http/operator-routes.ts` makes the answer. A function of an older release lacks newer fields.
 */
export async function formatsOf(fleet: Fleet): Promise<Readers | undefined> {
  try {
    const body = parseJson((await fleet.call('/formats')).text);
    const format = valueAt(body, 'documents');
    const maxBytes = valueAt(body, 'maxFactsBytes');
    if (typeof format !== 'number') return undefined;
    return { knowFormat8: format >= FIRST_FORMAT.sourceStates, ...(typeof maxBytes === 'number' && { maxBytes }) };
  } catch {
    return undefined;
  }
}
