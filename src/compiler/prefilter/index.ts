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
 */
export { bindingFilter, NEEDS_PATCH, readsObject } from './binding-filter.ts';
export { casesOf, hasWildcard } from './cases.ts';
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
export { IS_API_SERVER } from './own-writes.ts';
export { singleRules } from './shards.ts';
export { type BindingSubject, bindingSubject, TOO_MANY_SELECTORS } from './subject.ts';
export { closedEffects, type EntryMember } from './tests.ts';
export { fieldPathOf } from './tree/field-path.ts';
export { versionObstacle } from './versions.ts';
