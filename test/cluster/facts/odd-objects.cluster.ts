/**
 * No object that a user can store breaks a source or the sender. A user of one namespace stores deep, huge and odd objects
 * of each watched kind, and the requests of another namespace stay right. `POSTERN_TEST_SEED` chooses other objects.
 */

import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { narrowScopeOf } from '#fleet/operations/bundles/narrow-scope.ts';
import { senderManifests } from '#fleet/operations/pods/sender.ts';
import {
  clusterKey,
  createSigningKey,
  digestOf,
  encodeCluster,
  publish,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { build, namespace, object, policy, requestOf, withParam } from '../../support/fixtures/manifests.ts';
import { review, TOKEN } from '../../support/fixtures/served.ts';
import { random } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { definitionOf, GROUP } from '../equal/policies.ts';
import { startCluster } from '../harness/cluster.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const RBAC = 'rbac.authorization.k8s.io';
const { pick, int, chance } = random(Number(process.env.POSTERN_TEST_SEED ?? 1));

const EVERY = { selector: {}, parameterNotFoundAction: 'Allow' };
const POLICIES = [
  definitionOf('Limit'),
  policy('label', "namespaceObject.metadata.labels[?'frozen'].orValue('') != request.name"),
  policy('map', "params.?data.frozen.orValue('') != request.name", withParam(EVERY)),
  policy('custom', 'has(params.data)', {
    ...withParam(EVERY),
    spec: { paramKind: { apiVersion: `${GROUP}/v1`, kind: 'Limit' } },
  }),
  policy(
    'lookup',
    "resource.List('v1', 'serviceaccounts', request.namespace).items.all(one, one.metadata != {} && one.metadata.name != request.name)",
  ),
  policy('right', "request.name != 'right' || authorizer.requestResource.check('use').allowed()"),
];

/** Texts whose JSON is long, or takes two bytes a character in memory, or makes postern use its own JSON reader. */
const oddText = (bytes) => {
  const unit = pick(['a', '<', '€a', '\u2028', '"\\', '😀', '[{', ',1.0']);
  return unit.repeat(Math.floor(bytes / Buffer.byteLength(JSON.stringify(unit).slice(1, -1))));
};
const deepText = (levels, key) => `${`{"${key}":`.repeat(levels)}{}${'}'.repeat(levels)}`;
const DEEP = '@deep@';

/** For each watched kind, its path and an object with about so many bytes. */
const KINDS = [
  (name, bytes) => ['api/v1/namespaces', { metadata: { name, annotations: { text: oddText(bytes / 5) } } }],
  (name, bytes) => [
    'api/v1/namespaces/odd/configmaps',
    { metadata: { name }, data: { ['__proto__']: 'x', text: oddText(bytes / 1.2) } },
  ],
  (name, bytes) => [
    'api/v1/namespaces/odd/serviceaccounts',
    { metadata: { name, annotations: { text: oddText(bytes / 5) } } },
  ],
  (name, bytes) => [
    `apis/${GROUP}/v1/namespaces/odd/limits`,
    {
      apiVersion: `${GROUP}/v1`,
      kind: 'Limit',
      metadata: { name },
      data: { text: oddText(bytes / 6), deep: DEEP, number: 1e308 },
    },
  ],
  (name, bytes) => [
    `apis/${RBAC}/v1/namespaces/odd/roles`,
    {
      metadata: { name },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'], resourceNames: [oddText(bytes)] }],
    },
  ],
  (name, bytes) => [
    `apis/${RBAC}/v1/namespaces/odd/rolebindings`,
    { metadata: { name }, roleRef: { kind: 'Role', name: 'none' }, subjects: [{ kind: 'User', name: oddText(bytes) }] },
  ],
];

/** One of each kind that is small and deep, and of each so many that are huge. */
async function storeOddObjects(api, prefix, hugeCount) {
  for (const [index, make] of KINDS.entries()) {
    for (let count = 0; count <= hugeCount; count++) {
      const name = `${prefix}-${index}-${count}`;
      const [path, odd] = make(name, count === 0 ? 100 : 600_000 + int(600_000));
      const depth = count === 0 || chance(0.2) ? pick([499, 600, 1_200, 9_000]) : 1;
      const created = await api.send('POST', path, JSON.stringify(odd).replace(`"${DEEP}"`, deepText(depth, 'a')));
      expect(created.status, created.text.slice(0, 300)).toBe(201);
      if (count > 0) continue;

      // The API server takes these only in an update, and needs time for each level.
      const managedFields = [
        {
          manager: 'tool',
          operation: 'Update',
          apiVersion: odd.apiVersion ?? 'v1',
          fieldsType: 'FieldsV1',
          fieldsV1: DEEP,
        },
      ];
      await api.send(
        'PATCH',
        `${path}/${name}`,
        JSON.stringify({ metadata: { managedFields } }).replace(`"${DEEP}"`, deepText(1_200, 'f:a')),
      );
    }
  }
}

it('deep, huge and odd objects leave the other namespaces right, and the sender within its memory', async () => {
  const cluster = await startCluster(inject('programs'));
  const folder = temporaryFolder('odd');
  const api = connect({ url: cluster.url, token: 'admin' });
  onTestFinished(() => Promise.all([api.close(), cluster.stop()]));

  // The function, in this process.
  const { compiled, bundle } = await build(POLICIES);
  const [signer, pem] = [await readSigningKey(await createSigningKey()), await createSigningKey()];
  const store = signedStore(memoryStore(), { trusted: [signer.publicKey], signer });
  const scope = narrowScopeOf(compiled);
  await publish(store, 'stable', bundle, new Date().toISOString());
  const document = {
    channel: 'stable',
    tokens: [await digestOf(toBytes(TOKEN))],
    keys: [(await readSigningKey(pem)).publicKey],
    facts: { source: 'snapshot', maxAgeSeconds: 300 },
    routings: [{ routing: 'routing', revision: 1, digest: bundle.digest, facts: scope, legacy: true }],
    connection: { audit: true },
  };
  await store.putIfAbsent(clusterKey('prod'), encodeCluster(document));
  const app = createApp({ store, decider: createDecider(), log: () => undefined });
  const server = await listen(app, { host: '127.0.0.1', port: 0 });
  onTestFinished(() => server.stop(0));

  // The sender's objects, with the generated rights.
  const project = { store: server.url, url: server.url, publicKeys: [signer.publicKey] };
  const manifests = senderManifests({
    project,
    cluster: 'prod',
    credentials: { kind: 'own' },
    account: 'sender',
    scope,
    probes: false,
    audited: [compiled],
  });
  await cluster.kubectl(
    ['create', '-f', '-'],
    listOf([['postern', 'odd', 'shop'].map((name) => namespace(name)), POLICIES[0], manifests]),
  );
  await api.create(`apis/${GROUP}/v1/namespaces/shop/limits`, {
    apiVersion: `${GROUP}/v1`,
    kind: 'Limit',
    metadata: { name: 'all' },
    data: {},
  });
  const token = await cluster.kubectl(['create', 'token', '-n', 'postern', 'sender']);
  const files = {
    'postern.yaml': JSON.stringify(project),
    'signing-key.pem': pem,
    'ca.crt': cluster.certificate,
    token,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);

  // Some objects come in the first listing, and the others by the watches.
  await storeOddObjects(api, 'listed', 6);
  const sender = spawn(
    process.execPath,
    [resolve('dist/postern.mjs'), 'facts', 'watch', 'prod', '--context=', `--project=${folder}`],
    {
      env: {
        KUBERNETES_SERVICE_HOST: '127.0.0.1',
        KUBERNETES_SERVICE_PORT: new URL(cluster.url).port,
        POSTERN_SERVICE_ACCOUNT_DIR: folder,
        POSTERN_CLUSTER_KEY: join(folder, 'signing-key.pem'),
      },
    },
  );
  onTestFinished(() => sender.kill('SIGKILL'));
  let log = '';
  sender.stderr.on('data', (part) => {
    log += part;
  });
  await soon(async () => expect(log).toContain('audited prod'));
  await storeOddObjects(api, 'watched', 8);

  // A change of each source in another namespace still counts.
  await api.send('PATCH', 'api/v1/namespaces/shop', { metadata: { labels: { frozen: 'label' } } });
  await api.create(
    'api/v1/namespaces/shop/configmaps',
    object('ConfigMap', 'rules', 'shop', { data: { frozen: 'map' } }),
  );
  await api.create('api/v1/namespaces/shop/serviceaccounts', { metadata: { name: 'lookup' } });

  const verdictOf = async (name, place = 'shop') => {
    const { kind, resource, ...request } = requestOf(object('ConfigMap', name, place));
    const body = review({ ...request, kind, resource, requestKind: kind, requestResource: resource });
    const reply = await fetch(`${server.url}/v1/clusters/prod/${TOKEN}/validate`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json' },
    });
    const { response, message } = await reply.json();
    return response?.allowed ? 'admitted' : (response?.status.message ?? message);
  };
  for (const name of ['label', 'map', 'lookup', 'right'])
    await soon(async () => expect(await verdictOf(name)).toContain(`'${name}' denied`));
  expect(await verdictOf('compliant')).toBe('admitted');
  expect(await verdictOf('compliant', 'odd')).toMatch(/too large|levels deep/);

  const peakMib = Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${sender.pid}/status`, 'utf8'))[1]) / 1024;
  const { limits } = manifests.at(-1).spec.template.spec.containers[0].resources;
  console.log(`the sender took ${Math.round(peakMib)} MiB`);
  expect(peakMib).toBeLessThan(Number.parseInt(limits.memory, 10));
  expect(log).not.toContain('postern: ');
});
