/**
 * Wraps a snapshot as the `FactSource` of one decision, and records what that decision reads. From this record,
 * `snapshot-decision.ts` tells whether the answer rests on old facts, and whether a newer snapshot could change it.
 *
 * "Source" has a second meaning here: one list of facts within the snapshot, such as the namespaces. `old-facts.ts`
 * says when such a source is current, lagging or old.
 */

import { type AdmissionRequest, NAMESPACE_NAME } from '#engine/kubernetes';
import { type AccessNeed, type Facts, type Needs, NO_FACTS } from '#engine/policy';
import {
  ASSUMED_NAMESPACES,
  answerFrom,
  atHandIn,
  FactError,
  type FactSource,
  fromNameList,
  isSecret,
  mergeFacts,
  NAMESPACES_SOURCE,
  NotInSnapshot,
  overlay,
  RBAC_SOURCE,
  type Snapshot,
  separateNeeds,
  sourcesOf,
} from '#runtime/facts';
import type { FactsReference } from './fact-sources.ts';
import { lagText, type OldSource, oldSource, oldSourceError, withOldAbsences } from './old-facts.ts';

/** What one decision has asked of the snapshot so far. It is changed in place. */
export interface SnapshotReads {
  /** A policy has asked for a fact, whether it got one or not. */
  isRead: boolean;
  /** The snapshot is no longer in memory. */
  isEvicted: boolean;
  /** The request is in a namespace that is younger than the snapshot. */
  lacksNamespace: boolean;
  /** The last access check that RBAC could not judge. */
  unknownRight: AccessNeed | undefined;
  /** The first old source that has answered. */
  old: OldSource | undefined;
  /** Why the first source that has answered can be behind, although it is not old. */
  lag: string | undefined;
  /** The next snapshot can bring another answer, because a source that was read is current, or only lagging. */
  expectsNewerSnapshot: boolean;
}

export interface SnapshotSource extends FactSource {
  readonly reads: SnapshotReads;
}

/** What an instance has of a cluster's facts. `now` is in milliseconds since the epoch. */
export interface StoredFacts {
  readonly reference: FactsReference;
  readonly snapshot: Snapshot | undefined;
  /** An earlier snapshot that has a newer state of a source, by that source's name. */
  readonly kept?: ReadonlyMap<string, Snapshot | undefined> | undefined;
  readonly now: number;
}

/**
 * Creates the source for one decision. Its `reads` fill as the decision runs. `mayUse` says whether an old source may
 * answer by its last state. If not, `answer` rejects with a `stale` error, and those facts are unknown.
 */
export function snapshotSource(stored: StoredFacts, mayUse: (old: OldSource) => boolean): SnapshotSource {
  const { reference, snapshot, kept, now } = stored;
  const { id, maxAgeSeconds } = reference;
  // A source's age is that in the newest snapshot, even if a `kept` one answers for it.
  const oldOf = (name: string): OldSource | undefined => snapshot && oldSource(snapshot, name, reference, now);
  const lagOf = (name: string): string | undefined =>
    snapshot && !oldOf(name) ? lagText(snapshot, name, now) : undefined;
  const hasCurrentNamespaces = !oldOf(NAMESPACES_SOURCE) && !lagOf(NAMESPACES_SOURCE) && !kept?.has(NAMESPACES_SOURCE);

  // A dead sender reports no failure, so a new namespace is denied for `maxAgeSeconds`. One that cannot list namespaces
  // says so within seconds, and that must not let requests in earlier.
  const wasConfirmedLately = (old: OldSource): boolean => mayUse(old) && old.ageMs <= (maxAgeSeconds ?? 0) * 1000;

  const reads: SnapshotReads = {
    isRead: false,
    isEvicted: false,
    lacksNamespace: false,
    unknownRight: undefined,
    old: undefined,
    lag: undefined,
    expectsNewerSnapshot: false,
  };

  // Note that a current source was read. A newer snapshot can follow, unless there is no `maxAgeSeconds`, as for a
  // file.
  const onCurrentRead = (): void => {
    reads.isRead = true;
    reads.expectsNewerSnapshot = maxAgeSeconds !== undefined;
  };

  return {
    reads,

    // Offer the namespace ahead of time only if its source is current. The engine uses a namespace at hand also where
    // it does not need one, and would not say so.
    atHand: (namespace) =>
      snapshot && hasCurrentNamespaces
        ? { onNamespaceRead: onCurrentRead, ...atHandIn(snapshot, namespace) }
        : NO_FACTS,

    async answer(needs, request) {
      reads.isRead = true;
      reads.isEvicted = !snapshot && id !== undefined;
      if (!snapshot) throw noSnapshotError(reference);

      // Refuse all needs if one is of an old source that may not answer. `oldSources` has `undefined` for the others.
      const oldSources = sourcesOf(needs).map(oldOf);
      const refused = oldSources.find((old) => old && !mayUse(old));
      if (refused) throw oldSourceError(refused, maxAgeSeconds);

      const readsRenewedSource = oldSources.includes(undefined);
      if (readsRenewedSource) onCurrentRead();
      reads.lag ??= sourcesOf(needs).map(lagOf).find(Boolean);

      try {
        const current = withNewNamespace(withAssumedNamespaces(snapshot, needs), request);
        const facts = kept ? answerWithKept(current, kept, needs, request) : answerFrom(current, needs);
        reads.old ??= oldSources.find((old) => old !== undefined);
        return reads.old ? withOldAbsences(facts, needs, oldOf) : facts;
      } catch (error) {
        // `NotInSnapshot` has a `right` for an access check that RBAC cannot judge, and none for an unknown namespace.
        const lacksNamespace = error instanceof NotInSnapshot && !error.right;
        const oldNamespaces = lacksNamespace && oldOf(NAMESPACES_SOURCE);

        // A snapshot of store format 1 does not list the namespaces, so there the fact may not exist at all.
        if (lacksNamespace && snapshot.created && (!oldNamespaces || wasConfirmedLately(oldNamespaces))) {
          reads.lacksNamespace = true;
          onCurrentRead();
        }

        // If the namespace is missing because the list of namespaces is old, report that as the cause.
        if (oldNamespaces) throw oldSourceError(oldNamespaces, maxAgeSeconds);

        // Other authorizers may grant what RBAC does not. That RBAC does not is an answer of its source too.
        if (error instanceof NotInSnapshot && error.right && snapshot.rbac) {
          reads.unknownRight = error.right;
          reads.old ??= oldOf(RBAC_SOURCE);
        }
        throw explainError(error, snapshot, needs);
      }
    },
  };
}

/**
 * Answers each need from the earlier snapshot that is kept for its source, if there is one. It falls back on `snapshot`
 * if the earlier one was made for policies that did not read the fact.
 */
function answerWithKept(
  snapshot: Snapshot,
  kept: NonNullable<StoredFacts['kept']>,
  needs: Needs,
  request: AdmissionRequest | undefined,
): Facts {
  const answers = separateNeeds(needs).map((need) => {
    const earlier = kept.get(sourcesOf(need)[0] ?? '');
    try {
      return answerFrom(earlier ? withNewNamespace(earlier, request) : snapshot, need);
    } catch (error) {
      const isOutOfScope =
        error instanceof FactError && error.code === 'not-covered' && !(error instanceof NotInSnapshot);
      if (!isOutOfScope) throw error;
      return answerFrom(snapshot, need);
    }
  });
  return answers.reduce(mergeFacts, NO_FACTS);
}

/**
 * Creates the source for a probe. An old source fails the probe. Objects that are too large or too deep do not, since
 * any namespace can store those.
 */
export function probeSource(stored: StoredFacts): SnapshotSource {
  const { snapshot } = stored;
  const sources = snapshot?.sender?.sources?.map(({ leftOut, tooDeep, ...state }) => state);
  const whole = snapshot && sources ? { ...snapshot, sender: { ...snapshot.sender, sources } } : snapshot;
  return snapshotSource({ ...stored, snapshot: whole }, () => false);
}

/** Builds the error that says why the instance has no snapshot to answer from. */
function noSnapshotError({ id, failure, isTooLarge, live }: FactsReference): FactError {
  if (live)
    return new FactError(
      'unavailable',
      'the function cannot ask the API of the cluster: it has no POSTERN_UNSEALING_KEY. Give it that key, or send a snapshot',
    );
  if (id !== undefined) return new FactError('unavailable', failure ?? "the cluster's facts were evicted from memory");
  if (isTooLarge) return new FactError('too-large', failure ?? '');
  return new FactError('unavailable', failure ?? "the store has no snapshot of the cluster's facts");
}

/**
 * For a request that creates a namespace, adds that to `created`, so that params in it count as absent, not unknown. No
 * snapshot can have a namespace before its creation is admitted, but it is known to hold no params.
 */
function withNewNamespace(snapshot: Snapshot, request: AdmissionRequest | undefined): Snapshot {
  const { operation, resource, namespace } = request ?? {};
  const isCreation = operation === 'CREATE' && resource?.group === '' && resource.resource === 'namespaces';
  if (!isCreation || !namespace) return snapshot;
  // `created` has the time of each namespace's creation, so 0 stands for long ago.
  return { ...snapshot, created: overlay(snapshot.created ?? new Map(), new Map([[namespace, 0]])) };
}

/** For the facts of `serve -f`, adds each needed namespace that the snapshot lacks, with only Kubernetes' defaults. */
function withAssumedNamespaces(snapshot: Snapshot, { namespaces, params }: Needs): Snapshot {
  const dropped = fromNameList(snapshot.params.get(ASSUMED_NAMESPACES));
  if (!dropped) return snapshot;

  const needed = [...namespaces, ...params.flatMap(({ namespace }) => namespace ?? [])];
  const unknown = needed.filter((name) => !snapshot.namespaces?.has(name) && !dropped.includes(name));
  const assumed = unknown.map((name) => {
    const metadata = { name, labels: { [NAMESPACE_NAME]: name } };
    const defaults = { spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } };
    return [name, { apiVersion: 'v1', kind: 'Namespace', metadata, ...defaults }] as const;
  });
  return { ...snapshot, namespaces: overlay(snapshot.namespaces ?? new Map(), new Map(assumed)) };
}

/** Rewords an error of `answerFrom` that is due to an unknown right or to unreadable Secrets. Others stay as is. */
function explainError(error: unknown, snapshot: Snapshot, needs: Needs): unknown {
  if (error instanceof NotInSnapshot && error.right && snapshot.rbac)
    return new FactError('not-covered', unknownRightText(error.right));

  if (!needs.params.some(isSecret) || snapshot.params.has('v1/Secret')) return error;
  return new FactError(
    'not-covered',
    'Secrets as params need `secretParams: true` for the cluster, and POSTERN_UNSEALING_KEY for the function',
  );
}

/** Says that RBAC cannot judge a right. It names no URL path: an expression may build that from secret data. */
export function unknownRightText({ verb, resource }: AccessNeed): string {
  const right = `${verb} ${resource?.resource ?? 'a URL path'}`;
  return `RBAC does not grant the right to ${right}, and the function cannot ask the cluster's other authorizers`;
}
