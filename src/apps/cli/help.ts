/** The text of `--help`. */
import { COLUMNS, wrap } from '#authoring/output/layout.ts';
import type { Flag } from './arguments.ts';
import type { Commands, ListedVerb, Verb } from './verb.ts';

export const EXIT_CODES =
  'Exit codes: 0 ok, 1 policy or test failures, 2 usage or bad input, 3 could not decide, 70 a bug.';

/** The flags of a command, with `--help`. */
export function flagsOf({ flags }: Pick<Verb, 'flags'>): Readonly<Record<string, Flag>> {
  return { ...flags, help: { short: 'h', help: 'show this help' } };
}

export function overview(byTitle: Readonly<Record<string, Commands>>, showsAll: boolean): string {
  const names = Object.values(byTitle).flatMap(Object.keys);
  const width = Math.max(...names.map((name) => name.length)) + 2;
  const groups = Object.entries(byTitle).flatMap(([title, commands]) => [
    `${title}:`,
    ...Object.entries(commands).map(([name, { summary }]) => `  ${name.padEnd(width)}${summary}`),
    '',
  ]);
  return [
    'postern: a Kubernetes admission webhook as a Worker or Lambda function, with its policies in a bucket',
    '',
    'usage: postern <command> [flags] [paths]',
    '',
    ...groups,
    showsAll
      ? '`postern <command> --help` shows flags and examples.'
      : '`postern <command> --help` shows flags and examples. `postern help --all` lists rarer commands.',
    EXIT_CODES,
    '',
  ].join('\n');
}

/** Formats a command's help. */
export function formatVerbHelp(verb: ListedVerb): string {
  const { name, usage, summary, description, examples } = verb;
  return [
    `postern ${name}: ${summary}`,
    '',
    `usage: postern ${name} ${usage}`,
    '',
    ...wrap(description),
    '',
    ...flagLines(verb),
    '',
    'examples:',
    ...examples.flatMap(([command, what]) => [`  # ${what}`, ...command.split('\n').map((line) => `  ${line}`)]),
    '',
  ].join('\n');
}

function flagLines({ flags, usualFlags }: Verb): readonly string[] {
  const shown = Object.entries(flagsOf({ flags }));
  if (!usualFlags) return flagTable(shown);

  const usual = usualFlags.flatMap((name) => shown.filter(([flag]) => flag === name));
  const others = shown.filter(([flag]) => !usualFlags.includes(flag));
  return [...flagTable(usual), '', 'less common flags:', ...flagTable(others)];
}

function flagTable(flags: readonly (readonly [string, Flag])[]): readonly string[] {
  const rows = flags.map(([flag, { short, value, choices, help }]) => {
    const left = `${short ? `-${short}, ` : '    '}--${flag}${value === undefined ? '' : ` <${value}>`}`;
    return [left, choices ? `${help} (${choices.join(', ')})` : help] as const;
  });

  const width = Math.max(...rows.map(([left]) => left.length)) + 2;
  return rows.flatMap(([left, help]) =>
    wrap(help, COLUMNS - width - 2).map((line, index) => `  ${(index === 0 ? left : '').padEnd(width)}${line}`),
  );
}
