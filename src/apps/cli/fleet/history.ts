/** `postern history`: the revisions of a channel. */

import { age, type ExitCode, shortDigest, table } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { existingChannel } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { shortCommit } from '#fleet/report/status-words.ts';
import { type Channel, readRevision } from '#runtime/bundle';
import { PROJECT_FLAG, readProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const history: Verb = defineVerb({
  name: 'history',
  summary: 'list the revisions of a channel',
  usage: '[flags] [<channel>]',
  description: 'Lists the last revisions of a channel, the newest first, with their bundles and what changed.',
  flags: {
    project: PROJECT_FLAG,
    limit: { value: 'number', help: 'how many revisions; default 20' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [['postern history stable', 'what happened lately?']],
  async run(args, io): Promise<ExitCode> {
    const project = await readProject(args);
    const [name = project.channel, ...more] = args.paths;
    const limit = Number(args.text('limit') ?? 20);
    if (more.length > 0) throw new InputError('give one channel');
    if (!(Number.isInteger(limit) && limit > 0)) throw new InputError('--limit must be a number above 0');
    const store = await openProjectStore(project, io);
    const { channel } = await existingChannel(store, name);
    const numbers = Array.from({ length: Math.min(limit, channel.revision) }, (_, index) => channel.revision - index);
    const revisions = await Promise.all(
      numbers.map((revision) =>
        revision === channel.revision
          ? channel
          : readRevision(store, name, revision).catch(
              ({ message }: Error): Unreadable => ({ revision, problem: message }),
            ),
      ),
    );
    const found = revisions.filter((revision) => revision !== undefined);
    if (args.text('output') === 'json') io.out(`${JSON.stringify(found, null, 2)}\n`);
    else
      io.out(
        table([
          ['REVISION', 'AGE', 'BUNDLE', 'AUTHOR', 'COMMIT', 'WHAT'],
          ...found.map((revision) => row(revision, io.now())),
        ]),
      );
    return 0;
  },
});

/** The copy of a revision that is damaged, or has no signature of a key that counts today. */
interface Unreadable {
  readonly revision: number;
  readonly problem: string;
}

function row(found: Channel | Unreadable, now: number): readonly string[] {
  if ('problem' in found) return [String(found.revision), '-', '-', '-', '-', found.problem];
  const { revision, createdAt, digest, reason = '', changes = [], author = '-', commit = '-' } = found;
  const what = [reason, changes.join(', ')].filter((text) => text !== '').join(': ');
  return [String(revision), age(createdAt, now), shortDigest(digest), author, shortCommit(commit), what];
}
