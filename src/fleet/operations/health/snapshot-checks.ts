/** What `doctor` advises before a snapshot fails. */
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';
import { NO_SENDER_FIX } from '../hints.ts';
import type { Observation } from '../observe/observation.ts';
import { usageText } from '../observe/snapshot.ts';
import { type HealthCheck, rejectedCheck, warningCheck } from './checks.ts';

/** The manual promises that a change counts within three seconds, of which the function takes one. */
const LONGEST_DELAY_MS = 2_000;
/**
 * The sender's CPU request that `postern init` writes. docs/maintainers/benchmarks.md says how to measure the sender's
 * CPU time for a change.
 */
const CPU_REQUEST = '100m';

/** The failure for a cluster whose snapshot no sender renews. That snapshot can still be fresh, as just after a sync. */
export function unrenewedCheck(name: string): HealthCheck {
  const message = `no sender renews its snapshot of facts, which is stale ${FACTS_MAX_AGE_SECONDS / 60} minutes after its upload: keep \`postern facts watch ${name}\` running, or ${NO_SENDER_FIX}`;
  return rejectedCheck('snapshot', new Error(message));
}

/** Warns if the stored snapshot is near a size limit, or if its sender takes too long to store a change. */
export function snapshotChecks({ snapshot }: Observation): readonly HealthCheck[] {
  if (snapshot?.kind !== 'stored') return [];
  const { usage, delayMs = 0 } = snapshot;

  const lag = `a change takes the sender ${(delayMs / 1000).toFixed(1)} s, so requests can be decided by old facts. If its node is busy, set \`pod.resources.requests.cpu\` to ${CPU_REQUEST} or more`;
  return [
    ...(usage ? [warningCheck('snapshot', usageText(usage))] : []),
    ...(delayMs > LONGEST_DELAY_MS ? [warningCheck('sender delay', lag)] : []),
  ];
}
