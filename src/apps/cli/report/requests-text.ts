/** The violations and patches of requests for a terminal. */

import { type Io, oneLine, someOf, table, wrap } from '#authoring/output';
import { groupsOf, plural } from '#engine/values';
import {
  countExceptedApart,
  type PatchSummary,
  requestText,
  type ShownCount,
  type Summary,
  violationRows,
  warningPolicies,
} from '#fleet/report';

/** The most rows that a table shows, and the most objects for one policy. */
const MOST_ROWS = 15;
const MOST_OBJECTS = 5;

/** `period` is like `2027-01-01 to 2027-01-08 (UTC)`. With `listsAllPatched`, the list of patched workloads is not cut. */
export function printRequests(summary: Summary, period: string, listsAllPatched: boolean, io: Io): void {
  const { clusters, reviews, dropped, unreadable, unmatched } = summary;
  const { policies, byNamespace, byCluster, byDay } = countExceptedApart(summary);
  io.out(`${period}: ${plural(reviews, 'webhook call')} in ${plural(clusters.length, 'cluster')}\n`);
  if (policies.length === 0) io.out('\nno violations are recorded\n');
  else {
    printCounts('POLICY', policies, io);
    printCounts('NAMESPACE', byNamespace, io);
    if (clusters.length > 1) printCounts('CLUSTER', byCluster, io);
    printCounts('DAY', byDay, io);
  }
  printDenied(summary, io);
  printPatches(summary.patches, listsAllPatched, io);

  const warned = warningPolicies(summary);
  if (warned.length > 0) io.out('\nif they denied, these policies would also hit:\n');
  for (const { name, wouldHit } of warned) {
    const more = wouldHit.length > MOST_OBJECTS ? [`and ${wouldHit.length - MOST_OBJECTS} more`] : [];
    const lines = [...wouldHit.slice(0, MOST_OBJECTS), ...more];
    io.out(`  ${name}\n${lines.map((line) => `    ${line}\n`).join('')}`);
  }
  if (unmatched.length > 0) io.out(`\n${wrap(`no request matched: ${unmatched.join(', ')}`).join('\n')}\n`);
  const unused = summary.unusedExceptions.join(', ');
  if (unused !== '') io.out(`\n${wrap(`exceptions that no request used: ${unused}`).join('\n')}\n`);
  if (summary.unusedChecks.length > 0) io.out('\nchecks of exceptions that no request needed:\n');
  for (const { exception, checks } of summary.unusedChecks) io.out(`  ${exception}: ${checks.join(', ')}\n`);

  const namesUnused = unmatched.length + summary.unusedExceptions.length + summary.unusedChecks.length > 0;
  if (namesUnused && dropped + summary.throttled + unreadable > 0)
    io.out('\nsome records are missing, so a request may have matched or used these after all\n');
  if (dropped > 0) io.out(`\n${plural(dropped, 'more violation')} did not fit into the store\n`);
  if (summary.throttled > 0)
    io.out(
      `\nviolations can be missing: the function reached its limit of writes ${plural(summary.throttled, 'time')}, so counts are lower bounds\n`,
    );
  if (unreadable > 0) io.err(`not counted, because it cannot be read: ${plural(unreadable, 'file')} of the store\n`);
}

/** The most frequent first. An error denies too, unless its policy ignores failures. */
function printDenied({ objects }: Summary, io: Io): void {
  const denials = violationRows(objects.filter(({ action }) => action === 'Deny' || action === 'Error'));
  if (denials.length === 0) return;

  io.out('\ndenied, or failed with an error:\n');
  for (const { records, count, countsViolations, day } of denials.slice(0, MOST_ROWS)) {
    const others = records.some(({ byWorkload }) => byWorkload) ? ' or others of its workload' : '';
    io.out(
      `  ${requestText(records[0])}${others}, ${plural(count, countsViolations ? 'violation' : 'time')}, last on ${day}\n`,
    );

    const reasons = [...new Set(records.map(({ policy, message }) => oneLine(`${policy}: ${message}`)))];
    const lines = reasons.slice(0, MOST_ROWS).flatMap((reason) => wrap(reason, 96));
    if (reasons.length > MOST_ROWS) lines.push(`and ${plural(reasons.length - MOST_ROWS, 'more reason')}`);
    io.out(lines.map((line) => `    ${line}\n`).join(''));
  }
  if (denials.length > MOST_ROWS) io.out(`  and ${denials.length - MOST_ROWS} more\n`);
}

function printPatches({ policies, workloads, dropped }: PatchSummary, listsAll: boolean, io: Io): void {
  const byPolicy = policies.map((one) => [one.name, ...[one.patched, one.excepted, one.workloads].map(String)]);
  printTable(['MUTATION', 'PATCHED', 'EXCEPTED', 'WORKLOADS'], byPolicy, io);

  // Clusters of different channels count their revisions apart, so only those with the same revisions share a row.
  const groups = groupsOf(
    workloads.filter(({ exception }) => exception === undefined),
    ({ workload, namespace, policy, revisions }) => JSON.stringify([workload, namespace, policy, revisions]),
  );
  const shown = listsAll ? groups : groups.slice(0, MOST_ROWS);
  const rows = shown.map((group) => {
    const { workload, namespace = '(none)', policy, revisions } = group[0];
    const count = group.reduce((sum, row) => sum + row.count, 0);
    const clusters = group.map(({ cluster }) => cluster).sort();
    const where = listsAll ? clusters.join(', ') : someOf(clusters, 'clusters');
    return [workload, namespace, policy, String(count), revisions.join(', ') || '-', where];
  });
  const head = ['WORKLOAD', 'NAMESPACE', 'MUTATION', 'PATCHED', 'REVISIONS', 'CLUSTERS'];
  if (rows.length > 0) io.out(`\n${table([head, ...rows], Number.POSITIVE_INFINITY)}`);
  if (groups.length > rows.length)
    io.out(`and ${groups.length - rows.length} more: --policy lists all of a mutation\n`);

  if (dropped > 0) io.out(`\npatches that did not fit into the store: ${dropped}\n`);
}

/** Nothing without rows. */
function printTable(head: readonly string[], rows: readonly (readonly string[])[], io: Io): void {
  if (rows.length > 0) io.out(`\n${table([head, ...rows.slice(0, MOST_ROWS)])}`);
  if (rows.length > MOST_ROWS) io.out(`and ${rows.length - MOST_ROWS} more\n`);
}

function printCounts(title: string, counts: readonly (ShownCount & { readonly objects?: number })[], io: Io): void {
  const hasExcepted = counts.some(({ actions }) => actions.Excepted > 0);
  const rows = counts.map(({ name, actions, objects, countsViolations }) => {
    const numbers = [actions.Deny, actions.Warn, actions.Audit, actions.Error + actions.Undecided];
    if (hasExcepted) numbers.push(actions.Excepted);
    const figures = [...numbers, ...(objects === undefined ? [] : [objects])].map(String);
    return [name || (NAMELESS[title] ?? ''), ...figures, ...(countsViolations ? ['(violations, not requests)'] : [])];
  });
  const head = [
    title,
    'DENIED',
    'WARNED',
    'AUDITED',
    'FAILED',
    ...(hasExcepted ? ['EXCEPTED'] : []),
    ...(title === 'POLICY' ? ['OBJECTS'] : []),
  ];
  printTable(head, rows, io);
}

const NAMELESS: Readonly<Record<string, string>> = { POLICY: '(undecided)', NAMESPACE: '(none)' };
