/**
 * Runs the commands of the documentation: each page in a project of its own, with real clusters. Blocks that are marked `sh cloud` need
 * an account or a container registry; `test/docs.test.ts` checks their flags.
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { commandBlocks, runExamples } from '../support/documentation.ts';
import { borrowCluster } from './harness/borrow.ts';
import { freePort } from './harness/cluster.ts';
import { openProject, openShell } from './harness/project.ts';
import { allowReadingOriginals, installKyvernoKinds } from './kyverno/kinds.ts';

const PAGES = [
  'guides/fleet',
  'operate/rollouts',
  'guides/ci',
  'operate/upgrade',
  'guides/clusters-without-join',
  'guides/exceptions',
  'guides/hand-written-webhooks',
];
const clusters = {};

beforeAll(async () => {
  for (const name of ['dev', 'prod']) clusters[name] = await borrowCluster();
  await clusters.prod.kubectl(['run', 'old', '--image=app:latest']);
});
afterAll(() => Promise.all(Object.values(clusters).map((one) => one.stop())));

it('the tutorial works word for word, and prints what it shows', async () => {
  const shell = await openShell({ dev: clusters.dev });
  const page = await readFile('docs/start/tutorial.md', 'utf8');
  const variables = `CONTEXT=dev CLUSTER=dev URL=https://127.0.0.1:${await freePort()}`;
  const [[, setUp], ...steps] = page.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)\n```)?/gms);
  const [init, cd, serve] = setUp.trim().split('\n');
  await shell.run(`${variables}; ${init}`);
  shell.cwd = join(shell.cwd, cd.replace('cd ', ''));
  // Its first line goes to standard error, which stays in the terminal.
  await shell.start(`bash -c '${serve.replace(/(.*) &$/, 'exec $1')}'`);
  for (const [, commands, shown = ''] of steps) {
    const printed = await shell.run(`${variables}; exec 2>&1\n${commands}`, shown.includes('denied request') ? 1 : 0);
    expect(printed).not.toContain('warning:');
    // The width of a table's columns depends on its values.
    const literal = shown.replace(/[.()+]/g, '\\$&').replace(/ {2,}/g, ' +');
    expect(printed).toMatch(new RegExp(literal.replaceAll('…', '.*').replaceAll('\n', '[^]*')));
  }
  expect(steps).toHaveLength(8);
  expect(await clusters.dev.kubectl(['get', 'validatingwebhookconfigurations', '-o', 'name'])).toBe('');
});

it('the page for Kyverno on EKS prints what it shows, with a function on this machine in place of Lambda', async () => {
  const page = 'docs/start/kyverno-on-eks.md';
  const [setContext, init, cd] = commandBlocks(page)[0].lines;
  const shell = await openShell({ [setContext.replace('CONTEXT=', '')]: clusters.dev });
  const run = (script, code) => shell.run(`${setContext}\n${script}`, code);

  const [[, policies], [, roles]] = (await readFile(page, 'utf8')).matchAll(/^```yaml\n(.*?)^```/gms);
  await installKyvernoKinds(clusters.dev);
  await allowReadingOriginals(clusters.dev);
  const namespace = 'apiVersion: v1\nkind: Namespace\nmetadata: {name: platform}\n';
  await clusters.dev.kubectl(['apply', '-f', '-'], [policies, namespace, roles].join('---\n'));

  await run(init.replace(/--store \S+/, `--url https://127.0.0.1:${await freePort()}`));
  shell.cwd = join(shell.cwd, cd.replace('cd ', ''));
  await shell.start('postern serve');
  expect(await runExamples(page, { run, write: shell.write })).toBe(5);
});

it.each(PAGES)('the commands of docs/%s.md work, one after the other', async (page) => {
  const project = await openProject(clusters);
  const { run, write, declare } = project;
  await write('pod.yaml', 'apiVersion: v1\nkind: Pod\nmetadata: {name: web}\n');
  await declare({
    dev: { labels: { env: 'dev' } },
    ...(page !== 'guides/hand-written-webhooks' && { prod: { labels: { env: 'prod' } } }),
  });
  // Two bundles, so that there is one to go back to. A comment makes another one.
  await run("postern publish && echo '# later' >> policies/latest-tag/policy.yaml && postern sync");
  expect(await runExamples(`docs/${page}.md`, project)).toBeGreaterThan(0);
});

it.each([
  ['restored', 'cp -a ../backup/. store && rm store/head.json'],
  ['lost', 'true'],
])('after the steps for a bucket that was %s, each channel has its policies again', async (_, restore) => {
  const { run, declare } = await openProject(clusters);
  const commit = 'git add policies && git -c user.name=a -c user.email=a@example.com commit --quiet --message change';
  const bundles = async () => {
    const { channels } = JSON.parse(await run('postern status -o json'));
    return [channels.late.digest, channels.stable.digest];
  };

  await declare({ dev: {}, prod: { channel: 'late' } });
  await run(`git init --quiet && ${commit} && postern sync && cp -a store ../backup`);
  await run(`postern add privileged-containers --deny && ${commit} && git tag late`);
  await run('postern publish && postern promote stable late');
  await run(`postern add external-ips --deny && ${commit} && git tag stable && postern publish`);
  await run('postern add latest-tag --enforce && postern sync --shadow');
  const before = await bundles();

  await run(`rm -r store/* && ${restore}`);
  const [[, ...publish], [sync]] = commandBlocks('docs/operate/recovery.md').map(({ lines }) => lines);
  for (const channel of ['late', 'stable']) await run([`CHANNEL=${channel} COMMIT=${channel}`, ...publish].join('\n'));
  await run(sync);

  expect(await bundles()).toEqual(before);
  expect(await run('kubectl --context prod run web --image=app:1 --privileged --dry-run=server', 1)).toContain(
    'denied',
  );
  await run('kubectl --context dev run web --image=app:latest --dry-run=server');
});

/** `postern console` runs until it is interrupted. */
const FIRST_LINE_OF_CONSOLE = 'exec 3< <(exec postern console); head -n 1 <&3; kill $!';

/** Sends the requests that docs/guides/reports.md counts. */
function makeViolations({ run }) {
  return run(`
    for namespace in shop blog monitoring; do kubectl --context prod create namespace $namespace; done
    for namespace in shop shop shop monitoring; do
      ! kubectl --context prod -n $namespace run debug --image=app:1 --privileged
    done
    for name in web cache; do kubectl --context prod -n blog run $name --image=app:latest; done
    kubectl --context prod -n blog delete pods --all`);
}

it('the pages that follow one change, through an outage, print what they show', async () => {
  const shell = await openShell({ prod: clusters.prod });
  await shell.run(`postern init fleet --context prod --prefilter --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  const stopFunction = await shell.start('postern serve');
  await shell.run('postern sync');
  expect(await runExamples('docs/start/how-it-works.md', shell)).toBeGreaterThan(0);
  await makeViolations(shell);
  // The function stores its records when it stops.
  await stopFunction();
  const run = (script) => shell.run(script.replace('postern console', FIRST_LINE_OF_CONSOLE));
  expect(await runExamples('docs/guides/reports.md', { ...shell, run })).toBe(2);
  expect(await runExamples('docs/guides/fail-modes.md', shell)).toBeGreaterThan(0);
  await shell.start('postern serve');
  for (const page of ['troubleshooting', 'emergency', 'recovery', 'teardown'])
    expect(await runExamples(`docs/operate/${page}.md`, shell)).toBeGreaterThan(0);
});
