export { type AccessArgument, type AccessCheck, accessChecksIn } from './access-checks.ts';
export {
  type Caller,
  callerText,
  entryOfGuard,
  GUARDED,
  guardOfEntry,
  PROBE,
  parseCaller,
  withoutSuffixes,
} from './caller.ts';
export { accessWord, carriedAccess } from './carried-access.ts';
export type {
  ClientConfig,
  ServiceReference,
  Webhook,
  WebhookConfiguration,
  WebhookRule,
} from './configuration.ts';
export { CONVERSION_WORDS } from './conversions.ts';
export {
  asksOf,
  CACHED_ENTRIES,
  type Checks,
  classOf,
  digestOfChecks,
  type EntryScope,
  entryChecksOf,
  entryName,
  matchesOf,
  NO_CHECKS,
  policiesOfEntry,
} from './entry.ts';
export { isExcluded, NOT_EXCLUDED, outsideOfNames, outsideOfPatterns } from './excluded.ts';
export { hashOf } from './hash.ts';
export { hasRange } from './name-range.ts';
export { API_SERVER, decisionsOfCall, fingerprintOf, isSpared, OWN_NAMESPACE, type Pair } from './pair.ts';
export { carriedChecksOf, type Lacking } from './policy-access.ts';
export { requirementsOf } from './requirements.ts';
export { commonRule, coversRule, EVENT_GROUPS, EVERYTHING, mergeRules, type Rule, restOfRule } from './rules.ts';
export { systemTraffic } from './system-traffic.ts';
