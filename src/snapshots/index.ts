/**
 * Makes the snapshots of a cluster's facts, for the sender and for commands. `#runtime/facts` reads them.
 *
 * `send.ts` runs these steps:
 *
 * 1. `lists.ts` turns a scope (what the policies need) into lists to ask the API server for. A list has one "part" for
 * each entry of the scope that it serves.
 * 2. `listing.ts` reads a list once, and `mirror.ts` keeps it up to date with a watch. Both fill one table (`table.ts`)
 * for each part, within the size limits of `budget.ts`.
 * 3. `merge.ts` takes the last stored state of each list that the API server has not confirmed.
 * 4. `writer.ts` stores the JSON that `document.ts` renders.
 */
export { isServed } from './contents.ts';
export { directReader } from './listing.ts';
export { sharedQueriesOf } from './lists.ts';
export { MIRROR_TIMES } from './mirror.ts';
export { type Mirrors, startMirrors } from './mirrors.ts';
export { findNamespaces, mayLackNamespace, namedNamespaces } from './named-namespaces.ts';
export { cutterFor, paramQuery, queriesOf } from './queries.ts';
export { readFacts } from './read.ts';
export { createSendSnapshot, ListFailure, type SendSnapshot } from './send.ts';
export { FACTS_MAX_AGE_SECONDS, MAX_CAUSE } from './source-states.ts';
export { putFacts, readHead, readStored } from './stored.ts';
