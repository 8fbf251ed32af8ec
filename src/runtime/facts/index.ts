/**
 * Facts: what a policy reads besides the request, such as namespaces, params, other objects and users' rights. Start at
 * `fact-source.ts`. `snapshot.ts` answers from a stored copy of a cluster's facts, and `live.ts` from its API.
 *
 * Do not export `compact.ts` here. It is imported on demand, so that a cold start does not load its library.
 */

export { type ApiCall, type CallApi, collectionPath, ReplyTooLong, versionPath } from './api-client.ts';
export { readBeginning, SNAPSHOT_BEGINNING, type SnapshotBeginning } from './beginning.ts';
export { type BoundedCache, createBoundedCache, type SingleFlight, singleFlight } from './cache.ts';
export {
  type BaseReference,
  isChangesDocument,
  readChanges,
  type SnapshotChanges,
  snapshotWithChanges,
} from './changes.ts';
export { withCircuitBreaker } from './circuit-breaker.ts';
export {
  describeNeeds,
  FactError,
  type FactSource,
  type ImageSource,
  mergeFacts,
  separateNeeds,
  unknownFact,
} from './fact-source.ts';
export { createLiveCache, type LiveCache, liveSource } from './live.ts';
export { LONG_LISTING_BYTES, listingKey, tooSlow } from './live-lookups.ts';
export {
  matchesAnySelector,
  NARROWING_KEY,
  partOfLookup,
  VOLATILE_FIELDS,
  withOnlyAnnotations,
  withoutVolatileFields,
} from './narrowing.ts';
export { createPieceParser } from './piece-parser.ts';
export { ASSUMED_NAMESPACES, fromNameList, SEEN_NAMESPACES, toNameList, UNSERVED_KINDS } from './presence.ts';
export { fieldsOfLookup, projection, projector, tooLarge } from './projection.ts';
export { RBAC_GROUP, RBAC_RESOURCES, readRbac } from './rbac.ts';
export {
  type FactsScope,
  holdsLookup,
  holdsScope,
  isEmptyScope,
  isSecret,
  joinScopes,
  listsNamespaces,
  lookupText,
  type ParamScope,
  paramNeedOf,
  paramScopeOf,
  scopeOf,
} from './scope.ts';
export { FACTS_SCOPE } from './scope-schema.ts';
export {
  NAMESPACES_SECTION,
  objectKey,
  objectsSection,
  overlay,
  paramsSection,
  rbacSection,
  selectWithChanges,
} from './sections.ts';
export { type SenderNote, type SnapshotUsage, type SourceState, senderNoteEntry } from './sender-note.ts';
export {
  answerFrom,
  atHandIn,
  MAX_PACKED_FACTS_BYTES,
  type MissingParam,
  missingParamsIn,
  NotInSnapshot,
  REFUSED_SNAPSHOT,
  readSnapshot,
  type Snapshot,
  TOO_LARGE_MESSAGE,
  TOO_LARGE_SNAPSHOT,
} from './snapshot.ts';
export { OVERSIZED, oversizedEntry } from './snapshot-objects.ts';
export {
  lookupSource,
  NAMESPACES_SOURCE,
  paramSource,
  RBAC_SOURCE,
  sourcesBehind,
  sourcesInScope,
  sourcesOf,
  stateOfSource,
} from './sources.ts';
export { orAfter } from './time-limit.ts';
export { isTlsFailure } from './tls-failure.ts';
