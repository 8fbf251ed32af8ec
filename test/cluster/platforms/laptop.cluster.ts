/** A function on the user's machine, and a real API server that has to reach it. */
import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { commandBlocks } from '../../support/documentation.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { type ClusterAccess, freePort } from '../harness/cluster.ts';
import { openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

let cluster: ClusterAccess;
beforeAll(async () => {
  cluster = await borrowCluster();
});
afterAll(() => cluster?.stop());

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

it('kubectl takes the webhooks of `serve -f`, and the cluster then denies and patches', async () => {
  const shell = await openShell({ dev: cluster });
  const url = `https://127.0.0.1:${await freePort()}`;
  const [serve, apply, violate, remove] = commandBlocks('docs/deploy/local.md').flatMap(({ lines }) =>
    lines.map((line) => line.replace('$CONTEXT', 'dev').replace('$URL', url)),
  );
  await shell.run(`cp -r ${resolve('examples')} .`);
  await shell.start(serve);

  await soon(() => shell.run(apply));
  await soon(async () => expect(await shell.run(violate, 1)).toContain('the host network is not allowed'));
  const create = 'kubectl --context dev apply -f examples/pod.yaml --dry-run=server -o yaml';
  await soon(async () => expect(await shell.run(create)).toContain('team: unknown'));

  await shell.run(remove);
  await soon(() => shell.run(violate));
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
