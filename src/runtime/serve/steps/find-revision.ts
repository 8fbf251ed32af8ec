/** Finds the revision of the policies that answers a call's routing, which is its set of webhook configurations. */
import { type Rejection, reject } from '#runtime/admission';
import type { Served } from '#runtime/bundle';
import { type ClusterState, freshAt, isFailing, servedAt } from '../clusters/state.ts';
import { errorAnswer, type HttpError } from '../decider/answer.ts';
import type { Instance } from '../instance.ts';
import type { WebhookCall } from './webhook-call.ts';

/** The revision that answers a review, and the state of the cluster that names it. */
export interface Revision {
  readonly kind: 'revision';
  readonly state: ClusterState;
  readonly served: Served;
}

/** The answer if no revision may be used. `served` is set if there is one, but it is outdated. */
export type NoRevision = HttpError & { readonly served?: Served };

/** Returns the revision for an authenticated call, or an error. It waits for the store if the routing is unknown. */
export async function findRevision(instance: Instance, review: WebhookCall): Promise<Revision | NoRevision> {
  const { clusters, now, refreshSeconds } = instance;
  const { cluster, routing, deadline, waits } = review;

  const state = await waits.during('store', () => clusters.withRouting(cluster, routing, deadline - now()));
  const serving = state.serving?.get(routing);
  if (!serving) return errorAnswer(noBundleRejection(state));

  const served = servedAt(serving, now(), refreshSeconds * 1000);
  const outdated = refuseOutdated(instance, state);
  return outdated ? { served, ...errorAnswer(outdated) } : { kind: 'revision', state, served };
}

/**
 * Builds the error for a routing without a bundle: the last check of the store failed, or the routing is unknown.
 *
 * The API server repeats a 503 until its timeout, and then shows only that. So a lasting failure gets a 500, whose
 * message the user sees at once.
 */
function noBundleRejection(state: ClusterState): Rejection {
  if (!isFailing(state)) return reject(503, 'this webhook configuration is unknown: run `postern sync`', 1);

  const { message, isLasting } = state.failure;
  return isLasting
    ? reject(500, `the cluster's policies cannot be loaded: ${message}`)
    : reject(503, `the cluster has no bundle yet: ${message}`, 1);
}

/** Returns a 503 if the channel has expired, or the state was last found current over `maxStaleSeconds` ago. */
function refuseOutdated({ now, maxStaleSeconds }: Instance, state: ClusterState): Rejection | undefined {
  const { channel } = state;
  const expires = channel?.value.expires;
  if (expires !== undefined && now() > Date.parse(expires))
    return reject(503, `the channel \`${channel?.name}\` expired at ${expires}: publish it again`, 1);

  if (maxStaleSeconds === undefined || now() - (freshAt(state) ?? 0) <= maxStaleSeconds * 1000) return undefined;
  return reject(503, `the bundle was last found current more than ${maxStaleSeconds} seconds ago`, 1);
}
