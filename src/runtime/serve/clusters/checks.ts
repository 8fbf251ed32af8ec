/**
 * Runs one check of a cluster for `clusters.ts`: it reads the cluster's documents, bundles and snapshot from the store
 * (`read-cluster.ts`), and makes the result its state (`held-states.ts`). Checks of one cluster can overlap.
 *
 * The "head" is the store's `head.json`. While that is unchanged, it confirms a state without a check (`head-watch.ts`).
 */
import type { BundleStore, Channel } from '#runtime/bundle';
import type { Cache } from './cache.ts';
import { followsHead, type HeadWatch } from './head-watch.ts';
import type { HeldStates } from './held-states.ts';
import { type ReadContext, readClusterState } from './read-cluster.ts';
import type { RoutingUse } from './routing-use.ts';
import { type ClusterState, isFailing, mainServing, type Stored } from './state.ts';
import type { UnknownNameLimit } from './unknown-names.ts';

export interface CheckEvent {
  readonly cluster: string;
  readonly result: 'changed' | 'unchanged' | 'failed';
  readonly message?: string;
}

interface CheckParts {
  readonly store: BundleStore;
  readonly cache: Cache;
  readonly head: HeadWatch;
  readonly states: HeldStates;
  readonly unknownNames: UnknownNameLimit;
  readonly routingUse: RoutingUse;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly refreshMs: number;
  /** The clusters whose checks are reported even without a document. */
  readonly expected: readonly string[];
  readonly onCheck: (event: CheckEvent) => void;
}

/** What ends a check early, besides its signal. */
type CheckLimits = Partial<Pick<ReadContext, 'deadline' | 'documentsSignal' | 'snapshotSignal' | 'isSuperseded'>>;

/** Checks a cluster. It does not reject: if the store fails, the cluster's state gets the `failure`. */
export type ClusterCheck = (name: string, signal: AbortSignal, limits?: CheckLimits) => Promise<void>;

/** Creates the check. One that was superseded, and has failed or found nothing new, is neither kept nor reported. */
export function createCheck(parts: CheckParts): ClusterCheck {
  const { store, cache, head, states, unknownNames, routingUse, now, refreshMs, expected, onCheck } = parts;
  const channels = new Map<string, Stored<Channel>>();

  return async (name, signal, limits = {}) => {
    const { isSuperseded, documentsSignal = signal } = limits;
    const before = states.peek(name);
    // Only the first check guesses the channel, or its retry: anybody can ask for clusters that do not exist. A local
    // copy may read only its own channel.
    const mayGuess = (states.isEmpty() || isFailing(before ?? {})) && store.cluster === undefined;
    const context = { store, cache, now, refreshMs, channels, routings: routingUse.recent(name), mayGuess, ...limits };

    // Read the head alongside the documents, so that it can vouch for them later. In a race, that has begun.
    const headRead = !isSuperseded && followsHead(before) && head.refresh(refreshMs / 2, documentsSignal);
    const read = await readClusterState(context, name, before, signal);
    if (isSuperseded?.() && (read === before || isFailing(read))) return;

    // Compare with the state that is held now, or overlapping checks would each report the same change.
    const replaced = states.peek(name);
    const after = states.keep(name, read);
    await headRead;

    // The cluster exists, so its name does not count against the limit for unknown ones.
    if (after.document && !before?.document) unknownNames.refund();
    // Report only clusters that exist or are expected: anybody can make up names.
    if (after.document || expected.includes(name)) onCheck(describeCheck(name, replaced, after));
  };
}

/** Describes the outcome of a check, by comparing the states before and after it. */
function describeCheck(cluster: string, before: ClusterState | undefined, after: ClusterState): CheckEvent {
  if (isFailing(after) && after.failure !== before?.failure) {
    return { cluster, result: 'failed', message: after.failure.message };
  }
  if (!after.document && before?.checkedAt === undefined) {
    return {
      cluster,
      result: 'failed',
      message:
        'the store has no document of the cluster: connect the cluster, or follow docs/operate/recovery.md#the-bucket-is-lost-or-restored',
    };
  }
  const isSame =
    mainServing(after)?.digest === mainServing(before)?.digest && after.document?.etag === before?.document?.etag;
  return { cluster, result: isSame ? 'unchanged' : 'changed' };
}
