/** Finds what an outage would admit only because a cluster's webhooks were made for other rules or exceptions. */
import { someOf } from '#authoring/output';
import type { CompiledPolicies } from '#engine/policy';
import { DAY_MS } from '#engine/values';
import { describeAdmitted } from '../installation/outage.ts';
import type { ObservedClusterState } from './cluster-state.ts';

/**
 * Returns phrases such as "violators of no-host-network". An exception that has expired counts only after a day,
 * because the scheduled `sync --refresh` removes it.
 */
export function listAdmittedInOutage(
  { outage, now }: Pick<ObservedClusterState, 'outage' | 'now'>,
  compiled: CompiledPolicies,
): readonly string[] {
  const { exceptions = [] } = compiled;
  const { notYetRefused = [], endedExceptions = [] } = outage?.outdated ?? {};
  const justExpired = exceptions
    .filter(({ expires }) => Date.parse(expires) <= now && now - Date.parse(expires) < DAY_MS)
    .map(({ name }) => name);
  const ended = endedExceptions.filter((name) => !justExpired.includes(name));

  return [
    ...describeAdmitted(notYetRefused, compiled),
    ...(ended.length > 0 ? [`the former workloads of the exception ${someOf(ended, 'exceptions')}`] : []),
  ];
}
