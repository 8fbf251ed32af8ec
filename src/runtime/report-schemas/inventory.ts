/** The inventory of a cluster: its objects without their private values. */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { isList, isObject, type JsonObject } from '#engine/values';
import { DOCUMENT_FORMAT, fieldsOfDocument, readFields } from '#runtime/bundle';
import { SENDER_TIME } from './fields.ts';

/** A list has either its objects or why it lacks them. */
const LISTED = {
  objects: v.exactOptional(v.custom<unknown>((list) => isList(list) && list.every(isObject), 'a list of objects')),
  failure: v.exactOptional(v.string()),
};

const INVENTORY = v.strictObject({
  /** When the listing began. */
  time: SENDER_TIME,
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
  readonly resources: readonly (Listed & Omit<Read<typeof INVENTORY>['resources'][number], keyof Listed>)[];
}

/** Reads a parsed document. Throws `BundleError`. */
export function inventoryIn(document: JsonObject): Inventory {
  // The schema has checked the lists of objects, but its type cannot say so: `Read` does not end on the recursive type of JSON.
  return readFields(INVENTORY, fieldsOfDocument(document, 'inventory', DOCUMENT_FORMAT), 'inventory') as Inventory;
}
