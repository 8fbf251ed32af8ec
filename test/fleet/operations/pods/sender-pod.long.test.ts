/** The sender as its Deployment runs it: with the cluster's own key, through the function, and without kubectl. */

import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { readReport } from '#fleet/operations/documents/reports.ts';
import { reportedSenderChecks } from '#fleet/operations/health/sender-checks.ts';
import { senderAccount, senderManifests } from '#fleet/operations/pods/sender.ts';
import { loadProject } from '#fleet/project';
import { clusterKey, createSigningKey, encodeCluster, publish, readSigningKey, signedStore } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { readSenderSettings } from '#sender';
import { newSigner } from '../../../runtime/serve/joined.ts';
import { startApiServer, status, TLS } from '../../../sender/api-server.ts';
import { testIo } from '../../../support/fake-io.ts';
import { build, namespace, policy } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { runPostern } from '../../../support/run-postern.ts';

const soon = (check) => expect.poll(check, { timeout: 60_000, interval: 50 });
const SCOPE = { namespaces: true, access: false, params: [] };
const PROJECT = { store: 's3://bucket', url: 'https://postern.test', publicKeys: [], image: 'postern:1' };
const manifestsOf = (more = {}) =>
  senderManifests({
    project: PROJECT,
    cluster: 'prod',
    credentials: { kind: 'own' },
    account: 'postern-sender',
    scope: SCOPE,
    probes: true,
    ...more,
  });
const templateOf = (more) => manifestsOf(more).at(-1).spec.template;

/** Runs the container's command in this process, with its volumes in a folder. */
async function start() {
  const [signer, nextSigner, pem] = [await newSigner(), await newSigner(), await createSigningKey()];
  const [api, bucket] = [await startApiServer(), memoryStore()];
  const trusted = [signer.publicKey, nextSigner.publicKey];
  const store = signedStore(bucket, { trusted, signer });
  const { bundle } = await build([policy('maps')]);
  await publish(store, 'stable', bundle, new Date().toISOString());
  const app = createApp({ store, decider: createDecider(), log: () => undefined });
  const server = await listen(app, { host: '127.0.0.1', port: 0, tls: TLS });
  onTestFinished(() => server.stop(0));
  const pod = {
    api,
    signer,
    nextSigner,
    pem,
    async connect(pems, by = signer) {
      pod.cluster = {
        channel: 'stable',
        tokens: [`sha256-${'0'.repeat(64)}`],
        keys: await Promise.all(pems.map(async (one) => (await readSigningKey(one)).publicKey)),
        facts: { source: 'snapshot' },
        routings: [{ routing: 'a', revision: 1, digest: bundle.digest, facts: SCOPE }],
        connection: { sender: true },
      };
      await putDocument(signedStore(bucket, { trusted, signer: by }), clusterKey('prod'), encodeCluster(pod.cluster));
    },
    async mount(path, text) {
      await mkdir(dirname(join(api.folder, path)), { recursive: true });
      await writeFile(join(api.folder, 'next'), text);
      await rename(join(api.folder, 'next'), join(api.folder, path));
    },
    async configure(publicKeys) {
      const project = { ...PROJECT, url: server.url, publicKeys };
      const { data } = manifestsOf({ project, credentials: { kind: 'own', certificate: TLS.cert } }).at(-2);
      for (const [name, text] of Object.entries(data)) await pod.mount(`project/${name}`, text);
    },
    async run() {
      const [container] = templateOf().spec.containers;
      const inFolder = (text) => text.replace(/(?<=^|=)\/(?=project|keys|tmp)/, `${api.folder}/`);
      const env = Object.fromEntries(container.env.map(({ name, value }) => [name, inFolder(value)]));
      pod.io = { ...testIo('', { ...env, ...api.env }), now: Date.now };
      const ended = postern(container.command.slice(2).map(inFolder), pod.io);
      onTestFinished(async () => {
        pod.io.interrupt();
        expect(await ended).toBe(0);
      });
    },
    isReady: () => existsSync(join(api.folder, 'tmp/postern-ready')),
    status: async () => (await readReport(store, 'prod', pod.cluster)).sender,
    proof: async () => (await readReport(store, 'prod', pod.cluster)).proof,
    async doctor() {
      const [[, check] = []] = reportedSenderChecks({ observed: { sender: await pod.status() }, now: Date.now() });
      return check?.().catch(({ message }) => message);
    },
  };
  api.put(namespace('kube-system'));
  await pod.connect([pem]);
  await pod.configure([signer.publicKey]);
  await pod.mount('keys/signing-key.pem', pem);
  await pod.mount('tmp/postern-ready', 'of a container that has crashed');
  return pod;
}

it('follows a rotation and a new signing key without a restart', async () => {
  const pod = await start();
  const next = await createSigningKey();
  const [firstKey, nextKey] = await Promise.all(
    [pod.pem, next].map(async (one) => (await readSigningKey(one)).publicKey),
  );
  await pod.mount('keys/previous-key.pem', pod.pem);
  await pod.mount('keys/signing-key.pem', next);
  await pod.run();
  await soon(pod.status).toMatchObject({ key: firstKey, format: 12, failures: {} });
  await soon(pod.isReady).toBe(true);

  await pod.connect([pod.pem, next], pod.nextSigner);
  pod.api.put(namespace('new'));
  await soon(pod.isReady).toBe(false);
  expect(pod.io.errors()).toContain('has no signature of a trusted key');
  await pod.configure([pod.signer.publicKey, pod.nextSigner.publicKey]);
  await soon(pod.status).toMatchObject({ key: nextKey });
  await soon(pod.isReady).toBe(true);
});

it('asks the function about its newest key only while that is not in use, or does not work', async () => {
  const [pod, next] = [await start(), await createSigningKey()];
  const [accepted, refused] = await Promise.all(
    [pod.pem, next].map(async (one) => (await readSigningKey(one)).publicKey),
  );
  await pod.mount('keys/previous-key.pem', pod.pem);
  await pod.mount('keys/signing-key.pem', next);
  const io = { ...testIo('', { POSTERN_CLUSTER_KEY: join(pod.api.folder, 'keys/signing-key.pem') }), now: Date.now };
  const target = { name: 'prod', readProject: () => loadProject(join(pod.api.folder, 'project')) };
  const keyAfter = async (key, isWorking) => (await readSenderSettings(target, io, { key, isWorking })).key;
  expect([await keyAfter(refused, true), await keyAfter(refused, false), await keyAfter(accepted, true)]).toEqual([
    refused,
    accepted,
    accepted,
  ]);
});

it.each([
  ['send its snapshot', ({ pathname, search }) => pathname.endsWith('namespaces') && search.includes('watch')],
  ['probe', ({ pathname }) => pathname.endsWith('validatingwebhookconfigurations')],
  ['audit', ({ pathname }) => pathname.endsWith('configmaps')],
])('doctor has the cause for one that may not %s, and only an audit leaves it ready', async (job, isRefused) => {
  const pod = await start();
  const isOfPlugins = ({ pathname }) => /(limitranges|classes|serviceaccounts)$/.test(pathname);
  pod.api.fault = (url) => (isRefused(url) ? status(403, 'no right') : isOfPlugins(url) ? { items: [] } : undefined);
  await pod.run();
  await soon(pod.doctor).toMatch(new RegExp(`^it cannot ${job}: the API server answered 403 to \\S+: no right$`));
  await soon(pod.isReady).toBe(job === 'audit');
  // A status alone must not read as a cluster without webhooks.
  expect((await pod.proof()) === undefined).toBe(job === 'probe');
});

it('has no way to the bucket, and one account for all its roles', () => {
  const all = manifestsOf();
  expect(JSON.stringify(all)).not.toMatch(/s3:|postern-store|secretKeyRef/);
  const accounts = all.flatMap(({ subjects = [] }) => subjects.map(({ name }) => name));
  expect([...new Set([all[0].metadata.name, ...accounts, templateOf().spec.serviceAccountName])]).toEqual([
    'postern-sender',
  ]);
  expect(() => manifestsOf({ project: { ...PROJECT, url: undefined } })).toThrow('has no `url`');
});

it.each([
  [{ hasKeys: true, isLive: false }, 'postern-sender'],
  [{ hasKeys: false, isLive: true }, 'postern-sender'],
  [
    { hasKeys: false, isLive: false, installed: [{ kind: 'ServiceAccount', name: 'postern-sender' }] },
    'postern-sender',
  ],
  [{ hasKeys: false, isLive: false, installed: [{ kind: 'ServiceAccount', name: 'postern-facts' }] }, 'postern-facts'],
])('with %j its account is %s', (choice, expected) => {
  expect(senderAccount(choice)).toBe(expected);
});

it('takes the setting `pod`, but keeps the label of its selector', () => {
  const given = { tolerations: [{ operator: 'Exists' }], imagePullSecrets: [{ name: 'registry' }] };
  const labels = { team: 'a', 'app.kubernetes.io/name': 'other' };
  const pod = { ...given, labels, annotations: { a: 'b' }, resources: { limits: { memory: '1Gi' } } };
  expect(templateOf({ pod })).toMatchObject({
    metadata: { labels: { team: 'a', 'app.kubernetes.io/name': 'postern-facts' }, annotations: { a: 'b' } },
    spec: { ...given, containers: [{ resources: { requests: { cpu: '10m' }, limits: { memory: '1Gi' } } }] },
  });
});

it('it and the server pass the shipped policies', async () => {
  const image = `registry.example.com/postern@sha256:${'a'.repeat(64)}`;
  const server = (await readFile('deploy/server.yaml', 'utf8')).replace('<registry>/postern:<version>', image);
  const sender = manifestsOf({ project: { ...PROJECT, image } }).map((one) => JSON.stringify(one));
  const { out } = await runPostern(['check', '--policies=policies', '--exclude=test', '--output=json', '-'], {
    stdin: [server, ...sender].join('\n---\n'),
  });
  const findings = JSON.parse(out).flatMap(({ object, findings }) =>
    findings.filter(({ action }) => action !== 'NotChecked').map(({ policy }) => [object, policy]),
  );
  expect([JSON.parse(out).length > 8, findings]).toEqual([true, []]);
});

it.each([
  [{ limits: { memory: '512MB' } }, '`pod.resources.limits.memory` is `512MB`'],
  [{ requests: { cpu: -1 } }, '`pod.resources.requests.cpu` is `-1`'],
  [{ limits: { memory: '512m' } }, 'the limit of memory, 512m, is below its request, 128Mi'],
  [{ requests: { memory: '1Gi' } }, 'the limit of memory, 512Mi, is below its request, 1Gi'],
])('refuses the resources %j, as the API server would', (resources, message) => {
  expect(() => templateOf({ pod: { resources } })).toThrow(message);
});

it.each([
  ['none', undefined, ['not-ready 5', 'unreachable 5']],
  ['another taint', [{ key: 'gpu', operator: 'Exists' }], ['gpu', 'not-ready 5', 'unreachable 5']],
  [
    'one of the two',
    [{ key: 'node.kubernetes.io/unreachable', tolerationSeconds: 60 }],
    ['unreachable 60', 'not-ready 5'],
  ],
  ['every taint', [{ operator: 'Exists' }], ['']],
  [
    'every taint that only keeps new Pods out',
    [{ operator: 'Exists', effect: 'NoSchedule' }],
    ['', 'not-ready 5', 'unreachable 5'],
  ],
])('it leaves a dead node soon, unless the user says otherwise, who tolerates %s', (_, tolerations, expected) => {
  const { spec } = templateOf({ pod: { tolerations } });
  const shown = spec.tolerations.map(({ key = '', tolerationSeconds = '' }) =>
    `${key.split('/').at(-1)} ${tolerationSeconds}`.trim(),
  );
  expect(shown).toEqual(expected);
});

it('it has no volume on disk, which would keep the autoscaler from removing its node', () => {
  expect(templateOf().spec.volumes.flatMap(({ emptyDir }) => emptyDir?.medium ?? (emptyDir ? 'disk' : []))).toEqual([
    'Memory',
  ]);
});
