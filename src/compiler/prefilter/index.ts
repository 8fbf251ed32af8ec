/**
 * Compiles policies into the match conditions of two webhooks: one that fails closed and gets exactly the violators, and one that fails
 * open and gets whatever else needs the function. docs/adr/0007-prefilter.md has the steps and the argument for them.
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
export { type Subject, subjectOf, TOO_MANY_SELECTORS } from './subject.ts';
export { closedEffects, type Member } from './tests.ts';
export { fieldPathOf } from './tree/field-path.ts';
export { versionObstacle } from './versions.ts';
