/**
 * The first step of a review: the caller must have one of its cluster's tokens in the URL, and call from that cluster's
 * source ranges, if it has any. This step also loads or renews the cluster's state, on which the later steps rely.
 */

import { NOT_FOUND, type Rejection } from '#runtime/admission';
import { isName } from '#runtime/bundle';
import { RECHECK_SECONDS } from '../clusters/clusters.ts';
import { type ClusterState, clusterOf } from '../clusters/state.ts';
import { createSourceCheck } from '../http/source-check.ts';
import { createTokenCheck, NO_TOKENS } from '../http/token.ts';
import type { Instance } from '../instance.ts';
import { storeRejection } from '../telemetry/store-failures.ts';
import { createThrottledCounter } from '../telemetry/throttled-counter.ts';
import { hasOutdatedUrl } from './outdated-url.ts';
import { isProbe, type WebhookCall } from './webhook-call.ts';

export interface Authenticator {
  /** Resolves to why the caller is refused, or to `undefined`. Rejects when the cluster cannot be looked up in time. */
  authenticate(review: WebhookCall): Promise<Rejection | undefined>;
  /** Whether a state that may be out of date accepts the caller. That allows work, but no response. */
  isAcceptedBy(state: ClusterState, review: WebhookCall): Promise<boolean>;
}

/** Creates the step. Call it once for an instance: it remembers accepted tokens, and limits its lines in the log. */
export function createAuthenticator({ clusters, metrics, log, now, refreshSeconds }: Instance): Authenticator {
  const isAccepted = createTokenCheck();
  const isFromCluster = createSourceCheck(now, log);
  // `authenticate` follows, and logs the refusal.
  const isFromClusterQuietly = createSourceCheck(now, () => undefined);
  const wrongTokens = createThrottledCounter(now, (cluster, count) => log({ event: 'rejected-token', cluster, count }));

  const hasToken = ({ document }: ClusterState, token: string): Promise<boolean> =>
    isAccepted(token, document && 'tokens' in document.value ? document.value.tokens : NO_TOKENS);

  /**
   * Refuses a caller without a valid token. Unknown clusters, removed ones and wrong tokens all get the same 404, so
   * that nobody can find out which clusters exist. It is a 503 if the cluster's document could not be read.
   */
  const refuseToken = (cluster: string, { document, failure }: ClusterState): Rejection => {
    if (!document && failure) return storeRejection(failure);

    metrics.refused(document ? cluster : undefined);
    if (document) wrongTokens.count(cluster);
    return NOT_FOUND;
  };

  const authenticate: Authenticator['authenticate'] = async (review) => {
    const { cluster, token, deadline, waits } = review;
    if (!isName(cluster)) return NOT_FOUND;

    // A probe must report the present revision, so the head of the store will not do for it.
    const ageSeconds = isProbe(review) ? Math.min(RECHECK_SECONDS, refreshSeconds) : undefined;
    let state = await waits.during('store', () => clusters.current(cluster, deadline - now(), ageSeconds));
    let hasValidToken = await hasToken(state, token);

    // Read the store again, unless that was just done: the token or the suffix may be newer than the state.
    if ((!hasValidToken || hasOutdatedUrl(state, review)) && state.document) {
      state = await waits.during('store', () => clusters.current(cluster, deadline - now(), RECHECK_SECONDS));
      hasValidToken = await hasToken(state, token);
    }
    if (!hasValidToken) return refuseToken(cluster, state);

    if (await isFromCluster(review, clusterOf(state)?.sources, isProbe(review))) return undefined;
    metrics.refused(cluster);
    return NOT_FOUND;
  };

  const isAcceptedBy: Authenticator['isAcceptedBy'] = async (state, review) =>
    (await hasToken(state, review.token)) && isFromClusterQuietly(review, clusterOf(state)?.sources, false);

  return { authenticate, isAcceptedBy };
}
