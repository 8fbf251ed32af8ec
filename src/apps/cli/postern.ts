/**
 * Runs a command line: finds the verb, shows help, and turns errors into messages and exit codes.
 *
 * Every command loads this file and its imports. So they import single files, because a folder's index would bring all of that folder.
 */

import type { ExitCode, Io } from '#authoring/output';
import { withoutControls } from '#authoring/output/escape.ts';
import { InputError } from '#engine/diagnostics';
import { RELEASE } from '#runtime/serve/release.ts';
import { didYouMean, readArguments } from './arguments.ts';
import { ALL, COMMANDS, loadVerb, TASKS } from './commands.ts';
import { exitCodeOf } from './exit-code.ts';
import { flagsOf, formatVerbHelp, overview } from './help.ts';
import { withTerms } from './help-terms.ts';

/** After `help`, either shows the rare commands and flags too. */
const ALL_WORDS: readonly string[] = ['--all', 'all'];

/** Runs a command line. Never rejects. */
export async function postern(args: readonly string[], io: Io): Promise<ExitCode> {
  const safe = withoutControls(io);
  return exitCodeOf(() => run(args, safe), safe);
}

async function run([name, ...rest]: readonly string[], io: Io): Promise<ExitCode> {
  if (name === undefined) {
    io.err(overview(TASKS, false));
    return 2;
  }
  if (['version', '--version', '-V'].includes(name)) {
    io.out(`${RELEASE}\n`);
    return 0;
  }
  const isHelp = ['help', '--help', '-h'].includes(name);
  const showsAll = isHelp && rest.some((word) => ALL_WORDS.includes(word));
  const asked = name === 'help' ? rest.find((word) => !ALL_WORDS.includes(word)) : undefined;
  if (isHelp && asked === undefined) {
    io.out(overview(showsAll ? ALL : TASKS, showsAll));
    return 0;
  }
  const command = COMMANDS.get(asked ?? name);
  if (!command) {
    const hint = adviseOnCommand(asked ?? name);
    throw new InputError(`unknown command \`${asked ?? name}\`; ${hint}`);
  }

  const verb = await loadVerb(command);
  const parsed = isHelp ? undefined : readArguments(rest, flagsOf(verb), (text) => io.err(`warning: ${text}\n`));
  if (!parsed || parsed.given('help')) {
    io.out(withTerms(formatVerbHelp(verb)));
    return 0;
  }

  const code = await exitCodeOf(() => verb.run(parsed, io), io);
  const context = parsed.text('context');
  if (code !== 0 && context !== undefined)
    await (await import('./context-hint.ts')).printContextHint(context, parsed.text('project'), io);
  return code;
}

/** What people try in order to begin a policy. */
const CREATING_WORDS: readonly string[] = ['new', 'create', 'scaffold'];

function adviseOnCommand(unknown: string): string {
  if (CREATING_WORDS.includes(unknown))
    return 'to begin a policy of your own, copy a similar one with `postern add <name>` and edit it (`postern catalog` lists them), or follow docs/guides/policies.md';
  return didYouMean(unknown, [...COMMANDS.keys()]) ?? 'see `postern --help`';
}
