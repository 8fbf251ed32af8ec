/** For `check --all`: the inventory of a cluster that this machine cannot reach. */
import type { ClusterToCheck } from '#authoring/check';
import { factSourceOf } from '#authoring/files';
import { age, type Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { inventoryReader, readCluster, readInventory } from '#fleet/operations';
import { connectionOf } from '#fleet/operations/documents/connection.ts';
import { openProjectStore, type Project } from '#fleet/project';
import { BundleError, StoreError } from '#runtime/bundle';
import { readFacts } from '#snapshots';

export interface FoundCluster {
  readonly cluster: ClusterToCheck;
  /** Its minor version, if it is known. */
  readonly kubernetes: string | undefined;
}

/** `cause` says why the cluster itself cannot be read. Throws `InputError`. */
export async function inventoryCluster(project: Project, name: string, cause: Error, io: Io): Promise<FoundCluster> {
  try {
    const store = await openProjectStore(project, io);
    const document = await readCluster(store, name);
    if (!document) throw new InputError('the cluster is not connected yet');
    const inventory = await readInventory(store, name, document, io.now());
    const { context, provider } = connectionOf(name, document);
    const reader = inventoryReader(inventory);
    io.err(
      `the cluster does not answer, so the check uses its inventory, which is ${age(inventory.time, io.now())} old\n`,
    );
    const facts: ClusterToCheck['facts'] = async (needed) => {
      const { document: found, failures } = await readFacts(reader, needed, provider);
      // The bindings that need one of these are undecided.
      for (const { message } of failures) io.err(`${message}\n`);
      return factSourceOf(found);
    };
    return { cluster: { context, reader, isInventory: true, facts }, kubernetes: inventory.kubernetes };
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
    throw new InputError(`${cause.message}; and ${error.message}`);
  }
}
