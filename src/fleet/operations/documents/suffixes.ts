/**
 * The suffix of a cluster's URLs changes twice a day, so that a leaked URL goes out of date. The function knows no
 * clock in this: a suffix ends only when a renewal has seen that the cluster no longer uses it.
 */
import { DAY_MS } from '#engine/values';
import type { ClusterRecord } from './connection.ts';

export const PERIOD_MS: number = DAY_MS / 2;

/** Three days. */
const PERIODS_UNTIL_OVERDUE = 6;

/** All clusters change in the same scheduled run, so a fleet of any size needs two runs and two commits a day. */
function periodAt(now: number): number {
  return Math.floor(now / PERIOD_MS);
}

/** Whether any of the suffixes that were `seen` in a cluster's webhooks has ended, so that its URL gets no messages. */
export function hasEndedSuffix({ suffixes }: ClusterRecord, seen: readonly string[]): boolean {
  return suffixes !== undefined && seen.some((suffix) => !suffixes.includes(suffix));
}

/** Whether a cluster needs a new suffix. `seen` are those of its webhooks now, and empty if they are not known. */
export function needsNewSuffix(record: ClusterRecord, seen: readonly string[], now: number): boolean {
  const { suffixes = [''], suffixPeriod } = record;
  if (seen.length === 0) return false;
  if (seen.some((suffix) => !suffixes.includes(suffix))) return true;

  // A cluster that has not taken the newest suffix yet gets no further one.
  return suffixPeriod !== periodAt(now) && seen.includes(suffixes.at(-1) ?? '');
}

/** Returns the fields of a record with the suffix `made`. It keeps those that the cluster has, or is about to get. */
export function withNewSuffix(
  { suffixes = [''] }: ClusterRecord,
  seen: readonly string[],
  made: string,
  now: number,
): Pick<ClusterRecord, 'suffixes' | 'suffixPeriod'> {
  return { suffixes: [...new Set([...seen, ...suffixes.slice(-1), made])], suffixPeriod: periodAt(now) };
}

/** Whether the renewals of a cluster have stopped. False if it has never had one. The last may be dated ahead. */
export function isRenewalOverdue({ suffixes, suffixPeriod }: ClusterRecord, now: number): boolean {
  return suffixes !== undefined && Math.abs(periodAt(now) - (suffixPeriod ?? 0)) > PERIODS_UNTIL_OVERDUE;
}
