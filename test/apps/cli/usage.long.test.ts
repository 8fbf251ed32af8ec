/** What the tables of flags give besides parsing: suggestions, completion in real shells, and docs/reference/cli.md. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { cliPage } from '../../../scripts/docs/cli-page.ts';
import { condaPrograms } from '../../support/conda.ts';
import { runPostern } from '../../support/run-postern.ts';

const shells = await condaPrograms('zsh=5.9', 'fish=4');

it.each([
  ['pubilsh', 'unknown command `pubilsh`; did you mean `publish`?'],
  ['help snyc', 'did you mean `sync`?'],
  ['deploy', 'unknown command `deploy`; see `postern --help`'],
  ['sync --dryrun', 'unknown flag `--dryrun`; did you mean `--dry-run`?'],
  ['sync -dry-run', 'unknown flag `-dry-run`; did you mean `--dry-run`?'],
  ['sync -dryrun', 'unknown flag `-dryrun`; did you mean `--dry-run`?'],
  ['sync -out=clusters', 'unknown flag `-out`; did you mean `--out`?'],
  ['check -namespace shop', 'unknown flag `-namespace`; did you mean `--namespace`?'],
  ['status -oxml', '--output must be one of text, wide, json, not `xml`'],
  ['sync --dry', 'did you mean `--dry-run`?'],
  ['sync --roles plan --subject ci', '--subject must be user:<name>'],
  ['sync --roles plan --dry-run', 'leave out --dry-run'],
  ['sync --subject user:ci', '--subject is for --roles'],
  ['status --ouptut=json', 'did you mean `--output`?'],
  ['status --constructor', 'unknown flag `--constructor`; `--help` lists the flags'],
  ['status -p', 'unknown flag `-p`; did you mean `--project`?'],
  ['completion csh', 'give one shell: bash, zsh, fish'],
])('postern %s: %s', async (line, message) => {
  const { code, err } = await runPostern(line.split(' '));
  expect(code).toBe(2);
  expect(err).toContain(message);
});

it('docs/reference/cli.md is up to date; `npm run docs` writes it', async () => {
  expect(readFileSync('docs/reference/cli.md', 'utf8')).toBe(await cliPage());
});

async function inShell(shell, program, ...args) {
  const { out } = await runPostern(['completion', shell]);
  const env = { PATH: `${shells}:${process.env.PATH}`, HOME: process.env.HOME, TERM: 'xterm', SCRIPT: out };
  return execFileSync(shell, ['-c', program, ...args], { env, encoding: 'utf8', timeout: 30_000 });
}

const COMPLETIONS = [
  ['postern roll', 'rollback'],
  ['postern sync --dr', '--dry-run'],
  ['postern sync -o m', 'markdown'],
];

it.each(COMPLETIONS)('bash completes `%s`', async (line, word) => {
  const [previous, last] = line.split(' ').slice(-2);
  const program = `eval "$SCRIPT"; COMP_WORDS=($0 $@) COMP_CWORD=$#; _postern postern ${last} ${previous}; echo \${COMPREPLY[@]}`;
  expect(await inShell('bash', program, ...line.split(' '))).toBe(`${word}\n`);
});

it.skipIf(!shells).each(COMPLETIONS)('fish completes `%s`', async (line, word) => {
  expect(await inShell('fish', `echo $SCRIPT | source; complete -C '${line}' | cut -f 1`)).toBe(`${word}\n`);
});

it.skipIf(!shells).each(COMPLETIONS)('zsh completes `%s`', async (line, word) => {
  const program = `zmodload zsh/zpty; zpty z zsh -f
    zpty -w z 'autoload compinit; compinit -uD; eval "$SCRIPT"; postern() { echo "got $@[-1]" $((6*7))end }; echo $((6*7))ready'
    zpty -r z text '*42ready*'; zpty -w z '${line}\t'; zpty -r z text '*42end*'; print -r $text`;
  expect(await inShell('zsh', program)).toContain(`got ${word} `);
});
