/** What `doctor` advises before a snapshot fails. */
import type { Observation } from '../observe/observation.ts';
import { usageText } from '../observe/snapshot.ts';
import { type HealthCheck, warningCheck } from './checks.ts';

/** The manual promises that a change counts within three seconds, of which the function takes one. */
const LONGEST_DELAY_MS = 2_000;
/**
 * The sender's CPU request that `postern init` writes. docs/maintainers/benchmarks.md says how to measure the sender's
 * CPU time for a change.
 */
const CPU_REQUEST = '100m';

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
