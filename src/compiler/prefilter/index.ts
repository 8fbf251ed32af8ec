/**
 * Compiles policies into the match conditions of two webhooks. The *closed* webhook fails closed and gets exactly the
 * violators. The *open* webhook fails open and gets whatever else needs the function.
 *
 * To follow the compiler, read these in order:
 *
 *   1. subject.ts: the inputs for one binding.
 *   2. cases.ts: the operations and resources that the binding matches.
 *   3. binding-filter.ts: for each case, the conditions under which the binding objects to a request.
 *   4. tests.ts: which of the two webhooks tests each of those conditions.
 *   5. conditions.ts and family.ts: the CEL of one webhook.
 *   6. entry-filter.ts: how that is fitted into the API server's size limits.
 *
 * docs/adr/0007-prefilter.md explains why no request is missed.
 *
 * The terms of this folder:
 *
 *   filter    CEL for a webhook that is true for the requests that need the function, postern's server
 *   case      one operation on one resource, such as creating a Deployment (cases.ts)
 *   family    cases whose tests are written together, such as all kinds with a Pod template (cases.ts)
 *   shape     what is known of a value's type and fields before the request arrives (shapes.ts)
 *   guard     a test such as `has(a.b)` that keeps its neighbour from failing (translate/); see also cost/guards.ts
 *   obstacle  a reason why a filter can be true for a compliant request (binding-filter.ts)
 *   marks     a string that says which exceptions a request has (exceptions/marks.ts)
 *   shard     a webhook for only some of the cases (shards.ts)
 *
 * A filter must never fail or exceed the API server's cost limit: that would refuse the request, or skip the webhook.
 * Its text must depend only on the input, since it is part of the routing's digest. ../webhook/prefilter.ts is the main
 * caller.
 */

export { addedKindCondition, areOnlyForKinds, FOR_ADDED_KINDS, listAddedKinds } from './added-kinds.ts';
export { bindingFilter, readsObject } from './binding-filter.ts';
export { casesOf, isWildcardRule } from './cases.ts';
export { compileTime } from './cost/compile-time.ts';
export {
  type EntryFilter,
  entryFilter,
  jsonBytes,
  NO_ROOM,
  type Room,
  type ShardFilter,
  splitFilter,
  withoutFilter,
} from './entry-filter.ts';
export type { WantedExceptions } from './exceptions/left-out.ts';
export { IS_API_SERVER, IS_IN_OWN_NAMESPACE, sparedCondition } from './own-writes.ts';
export { UNFILTERED_PREFIX } from './policy-trees.ts';
export { singleRules } from './shards.ts';
export { type BindingSubject, bindingSubject, TOO_MANY_SELECTORS } from './subject.ts';
export { closedEffects, type EntryMember } from './tests.ts';
export { fieldPathOf } from './tree/field-path.ts';
export { versionObstacle } from './versions.ts';
