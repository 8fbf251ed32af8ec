/** JSON Patch operations. */
import type { Json } from '#engine/values';

/** An operation that a policy's expression returns. An operation without `value` differs from one whose value is null. */
export interface JsonPatchOperation {
  readonly op: string;
  readonly path: string;
  /** An empty string is the same as an absent one. */
  readonly from?: string;
  readonly value?: unknown;
}

/** An operation of a diff. Any RFC 6902 implementation can apply it. */
export type DiffOperation =
  | { readonly op: 'add' | 'replace'; readonly path: string; readonly value: Json }
  | { readonly op: 'remove'; readonly path: string };
