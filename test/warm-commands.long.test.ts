/** A command in a warm process must look to its caller like one in a new process. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { NODE } from './support/short-lived-node.ts';
import { temporaryFolder } from './support/temporary-folder.ts';
import { parseRequest, processKindFor, SHIFTED_CLOCK, WARM_NODE } from './support/warm-commands/request.ts';

const entry = resolve('dist/postern.mjs');
const cwd = temporaryFolder('warm');
writeFileSync(join(cwd, 'a b.yaml'), 'kind: [');

const run = (node, args) =>
  new Promise((done) =>
    execFile(node, [entry, ...args], { cwd }, (error, out, err) => done({ code: error?.code ?? 0, out, err })),
  );

it('commands have the same output and exit codes, also two at once', async () => {
  const lines = [['version'], ['lint', 'a b.yaml'], ['snyc', '']];
  const [warm, fresh] = await Promise.all(
    [WARM_NODE, NODE].map((node) => Promise.all(lines.map((args) => run(node, args)))),
  );

  expect(warm.map(({ code }) => code)).toEqual([0, 1, 2]);
  expect(warm).toEqual(fresh);
});

it('a request is read only when it is whole', () => {
  const text = ['/', '3', entry, 'lint', '', 'A=b=c', '', ''].join('\0');

  expect(parseRequest(text)).toEqual({ cwd: '/', entry, args: ['lint', ''], env: { A: 'b=c' } });
  for (let length = 0; length < text.length; length++) expect(parseRequest(text.slice(0, length))).toBeUndefined();
});

it.each([
  ['a sync', { args: ['sync'] }, true],
  ['a shifted clock', { env: { NODE_OPTIONS: SHIFTED_CLOCK } }, true],
  ['other options of Node', { env: { NODE_OPTIONS: '--require ./own.cjs' } }, false],
  ['another program', { entry: join(cwd, 'a b.yaml') }, false],
  ['a server', { args: ['serve'] }, false],
  ['a sender', { args: ['facts', 'watch', 'prod'] }, false],
  ['standard input', { args: ['check', '-'] }, false],
  ['a pipe of the caller', { args: ['check', '--policies=/dev/fd/63'] }, false],
])('only what cannot tell the difference runs warm: %s', (_, request, isWarm) => {
  expect(processKindFor({ cwd, entry, args: ['status'], env: {}, ...request }) !== undefined).toBe(isWarm);
});
