/** Reads the inventory of a cluster, which its sender signs. */
import { InputError } from '#engine/diagnostics';
import { type BundleStore, type Cluster, inventoryKey, parseObject } from '#runtime/bundle';
import { type Inventory, inventoryIn } from '#runtime/report-schemas';
import { reportSigners, returnIfUnusable, signedReport } from '../documents/reports.ts';
import { timeProblem } from './standing.ts';

/**
 * Reads a cluster's inventory. Rejects with `InputError` if there is none that is trusted and recent, and with
 * `StoreError` if the store does not answer. `now` is in milliseconds since the epoch.
 *
 * `--impact` shows an `InputError` as a gap of this cluster and goes on, so "it" in the messages is the cluster.
 */
export async function readInventory(
  store: BundleStore,
  name: string,
  cluster: Cluster,
  now: number,
): Promise<Inventory> {
  const parse = (bytes: Buffer) => parseObject(bytes, 'inventory');
  const found = await signedReport(store, inventoryKey(name), reportSigners(name, cluster), parse)
    .then((document) => document && inventoryIn(document))
    .catch(returnIfUnusable);
  if (!found) throw new InputError("the cluster has no inventory yet: see its sender's log");
  if (found instanceof Error) throw new InputError(`its inventory cannot be used: ${found.message}`);

  const problem = timeProblem(found, now, 'inventory');
  if (problem !== undefined) throw new InputError(problem);
  return found;
}
