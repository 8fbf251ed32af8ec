/**
 * Keeps the answers of an API server that is starting from counting as facts.
 *
 * Such a server answers before it is ready. Its `/apis` is then a valid list that lacks groups, and until it has loaded
 * its roles it refuses everybody. A managed cluster has several servers behind one address, and replaces them at any
 * time. So each of two requests can go to another server.
 */
import { collectionPath } from '#runtime/facts';
import type { Query } from './client.ts';
import { ClusterError, hasCode, isUnknownPath } from './cluster-error.ts';
import { type ReadText, selectorParameters } from './listing.ts';
import { StatusError } from './pod-api.ts';

/**
 * k8s: every user may read `/readyz`. The checks that are left out can fail in a server that has started long ago, and
 * whose answers are whole.
 */
const READY_PATH = `/readyz?${['shutdown', 'etcd', 'etcd-readiness', 'kms-providers'].map((check) => `exclude=${check}`).join('&')}`;

/** k8s: every user who has logged in may read this path of discovery, and no client works without it. */
const DISCOVERY_PATH = '/api';

/**
 * Throws `ClusterError` if the API server says that it is starting, or if it refuses even discovery. Any other failure
 * to ask proves nothing.
 */
export async function requireStarted(read: ReadText): Promise<void> {
  const failureOf = (path: string): Promise<Error | undefined> =>
    read(path).then(
      () => undefined,
      (failure: Error) => failure,
    );

  let error = await failureOf(READY_PATH);
  if (hasCode(error, 'forbidden')) {
    // Either the cluster hides `/readyz`, or this server has not loaded its roles. In that case it refuses everything.
    const refusal = await failureOf(DISCOVERY_PATH);
    if (refusal && hasCode(refusal, 'forbidden'))
      throw new ClusterError('other', `${refusal.message}; if the API server is starting, try again in a minute`);

    // It may have loaded them between the two requests.
    error = await failureOf(READY_PATH);
  }

  const hasFailedCheck =
    error instanceof StatusError ? error.status === 500 : error?.message.includes('(InternalError)');
  if (hasFailedCheck) throw new ClusterError('other', 'the API server is still starting: try again in a minute');
}

/** Runs a discovery, and rejects with `ClusterError` if the API server was starting before, during or after it. */
export async function whileStarted<T>(read: ReadText, discover: () => Promise<T>): Promise<T> {
  await requireStarted(read);
  const discovered = await withConfirmedRefusal(read, discover);
  await requireStarted(read);
  return discovered;
}

/**
 * Runs a read, and believes `forbidden` or `not-served` only if a server that has started says so again. Callers take
 * these two errors as final: they store an empty list, or leave objects out. Rejects with `ClusterError`.
 */
export async function withConfirmedRefusal<T>(read: ReadText, attempt: () => Promise<T>): Promise<T> {
  try {
    return await attempt();
  } catch (error) {
    if (!hasCode(error, 'forbidden', 'not-served')) throw error;
  }

  await requireStarted(read);
  return attempt();
}

/** Returns a reader for lists. It confirms the refusal of any page, as `withConfirmedRefusal` does. */
export function confirmingReader(read: ReadText): ReadText {
  return (path, maxBytes) => withConfirmedRefusal(read, () => read(path, maxBytes));
}

/** Matches a resource with its version and group, such as `widgets.v1.example.com`. */
const QUALIFIED = /^([^.,]+)\.(v\d\w*)\.([^,]+)$/;

/**
 * Handles an error of discovery: if the API server has the query's resource after all, it returns that path, with its
 * selectors after a `?`. Otherwise it rejects with the error.
 *
 * This takes one request, so it is right whichever server gets it. k8s: a server that is starting serves its built-in
 * resources, and answers 503 in place of 404 until it knows all others.
 */
export async function pathDespiteDiscovery(read: ReadText, query: Query, error: unknown): Promise<string> {
  const [, resource, version, group] = QUALIFIED.exec(query.resource) ?? [];
  if (resource === undefined || !hasCode(error, 'not-served')) throw error;

  const { namespace } = query;
  const collection = collectionPath({ apiVersion: `${group}/${version}`, resource, ...(namespace && { namespace }) });
  const path = `${collection}?${selectorParameters(query)}`;
  try {
    await read(`${path}&limit=1`);
    return path;
  } catch (failure) {
    const isAbsent = failure instanceof StatusError ? failure.status === 404 : isUnknownPath(failure);
    // Rights are checked before the path, so a refusal says nothing about the resource.
    throw isAbsent || hasCode(failure, 'forbidden', 'not-served') ? error : failure;
  }
}
