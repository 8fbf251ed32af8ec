/**
 * Decides a review whose facts come from a snapshot, for `answer-review.ts`. It applies the rules for old sources
 * (defined in `old-facts.ts`), and says whether a newer snapshot could change the answer. It reads no newer one itself:
 * `steps/fresh-facts.ts` does that, guided by the `SnapshotUse`.
 */
import type { Skipped, Undecided } from '#engine/policy';
import { decide, type EvaluationInput, type FinalOutcome, isDenial } from '#runtime/admission';
import { isUndecided, withRemark } from './decision-result.ts';
import { type OldSource, oldSourceText } from './old-facts.ts';
import { admitUndecided, type RoutingScopes, restoresPermissions } from './repair.ts';
import { type StoredFacts, snapshotSource } from './snapshot-source.ts';
import { decideWithUnknownRights } from './unknown-rights.ts';

/** A snapshot that is dated further ahead has the time of a wrong clock, which says nothing about what it holds. */
const AHEAD_MS = 1_000;

/** How an answer depends on the snapshot. */
export interface SnapshotUse {
  /** The snapshot is no longer in memory. It must be read from the store again, also if it has not changed. */
  readonly isEvicted?: boolean;
  /** Why a source that has answered can be behind, although it is not old. */
  readonly lag?: string | undefined;
  /** Set if the next snapshot could end a denial, or bring the request's namespace. */
  readonly awaited?: {
    /** The present snapshot has every change before this time, in milliseconds since the epoch. 0 if unknown. */
    readonly completeUntil: number;
    /** The sender's promise: if no newer snapshot comes within this time, nothing has changed. */
    readonly delayMs?: number | undefined;
    /**
     * Whether the API server may be asked to repeat the call (`steps/repeat-call.ts`). Not if the policies verify
     * images: a repetition has less time left than its timeout says, and registries take a share of that timeout.
     */
    readonly isRepeatable: boolean;
  };
}

export interface SnapshotDecision {
  readonly result: FinalOutcome | Undecided;
  /** Absent if no snapshot can change the verdict. */
  readonly snapshotUse?: SnapshotUse;
  /** The etag of the snapshot, if the decision has read it. */
  readonly snapshot?: string | undefined;
}

/** What the decision needs to know of the calling webhook. */
export interface CallingWebhook {
  /** Whether the API server admits the request when the call fails. */
  readonly failsOpen: boolean;
  /** Whether a binding denies what it cannot decide. */
  isStrict(binding: Skipped): boolean;
}

/**
 * Decides a review from a snapshot. What an old source may do depends on the webhook:
 *
 * - If it fails open, an error would admit the request. So an old source still decides by its last state.
 * - If a guard follows it, only the mutations with `failurePolicy: Ignore` get the last state.
 * - If it fails closed, an old source admits nothing. One whose list fails still denies, so that a violator learns why.
 *
 * No last state is used from the reserve, or for a request that restores the sender's rights (see `repair.ts`).
 */
export async function decideBySnapshot(
  question: EvaluationInput,
  stored: StoredFacts,
  webhook: CallingWebhook,
  routings: RoutingScopes = [],
): Promise<SnapshotDecision> {
  const { isStrict } = webhook;
  // A guard fails closed, but it repeats the call before it (`guard-call.ts`).
  const failsOpen = webhook.failsOpen || question.guard !== undefined;
  const isRepair = restoresPermissions(question.request, 'snapshot', routings);
  const hasLastState = !stored.reference.isFromReserve && !isRepair;
  const mayUseLastState = ({ failure }: OldSource): boolean => hasLastState && (failsOpen || failure !== undefined);
  const source = snapshotSource(stored, mayUseLastState);
  const { reads } = source;

  // Note whether a policy denies before any fact is read. Such a denial does not depend on the snapshot, and seeing
  // that here saves most denials the second run of `deniesWithoutFacts`.
  let isDeniedBeforeFacts = false;
  const onNeeds: EvaluationInput['onNeeds'] = (needs) => {
    isDeniedBeforeFacts ||= needs.denial !== undefined && !reads.isRead;
    question.onNeeds?.(needs);
  };

  let result = await decideWithUnknownRights({ ...question, source, onNeeds }, reads, isStrict);
  if (!reads.isRead || isDeniedBeforeFacts) return { result };

  // A mutation with `Fail` gets no last state, so decide again with those undecided that need an old source.
  if (reads.old && question.guard) {
    const guard = { undecided: await undecidedWithoutOldSources(question, stored, isStrict) };
    if (guard.undecided.length > 0)
      result = await decideWithUnknownRights({ ...question, source, guard }, reads, isStrict);
  }

  // A denial that also holds without any facts does not depend on the snapshot either.
  const isDenied = isDenial(result);
  if (isDenied && (await deniesWithoutFacts(question))) return { result };

  // If an old source has answered, say so. Where that must not admit the request, decide again without old sources.
  if (reads.old && (isDenied || failsOpen)) {
    result = byLastState(result, oldSourceText(reads.old, stored.reference, stored.now));
  } else if (reads.old) {
    const current = snapshotSource(stored, () => false);
    result = await decideWithUnknownRights({ ...question, source: current }, current.reads, isStrict);
  }

  // Admit the sender's own role or binding, which a webhook that fails closed would refuse as undecided.
  // If the snapshot was evicted or lacks the namespace, reading it again can still decide the request.
  const needsAnotherRead = reads.lacksNamespace || reads.isEvicted;
  if (isRepair && !failsOpen && !needsAnotherRead) result = admitUndecided(result);

  // A newer snapshot is worth waiting for only if it could end a denial, or bring the request's namespace.
  const snapshot = stored.reference.etag;
  const isWorthWaiting = reads.expectsNewerSnapshot && (isDenied || reads.lacksNamespace);
  if (!isWorthWaiting) return { result, snapshot, snapshotUse: { isEvicted: reads.isEvicted, lag: reads.lag } };

  const awaited = { ...freshnessOf(stored, reads.lacksNamespace), isRepeatable: !question.images };
  const snapshotUse = { lag: reads.lag, awaited };

  // If the namespace is missing, a strict binding denies. Anybody who may create a namespace can get ahead of the
  // snapshot, so that must not count as an outage. Before a guard, a partial outcome shows that no such binding is needed.
  const undecided = !isDenied && isUndecided(result) ? result : undefined;
  const strict = question.guard && undecided?.partial ? undefined : undecided?.skipped?.find(isStrict);
  return { result: strict ? { ...result, ...namespaceDenial(question, strict) } : result, snapshot, snapshotUse };
}

/** Lists the strict bindings that the current sources cannot decide. */
async function undecidedWithoutOldSources(
  question: EvaluationInput,
  stored: StoredFacts,
  isStrict: CallingWebhook['isStrict'],
): Promise<readonly Skipped[]> {
  // Without the guard, the pass goes on after the first such binding, and so finds all of them.
  const result = await decide({ ...question, guard: undefined, source: snapshotSource(stored, () => false) });
  return isUndecided(result) ? (result.skipped ?? []).filter(isStrict) : [];
}

/** Says up to when the snapshot has every change, and how soon its sender delivers the next one. */
function freshnessOf(
  { snapshot, now }: StoredFacts,
  lacksNamespace: boolean,
): Omit<NonNullable<SnapshotUse['awaited']>, 'isRepeatable'> {
  // A snapshot without the request's namespace is behind, whatever its time and its sender say.
  if (lacksNamespace) return { completeUntil: 0 };

  const { time = 0, sender } = snapshot ?? {};
  return { completeUntil: time > now + AHEAD_MS ? 0 : time, delayMs: sender?.delayMs };
}

/**
 * Marks a result that rests on an old source. A denial gets `message`, which names the source and its age. An admission
 * keeps its patch, but counts as undecided.
 */
function byLastState(result: FinalOutcome | Undecided, message: string): FinalOutcome | Undecided {
  if (isDenial(result)) return withRemark(result, message);
  return isUndecided(result) ? result : { kind: 'undecided', message, partial: result.outcome };
}

async function deniesWithoutFacts(question: EvaluationInput): Promise<boolean> {
  return isDenial(await decide({ ...question, source: undefined }));
}

/** Builds the denial for a request whose namespace the snapshot lacks, although the policy needs it. */
function namespaceDenial({ request }: EvaluationInput, { policy }: Skipped): Undecided {
  const cause = `policy '${policy}' needs the namespace \`${request.namespace}\`, which is not in the cluster's facts yet`;
  return {
    kind: 'undecided',
    message: `${cause}: try again, or ask \`postern status\` about the sender`,
    cause: 'caused-by-user',
  };
}
