/**
 * The trend of a cluster's violations. Each audit carries the counts of earlier days, so the store needs no extra
 * object and no clean-up.
 */
import { DAY_MS, groupBy } from '#engine/values';
import type { Audit } from './document.ts';
import type { AuditFinding, AuditGap } from './findings.ts';

/** The length of the history. The buckets of `postern init` keep the violations of requests for as long. */
const DAYS = 30;

/** Whether a finding counts in the trend. */
export function isViolation({ result }: Pick<AuditFinding, 'result'>): boolean {
  return result !== 'undecided' && result !== 'excepted';
}

/**
 * Whether an audit counts as complete despite its gaps. Secrets are left out by design: they are listed as a gap, but
 * if that counted, it would hide the scans that really failed. A shadow's gap does not count either.
 */
export function isComplete(gaps: readonly AuditGap[]): boolean {
  return gaps.every(({ code, isOfShadow }) => code === 'secrets' || isOfShadow);
}

/**
 * Adds an audit's counts to the history of the previous audit. It replaces any entry of the same day, and drops those
 * older than `DAYS`. Each day's `counts` has one number for each of `namespaces`, in that order.
 */
export function nextHistory(
  before: Audit['history'] | undefined,
  { time, findings, gaps }: Pick<Audit, 'time' | 'findings' | 'gaps'>,
): Audit['history'] {
  // Days are in UTC, like `2026-03-01`, so they can be compared as text.
  const today = time.slice(0, 10);
  const oldest = new Date(Date.parse(time) - DAYS * DAY_MS).toISOString().slice(0, 10);

  // Key the counts by namespace, since the list of namespaces changes from audit to audit.
  const earlier = (before?.days ?? [])
    .filter(({ day }) => day > oldest && day < today)
    .map(({ counts, ...day }) => ({
      ...day,
      counts: new Map(before?.namespaces.map((namespace, index) => [namespace, counts[index] ?? 0])),
    }));

  const groups = groupBy(findings.filter(isViolation), ({ namespace }) => namespace);
  const counts = new Map([...groups].map(([namespace, { length }]) => [namespace, length]));
  const days = [...earlier, { day: today, isComplete: isComplete(gaps), counts }];

  // Convert them back into lists, without the namespaces that had no violation on any day.
  const counted = days.flatMap((day) => [...day.counts].filter(([, count]) => count > 0).map(([name]) => name));
  const namespaces = [...new Set(counted)].sort();
  return {
    namespaces,
    days: days.map((day) => ({ ...day, counts: namespaces.map((namespace) => day.counts.get(namespace) ?? 0) })),
  };
}
