/** The facts of a snapshot, as long as it is young enough. It notes what a review has asked of it. */

import { type AdmissionRequest, NAMESPACE_NAME } from '#engine/kubernetes';
import { type AccessNeed, type Facts, type Needs, NO_FACTS } from '#engine/policy';
import {
  ASSUMED_NAMESPACES,
  answerFrom,
  atHandIn,
  FactError,
  type FactSource,
  isSecret,
  NotInSnapshot,
  type Snapshot,
} from '#runtime/facts';
import type { FactsReference } from './fact-sources.ts';

export interface SnapshotReads {
  /** A policy has asked for a fact, whether it got one or not. */
  isRead: boolean;
  /** The snapshot is no longer in memory. */
  isEvicted: boolean;
  /** The request is in a namespace that is younger than the snapshot. */
  lacksNamespace: boolean;
  /** The last access check that RBAC could not judge. */
  unknownRight: AccessNeed | undefined;
}

export interface SnapshotSource extends FactSource {
  readonly reads: SnapshotReads;
  /** Whether a newer snapshot can be expected: this one is not from a file, stale or withdrawn. */
  readonly isRenewed: boolean;
}

/** The source of one decision. `now` is in milliseconds since the epoch. */
export function snapshotSource(reference: FactsReference, snapshot: Snapshot | undefined, now: number): SnapshotSource {
  const { id, maxAgeSeconds } = reference;
  const isFresh = maxAgeSeconds === undefined || now - (snapshot?.time ?? 0) <= maxAgeSeconds * 1000;
  const usable = isFresh ? snapshot : undefined;

  const reads: SnapshotReads = { isRead: false, isEvicted: false, lacksNamespace: false, unknownRight: undefined };
  const onRead = (): void => {
    reads.isRead = true;
    reads.isEvicted = !snapshot && id !== undefined;
  };

  return {
    reads,
    isRenewed: usable !== undefined && maxAgeSeconds !== undefined && usable.sender?.failure === undefined,
    atHand: (namespace) => (usable ? { ...atHandIn(usable, namespace), onNamespaceRead: onRead } : NO_FACTS),
    async answer(needs, request) {
      onRead();
      if (!usable) throw unusable(reference, snapshot);
      return answerOrNote(withNewNamespace(withAssumedNamespaces(usable, needs), request), needs, reads);
    },
  };
}

/** The source that has no facts, because the sender has withdrawn its snapshot for this `failure`. */
export function withdrawnSource(failure: string): FactSource {
  const error = new FactError('unavailable', `the cluster's sender cannot renew its facts: ${failure}`);
  return { answer: () => Promise.reject(error) };
}

function unusable({ id, failure, isTooLarge, maxAgeSeconds, live }: FactsReference, snapshot?: Snapshot): FactError {
  if (live)
    return new FactError(
      'unavailable',
      'the function cannot ask the API of the cluster: it has no POSTERN_UNSEALING_KEY. On Cloudflare Workers, send a snapshot',
    );
  if (snapshot)
    return new FactError('stale', `the cluster's facts are older than the ${maxAgeSeconds} seconds allowed`);
  if (id !== undefined) return new FactError('unavailable', failure ?? "the cluster's facts were evicted from memory");
  if (isTooLarge) return new FactError('too-large', failure ?? '');
  return new FactError('unavailable', failure ?? "the store has no snapshot of the cluster's facts");
}

/** No snapshot will have a namespace before its creation is admitted. But it is known to hold no params. */
function withNewNamespace(snapshot: Snapshot, request: AdmissionRequest | undefined): Snapshot {
  const { operation, resource, namespace } = request ?? {};
  const isCreation = operation === 'CREATE' && resource?.group === '' && resource.resource === 'namespaces';
  return isCreation && namespace ? { ...snapshot, created: new Map(snapshot.created).set(namespace, 0) } : snapshot;
}

function withAssumedNamespaces(snapshot: Snapshot, { namespaces, params }: Needs): Snapshot {
  if (!snapshot.params.has(ASSUMED_NAMESPACES)) return snapshot;

  const assumed = [...namespaces, ...params.flatMap(({ namespace }) => namespace ?? [])].map((name) => {
    const metadata = { name, labels: { [NAMESPACE_NAME]: name } };
    const defaults = { spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } };
    return [name, { apiVersion: 'v1', kind: 'Namespace', metadata, ...defaults }] as const;
  });
  return { ...snapshot, namespaces: new Map([...assumed, ...(snapshot.namespaces ?? [])]) };
}

function answerOrNote(snapshot: Snapshot, needs: Needs, reads: SnapshotReads): Facts {
  try {
    return answerFrom(snapshot, needs);
  } catch (error) {
    if (error instanceof NotInSnapshot && error.right && snapshot.rbac) {
      reads.unknownRight = error.right;
      throw new FactError('not-covered', unknownRightText(error.right));
    }

    // A snapshot of store format 1 does not list the namespaces, so there the fact may not exist at all.
    if (error instanceof NotInSnapshot && !error.right) reads.lacksNamespace = snapshot.created !== undefined;

    if (!needs.params.some(isSecret) || snapshot.params.has('v1/Secret')) throw error;
    throw new FactError(
      'not-covered',
      'Secrets as params need `--secret-params` for the cluster, and POSTERN_UNSEALING_KEY for the function',
    );
  }
}

/** It names no URL path: an expression may build that from secret data. */
export function unknownRightText({ verb, resource }: AccessNeed): string {
  const right = `${verb} ${resource?.resource ?? 'a URL path'}`;
  return `RBAC does not grant the right to ${right}, and the function cannot ask the cluster's other authorizers`;
}
