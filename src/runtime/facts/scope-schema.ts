/**
 * The schema of a scope, which is the set of facts that a cluster's policies can read (`scope.ts`). Snapshots and
 * clusters' documents store one. Readers refuse an unknown field, so a new field needs a new store format.
 *
 * It is a file of its own, because the playground reads no stored scope and need not load this.
 */
import * as v from 'valibot';
import type { CompiledLookup } from '#engine/policy';
import type { Read } from '#engine/schema';
import { NARROWING } from './narrowing.ts';

/** The params that one binding can read. */
const PARAM_SCOPE = v.strictObject({
  apiVersion: v.string(),
  kind: v.string(),
  resource: v.string(),
  namespaced: v.boolean(),
  /** If absent for a namespaced kind, params come from each request's namespace, so all namespaces are in scope. */
  namespace: v.exactOptional(v.string()),
  /** Either a name, or a selector as kubectl takes it. The empty selector is for all objects. */
  name: v.exactOptional(v.string()),
  selector: v.exactOptional(v.string()),
});
export type ParamScope = Read<typeof PARAM_SCOPE>;

/** One look-up, with the paths of the fields that policies read. */
const LOOKUP_SCOPE = v.strictObject({
  ...v.omit(PARAM_SCOPE, ['selector']).entries,
  verb: v.picklist(['get', 'list']),
  fields: v.array(v.array(v.string())),
} satisfies Record<keyof CompiledLookup, unknown>);

export const FACTS_SCOPE = v.strictObject({
  /** Whether policies read namespaces. */
  namespaces: v.boolean(),
  /** Whether policies check users' rights. */
  access: v.boolean(),
  params: v.array(PARAM_SCOPE),
  /** Since format 3; never empty. */
  lookups: v.exactOptional(v.array(LOOKUP_SCOPE)),
  /** Since format 7, and only for snapshots; never empty. */
  narrowing: v.exactOptional(NARROWING),
});
export type FactsScope = Read<typeof FACTS_SCOPE>;
