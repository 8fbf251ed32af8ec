/** Runs the commands in the README of each project in `examples/`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commandBlocks, runExamples } from '../support/documentation.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const POSTERN = `postern() { node "${resolve('dist/postern.mjs')}" "$@"; }`;

function runIn(cwd, script) {
  const env = { ...process.env, KUBECONFIG: '/dev/null' };
  const { status, stdout } = spawnSync('bash', ['-ec', `${POSTERN}\n${script}`], { cwd, env, encoding: 'utf8' });
  expect(status, stdout).toBe(0);
  return stdout;
}

it('the fleet passes its tests, and has a plan without a cluster or a key', async () => {
  const folder = temporaryFolder('fleet');
  cpSync('examples/fleet', folder, { recursive: true });

  expect(await runExamples('examples/fleet/README.md', { run: (script) => runIn(folder, script) })).toBe(1);
  expect(runIn(folder, 'postern test; postern lint -o json')).toMatch(/5 passed, 0 failed[\s\S]*"diagnostics": \[\]/);
});

it("the fleet's tests go on passing beside shipped policies that deny", () => {
  const folder = temporaryFolder('fleet');
  cpSync('examples/fleet', folder, { recursive: true });

  runIn(folder, 'postern add replicas resource-limits --deny');

  expect(runIn(folder, 'postern test policies/test')).toContain('5 passed, 0 failed');
});

it('the Hono app answers as its README shows, and refuses what is no manifest', async () => {
  const page = 'examples/hono-app/README.md';
  const start = commandBlocks(page)[0].lines.at(-1);
  const server = spawn('bash', ['-c', start], { env: { ...process.env, PORT: '0' }, detached: true });
  onTestFinished(() => void process.kill(-server.pid));
  const [address] = /http:\S+/.exec(String(await once(server.stdout, 'data')));

  const run = (script) => `${runIn('.', script.replace('http://127.0.0.1:3000', address))}\n`;
  expect(await runExamples(page, { run })).toBe(2);

  const statusOf = async (body) => (await fetch(`${address}/manifests`, { method: 'POST', body })).status;
  const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: {} });
  expect([await statusOf(pod), await statusOf('{}'), await statusOf('{')]).toEqual([200, 400, 400]);

  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { template: {} } };
  expect(await statusOf(JSON.stringify(deployment))).toBe(200);
});
