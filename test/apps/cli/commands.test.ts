/** A newcomer sees one command for each job. The others work, and no hint leads to them. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { COMMANDS, HIDDEN, loadVerbs, TASKS } from '#apps/cli/commands.ts';
import { TERMS } from '#apps/cli/help-terms.ts';
import { postern } from '#apps/cli/postern.ts';
import { testIo } from '../../support/fake-io.ts';

const namesIn = (groups) => Object.values(groups).flatMap(Object.keys);

async function printed(...args) {
  let text = '';
  await postern(args, {
    ...testIo(),
    out: (more) => {
      text += more;
    },
  });
  return text;
}

it('each command is listed under its own name', async () => {
  expect((await loadVerbs()).map(({ name }) => name)).toEqual([...COMMANDS.keys()]);
});

it('--help begins with the way to a URL in at most 40 lines, and `help --all` lists every command', async () => {
  const listed = async (...args) => (await printed(...args)).match(/(?<=^ {2})[a-z-]+/gm);
  expect(await listed('--help')).toEqual(namesIn(TASKS));
  expect(await printed('--help')).toMatch(/Worker.*Lambda.*bucket.* init .* compile .* publish .* connect .* sync /s);
  expect((await printed('--help')).match(/\n/g).length).toBeLessThanOrEqual(40);
  expect(await listed('help', '--all')).toEqual([...COMMANDS.keys()]);
});

it("a command's help explains the terms that it uses, and only those", async () => {
  const [, terms] = (await printed('promote', '--help')).split('\nterms:\n');
  expect(terms).toMatch(/^ {2}channel +a named series/m);
  expect(terms).not.toMatch(/^ {2}sender/m);

  const glossary = readFileSync('docs/reference/glossary.md', 'utf8');
  expect(Object.keys(TERMS).filter((term) => !glossary.includes(`\n### ${term}\n`))).toEqual([]);
});

it('`help all` is the same as `help --all`', async () => {
  expect(await printed('help', 'all')).toBe(await printed('help', '--all'));
  expect(await printed('help', 'sync', 'all')).toBe(await printed('help', 'sync', '--all'));
});

it('a command with many flags shows at most ten before the less common ones', async () => {
  for (const name of namesIn(TASKS)) {
    const [usual] = (await printed(name, '--help')).split('less common flags:');
    expect(usual.match(/^ {2}(?:-\w, | {4})--/gm).length, name).toBeLessThanOrEqual(10);
  }

  expect(await printed('sync', '--help')).toMatch(/--dry-run.*less common flags:.*--take-over/s);
});

it('only the messages of hidden commands name a hidden command', () => {
  const ofHidden =
    /apps\/cli\/((connect\/(connect|rotate|facts|clusters|explain|write-files|flags)|fleet\/(given-bundle|publish|pull|reserve|verify)|check\/(diff|upgrade-check)|migrate\/export|editor\/lsp|pages\/playground|compile|inspect|eval|completion))\.ts|sync\/by-hand\.ts|scaffold\/files\.ts/;
  // Only `rotate` can end the old token of a cluster that no sync reaches.
  const hidden = namesIn(HIDDEN).filter((name) => name !== 'rotate');
  // Only `facts watch` and `facts push` stand in for the sender of a cluster in which postern can install none.
  const hint = new RegExp(`postern (?!facts watch|facts push)(${hidden.join('|')})\\b(?!-)`);
  const files = readdirSync('src', { recursive: true }).filter((name) => /\.tsx?$/.test(name) && !ofHidden.test(name));
  const code = (name) => readFileSync(`src/${name}`, 'utf8').replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*/gm, '');
  expect(files.filter((name) => hint.test(code(name)))).toEqual([]);
});
