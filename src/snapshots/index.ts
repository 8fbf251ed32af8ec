/**
 * Makes the snapshots of a cluster's facts, for the sender and for commands. `#runtime/facts` reads them.
 *
 * A scope names `lists`. A `listing` or a `mirror` fills a `table` for each part of a list, within the `budget`. `merge` adds
 * the last state of what is not confirmed, and the `writer` stores the `document`.
 */
export { isServed } from './contents.ts';
export { directReader } from './listing.ts';
export { type Mirrors, startMirrors } from './mirrors.ts';
export { findNamespaces, mayBeAbsent, namedNamespaces } from './named-namespaces.ts';
export { cutterFor, listsNamespaces, queriesOf, RBAC_GROUP } from './queries.ts';
export { readFacts } from './read.ts';
export { createSendSnapshot, ListFailure, type SendSnapshot } from './send.ts';
export { FACTS_MAX_AGE_SECONDS, MAX_CAUSE } from './source-states.ts';
export { putFacts, readHead, readStored } from './stored.ts';
export type { Readers } from './target.ts';
