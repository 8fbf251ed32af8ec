export {
  type ClusterClient,
  type ClusterLister,
  type ClusterReader,
  type DiscoveredResource,
  KUBE_SYSTEM,
  type ObjectReference,
  objectReferenceText,
  type Query,
  referenceOf,
  referenceText,
} from './client.ts';
export { ClusterError, causeInKubectl, hasCode, withoutTokens } from './cluster-error.ts';
export { type ClusterInfo, clusterInfo, providerByMarks } from './cluster-info.ts';
export { type DeniedWrite, DeniedWritesError } from './denied-writes.ts';
export { toolEnvironment, withoutGitHookVariables } from './environment.ts';
export { isOwnEntry } from './field-ownership.ts';
export { contextNames } from './kubectl.ts';
export { kubectlClient } from './kubectl-client.ts';
export { findLeftoverManager, summarizeAppliers } from './leftover-fields.ts';
export {
  FIRST_PAGE,
  limitAfter,
  pagesOf,
  presentVersion,
  SNAPSHOT_LIMITS,
  type VersionKind,
  withoutManagedFields,
} from './listing.ts';
export { type PodApi, podApi, readerOf, StatusError } from './pod-api.ts';
export { podClient } from './pod-client.ts';
export { pathOf } from './pod-discovery.ts';
export { eventsSince, WatchEnded } from './pod-watch.ts';
export { confirmingReader } from './starting-server.ts';
