/**
 * Builds the task that `review-steps.ts` hands to the decider: which bundle and facts to use, and which webhook calls.
 * A task must consist of plain data, because on Node it can be copied to another thread.
 */

import { clusterVersion } from '#engine/kubernetes';
import { DAY_MS } from '#engine/values';
import { isInEffect, type Served, urlRoutingOf } from '#runtime/bundle';
import { type ClusterState, clusterOf, isFailing } from '../clusters/state.ts';
import { decisionBudgetMs } from '../deadline.ts';
import type { ReviewTask } from '../decider/decider.ts';
import type { ProbeTask } from '../decider/probe.ts';
import type { Instance } from '../instance.ts';
import type { Revision } from './find-revision.ts';
import { isProbe, type WebhookCall } from './webhook-call.ts';

/**
 * For this long after its store last failed, an instance still tells probes that it began with its reserve: the copy of
 * the store that is deployed with the function.
 */
const RESERVE_NOTE_MS = DAY_MS;

/**
 * Builds the whole task for a review whose body is `text`. `earlierImages` are those of an earlier task for the same
 * review, so that no registry is asked twice.
 */
export function taskWithBody(
  { decider, now, store, violations }: Instance,
  review: WebhookCall,
  { state, served }: Revision,
  text: string,
  earlierImages?: ReviewTask['images'],
): ReviewTask {
  let images = earlierImages;
  if (decider.verifiesImages?.(served.digest))
    images ??= { answers: new Map(), lateAfter: (review.arrivedAt + review.deadline) / 2 };

  // The spread comes last. If a literal begins with one and then adds fields, Node 20 makes a new hidden class for
  // each object, which slows all code that reads it. Four such places took a quarter of a review's time.
  return {
    text,
    budgetMs: decisionBudgetMs(review.deadline, now()),
    listsMatches: violations !== undefined,
    images,
    ...taskOf(review, state, served, now(), store.trusted),
  };
}

/**
 * Copies what the decider needs from a review and from its cluster's state. Only suspensions in effect are included.
 * `trusted` are the instance's public keys, which a probe reports.
 */
export function taskOf(
  review: WebhookCall,
  state: ClusterState,
  served: Served,
  now: number,
  trusted?: readonly string[],
): Omit<ReviewTask, 'text' | 'budgetMs'> {
  const { cluster, phase, entry, failsOpen, isGuarded, isTrial, pair } = review;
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
    ...(isGuarded && { isGuarded }),
    ...(isTrial && { isTrial }),
    ...(pair && { pair }),
    ...(version && { version }),
    ...(labels && { labels }),
    ...(facts && { facts }),
    ...(facts && document?.routings && { routings: document.routings }),
    ...(suspensions.length > 0 && { suspensions }),
    ...(isProbe(review) && { probe: { ...probeTaskOf(review, state, served), trusted } }),
  };
}

/** Builds the report with which a probe is answered, and names the facts that its routing needs. */
function probeTaskOf({ cluster, routing }: WebhookCall, state: ClusterState, { revision, digest }: Served): ProbeTask {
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

/** Returns the reserve's revision for a probe's report, if the state began with that and the store failed lately. */
function reserveNote({ reserveRevision, failure, checkedAt = 0 }: ClusterState): { readonly reserve?: number } {
  const isRecent = failure !== undefined && checkedAt - failure.at < RESERVE_NOTE_MS;
  return reserveRevision !== undefined && isRecent ? { reserve: reserveRevision } : {};
}
