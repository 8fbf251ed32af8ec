/** The guides whose examples need no cluster print what they show. `test/cluster/docs.cluster.ts` runs the others. */
import { spawnSync } from 'node:child_process';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { type ExampleShell, patternOf, runExamples } from './support/documentation.ts';
import { temporaryFolder } from './support/temporary-folder.ts';

async function newProject(): Promise<ExampleShell> {
  const home = temporaryFolder('manual');
  await symlink(resolve('dist/postern.mjs'), join(home, 'postern'));
  const cwd = join(home, 'fleet');
  await mkdir(cwd);
  const env = { HOME: home, PATH: `${home}:${process.env['PATH']}` };
  const shell: ExampleShell = {
    async run(script, code = 0) {
      const args = ['--norc', '-euo', 'pipefail', '-c', script];
      const { status, stdout, stderr } = spawnSync('bash', args, { cwd, env, encoding: 'utf8' });
      expect.soft(status, `${script}\n${stdout}${stderr}`).toBe(code);
      return stdout + stderr;
    },
    async write(path, text) {
      await mkdir(dirname(join(cwd, path)), { recursive: true });
      await writeFile(join(cwd, path), text);
    },
  };
  await shell.run('postern init .');
  return shell;
}

const GUIDES = ['policies', 'testing', 'check', 'standards', 'images'];

it.each(GUIDES)('the examples of docs/guides/%s.md work', async (name) => {
  expect(await runExamples(`docs/guides/${name}.md`, await newProject())).toBeGreaterThan(0);
});

it('the recipes print what they show, and lint finds nothing in them', async () => {
  const project = await newProject();
  expect(await runExamples('docs/guides/recipes.md', project)).toBeGreaterThan(0);
  expect(await project.run('postern lint')).toContain('nothing to report');
});

it.each([
  ['a\nb', 'first\na\nb\nlast\n', true],
  ['a\nb', 'a\nbetween\nb\n', false],
  ['a\n…\nb', 'a\nbetween\nb\n', true],
  ['1 failed', '11 failed\n', false],
  ['revision …', 'revision 2\n', true],
  ['a.c [x]', 'abc x\n', false],
])('the shown output %j is in %j: %s', (shown, printed, expected) => {
  expect(patternOf(shown).test(printed)).toBe(expected);
});
