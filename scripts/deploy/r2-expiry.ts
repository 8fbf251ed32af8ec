/** The lifecycle rule by which an R2 bucket deletes old records. deploy/setup/cloudflare.sh adds the same. */
import type { Io } from '#authoring/output';
import type { BucketAge } from './cloud.ts';
import { type Command, CommandFailed, commandText, type Shell } from './shell.ts';

const RULE = ['old-violations', 'violations/', '--expire-days', '30', '--force'];

/** Our rule, or one that the user has made for the records. */
const RULE_FOR_RECORDS = /\bold-violations\b|\bviolations\//;

/**
 * Adds the rule to the bucket's other rules, unless there is one for records. For an existing project, and after a
 * failure, it only prints the command. `bucketArguments` are the bucket's name and its jurisdiction.
 */
export function expireRecords(shell: Shell, io: Io, bucketArguments: readonly string[], age: BucketAge): void {
  const lifecycle = ['wrangler', 'r2', 'bucket', 'lifecycle'] as const;
  const add: Command = [...lifecycle, 'add', ...bucketArguments, ...RULE];
  const warn = (state: string): void =>
    io.err(`warning: ${state}. To delete them after 30 days, run \`${commandText(add)}\`\n`);

  const rules = age === 'just-created' ? undefined : shell.ask([...lifecycle, 'list', ...bucketArguments]);
  if (rules && RULE_FOR_RECORDS.test(rules.out)) return;
  if (rules?.isOk === false) {
    warn("cannot read the bucket's lifecycle rules, so it may keep records for ever");
    return;
  }
  if (age === 'existing') {
    warn('the bucket has no lifecycle rule for records of violations');
    return;
  }

  try {
    shell.change(add);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    warn('cannot add a lifecycle rule, so the bucket keeps records for ever');
  }
}
