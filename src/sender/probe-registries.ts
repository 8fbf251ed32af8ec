/**
 * Has the function that answers the sender's cluster try its registries, for `postern doctor` on a machine without
 * access to the cluster. This is a probe of its own, so that a slow registry cannot make the cluster's probe fail.
 */

import type { ClusterClient } from '#cluster-client';
import { MINUTE_MS, timeSince } from '#engine/values';
import { iso, probeRegistries } from '#fleet/operations/for-sender.ts';
import type { ProbeReport } from '#runtime/admission';
import { REFUSED_PASSWORD } from '#runtime/images';
import type { Proof } from '#runtime/report-schemas';

/** Each try logs in to each registry, and a fleet has many senders. docs/guides/images.md states this time. */
const INTERVAL_MS = 5 * MINUTE_MS;
/** Registries lock an account after some wrong passwords. The guide states this time too. */
const REFUSED_INTERVAL_MS = 60 * MINUTE_MS;

/**
 * Returns what the function says about its registries; `undefined` if its policies have no attestor. It reuses `last`
 * if that is recent and about the same bundle. `now` is in milliseconds since the epoch. Never rejects.
 */
export async function tryRegistries(
  client: ClusterClient,
  { digest, attestors }: ProbeReport,
  last: Proof['registries'],
  now: number,
): Promise<Proof['registries']> {
  if (!attestors) return undefined;

  const wasRefused = last?.reports.some(({ message }) => message.startsWith(REFUSED_PASSWORD));
  const intervalMs = wasRefused ? REFUSED_INTERVAL_MS : INTERVAL_MS;
  const isCurrent = last?.digest === digest && timeSince(Date.parse(last.time), now) < intervalMs;
  if (isCurrent && last.reports.length > 0) return last;

  const reports = await probeRegistries(client).catch(() => []);
  return { time: iso(now), digest, reports: [...reports] };
}
