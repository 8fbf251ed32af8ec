export { deadRules } from './dead-rules.ts';
export { ERROR_TRAPS, type EvaluationError, findErrorHints, listErrors } from './error-hints.ts';
export { fleetSlips } from './fleet-slips.ts';
export { correct, dropRefusedFixes, type Linted, lintAll } from './lint-sources.ts';
export { type RepairedObject, repairedObject } from './patch-evidence.ts';
export { findTraps } from './traps/index.ts';
export { unnamedVersions } from './traps/other-versions.ts';
export type { FilteringCluster } from './unfiltered.ts';
export { lintWebhooks } from './webhooks/lint.ts';
