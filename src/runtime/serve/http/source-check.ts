/** Refuses a cluster's token outside its source ranges. */

import { type Cluster, isInRanges } from '#runtime/bundle';
import type { AppOptions } from '../options.ts';
import type { ReviewHttpRequest } from './body.ts';
import { createTokenCheck } from './token.ts';
import { createTokenAlarm } from './token-alarm.ts';

interface SourceCall {
  readonly cluster: string;
  readonly source: string;
  readonly request: ReviewHttpRequest;
}

/**
 * Returns a function that says whether a caller with the right token may go on, judged by its address.
 *
 * The command probes from anywhere, with a second token that clusters never get. Probes of the API server are not
 * exempt: they must show whether its reviews get through.
 */
export function createSourceCheck(
  now: () => number,
  log: AppOptions['log'],
): (call: SourceCall, sources: Cluster['sources'], isProbe: boolean) => Promise<boolean> {
  const isAccepted = createTokenCheck();
  let address = '';
  const alarm = createTokenAlarm(now, (cluster, count) => log({ event: 'rejected-source', cluster, count, address }));

  return async ({ cluster, source, request }, sources, isProbe) => {
    if (!sources || isInRanges(source, sources.ranges)) return true;

    const token = request.headers.get('authorization')?.replace(/^Bearer /, '') ?? '';
    if (isProbe && (await isAccepted(token, [sources.probeToken]))) return true;

    address = source;
    alarm.rejected(cluster);
    return false;
  };
}
