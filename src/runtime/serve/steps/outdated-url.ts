/**
 * Answers a URL whose suffix has ended. It may have leaked, so it gets no text and leaves no record. But a cluster that
 * was restored from a backup has just such a URL, so the verdict and the patch never depend on the suffix.
 */
import { stringsAt } from '#engine/values';
import { type ClusterState, clusterOf, isFailing } from '../clusters/state.ts';
import { isHttpError } from '../decider/answer.ts';
import { equalText } from '../http/token.ts';
import { isProbe, type ReviewResult, type WebhookCall } from './webhook-call.ts';

const OUTDATED = 'the reason is not shown, because the webhooks of this cluster are out of date: run `postern sync`';

/** Whether the cluster's document lists suffixes, and not that of this call. A state that may be old says no. */
export function hasOutdatedUrl(state: ClusterState | undefined, review: WebhookCall): boolean {
  if (!state || isFailing(state) || isProbe(review)) return false;

  // Each suffix is compared, so that the time does not tell how much of a guess was right.
  const suffixes = stringsAt(clusterOf(state)?.connection, 'record', 'suffixes');
  const matching = suffixes.filter((suffix) => equalText(review.suffix ?? '', suffix));
  return suffixes.length > 0 && matching.length === 0;
}

/** Keeps only the verdict and the patch of an answer. Clients act on the code and the reason of a denial. */
export function withoutTexts(result: ReviewResult): ReviewResult {
  if (isHttpError(result)) {
    const { kind, rejection, deniesWith } = result;
    return { kind, rejection: { ...rejection, message: OUTDATED }, deniesWith };
  }

  const { response, ...review } = JSON.parse(result.body);
  const { uid, allowed, patch, patchType } = response;
  const { code, reason, details } = response.status ?? {};
  const retry = details?.retryAfterSeconds && { details: { retryAfterSeconds: details.retryAfterSeconds } };
  const status = allowed ? undefined : { code, reason, message: `postern: ${OUTDATED}`, ...retry };
  return { ...result, body: JSON.stringify({ ...review, response: { uid, allowed, status, patch, patchType } }) };
}
