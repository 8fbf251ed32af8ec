export { type ApiCall, type CallApi, collectionPath, ReplyTooLong, versionPath } from './api-client.ts';
export { type Cache, createCache, type SingleFlight, singleFlight } from './cache.ts';
export { describeNeeds, FactError, type FactSource, type ImageSource, mergeFacts, unknownFact } from './fact-source.ts';
export { createLiveCache, type LiveCache, liveSource } from './live.ts';
export { LONG_LISTING_BYTES, listingKey, tooSlow } from './live-lookups.ts';
export { matchesAnySelector, NARROWING_KEY, partOfLookup, withOnlyAnnotations } from './narrowing.ts';
export { ASSUMED_NAMESPACES, fromNameList, SEEN_NAMESPACES, toNameList, UNSERVED_KINDS } from './presence.ts';
export { projection, tooLarge } from './projection.ts';
export { readRbac } from './rbac.ts';
export {
  type FactsScope,
  holdsScope,
  isEmptyScope,
  isSecret,
  joinScopes,
  lookupText,
  type ParamScope,
  paramNeedOf,
  paramScopeOf,
  scopeOf,
} from './scope.ts';
export { FACTS_SCOPE } from './scope-schema.ts';
export { withSenderNote } from './sender-note.ts';
export {
  answerFrom,
  atHandIn,
  type MissingParam,
  missingParamsIn,
  NotInSnapshot,
  readSnapshot,
  type Snapshot,
  TOO_LARGE_MESSAGE,
  TOO_LARGE_SNAPSHOT,
} from './snapshot.ts';
export { OVERSIZED, oversizedEntry } from './snapshot-objects.ts';
export { orAfter } from './time-limit.ts';
export { isTlsFailure } from './tls-failure.ts';
