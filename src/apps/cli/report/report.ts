/** `postern report`: what the policies objected to in the clusters. */

import { type ExitCode, type Io, oneLine, wrap } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { type ClusterAudit, deliverFix, iso, nativePolicies, readAudits, readExemptions } from '#fleet/operations';
import { isAddress, openProjectStore, type Project } from '#fleet/project';
import { exemptionList, lacksAudits, selected, standingNotes, standingOf, summaryOf } from '#fleet/report';
import { deleteOldViolations, readViolations } from '#fleet/report/store.ts';
import type { Arguments } from '../arguments.ts';
import { durationOf } from '../duration.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { nativeNote, REPORT_FORMATS, reportFormat } from './formats.ts';
import { EXEMPTION_FORMATS, listExemptions } from './list-exemptions.ts';
import { requireOwners, unknownNamespaces } from './mistyped-filters.ts';
import { periodText, readReportPeriod } from './period.ts';
import { auditOfPolicies, notesOnPatches, unknownPolicies } from './policy-filter.ts';
import { policyInfos } from './policy-infos.ts';
import { rollUp, rollupAdvice } from './roll-up.ts';

export const report: Verb = defineVerb({
  name: 'report',
  usage: '[flags]',
  description: [
    'Counts what was denied, warned about, audited or could not be decided: by policy, namespace, cluster and day. It names',
    'the denied objects, those that would be hit if a policy denied that only warns today, the workloads that mutations',
    'changed, and the policies that no request matched. The function keeps this only if records are on (docs/guides/exceptions.md).',
    'For audited clusters it also counts the violations of stored objects: by owner, policy, check, severity and control',
    '(docs/guides/audit.md). Exit code 3: an audit is missing, old, unsigned or cut short, or a finding is undecided.',
    'With --exemptions it lists who is exempt from which policy instead. Exit code 3 then: a cluster could not be read.',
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
    policy: {
      value: 'name',
      many: true,
      help: 'only this policy, with all workloads that it patched; can be repeated',
    },
    since: {
      value: 'time',
      help: 'how far to go back, or the start in UTC: 30d, 5m, 2027-01-01, 2027-01-01T09:30Z; default 7d',
    },
    until: { value: 'date', help: 'the last day in UTC, like 2027-01-31; default today' },
    output: {
      short: 'o',
      value: 'format',
      choices: Object.keys(REPORT_FORMATS),
      help: 'format of the report',
    },
    exemptions: { help: 'list all exceptions, excluded namespaces and suspensions' },
    findings: { help: 'with -o csv: the findings of the audits, instead of the violations of requests' },
    excel: { help: 'with -o csv: begin with a byte order mark, without which Excel misreads letters such as ü' },
    prune: { value: 'time', help: 'make no report; delete what is older than this: 90d. For stores that are a folder' },
    'roll-up': { help: 'make no report; add new records up in the store, so that `why` and `report` read few files' },
    'dry-run': {
      help: 'with --roll-up: write nothing, and say whether one is due; if not, the standard output is empty',
    },
  },
  usualFlags: ['cluster', 'namespace', 'owner', 'policy', 'since', 'until', 'exemptions', 'output', 'project'],
  examples: [
    ['postern report', 'who breaks the rules?'],
    ['postern report --owner checkout', 'what does this team have to fix?'],
    ['postern report --policy mirror --since 2027-01-04T09:30Z', 'what has this policy patched since then?'],
    ['postern report --exemptions -o csv > exemptions.csv', 'who is exempt from what?'],
    ['postern report --since 2027-01-04 --until 2027-01-04', 'one day'],
    ['postern report --since 30d -o html > report.html', 'a page with charts'],
    ['postern report --cluster prod -o openreports | kubectl apply -f -', 'for the dashboards of a cluster'],
  ],
  async run(args, io): Promise<ExitCode> {
    refuseMixedFlags(args);
    const project = await readChosenProject(args);
    for (const message of project.broken?.values() ?? []) io.err(`warning: ${oneLine(message)}\n`);
    const now = io.now();
    const age = durationOf(args, 'prune');
    if (age !== undefined) return prune(project, now - age, io);

    const { since, until, days } = readReportPeriod(args, now);
    const names = args.texts('cluster');
    const store = await openProjectStore(project, io);
    if (args.given('roll-up')) return rollUp(store, { names, since, isDryRun: args.given('dry-run') }, io);

    const output = args.text('output') ?? 'text';
    const period = { names, since, until, now, onProgress: io.progress, onUncached: rollupAdvice(io) };
    const declared = Object.keys(project.clusters);
    const isForExcel = args.given('excel');
    if (args.given('exemptions') && output !== 'html')
      return listExemptions(store, { period, project, output, isForExcel }, io);

    // Records are read by the hour. One of them counts if its last request is in the period.
    const start = new Date(since).toISOString();
    const found = await readViolations(store, { ...period, isKept: ({ time, last = time }) => last >= start });
    const policies = args.texts('policy');
    const native = await nativePolicies(store, names, { project, now: io.now });
    const format = reportFormat(output);
    const note = nativeNote(native);
    if (note !== '') (format.includesNotes ? io.out : io.err)(`${wrap(note).join('\n')}\n\n`);
    const filter = { namespaces: args.texts('namespace'), owners: args.texts('owner') };
    const audits = (await readAudits(store, names, now, io.progress, project.clusters)).map((one) =>
      selected(auditOfPolicies(one, policies), filter),
    );
    const isAudited = audits.some(({ state }) => state !== 'off');
    if (args.given('findings') && !isAudited)
      throw new InputError(`no cluster is audited: ${adviseOnAudits(project, audits)}`);
    if (found.length === 0 && !isAudited && !args.given('exemptions'))
      throw new InputError(
        `the store has nothing ${args.given('until') ? `from ${periodText(days)}` : `since ${iso(since).slice(0, 16)}Z`}; ${adviseOnRecords(project)}. For stored objects, run \`postern check --all\`, or ${adviseOnAudits(project, audits)}`,
      );
    requireOwners(filter.owners, audits);
    const byName = new Map(audits.map((one) => [one.cluster, one]));
    const summary = summaryOf(
      found,
      ({ cluster, namespace = '', policy }) =>
        (policies.length === 0 || policies.includes(policy)) &&
        (byName.get(cluster) ?? selected({ cluster, state: 'off' }, filter)).isKept(namespace),
    );
    for (const line of unknownPolicies(policies, found)) io.err(line);
    for (const line of unknownNamespaces(filter.namespaces, audits, summary)) io.err(line);
    const infos = isAudited || format.needsInfos ? await policyInfos(project, io) : new Map();
    const standing = isAudited ? standingOf(audits, infos, days.from, days.to) : undefined;
    const isFiltered = filter.namespaces.length + filter.owners.length + policies.length > 0;
    // A page for one team must not show the exemptions of the others.
    const hasList = output === 'html' && !isFiltered;
    const exemptions = hasList ? exemptionList(await readExemptions(store, names, now, declared), found) : undefined;
    const [hasRequests, wantsFindings] = [found.length > 0, args.given('findings')];
    if (format.lacksPeriod && (args.given('since') || args.given('until')))
      io.err(`requests from ${periodText(days)}\n`);
    format.print(
      {
        now,
        days,
        summary,
        hasRequests,
        native,
        audits,
        standing,
        infos,
        isFiltered,
        isOfPolicies: policies.length > 0,
        exemptions,
        wantsFindings,
        isForExcel,
      },
      io,
    );
    for (const line of notesOnPatches(policies, found, audits))
      (format.includesNotes ? io.out : io.err)(`\n${wrap(line).join('\n')}\n`);
    if (args.given('exemptions') && exemptions?.unknown.length) return 3;

    const isUndecided = audits.some(({ findings }) =>
      findings.some((one) => one.result === 'undecided' && !one.dependsOnWriter),
    );
    if (!standing || !(lacksAudits(standing) || isUndecided)) return 0;
    if (isUndecided && !format.includesNotes) io.err('some findings are undecided\n');
    if (!format.includesNotes) for (const note of standingNotes(standing)) io.err(`${oneLine(note)}\n`);
    return format.neverFails ? 0 : 3;
  },
});

/** For clusters that are all not audited. One has a `problem` if postern.yaml already asks for its audits. */
function adviseOnAudits(project: Project, audits: readonly Pick<ClusterAudit, 'problem'>[]): string {
  return audits.some(({ problem }) => problem)
    ? `${deliverFix(project)}, which starts the audits of postern.yaml`
    : `set \`audit: true\` for a cluster in postern.yaml, then ${deliverFix(project)}`;
}

function adviseOnRecords({ keepRecords }: Project): string {
  return keepRecords
    ? '`postern serve` stores a violation within 20 seconds, and any other function if POSTERN_VIOLATIONS is true'
    : 'the function keeps violations if POSTERN_VIOLATIONS is true';
}

const NOT_FOR_ROLLUPS = ['prune', 'until', 'namespace', 'owner', 'policy', 'output', 'exemptions'] as const;
const NOT_FOR_EXEMPTIONS = ['prune', 'namespace', 'owner', 'policy', 'findings'] as const;

type CheckedFlag = 'roll-up' | 'dry-run' | 'excel' | (typeof NOT_FOR_ROLLUPS | typeof NOT_FOR_EXEMPTIONS)[number];

/** Above all, `--prune 30d --dry-run` must not delete. */
function refuseMixedFlags(args: Arguments<CheckedFlag>): void {
  if (args.given('dry-run') && !args.given('roll-up')) throw new InputError('--dry-run is only for --roll-up');
  if (args.given('prune') && args.given('until')) throw new InputError('give only one of --prune and --until');
  if (args.given('prune') && args.given('policy')) throw new InputError('give only one of --prune and --policy');

  const other = NOT_FOR_ROLLUPS.find((flag) => args.given(flag));
  if (args.given('roll-up') && other) throw new InputError(`give only one of --roll-up and --${other}`);

  const output = args.text('output') ?? 'text';
  for (const flag of ['findings', 'excel'] as const)
    if (args.given(flag) && output !== 'csv') throw new InputError(`--${flag} is only for -o csv`);
  if (!args.given('exemptions')) return;

  const mixed = NOT_FOR_EXEMPTIONS.find((flag) => args.given(flag));
  if (mixed) throw new InputError(`give only one of --exemptions and --${mixed}`);
  if (!EXEMPTION_FORMATS.includes(output))
    throw new InputError(`--exemptions has no format ${output}: choose one of ${EXEMPTION_FORMATS.join(', ')}`);
}

async function prune({ store }: Project, before: number, io: Io): Promise<ExitCode> {
  if (isAddress(store))
    throw new InputError('--prune is for folders; a bucket has lifecycle rules, see docs/guides/exceptions.md');
  const hours = await deleteOldViolations(store, before);
  io.out(`deleted the violations of ${plural(hours, 'hour')} before ${iso(before).slice(0, 13)}:00Z\n`);
  return 0;
}
