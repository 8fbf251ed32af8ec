/** `postern report`: what the policies objected to in the clusters. */

import { type ExitCode, type Io, oneLine, plural, table, wrap } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { iso, nativePolicies, readAudits } from '#fleet/operations';
import { isAddress, openProjectStore, type Project } from '#fleet/project';
import {
  type Count,
  lacksAudits,
  prometheusText,
  reportPage,
  type Summary,
  selected,
  standingNotes,
  standingOf,
  standingRows,
  standingSection,
  summaryOf,
} from '#fleet/report';
import { deleteOldViolations, readViolations } from '#fleet/report/store.ts';
import { durationOf } from '../duration.ts';
import { PROJECT_FLAG, readProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { requireOwners, unknownNamespaces } from './mistyped-filters.ts';
import { openReports } from './open-reports.ts';
import { policyInfos } from './policy-infos.ts';
import { standingText } from './standing-text.ts';

const WEEK_MS = 7 * 86_400_000;

export const report: Verb = defineVerb({
  name: 'report',
  summary: 'sum up what the policies objected to in your clusters',
  usage: '[flags]',
  description: [
    'Counts what was denied, warned about, audited or could not be decided: by policy, namespace, cluster and day. It names',
    'the objects that would be hit if a policy denied that only warns today, and the policies that no request matched. The',
    'function keeps this only if POSTERN_VIOLATIONS is `true` (docs/guides/exceptions.md).',
    'For audited clusters it also counts the violations of stored objects: by owner, policy, check, severity and control',
    '(docs/guides/audit.md). Exit code 3: an audit is missing, old, unsigned or cut short.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    cluster: { value: 'name', many: true, help: 'only this cluster; can be repeated' },
    namespace: { short: 'n', value: 'name', many: true, help: 'only this namespace; can be repeated' },
    owner: {
      value: 'name',
      many: true,
      help: 'only the namespaces of this owner, in audited clusters; can be repeated',
    },
    since: { value: 'time', help: 'how far to go back: 30d, 12h; default 7d' },
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', 'json', 'html', 'openreports', 'prometheus'],
      help: 'format of the report',
    },
    prune: { value: 'time', help: 'make no report; delete what is older than this: 90d. For stores that are a folder' },
  },
  examples: [
    ['postern report', 'who breaks the rules?'],
    ['postern report --owner checkout', 'what does this team have to fix?'],
    ['postern report --since 30d -o html > report.html', 'a page with charts'],
    ['postern report --cluster prod -o openreports | kubectl apply -f -', 'for the dashboards of a cluster'],
  ],
  async run(args, io): Promise<ExitCode> {
    const project = await readProject(args);
    const now = io.now();
    const age = durationOf(args, 'prune');
    if (age !== undefined) return prune(project, now - age, io);
    const since = now - (durationOf(args, 'since') ?? WEEK_MS);
    const store = await openProjectStore(project, io);
    const reasons: string[] = [];
    const found = await readViolations(store, {
      names: args.texts('cluster'),
      since,
      now,
      onProgress: io.progress,
      onUncached: (reason) => reasons.push(reason),
    });
    if (reasons.length > 0) io.err(`the next report will read these files again: ${reasons[0]}\n`);
    const native = await nativePolicies(store, args.texts('cluster'));
    const unseen =
      native.length === 0
        ? ''
        : `The report cannot see native denials, by ${native.join(', ')}: the API server denies before it calls the function. Its audit log has them.`;
    const output = args.text('output') ?? 'text';
    if (unseen) (output === 'text' ? io.out : io.err)(`${wrap(unseen).join('\n')}\n\n`);
    const filter = { namespaces: args.texts('namespace'), owners: args.texts('owner') };
    const audits = (await readAudits(store, args.texts('cluster'), now, io.progress, project.clusters)).map((one) =>
      selected(one, filter),
    );
    const isAudited = audits.some(({ state }) => state !== 'off');
    if (found.length === 0 && !isAudited)
      throw new InputError(
        `the store has nothing since ${iso(since).slice(0, 16)}Z; the function keeps violations if POSTERN_VIOLATIONS is true. For stored objects, run \`postern check --all\`, or give a cluster \`audit: true\``,
      );
    requireOwners(filter.owners, audits);
    const byName = new Map(audits.map((one) => [one.cluster, one]));
    const summary = summaryOf(found, ({ cluster, namespace = '' }) =>
      (byName.get(cluster) ?? selected({ cluster, state: 'off' }, filter)).isKept(namespace),
    );
    for (const line of unknownNamespaces(filter.namespaces, audits, summary)) io.err(line);
    const days = { from: iso(since).slice(0, 10), to: iso(now).slice(0, 10) };
    const needsInfos = isAudited || output === 'openreports' || output === 'prometheus';
    const infos = needsInfos ? await policyInfos(project, io) : new Map();
    const standing = isAudited ? standingOf(audits, infos, days.from) : undefined;
    if (output === 'json') {
      const more = standing && { standing: { ...standing, findings: standingRows(audits) } };
      io.out(`${JSON.stringify({ ...summary, ...(unseen && { native }), ...more }, null, 2)}\n`);
    } else if (output === 'html')
      io.out(reportPage(summary, days, unseen, standing && standingSection(standing, standingRows(audits), now)));
    else if (output === 'openreports') io.out(openReports(summary, audits, infos, iso(now)));
    else if (output === 'prometheus') io.out(prometheusText(audits, summary.objects, infos));
    else {
      if (found.length > 0) print(summary, `${days.from} to ${days.to}`, io);
      else io.out(`${days.from} to ${days.to}: no request is recorded (POSTERN_VIOLATIONS)\n`);
      const isFiltered = filter.namespaces.length + filter.owners.length > 0;
      if (standing) io.out(`\n${standingText(standing, isFiltered ? standingRows(audits) : [], now)}`);
    }
    if (!standing || !lacksAudits(standing)) return 0;
    if (output !== 'text')
      io.err(
        standingNotes(standing)
          .map((note) => `${oneLine(note)}\n`)
          .join(''),
      );
    // The metrics say it themselves, and a job must go on to publish them.
    return output === 'prometheus' ? 0 : 3;
  },
});

async function prune({ store }: Project, before: number, io: Io): Promise<ExitCode> {
  if (isAddress(store))
    throw new InputError('--prune is for folders; a bucket has lifecycle rules, see docs/guides/exceptions.md');
  const hours = await deleteOldViolations(store, before);
  io.out(`deleted the violations of ${plural(hours, 'hour')} before ${iso(before).slice(0, 13)}:00Z\n`);
  return 0;
}

/** So many rows of a table, and objects of a policy, are shown. */
const MOST_ROWS = 15;
const MOST_OBJECTS = 5;

function print(summary: Summary, period: string, io: Io): void {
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
