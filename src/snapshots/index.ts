/** Makes the snapshots of a cluster's facts, for the sender and for commands. `#runtime/facts` reads them. */
export { mirroredClient } from './mirrored-client.ts';
export { findNamespaces, mayBeAbsent, namedNamespaces } from './named-namespaces.ts';
export { cutterFor, isServed, listsNamespaces, queriesOf, RBAC_GROUP, RBAC_RESOURCES, readFacts } from './read.ts';
export { isTooLarge } from './read-lookups.ts';
