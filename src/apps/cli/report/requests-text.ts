/** The violations of requests for a terminal. */
import { type Io, plural, table, wrap } from '#authoring/output';
import type { Count, Summary } from '#fleet/report';

/** The most rows that a table shows, and the most objects for one policy. */
const MOST_ROWS = 15;
const MOST_OBJECTS = 5;

/** `period` is like `2027-01-01 to 2027-01-08`. */
export function printRequests(summary: Summary, period: string, io: Io): void {
  const { clusters, reviews, dropped, unreadable, policies, byNamespace, byCluster, byDay, unmatched } = summary;
  io.out(`${period}: ${plural(reviews, 'request')} in ${plural(clusters.length, 'cluster')}\n`);
  if (policies.length === 0) io.out('\nno violations\n');
  else {
    printCounts('POLICY', policies, io);
    printCounts('NAMESPACE', byNamespace, io);
    if (clusters.length > 1) printCounts('CLUSTER', byCluster, io);
    printCounts('DAY', byDay, io);
  }
  const warned = policies.filter(({ wouldHit }) => wouldHit.length > 0);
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
  if (dropped > 0) io.out(`\n${plural(dropped, 'more violation')} did not fit into the store\n`);
  if (summary.throttled > 0)
    io.out(
      `\nviolations can be missing: the function reached its limit of writes ${plural(summary.throttled, 'time')}; see its log\n`,
    );
  if (unreadable > 0) io.err(`not counted, because it cannot be read: ${plural(unreadable, 'file')} of the store\n`);
}

function printCounts(title: string, counts: readonly (Count & { readonly objects?: number })[], io: Io): void {
  const rows = counts.slice(0, MOST_ROWS).map(({ name, actions, objects }) => {
    const numbers = [actions.Deny, actions.Warn, actions.Audit, actions.Error + actions.Undecided];
    return [name || (NAMELESS[title] ?? ''), ...[...numbers, ...(objects === undefined ? [] : [objects])].map(String)];
  });
  const head = [title, 'DENIED', 'WARNED', 'AUDITED', 'FAILED', ...(title === 'POLICY' ? ['OBJECTS'] : [])];
  io.out(`\n${table([head, ...rows])}`);
  if (counts.length > MOST_ROWS) io.out(`and ${counts.length - MOST_ROWS} more\n`);
}

const NAMELESS: Readonly<Record<string, string>> = { POLICY: '(undecided)', NAMESPACE: '(none)' };
