/** The stored inventory of a cluster: its objects without their private values, signed by its sender. No function reads it. */
import { gunzipSync } from 'node:zlib';
import * as v from 'valibot';
import type { ServedResource } from '#authoring/cluster';
import { InputError } from '#engine/diagnostics';
import type { Read } from '#engine/schema';
import { isList, isObject, type JsonObject } from '#engine/values';
import {
  BundleError,
  type BundleStore,
  type Cluster,
  DOCUMENT_FORMAT,
  inventoryKey,
  MAX_BUNDLE_BYTES,
  parseDocument,
  readFields,
  StoreError,
} from '#runtime/bundle';
import { reportSigners } from '../documents/reports.ts';
import { timeProblem } from './standing.ts';

/** A list has either its objects or why it lacks them. */
const LISTED = {
  objects: v.exactOptional(v.custom<unknown>((list) => isList(list) && list.every(isObject), 'a list of objects')),
  failure: v.exactOptional(v.string()),
};

const INVENTORY = v.strictObject({
  /** When the listing began, by the clock of the sender, RFC 3339. */
  time: v.pipe(v.string(), v.isoTimestamp()),
  kubernetes: v.exactOptional(v.string()),
  /** As in `Discovery`. */
  unavailable: v.array(v.string()),
  /** The answers to the queries for facts. `query` is the canonical JSON of a `Query`. */
  facts: v.array(v.strictObject({ query: v.string(), ...LISTED })),
  /** All that the cluster serves. One that no policy matches has neither objects nor a failure. */
  resources: v.array(
    v.strictObject({
      resource: v.string(),
      group: v.string(),
      version: v.exactOptional(v.string()),
      namespaced: v.boolean(),
      ...LISTED,
    }),
  ),
});

export interface Listed {
  readonly objects?: readonly JsonObject[];
  readonly failure?: string;
}

export interface Inventory extends Omit<Read<typeof INVENTORY>, 'facts' | 'resources'> {
  readonly facts: readonly (Listed & { readonly query: string })[];
  readonly resources: readonly (Listed & ServedResource)[];
}

/** Rejects with `InputError` when the cluster has no inventory that is trusted and recent, and with `StoreError` when the store does not answer. */
export async function readInventory(
  store: BundleStore,
  name: string,
  cluster: Cluster,
  now: number,
): Promise<Inventory> {
  try {
    const got = await store.get(inventoryKey(name), {
      maxBytes: MAX_BUNDLE_BYTES,
      trusted: reportSigners(name, cluster),
    });
    if (got.kind !== 'object') throw new InputError('it has no inventory yet; the log of its sender says why');
    const inventory = readFields(
      INVENTORY,
      parseDocument(unpacked(got.bytes), 'inventory', DOCUMENT_FORMAT),
      'inventory',
    );
    const problem = timeProblem(inventory, now, 'inventory');
    if (problem !== undefined) throw new InputError(problem);
    // The schema has checked the lists of objects, but its type cannot say so: `Read` does not end on the recursive type of JSON.
    return inventory as Inventory;
  } catch (error) {
    if (error instanceof BundleError || (error instanceof StoreError && error.code !== 'unavailable'))
      throw new InputError(`its inventory cannot be used: ${error.message}`);
    throw error;
  }
}

function unpacked(bytes: Uint8Array): Uint8Array {
  try {
    return gunzipSync(bytes, { maxOutputLength: MAX_BUNDLE_BYTES });
  } catch (cause) {
    throw new BundleError('corrupt', 'the inventory document is not gzipped', cause);
  }
}
