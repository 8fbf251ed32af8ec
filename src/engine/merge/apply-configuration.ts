/**
 * Applies an ApplyConfiguration patch to an object: the patch is validated, refused if it has atomic parts, and merged.
 *
 * API server: policy/mutating/patch/smd.go. The order of the steps decides which error is reported.
 */
import { type ObjectKind, objectKindText, receivedFields } from '#engine/kubernetes';
import {
  isList,
  isObject,
  type JsonObject,
  type PlainObject,
  replaceValues,
  setOwn,
  unbounded,
  type Work,
} from '#engine/values';
import { atomicPaths } from './atomics.ts';
import { merge } from './merge-values.ts';
import { lookup, type MergeSchema } from './schema.ts';
import { findSchemaFaults } from './validate.ts';
import { EMPTY_LITERAL } from './value-shape.ts';

/** The merged object, or the API server's text that follows `error applying patch: `. */
export type Applied = { readonly object: JsonObject } | { readonly error: string };

export interface ApplyOptions {
  readonly literals?: EmptyLiterals;
  /** A valid object of the kind, such as an earlier result. Parts that `live` shares with it are not validated again. */
  readonly known?: JsonObject | undefined;
  /** The object as the API server sent it. Fields of it that the schema lacks are no fault of `live`. */
  readonly received?: JsonObject;
  /** Counts what the merge does; by default it is not bounded. */
  readonly work?: Work;
}

/** The patch's empty list literals become null (`settle`), or stay until `settleEmptyLiterals` (`keep`). */
export type EmptyLiterals = 'settle' | 'keep';

/**
 * Merges `patch` into `live`. The result shares what did not change; if nothing changed it is `live`. The patch always counts
 * as an object of `kind`. The caller must first refuse a kind for which `lookup` says `no-document`: the API server answers
 * 503 then, while this function reports a missing type. Throws `OutOfWork`.
 */
export function applyConfiguration(
  schema: MergeSchema,
  kind: ObjectKind,
  live: JsonObject,
  patch: PlainObject,
  { literals = 'settle', known, received, work = unbounded() }: ApplyOptions = {},
): Applied {
  const found = lookup(schema, kind.apiVersion, kind.kind);
  if (found.kind !== 'found') return withoutType(kind);
  const { node } = found;
  const applied: Record<string, unknown> = { apiVersion: kind.apiVersion, kind: kind.kind };
  for (const name of Object.keys(patch)) if (!Object.hasOwn(applied, name)) setOwn(applied, name, patch[name]);
  const patchFaults = findSchemaFaults(node, applied, { duplicates: false, work });
  if (patchFaults !== undefined) return { error: `failed to convert patch object to typed object: ${patchFaults}` };
  const atomics = atomicPaths(node, applied, work);
  if (atomics.length > 0) {
    return {
      error: `invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomics.join(', ')}`,
    };
  }
  let liveFaults = findSchemaFaults(node, live, { duplicates: true, known, work });
  if (liveFaults !== undefined && received) {
    const fields = receivedFields();
    findSchemaFaults(node, received, { duplicates: true, keeps: fields.add, work });
    liveFaults = findSchemaFaults(node, live, { duplicates: true, keeps: fields.has, known, work });
  }
  if (liveFaults !== undefined) return { error: `failed to convert original object to typed object: ${liveFaults}` };
  // INVARIANT: two objects are merged to an object, and the schema allows only JSON in the patch.
  const object = merge(node, live, applied, work) as JsonObject;
  const isSettled = literals === 'keep' || !holdsEmptyLiteral(applied);
  return { object: isSettled ? object : settleEmptyLiterals(object, work, live) };
}

/** The error for a kind that the schema of its version does not have. */
export function withoutType(kind: ObjectKind): { readonly error: string } {
  const reason = `no corresponding type for ${objectKindText(kind)}`;
  return { error: `failed to convert patch object to typed object: ${reason}` };
}

/**
 * A merged object with null for its empty list literals. The API server keeps them as lists in a custom resource until it
 * writes the object as JSON (for a JSON Patch, for the response), so that expressions see a list until then. Parts that are shared with
 * `settled` have none.
 */
export function settleEmptyLiterals(object: JsonObject, work?: Work, settled?: JsonObject): JsonObject {
  return replaceValues(object, (value) => (value === EMPTY_LITERAL ? null : undefined), work, settled) as JsonObject;
}

function holdsEmptyLiteral(value: unknown): boolean {
  if (isList(value)) return value === EMPTY_LITERAL || value.some(holdsEmptyLiteral);
  return isObject(value) && Object.values(value).some(holdsEmptyLiteral);
}
