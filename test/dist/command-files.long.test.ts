/** The files of the built command, and what a copy of them does when one is wrong. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { NODE } from '../support/short-lived-node.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const MODULES = readdirSync('dist/command');
const run = (entry, ...args) => spawnSync(NODE, [entry, ...args], { encoding: 'utf8' });

function copyCommand() {
  const folder = temporaryFolder('copy');
  for (const name of ['postern.mjs', 'command']) cpSync(join('dist', name), join(folder, name), { recursive: true });
  return folder;
}

it('the modules have the names that projects have committed', () => {
  expect(MODULES.join(' ').replaceAll('.mjs', '')).toBe(
    'authoring aws azure certificates compiler editor engine fleet google-cloud importer libraries rolldown-runtime runtime setup sigstore start tracing',
  );
});

it('Node can load each module, and none compiles code from a string', () => {
  const importAll = MODULES.map((name) => `await import(${JSON.stringify(resolve('dist/command', name))});`);
  // The certificates need `reflect-metadata` first, which their caller loads.
  const script = ["await import('reflect-metadata');", ...importAll].join('\n');
  execFileSync(NODE, ['--input-type=module', '--disallow-code-generation-from-strings', '--eval', script]);

  expect(MODULES.filter((name) => /["']node:vm["']/.test(readFileSync(`dist/command/${name}`, 'utf8')))).toEqual([]);
});

it.each([
  { fault: 'a missing module', spoil: (path) => rmSync(path), message: 'command/aws.mjs is missing' },
  { fault: 'an empty one', spoil: (path) => truncateSync(path, 0), message: 'command/aws.mjs is cut short' },
  { fault: 'a truncated one', spoil: (path) => truncateSync(path, 5_000), message: 'command/aws.mjs is cut short' },
  { fault: 'a foreign one', spoil: (path) => cpSync('dist/command/azure.mjs', path), message: 'another release' },
])('a copy with $fault stops at the start, and says to reinstall', ({ spoil, message }) => {
  const folder = copyCommand();
  spoil(join(folder, 'command/aws.mjs'));

  const { status, stdout, stderr } = run(join(folder, 'postern.mjs'), '--version');
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(new RegExp(`${message}.*Reinstall`));
});

it('a link to the command runs, even if Node does not resolve it', () => {
  const link = join(temporaryFolder('link'), 'postern.mjs');
  symlinkSync(resolve('dist/postern.mjs'), link);
  expect(run('--preserve-symlinks-main', link, '--version').status).toBe(0);
});

it('a copy with the line ends of Windows runs', () => {
  const folder = copyCommand();
  for (const path of MODULES.map((name) => join(folder, 'command', name)))
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('\n', '\r\n'));

  expect(run(join(folder, 'postern.mjs'), 'test', 'policies/latest-tag').status).toBe(0);
});

it('in a project, the message names `init --upgrade`, which mends the copy and removes former modules', () => {
  const project = join(temporaryFolder('project'), 'admission');
  const copy = join(project, 'postern/postern.mjs');
  expect(run('dist/postern.mjs', 'init', project).status).toBe(0);
  rmSync(join(project, 'postern/command/fleet.mjs'));
  appendFileSync(join(project, 'postern/command/former.mjs'), '');

  expect(run(copy, 'status').stderr).toMatch(/Restore the folder postern\/ from Git, or run `postern init --upgrade`/);

  expect(run('dist/postern.mjs', 'init', '--upgrade', project).status).toBe(0);
  expect(readdirSync(join(project, 'postern/command'))).toEqual(MODULES);
  expect(run(copy, '--version').status).toBe(0);
});
