/** `postern completion`: scripts for shells, made from the tables of flags. Completing starts no process. */

import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Flag } from './arguments.ts';
import { flagsOf } from './help.ts';
import { defineVerb, type ListedVerb, type Verb } from './verb.ts';

const SHELLS = new Map(Object.entries({ bash, zsh, fish }));

/** `commands` loads those that it completes. */
export function completion(commands: () => Promise<readonly ListedVerb[]>): Verb {
  return defineVerb({
    name: 'completion',
    usage: 'bash|zsh|fish',
    description: 'The script completes commands, flags, the values that a flag allows, and file names.',
    flags: {},
    examples: [
      ['eval "$(postern completion bash)"', 'in ~/.bashrc'],
      ['eval "$(postern completion zsh)"', 'in ~/.zshrc, after compinit'],
      ['postern completion fish | source', 'in ~/.config/fish/config.fish'],
    ],
    async run({ paths }, io): Promise<ExitCode> {
      const script = SHELLS.get(paths.join(' '));
      if (!script) throw new InputError(`give one shell: ${[...SHELLS.keys()].join(', ')}`);
      io.out(script(await commands()));
      return 0;
    },
  });
}

function spellings(name: string, { short }: Flag): readonly string[] {
  return [`--${name}`, ...(short ? [`-${short}`] : [])];
}

/** A string literal that all three shells read. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

function bash(commands: readonly ListedVerb[]): string {
  const cases = commands.flatMap((command) => {
    const flags = Object.entries(flagsOf(command));
    const values = flags.flatMap(([name, flag]) => {
      const patterns = spellings(name, flag).map((spelling) => `${command.name},${spelling},*`);
      return flag.choices ? [`${patterns.join('|')}) words=${quoted(flag.choices.join(' '))} ;;`] : [];
    });
    return [...values, `${command.name},*,-*) words='${flags.map(([name]) => `--${name}`).join(' ')}' ;;`];
  });
  return `_postern() {
  local words= previous=$3 command=\${COMP_WORDS[1]}
  [[ $previous == = ]] && previous=\${COMP_WORDS[COMP_CWORD-2]}
  [[ $COMP_CWORD == 1 ]] && command=help
  case "$command,$previous,$2" in
    help,*) words='${commands.map(({ name }) => name).join(' ')}' ;;
    ${cases.join('\n    ')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$2"))
}
complete -o default -F _postern postern
`;
}

function zsh(commands: readonly ListedVerb[]): string {
  const specs = ([name, flag]: readonly [string, Flag]): readonly string[] => {
    const { many, value, choices, help } = flag;
    const action = choices ? `(${choices.join(' ')})` : '_files';
    const rest = `[${help.replace(/[[\]:]/g, '\\$&')}]${value === undefined ? '' : `:value:${action}`}`;
    return spellings(name, flag).map((spelling) => quoted(`${many ? '*' : ''}${spelling}${rest}`));
  };
  const cases = commands.map(
    (command) =>
      `${command.name}) _arguments ${Object.entries(flagsOf(command)).flatMap(specs).join(' ')} '*:file:_files' ;;`,
  );
  return `_postern() {
  local -a names=(${commands.map(({ name, summary }) => quoted(`${name}:${summary}`)).join(' ')})
  if [[ $CURRENT == 2 || $words[2] == help ]]; then _describe command names; return; fi
  shift words
  (( CURRENT-- ))
  case $words[1] in
    ${cases.join('\n    ')}
  esac
}
compdef _postern postern
`;
}

function fish(commands: readonly ListedVerb[]): string {
  const lines = commands.flatMap((command) => [
    `-n __fish_use_subcommand -f -a ${command.name} -d ${quoted(command.summary)}`,
    ...Object.entries(flagsOf(command)).map(([name, { short, value, choices, help }]) =>
      [
        `-n '__fish_seen_subcommand_from ${command.name}' -l ${name} -d ${quoted(help)}`,
        ...(short ? [`-s ${short}`] : []),
        ...(value === undefined ? [] : ['-r']),
        ...(choices ? [`-f -a ${quoted(choices.join(' '))}`] : []),
      ].join(' '),
    ),
  ]);
  return lines.map((line) => `complete -c postern ${line}\n`).join('');
}
