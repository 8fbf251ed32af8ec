/** `postern keys resign`. */

import type { ExitCode, Io } from '#authoring/output';
import { plural } from '#engine/values';
import { type ResignPlan, resignStore } from '#fleet/operations';
import type { Arguments } from '../arguments.ts';
import { fleetOf } from '../fleet-flags.ts';
import { uncheckedLines } from './steps.ts';

export async function resign(args: Arguments<'project' | 'deployed' | 'dry-run'>, io: Io): Promise<ExitCode> {
  const isDryRun = args.given('dry-run');
  const { key, documents } = await resignStore(await fleetOf(args, io), {
    isDryRun,
    show: (plan) => io.out(planText(plan)),
  });

  if (documents.length === 0)
    io.out(`nothing to sign: the signing key is ${key}, and no other trusted key has signed a document\n`);
  else if (isDryRun) io.out('nothing was signed, because this is a dry run\n');
  else io.out(`signed ${plural(documents.length, 'document')}; \`postern keys\` shows what still needs another key\n`);
  return 0;
}

/** Has a line for each document. Those in one subfolder, such as the revisions of a channel, share a line. */
function planText({ key, documents, unchecked }: ResignPlan): string {
  if (documents.length === 0) return '';

  const counts = new Map<string, number>();
  for (const path of documents) {
    const group = /^[^/]+\/[^/]+\//.exec(path)?.[0] ?? path;
    counts.set(group, (counts.get(group) ?? 0) + 1);
  }

  const lines = [...counts].map(([group, count]) =>
    group.endsWith('/') ? `  ${group} (${plural(count, 'document')})\n` : `  ${group}\n`,
  );
  return `to sign with ${key}:\n${lines.join('')}${uncheckedLines(unchecked)}`;
}
