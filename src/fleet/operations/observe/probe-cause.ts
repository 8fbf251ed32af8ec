/**
 * Finds the likely cause of a failed probe. The API server replaces the message of a 404 or 503 with its own words, so
 * this looks at the cluster's settings and the store, and asks the function directly.
 */

import type { Cluster } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { reviewPath } from '../objects/installed.ts';
import { derivedProbeToken } from '../tokens.ts';
import { CERTIFICATE_FIX } from './call-failure.ts';
import { loopbackAdvice } from './loopback-advice.ts';
import { type ProbeCause, probeFunction } from './probe.ts';

/** The reason of a failed probe, with more detail. `caller` is what the API server sent. Never rejects. */
export async function explainProbeFailure(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  { reason, code }: ProbeCause,
  caller: { readonly token: string | undefined; readonly routing: string | undefined },
): Promise<string> {
  if (code === 'not-found' && cluster.sources)
    return `${reason}, or the API server is outside \`sourceRanges\`: then the function logs its address as \`rejected-source\``;
  if (await isRoutingLost(fleet, cluster, caller.routing))
    return `${reason}; the store does not know its webhooks, as after a restore of the bucket (docs/operate/recovery.md#the-bucket-is-lost-or-restored)`;

  const advice = await loopbackAdvice(fleet, name, cluster, reason);
  if (advice !== undefined) return `${reason}; ${advice}`;

  if (reason.includes('unknown authority'))
    return `${reason}; ${CERTIFICATE_FIX}. Then update the cluster's webhooks, which hold that certificate`;

  if (code !== 'unavailable') return reason;

  // Probe from this machine, which sees the function's own message. If the token or the routing is unknown, any value
  // will do: a function that cannot read the store knows no tokens, and says why to anybody.
  const { token = 'doctor', routing = '0' } = caller;
  const probeToken = await derivedProbeToken(fleet.signer, name, connectionOf(name, cluster).record.salt ?? '');
  const probed = await probeFunction(fleet, reviewPath(name, token), routing, probeToken);
  if (probed.kind === 'answered')
    return `${reason}; the function answers this machine, so check the network of the API server`;
  return probed.code === 'server-error' ? `the API server cannot use the function: ${probed.reason}` : reason;
}

/** Whether a routing is neither in the cluster's document nor in the store. False when the store does not answer. */
async function isRoutingLost({ archive }: Fleet, { routings }: Cluster, id: string | undefined): Promise<boolean> {
  if (id === undefined || !routings || routings.some(({ routing }) => routing === id)) return false;
  return unlessLost(archive.routing(id)).then(
    (routing) => routing === undefined,
    () => false,
  );
}
