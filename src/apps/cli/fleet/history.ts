/** `postern history`: the revisions of a channel. */

import { age, type ExitCode, shortDigest, table } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { order } from '#engine/values';
import { describeSuspension, type HistoryEntry, readHistory, type UnreadableRevision } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { shortCommit } from '#fleet/report/status-words.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const history: Verb = defineVerb({
  name: 'history',
  usage: '[flags] [<channel>]',
  description: [
    'Lists the last revisions of a channel, the newest first, with the policies that each added (+), changed (~) or removed (-).',
    'A policy also changes with its bindings, params and exceptions. Suspensions of policies stand between the revisions.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    limit: { value: 'number', help: 'how many revisions; default 20' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [['postern history stable', 'what happened lately?']],
  async run(args, io): Promise<ExitCode> {
    const project = await readChosenProject(args);
    const [name = project.channel, ...more] = args.paths;
    const limit = Number(args.text('limit') ?? 20);
    if (more.length > 0) throw new InputError('give one channel');
    if (!(Number.isInteger(limit) && limit > 0)) throw new InputError('--limit must be a number above 0');

    const entries = await readHistory(await openProjectStore(project, io), name, limit);
    if (args.text('output') === 'json') io.out(`${JSON.stringify(entries, null, 2)}\n`);
    else io.out(table([TITLES, ...entries.flatMap((entry) => rowsOf(entry, io.now()))], Number.POSITIVE_INFINITY));
    return 0;
  },
});

const TITLES = ['REVISION', 'AGE', 'DATE (UTC)', 'BUNDLE', 'AUTHOR', 'COMMIT', 'WHAT'];

/** The stored changes that the names of the policies replace. */
const OF_A_POLICY = /^(?:. (?:(?:Validating|Mutating)AdmissionPolicy|Help |Severity and category )|and \d+ more$)/;

/** A revision is one line, so that `grep <policy>` finds its number. A suspension does not have a number. */
function rowsOf(entry: HistoryEntry | UnreadableRevision, now: number): readonly (readonly string[])[] {
  if ('problem' in entry) return [[String(entry.revision), '-', '-', '-', '-', '-', entry.problem]];

  const { revision, createdAt, digest, reason = '', author = '-', commit = '-' } = entry;
  const { policies, changes = [], suspensions = [] } = entry;
  const changed = policies ? [...policies, ...changes.filter((change) => !OF_A_POLICY.test(change))] : changes;
  const what = [`${reason}${trialText(entry)}`, changed.join(', ')].filter((text) => text !== '').join(': ');

  const suspensionRows = suspensions
    .toSorted((a, b) => order(b.since, a.since))
    .map(({ author = '-', ...rest }) => [
      '-',
      age(rest.since, now),
      dateText(rest.since),
      '-',
      author,
      '-',
      describeSuspension(rest, now),
    ]);
  return [
    ...suspensionRows,
    [
      String(revision),
      age(createdAt, now),
      dateText(createdAt),
      shortDigest(digest),
      author,
      shortCommit(commit),
      what,
    ],
  ];
}

/** `2027-01-08 09:00`. The first store format did not always have a time. */
function dateText(time: string): string {
  return Number.isNaN(Date.parse(time)) ? '-' : new Date(time).toISOString().slice(0, 16).replace('T', ' ');
}

/** Says where a revision's trial runs. Empty without one. */
function trialText({ candidate }: HistoryEntry): string {
  if (!candidate) return '';
  if (candidate.shadow) return ' (shadow in all clusters)';
  return ` (canary in ${candidate.clusters?.join(', ') ?? `${candidate.percent ?? 0}% of the clusters`})`;
}
