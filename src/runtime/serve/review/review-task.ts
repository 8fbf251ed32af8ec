/** What a decider must know of a review's cluster. Plain values: on Node they can go to another thread. */
import { clusterVersion } from '#engine/kubernetes';
import { isInEffect, type Served, urlRoutingOf } from '#runtime/bundle';
import { type ClusterState, clusterOf, isFailing } from '../clusters/state.ts';
import type { ReviewTask } from '../decide/decider.ts';
import type { ProbeTask } from '../decide/probe.ts';
import { isProbe, type ReviewRequest } from './review-request.ts';

/** So long after its store has last failed, an instance still tells probes that it began with its reserve. */
const RESERVE_NOTE_MS = 24 * 3_600_000;

/**
 * Copies what the decider needs from a review and from its cluster's state. Only suspensions in effect are included.
 */
export function taskOf(
  review: ReviewRequest,
  state: ClusterState,
  served: Served,
  now: number,
): Omit<ReviewTask, 'text' | 'budgetMs'> {
  const { cluster, phase, entry, failsOpen, pair } = review;
  const { digest, labels } = served;
  const { facts } = state;
  const document = clusterOf(state);
  const version = document && clusterVersion(document);
  const suspensions = document?.suspensions?.filter((suspension) => isInEffect(suspension, now)) ?? [];

  return {
    cluster,
    phase,
    entry,
    failsOpen,
    digest,
    ...(pair && { pair }),
    ...(version && { version }),
    ...(labels && { labels }),
    ...(facts && { facts }),
    ...(suspensions.length > 0 && { suspensions }),
    ...(isProbe(review) && { probe: probeTaskOf(review, state, served) }),
  };
}

/** Builds the report with which a probe is answered, and names the facts that its routing needs. */
function probeTaskOf(
  { cluster, routing }: ReviewRequest,
  state: ClusterState,
  { revision, digest }: Served,
): ProbeTask {
  const routings = clusterOf(state)?.routings ?? [];
  const called = routings.find((listed) => urlRoutingOf(listed) === routing) ?? routings.at(-1);
  const store = isFailing(state) ? { store: state.failure.message } : {};

  return {
    report: {
      cluster,
      routing: routing ?? '',
      revision,
      digest,
      ...store,
      ...reserveNote(state),
    },
    scope: called?.facts,
  };
}

function reserveNote({ reserveRevision, failure, checkedAt = 0 }: ClusterState): { readonly reserve?: number } {
  const isRecent = failure !== undefined && checkedAt - failure.at < RESERVE_NOTE_MS;
  return reserveRevision !== undefined && isRecent ? { reserve: reserveRevision } : {};
}
