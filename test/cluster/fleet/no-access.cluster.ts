/**
 * The life of a fleet whose commands have no kubeconfig. Files reach two real API servers as Flux would bring them, and each sender runs with
 * only what its Deployment has: its ConfigMap, its key, and the rights of its service account.
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, inject, it, onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { NOT_BAD, namespace, object, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { listOf, openShell } from '../harness/project.ts';
import { startS3Server } from '../harness/s3-server.ts';
import { soon } from '../harness/soon.ts';

const programs = inject('programs');
const [dev, prod, s3] = await Promise.all([borrowCluster(), borrowCluster(), startS3Server(programs)]);
afterAll(() => Promise.all([dev, prod, s3].map((one) => one.stop())));

const CLUSTERS = { dev, prod };
const on = (resource) => policy(resource, NOT_BAD, { resources: [resource] });
const [MAPS, SECRETS, ACCOUNTS] = ['configmaps', 'secrets', 'serviceaccounts'].map(on);

async function verdict(cluster, kind, name = 'bad') {
  const answer = await cluster
    .kubectl(['create', '--dry-run=server', '-f', '-'], JSON.stringify(object(kind, name)))
    .catch(String);
  if (answer.includes('created')) return 'admitted';
  return answer.includes('failed calling webhook') ? 'refused' : /denied request/.test(answer) ? 'denied' : answer;
}
const verdicts = (...sent) => Promise.all([dev, prod].map((cluster) => verdict(cluster, ...sent)));
const become = (kind, expected) => soon(async () => expect(await verdicts(kind)).toEqual(expected));

async function openFleet() {
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const env = {
    AWS_ENDPOINT_URL_S3: s3.endpoint,
    AWS_REGION: s3.region,
    POSTERN_STORE_ACCESS_KEY_ID: accessKeyId,
    POSTERN_STORE_SECRET_ACCESS_KEY: secretAccessKey,
    POSTERN_REFRESH_SECONDS: '1',
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const shell = await openShell(CLUSTERS);
  await shell.run(`postern init fleet --out clusters --prefilter --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  const read = (path) => readFile(join(shell.cwd, path), 'utf8');
  const settings = { store: `s3://${s3.bucket}`, image: 'postern:1', clusterFolder: 'fleet' };
  const clusterDefaults = { sender: true, kubernetes: '1.36' };
  await shell.write('postern.yaml', stringify({ ...parse(await read('postern.yaml')), ...settings, clusterDefaults }));
  await shell.run('rm -r policies && mkdir fleet');
  const ci = (line, code = 0) => shell.run(`KUBECONFIG=/nowhere postern ${line}`, code);
  return {
    ...shell,
    ci,
    setPolicies: (...manifests) => shell.write('policies/all.json', listOf(manifests)),
    status: async () => JSON.parse(await shell.run('KUBECONFIG=/nowhere postern status -o json || true')).clusters,
    /** What Flux and the secret manager do. */
    async apply(...names) {
      for (const name of names) {
        const cluster = CLUSTERS[name];
        await cluster.kubectl(['apply', '-f', '-'], listOf([namespace('postern'), namespace('flux-system')]));
        const secrets = await read(`.postern/clusters/${name}.yaml`);
        const built = await shell.run(`kubectl kustomize clusters/${name}`);
        const text = built.replace(/\$\{POSTERN_TOKEN\}/g, /POSTERN_TOKEN: "?(\w+)/.exec(secrets)[1]);
        await cluster.kubectl(['apply', '--server-side', '--field-manager=flux', '-f', '-'], `${secrets}---\n${text}`);
      }
    },
    /** What the kubelet does with the Deployment. */
    async startSender(name) {
      const get = async (what) =>
        JSON.parse(await CLUSTERS[name].kubectl(['-n', 'postern', 'get', what, '-o', 'json']));
      const [{ command }] = (await get('deployment/postern-facts')).spec.template.spec.containers;
      const token = (await CLUSTERS[name].kubectl(['-n', 'postern', 'create', 'token', 'postern-facts'])).trim();
      await shell.write(`../${name}/token`, token);
      await shell.write(`../${name}/ca.crt`, CLUSTERS[name].certificate);
      const { hostname, port } = new URL(CLUSTERS[name].url);
      const inPod = `KUBERNETES_SERVICE_HOST=${hostname} KUBERNETES_SERVICE_PORT=${port} POSTERN_SERVICE_ACCOUNT_DIR=../${name}`;
      await shell.write(`../${name}/postern.yaml`, (await get('configmap/postern-facts')).data['postern.yaml']);
      await shell.write(`../${name}/key.pem`, atob((await get('secret/postern-facts-key')).data['signing-key.pem']));
      const args = command.slice(2).join(' ').replace('/project', `../${name}`);
      return shell.start(
        `env -u KUBECONFIG ${inPod} POSTERN_SIGNING_KEY="$(cat ../${name}/key.pem)" postern ${args} --every 5`,
      );
    },
  };
}

it('join, canary, shadow, promote, rollbacks, rotate, renew, outage, suspend, leave', async () => {
  const { ci, apply, setPolicies, status, startSender, ...shell } = await openFleet();
  const serve = async () => {
    const stop = await shell.start(`bash -c 'echo starting; exec postern serve > ../function.log 2>&1'`);
    await soon(async () => expect(await shell.run('cat ../function.log')).toContain('listening'));
    return stop;
  };
  const states = (...expected) => soon(async () => expect(await status()).toMatchObject(expected));
  const enforcing = (revision) => states(...[dev, prod].map(() => ({ state: 'enforcing', revision })));
  const stopFunction = await serve();

  // Join: a program writes one file for each cluster. The prefilter needs no proof, and failClosed waits for the sender's.
  await shell.write('fleet/dev.json', JSON.stringify({ labels: { env: 'dev' }, failClosed: false }));
  await shell.write('fleet/prod.yaml', 'failClosed: true\nprefilter: false\n');
  await setPolicies(MAPS);
  expect(await ci('sync')).toMatch(/dev +exported.*prod +the next sync waits for .*it fails open until a probe/s);
  await apply('dev', 'prod');
  await states({ state: 'not verified' }, { state: 'not verified' });
  const [stopDevSender] = await Promise.all(['dev', 'prod'].map(startSender));
  await states({ state: 'enforcing' }, { state: 'pending', failClosed: false });
  await ci('sync');
  await apply('prod');
  await enforcing(1);
  expect(await ci('sync')).toContain('0 changed');
  await ci('doctor --all');
  await soon(async () => expect(await ci('report')).toContain('a complete, recent audit exists for 2 of 2 clusters'));

  // A canary, which is then dropped.
  await setPolicies(MAPS, SECRETS);
  await ci('sync --selector env=dev');
  await apply('dev');
  await become('Secret', ['denied', 'admitted']);
  await ci('rollback');
  await become('Secret', ['admitted', 'admitted']);

  // A shadow only logs, and its promotion needs no files.
  await ci('sync --shadow');
  await apply('dev', 'prod');
  await enforcing(4);
  expect(await verdicts('Secret')).toEqual(['admitted', 'admitted']);
  await soon(() => shell.run(`grep '"shadow"' ../function.log | grep prod`));
  await ci('promote stable --republish');
  await become('Secret', ['denied', 'denied']);

  // Two rollbacks, between which prod applies the files of a revision that is gone.
  await setPolicies(MAPS, SECRETS, ACCOUNTS);
  await ci('sync');
  await apply('dev');
  await become('ServiceAccount', ['denied', 'admitted']);
  await states({ state: 'enforcing', revision: 6 }, { state: 'pending', revision: 5 });
  await ci('rollback');
  await apply('prod');
  await enforcing(7);
  expect([await verdicts('ServiceAccount'), await verdicts('Secret')]).toEqual([
    ['admitted', 'admitted'],
    ['denied', 'denied'],
  ]);
  await ci('rollback');
  await become('Secret', ['admitted', 'admitted']);
  await setPolicies(MAPS);
  await ci('sync');
  await apply('dev', 'prod');
  await enforcing(8);

  // The old token ends only in the cluster that has the new one.
  await ci('sync --rotate');
  await apply('dev');
  await soon(async () => expect(await ci('sync')).toContain('end the old token'));
  await states({ tokens: 1 }, { tokens: 2, state: 'enforcing' });
  await apply('prod');
  await soon(async () => expect(await ci('sync')).toContain('end the old token'));
  expect(await verdicts('ConfigMap')).toEqual(['denied', 'denied']);

  // A new certificate, after the key of the old one is lost.
  await shell.run('rm .postern/tls.key');
  expect(await ci('sync --renew-certificate', 1)).toContain('dev, prod must first get');
  await apply('dev', 'prod');
  await enforcing(8);
  await ci('sync --renew-certificate');
  expect(await verdicts('ConfigMap')).toEqual(['denied', 'denied']);
  await apply('dev', 'prod');
  await enforcing(8);

  // An outage, and the way out through Git.
  await stopFunction();
  await states({ state: 'failing' }, { state: 'failing' });
  expect([await verdicts('ConfigMap', 'good'), await verdicts('ConfigMap')]).toEqual([
    ['admitted', 'refused'],
    ['refused', 'refused'],
  ]);
  await ci('suspend prod');
  await apply('prod');
  await become('ConfigMap', ['refused', 'admitted']);
  await states({}, { suspended: true });
  await serve();
  await ci('sync');
  await apply('prod');
  await enforcing(8);
  expect(await verdicts('ConfigMap')).toEqual(['denied', 'denied']);

  // dev leaves. Its token works until its webhooks are gone.
  await shell.run('rm fleet/dev.json');
  expect(await ci('sync')).toContain('its folder stays');
  expect(await ci('sync --allow-any-loss')).toContain('`postern disconnect dev --force`');
  await shell.run('test ! -e clusters/dev');
  expect(await ci('disconnect dev', 2)).toContain('still had its webhooks');
  await stopDevSender();
  await dev.kubectl(['delete', 'validatingwebhookconfiguration', 'postern']);
  await ci('disconnect dev --force');
  await states({ name: 'prod', state: 'enforcing' });
  await become('ConfigMap', ['admitted', 'denied']);
});
