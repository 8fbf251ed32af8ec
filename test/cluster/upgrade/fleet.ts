/** Two clusters that an older release has set up, and their upgrade by the steps of docs/operate/upgrade.md. */

import { join, resolve } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { connect } from '../../compiler/webhook/api-client.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { exception, mutation, NATIVE, namespace, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { listOf, openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { startBalancer } from './balancer.ts';
import { startTraffic } from './traffic.ts';

const isNot = (name) => `object.metadata.name != '${name}'`;

const POLICIES = [
  policy('plain', isNot('plain')),
  policy('native', isNot('native'), { ...NATIVE, clusters: 'env=prod' }),
  policy('group', isNot('group'), { clusters: 'env=prod' }),
  policy('excepted', isNot('excepted')),
  exception('legacy', { policies: ['excepted'], clusters: ['dev'], expires: '2099-01-01' }),
  policy('param', 'object.metadata.name != params.data.name', withParam({ name: 'names', namespace: 'default' })),
  object('ConfigMap', 'names', 'default', { data: { name: 'param' } }),
  policy('facts', `${isNot('facts')} || 'trusted' in namespaceObject.metadata.labels`, { clusters: 'env=prod' }),
  mutation('mark'),
];
/** By the name of a ConfigMap, in dev and in prod. */
const VERDICTS = {
  good: ['mutated', 'mutated'],
  plain: ['denied', 'denied'],
  native: ['mutated', 'denied'],
  group: ['mutated', 'denied'],
  excepted: ['mutated', 'denied'],
  param: ['denied', 'denied'],
  facts: ['mutated', 'denied'],
};

async function verdict({ api }, name, space = 'default') {
  const path = `api/v1/namespaces/${space}/configmaps?dryRun=All`;
  const { status, text } = await api.send('POST', path, object('ConfigMap', name, space));
  if (status === 201) return JSON.parse(text).metadata.annotations?.mark ? 'mutated' : 'admitted';
  return text.includes(`ValidatingAdmissionPolicy '${name}`) && text.includes('failed expression') ? 'denied' : text;
}

/** A project that the command `old` has made, with a running function. `prodSettings` are further ones of that cluster. */
export async function openFleet(old, prodSettings, initFlags) {
  const [dev, prod] = await Promise.all([1, 2].map(() => borrowCluster()));
  for (const cluster of [dev, prod]) {
    cluster.api = connect({ url: cluster.url, token: 'admin' });
    onTestFinished(() => cluster.stop().then(cluster.api.close));
  }

  const shell = await openShell({ dev, prod });
  const { run, start, write } = shell;
  const port = await freePort();
  await run(`${old} init fleet --url https://127.0.0.1:${port} ${initFlags} && rm -r fleet/policies`);
  shell.cwd = join(shell.cwd, 'fleet');

  const [cert, key] = await Promise.all(['crt', 'key'].map((end) => run(`cat .postern/tls.${end}`)));
  const switchTo = await startBalancer(port, { cert, key });
  // The project's own copy of the command is the function and the sender.
  const deploy = async () => {
    const own = await freePort();
    const stop = await start(`env POSTERN_REFRESH_SECONDS=1 node postern/postern.mjs serve --port ${own}`);
    await switchTo(own);
    return stop;
  };

  const clusters = { prod: { labels: { env: 'prod' }, facts: 'snapshot', failClosed: true, ...prodSettings } };
  await write('policies/all.json', listOf(POLICIES));
  await run(`echo 'clusters: ${JSON.stringify(clusters)}' >> postern.yaml`);
  return { ...shell, old, dev, prod, deploy, stopOldFunction: await deploy() };
}

async function wrongVerdicts({ dev, prod }) {
  const wrong = [];
  for (const [name, expected] of Object.entries(VERDICTS)) {
    const answers = await Promise.all([dev, prod].map((cluster) => verdict(cluster, name)));
    for (const [index, answer] of answers.entries())
      if (answer !== expected[index]) wrong.push(`${name} in ${index ? 'prod' : 'dev'}: ${answer}`);
  }
  return wrong;
}

/** Both clusters fail closed, so a machine that stalls refuses a request, and admits none. */
const isTimeout = (answer) => /deadline exceeded|Client\.Timeout/.test(answer);

/** Connects dev to a fleet that has synced prod, and upgrades both under traffic, which it returns. It leaves the role of the sync job alone. */
export async function upgrade(fleet) {
  const { old, prod, run, start, deploy, stopOldFunction } = fleet;
  const commands = commandBlocks('docs/operate/upgrade.md').flatMap(({ lines }) => lines);
  const [first, last] = ['init', 'sync'].map((verb) =>
    commands.find((line) => line.startsWith(`postern ${verb} `)).replace('postern ', ''),
  );
  const asAdministrator = resolve('dist/postern.mjs');
  const startSender = () => start('node postern/postern.mjs facts watch prod');

  await run(`${old} connect dev --context dev --fail-closed && kubectl --context dev apply -f dev-webhooks.yaml`);
  const stopOldSender = await startSender();
  await soon(async () => expect(await wrongVerdicts(fleet)).toEqual([]));

  const traffic = startTraffic(async () => (await wrongVerdicts(fleet)).filter((answer) => !isTimeout(answer)));
  /** After each step the facts of a new namespace must arrive. */
  const step = (name, work) =>
    traffic.step(name, async () => {
      await work();
      await prod.kubectl(['create', '-f', '-'], listOf([namespace(name, { trusted: 'yes' })]));
      await soon(async () => expect(await verdict(prod, 'facts', name)).toBe('mutated'));
    });

  await step('command', () => run(`postern ${first} && cmp postern/postern.mjs ${resolve('dist/postern.mjs')}`));
  await step('function', () => deploy().then(stopOldFunction));
  await step('sender', async () => {
    await stopOldSender();
    await startSender();
    await run('postern doctor --all');
  });
  await step('sync', () => run(`${asAdministrator} ${last}`));
  expect(await run(`postern doctor --all && postern verify && ${asAdministrator} sync`)).not.toContain('apply');
  return traffic;
}
