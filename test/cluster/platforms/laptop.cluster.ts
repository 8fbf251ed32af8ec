/** A function on the user's machine, and a real API server that has to reach it. */
import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { commandBlocks, readPage } from '../../support/documentation.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { type ClusterAccess, freePort } from '../harness/cluster.ts';
import { openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

let cluster: ClusterAccess;
beforeAll(async () => {
  cluster = await borrowCluster();
});
afterAll(() => cluster?.stop());

/** What `npm run dev` runs after its build, as if it was typed in the test's folder. */
const DEV = `env -C ${resolve('.')} INIT_CWD="$PWD" node scripts/run.mjs scripts/dev/dev.ts`;

/** Makes `localhost` a name that only the API server resolves, as `host.minikube.internal` is. */
const WITHOUT_LOCALHOST = `const dns = require('node:dns');
const { lookup } = dns;
const error = Object.assign(new Error('getaddrinfo ENOTFOUND localhost'), { code: 'ENOTFOUND' });
dns.lookup = (name, ...rest) => (name === 'localhost' ? process.nextTick(rest.at(-1), error) : lookup(name, ...rest));
dns.promises.lookup = () => Promise.reject(error);`;

async function openLaptop(host) {
  const shell = await openShell({ dev: cluster });
  await shell.run(`postern init fleet --context dev --prefilter --url https://${host}:${await freePort()}`);
  shell.cwd += '/fleet';
  return { ...shell, stopFunction: await shell.start('postern serve') };
}

it.each([
  ['the Node server', 'postern serve -f examples/policies'],
  ['the Worker', `${DEV} examples/policies`],
  ['the Lambda handler', `${DEV} examples/policies --lambda`],
])('kubectl takes the webhooks for %s, and the cluster then denies, patches and follows an edit', async (_, server) => {
  const shell = await openShell({ dev: cluster });
  const url = `https://127.0.0.1:${await freePort()}`;
  const [serve, apply, violate, remove] = commandBlocks('docs/deploy/local.md').flatMap(({ lines }) =>
    lines.map((line) => line.replace('$CONTEXT', 'dev').replace('$URL', url)),
  );
  await shell.run(`cp -r ${resolve('examples')} .`);
  await shell.start(serve.replace('npm run dev --', server));

  await soon(async () => expect(await shell.run(apply)).toContain('/postern-dev'));
  await soon(async () => expect(await shell.run(violate, 1)).toContain('the host network is not allowed'));
  const create = 'kubectl --context dev apply -f examples/pod.yaml --dry-run=server -o yaml';
  await soon(async () => expect(await shell.run(create)).toContain('team: unknown'));

  await shell.run('sed -i "s/is not allowed/is forbidden/" examples/policies/no-host-network.yaml');
  await soon(async () => expect(await shell.run(violate, 1)).toContain('the host network is forbidden'));

  await shell.run(remove);
  await soon(() => shell.run(violate));
});

it('the steps in the README of examples/fleet end with a cluster that enforces its limit', async () => {
  const shell = await openShell({ dev: cluster });
  const page = 'examples/fleet/README.md';
  const [, init, add, serve, sync] = commandBlocks(page).map(({ lines }) => lines.join('\n'));
  const [, clusters] = /^```yaml\n(.*?)^```/ms.exec(readPage(page));
  await shell.run(
    `cp -r ${resolve('examples/fleet')} example; cd example; URL=https://127.0.0.1:${await freePort()}\n${init}`,
  );
  shell.cwd += '/fleet';
  await shell.run(`cat >> postern.yaml <<'EOF'\n${clusters}EOF\n${add}`);
  await shell.start(serve);

  expect(await shell.run(sync)).toContain('enforcing revision 1');

  const create = 'kubectl --context dev create deployment web --image=app:1 --replicas=4 --dry-run=server';
  await soon(async () => expect(await shell.run(create, 1)).toContain('at most 3 replicas'));
});

it('kubectl takes the manifests of `check -o yaml`', async () => {
  const { run } = await openShell({ dev: cluster });
  const check = `postern check ${resolve('examples/pod.yaml')} -f ${resolve('examples/policies')} -o yaml`;
  expect(await run(`${check} | kubectl --context dev apply -f - --dry-run=server -o yaml`)).toContain('team: unknown');
});

it('after a change of `url`, one sync moves the running function and its certificate, and old webhooks still work', async () => {
  const { run } = await openLaptop('127.0.0.1');
  await run('postern sync');
  const old = JSON.parse(await run('kubectl --context dev get validatingwebhookconfiguration postern -o json'));

  await run('sed -i s/127.0.0.1/127.0.0.2/ postern.yaml');
  expect(await run('postern sync --dry-run')).toContain('would add 127.0.0.2');
  const synced = await run('postern sync');
  expect(synced).toContain('added 127.0.0.2');
  expect(synced).toContain('enforcing revision 1');
  await run('postern doctor');

  // The new address makes the API server open a new connection, for which it trusts only the old certificate.
  const lagging = JSON.stringify({ ...old, metadata: { name: 'lagging' } }).replaceAll('127.0.0.1', 'localhost');
  const violate = 'kubectl --context dev run web --image=app:latest --dry-run=server';
  await run('kubectl --context dev delete validatingwebhookconfiguration postern');
  await soon(async () => expect(await run(violate)).not.toContain('app:latest'));
  await run(`kubectl --context dev create -f - <<'EOF'\n${lagging}\nEOF`);
  await soon(async () => expect(await run(violate)).toContain('without a fixed version'));
});

it('with a name that only the cluster resolves, the commands pass while the function runs', async () => {
  const { run, write, stopFunction } = await openLaptop('localhost');
  await write('dns.cjs', WITHOUT_LOCALHOST);
  const postern = (verb, code) => run(`NODE_OPTIONS='--require ./dns.cjs' postern ${verb}`, code);

  expect(await postern('sync')).toContain('enforcing revision 1');
  expect(await postern('status')).not.toContain('ENOTFOUND');
  expect(await postern('doctor')).toMatch(/^skip.*cannot resolve localhost/m);

  await stopFunction();
  expect(await postern('doctor', 1)).toContain('fix `url` in postern.yaml');
});
