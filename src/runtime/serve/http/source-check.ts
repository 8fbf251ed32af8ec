/**
 * Checks a caller's IP address, after `steps/authenticate.ts` has accepted its token. A cluster's document can limit
 * its tokens to some address ranges (`sources`), so that a leaked token is useless elsewhere.
 */

import { type Cluster, isInRanges } from '#runtime/bundle';
import type { AppOptions } from '../options.ts';
import { createThrottledCounter } from '../telemetry/throttled-counter.ts';
import type { ReviewHttpRequest } from './body.ts';
import { createTokenCheck } from './token.ts';

interface SourceCall {
  readonly cluster: string;
  /** The caller's IP address; empty if the platform does not know it. */
  readonly source: string;
  readonly request: ReviewHttpRequest;
}

/**
 * Returns a function that says whether a caller may go on: if the cluster has no ranges, or the address is in one.
 * Refusals are logged at most once a minute for each cluster.
 *
 * A command can send a probe from anywhere, with a second token in `Authorization` that clusters never get. So a probe
 * that comes through the API server is not exempt, and shows whether its reviews get through.
 */
export function createSourceCheck(
  now: () => number,
  log: AppOptions['log'],
): (call: SourceCall, sources: Cluster['sources'], isProbe: boolean) => Promise<boolean> {
  const isAccepted = createTokenCheck();
  /** The address that was refused last, for the log. */
  let address = '';
  const refusals = createThrottledCounter(now, (cluster, count) =>
    log({ event: 'rejected-source', cluster, count, address }),
  );

  return async ({ cluster, source, request }, sources, isProbe) => {
    if (!sources || isInRanges(source, sources.ranges)) return true;

    const token = request.headers.get('authorization')?.replace(/^Bearer /, '') ?? '';
    if (isProbe && (await isAccepted(token, [sources.probeToken]))) return true;

    address = source;
    refusals.count(cluster);
    return false;
  };
}
