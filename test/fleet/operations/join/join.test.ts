/** A cluster makes its own credentials, and Git gets only their public halves. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { diagnose, fleetStatus, rotateToken, syncFleet } from '#fleet/operations';
import { secretField } from '#fleet/operations/objects/token-secret.ts';
import { createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { build, namespace, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { markAsOpenShift } from '../fake-cluster.ts';

let fleet: Awaited<ReturnType<typeof exportedFleet>>;
beforeEach(async () => {
  fleet = await exportedFleet();
});

const MAPS = policy('maps');
const WITH_FACTS = policy('frozen', 'namespaceObject != null');
const ENFORCED = ['admitted', 'denied'];
const tokenOf = (field = 'POSTERN_TOKEN') => secretField(fleet.secret('postern-token'), field);
const declared = () => fleet.world.project.clusters.prod;
const enforce = async (manifests = [MAPS]) => {
  await fleet.join();
  await fleet.deliverInStages(manifests);
};

it('one join and one sync make a cluster enforce, the next closes it, and no secret leaves it', async () => {
  await fleet.join();
  expect(fleet.world.writes.filter((one) => one.startsWith('put'))).toEqual([]);
  expect(await fleet.sync([MAPS, WITH_FACTS])).toMatchObject({ waiting: expect.stringContaining('lacks facts') });
  await fleet.deliver();
  expect(await fleet.verdicts()).toEqual(ENFORCED);
  expect(await fleet.status()).toMatchObject({ state: 'pending', reason: expect.stringMatching(/fails open.*sync/) });
  await fleet.sync([MAPS, WITH_FACTS]);
  await fleet.deliver();
  expect([await fleet.verdicts(), (await fleet.status()).state]).toEqual([ENFORCED, 'enforcing']);
  const files = await Promise.all(['facts', 'webhooks', 'Chart'].map((name) => fleet.textOf(`${name}.yaml`)));
  expect(JSON.stringify([files, declared(), await fleet.document()])).not.toMatch(
    new RegExp(`${tokenOf()}|PRIVATE KEY|postern-store|s3:`),
  );
  expect(existsSync(join(fleet.world.project.folder, '.postern'))).toBe(false);
});

it('a second join, a second sync and a plan without the key change nothing', async () => {
  await enforce();
  await fleet.sync([MAPS]);
  const [before, count] = [structuredClone(declared()), fleet.world.writes.length];
  expect([(await fleet.join()).objects, declared()]).toEqual([[], before]);
  expect((await fleet.sync([MAPS])).actions).toEqual([]);
  expect((await fleet.sync([MAPS], { isDryRun: true }, { signer: undefined })).actions).toEqual([]);
  expect(fleet.world.writes.slice(count)).toEqual([]);
});

it('credentials that neither Git nor a webhook has are replaced, because they may be revoked', async () => {
  const [first] = (await fleet.join()).fields.credentials;
  delete fleet.world.project.clusters.prod;

  const { fields, isReusing } = await fleet.join();

  expect([fields.credentials.length, isReusing]).toEqual([1, false]);
  expect(fields.credentials[0].token).not.toBe(first.token);
  expect(fields.credentials[0].key).not.toBe(first.key);
  expect((await fleet.join()).objects).toEqual([]);
});

it('a join says so when it keeps the credentials of webhooks that Git does not have', async () => {
  await enforce();
  const { credentials } = declared();
  delete fleet.world.project.clusters.prod;

  expect(await fleet.join()).toMatchObject({ fields: { credentials }, isReusing: true });
});

it.each([
  ['no list', undefined, {}, ['openshift', 'openshift-*']],
  [
    'a list for all clusters',
    { excludedNamespaces: ['kube-system', 'ci'] },
    {},
    ['kube-system', 'ci', 'openshift', 'openshift-*'],
  ],
  ['a list of its own', undefined, { prod: { excludedNamespaces: ['ci'] } }, undefined],
])('what a join of OpenShift with %s excludes', async (_, clusterDefaults, clusters, expected) => {
  Object.assign(fleet.world.project, { clusterDefaults, clusters });
  markAsOpenShift(fleet.world.cluster('prod'));

  expect((await fleet.join()).fields.excludedNamespaces).toEqual(expected);
});

it.each([
  ['its name as the context', () => ({ prod: {} }), ['prod']],
  ['its context', () => ({ old: { context: 'prod' } }), ['old']],
  ['its uid', (uid) => ({ old: { uid } }), ['old']],
  ['the same context, but another uid', () => ({ old: { context: 'prod', uid: 'other' } }), []],
  ['another context', () => ({ old: {} }), []],
])('a join names an entry that lists the cluster already: %s', async (_, clustersWith, otherNames) => {
  const { uid } = (await fleet.join({ isPrinted: true })).observed;
  fleet.world.project.clusters = clustersWith(uid);

  expect((await fleet.join({}, 'shop')).otherNames).toEqual(otherNames);
});

it('a new signing key changes only the list of trusted keys in the cluster', async () => {
  await enforce();
  const { world } = fleet;
  const signer = await readSigningKey(await createSigningKey());
  world.project.publicKeys.push(signer.publicKey);
  const store = signedStore(world.bucket, { trusted: world.project.publicKeys, signer });
  const { actions } = await fleet.sync([MAPS], {}, { signer, store });
  expect(actions).toEqual([expect.stringMatching(/facts.yaml$/)]);
  expect([await fleet.verdicts(), (await fleet.document()).tokens.length]).toEqual([ENFORCED, 2]);
});

it.each([
  ['another name for the same cluster', () => fleet.join({}, 'dev'), 'has joined as `prod`'],
  [
    'a cluster without the declared credentials',
    () => [fleet.prod.objects.delete('Secret postern/postern-token'), fleet.join()][1],
    'if the cluster was rebuilt, add --rotate',
  ],
  [
    'a cluster that is too old',
    () => [Object.assign(fleet.prod, { kubernetes: '1.24' }), fleet.join()][1],
    'upgrade the cluster',
  ],
  [
    'a copied file',
    () => [Object.assign(fleet.world.project.clusters, { dev: declared() }), fleet.sync([MAPS])][1],
    'the same credentials',
  ],
])('%s is refused', async (_, act, message) => {
  await fleet.join();
  await expect(act()).rejects.toThrow(message);
});

it('a wrong address gets no files, although the command does not know the token', async () => {
  await fleet.join();
  fleet.world.app = undefined;
  expect((await fleet.sync([MAPS])).failure).toContain('no file was written');
});

it('a token that replaces a lost one is accepted by an instance that read the store just before', async () => {
  const { world, prod } = fleet;
  world.project.clusters = { prod: {} };
  await world.sync([MAPS]);
  // The new signing key cannot derive the old token, and the cluster no longer has it.
  const signer = await readSigningKey(await createSigningKey());
  world.project.publicKeys.push(signer.publicKey);
  const store = signedStore(world.bucket, { trusted: world.project.publicKeys, signer });
  const busy = fleet.start();
  world.app = busy;
  await fleet.verdicts();
  for (const key of prod.objects.keys()) if (key.includes('WebhookConfiguration')) prod.objects.delete(key);
  // Another instance answers the probes.
  world.app = fleet.start();
  await syncFleet(world.fleet({ signer, store }), { ...(await build([MAPS])), allowAnyLoss: true });
  world.app = busy;
  expect([(await fleet.document()).tokens.length, await fleet.verdicts()]).toEqual([2, ENFORCED]);
});

it('a lost store is restored from Git', async () => {
  await enforce();
  Object.assign(fleet.world.bucket, (await exportedFleet()).world.bucket);
  fleet.world.app = fleet.start();
  expect((await fleet.sync([MAPS])).failure).toBeUndefined();
  expect(await fleet.verdicts()).toEqual(ENFORCED);
});

it('a sync with access takes the token from the Secret', async () => {
  await fleet.join();
  expect((await fleet.world.sync([MAPS])).clusters).toMatchObject([{ enforcing: 1 }]);
  expect(JSON.stringify(fleet.prod.objects.get('ValidatingWebhookConfiguration postern'))).toContain(tokenOf());
  await expect(rotateToken(fleet.world.fleet(), 'prod', {})).rejects.toThrow('postern join prod --rotate');
});

it('a sender that a sync with access deploys needs no join to do without the bucket, and can go back to it', async () => {
  fleet.world.project.clusters.prod = { sender: true };
  await fleet.world.sync([MAPS]);
  await fleet.report();
  expect(JSON.stringify(fleet.prod.objects.get('Deployment postern/postern-facts'))).not.toContain('postern-store');
  fleet.declare({ credentials: [] });
  expect((await fleet.world.sync([MAPS])).clusters[0].actions).toContain(
    'store of the sender: the function to the bucket',
  );
  expect(await fleet.document()).not.toHaveProperty('keys');
});

it('a cluster that was removed from Git leaves status and doctor green', async () => {
  await enforce();
  fleet.world.project.clusters = {};
  fleet.world.tick(3_600);
  expect(await fleetStatus(fleet.ci(), true)).toMatchObject({ healthy: true, clusters: [{ removed: true }] });
  const { clusters } = await diagnose({ ...fleet.ci(), project: { ...fleet.world.project, url: 'http://127.0.0.1' } });
  expect(clusters[0].findings).toMatchObject([
    { result: 'skipped', message: expect.stringContaining('disconnect prod --force') },
  ]);
});

describe('a project without clusters', () => {
  it('loses the folder of its last one, and stays green', async () => {
    await enforce();
    fleet.world.project.clusters = {};
    await fleet.sync([MAPS]);
    await fleet.sync([MAPS]);
    expect(existsSync(join(fleet.out, 'prod'))).toBe(false);
  });

  it('is refused if it had several', async () => {
    fleet.world.project.clusters.dev = { kubernetes: '1.36' };
    await enforce();
    fleet.world.project.clusters = {};
    await expect(fleet.sync([MAPS])).rejects.toThrow('declares no cluster');
    expect(existsSync(join(fleet.out, 'prod'))).toBe(true);
  });
});

describe('an edit of the credentials', () => {
  beforeEach(async () => {
    await enforce();
    await fleet.join({ rotates: true });
    await fleet.sync([MAPS]);
    await fleet.deliver();
    await fleet.sync([MAPS]);
  });
  const plan = () => fleet.sync([MAPS], { isDryRun: true }, { signer: undefined });

  it.each([
    ['credentials', () => delete declared().credentials, '`credentials` is gone'],
    ['generation', () => delete declared().credentials[1].generation, 'needs `generation: 2`'],
  ])('that deletes `%s` is refused, and join repairs it', async (_, edit, reason) => {
    edit();
    for (const { failure } of [await plan(), await fleet.sync([MAPS])]) expect(failure).toContain(reason);
    await fleet.join();
    expect((await fleet.sync([MAPS])).failure).toBeUndefined();
    await fleet.apply();
    expect(await fleet.verdicts()).toEqual(ENFORCED);
  });

  it('that mistypes `generation` can be corrected', async () => {
    await fleet.join({ rotates: true });
    declared().credentials[1].generation = 33;
    await fleet.sync([MAPS]);
    declared().credentials[1].generation = 3;
    expect((await fleet.sync([MAPS])).failure).toBeUndefined();
    await fleet.apply();
    expect(await fleet.verdicts()).toEqual(ENFORCED);
  });

  it('that changes the key is in the plan', async () => {
    declared().credentials[1].key = (await readSigningKey(await createSigningKey())).publicKey;
    expect((await plan()).actions).toContainEqual(expect.stringContaining('replace the key of the sender'));
  });
});

describe('a rotation', () => {
  beforeEach(() => enforce());

  it('leaves no gap, and ends the first pair once the second is in use', async () => {
    const [first] = declared().credentials;
    const steps = [
      () => fleet.join({ rotates: true }),
      fleet.apply,
      () => fleet.report('previous-key.pem'),
      () => fleet.sync([MAPS]),
      fleet.apply,
    ];
    for (const step of steps) await step().then(async () => expect(await fleet.verdicts()).toEqual(ENFORCED));
    expect(await fleet.sync([MAPS])).toMatchObject({ waiting: expect.stringContaining('new token and key in use') });
    await fleet.report();
    expect((await fleet.sync([MAPS])).actions).toContain('end the old token');
    // The first pair is still in Git, and must not come back when the sender is silent.
    fleet.world.tick(600);
    await fleet.sync([MAPS]);
    expect(JSON.stringify(await fleet.document())).not.toMatch(new RegExp(`${first.token}|${first.key}`));
    expect([await fleet.verdicts(), await fleet.textOf('WAITING')]).toEqual([ENFORCED, undefined]);
    await expect(fleet.report('previous-key.pem')).rejects.toThrow();
  });

  it('keeps the old key while the sender signs with it, and does not accept it again later', async () => {
    await fleet.join({ rotates: true });
    const [first, second] = declared().credentials.map(({ key }) => key);
    const keysAfterSync = () => fleet.sync([MAPS]).then(async () => (await fleet.document()).keys);
    expect(await keysAfterSync()).toEqual([first, second]);
    await fleet.deliver();
    expect(await keysAfterSync()).toEqual([second]);
    fleet.world.lost.add('probes/prod.json.gz');
    expect(await keysAfterSync()).toEqual([second]);
  });

  it('does not accept an ended key again while the old token is still in use', async () => {
    await fleet.join({ rotates: true });
    await fleet.sync([MAPS]);
    await fleet.report();
    await fleet.sync([MAPS]);
    fleet.world.lost.add('probes/prod.json.gz');
    await fleet.sync([MAPS]);
    expect((await fleet.document()).keys).toEqual([declared().credentials[1].key]);
  });

  it('ends a key at once when Git no longer has it', async () => {
    await fleet.join({ rotates: true });
    declared().credentials.shift();
    await fleet.sync([MAPS]);
    expect([(await fleet.document()).keys, await fleet.verdicts()]).toEqual([
      [declared().credentials[0].key],
      ENFORCED,
    ]);
  });

  it('ends without a sender too, after two syncs with access', async () => {
    fleet.world.lost.add('probes/prod.json.gz');
    await fleet.join({ rotates: true });
    expect((await fleet.world.sync([MAPS])).clusters[0].waiting).toBeDefined();
    expect((await fleet.world.sync([MAPS])).clusters[0].waiting).toBeUndefined();
    expect([(await fleet.document()).keys.length, await fleet.verdicts()]).toEqual([1, ENFORCED]);
  });

  it.each([
    ['the sync', async () => undefined],
    ['a sync that stored the token and did not wait', () => fleet.sync([MAPS], {}, { sleep: async () => undefined })],
  ])('is accepted by an instance that read the store just before %s', async (_, earlierSync) => {
    const { world } = fleet;
    await fleet.join({ rotates: true });
    const busy = world.startFunction();
    world.app = busy;
    await fleet.verdicts();
    // Another instance answers the probes.
    world.app = world.startFunction();
    await earlierSync();
    await world.sync([MAPS]);
    world.app = busy;
    expect(await fleet.verdicts()).toEqual(ENFORCED);
  });

  it('is not begun twice', async () => {
    const { fields } = await fleet.join({ rotates: true });
    expect(await fleet.join({ rotates: true })).toMatchObject({ isStillRotating: true, objects: [], fields });
  });

  it('that was killed between its two Secrets is finished by the next', async () => {
    const [first] = declared().credentials;
    fleet.world.beforeWrite = (what) => what.endsWith('postern-token') && Promise.reject(new Error('killed'));
    await expect(fleet.join({ rotates: true })).rejects.toThrow('killed');
    fleet.world.beforeWrite = () => undefined;
    await fleet.join({ rotates: true });
    const previous = await readSigningKey(secretField(fleet.secret('postern-facts-key'), 'previous-key.pem'));
    expect([previous.publicKey, declared().credentials]).toMatchObject([first.key, [first, { generation: 2 }]]);
  });
});

describe('a cluster with derived credentials', () => {
  beforeEach(async () => {
    fleet.world.project.clusters.prod = { kubernetes: '1.36', sender: true, failClosedWithoutProof: true };
    await fleet.sync([MAPS]);
    await fleet.deliverSecrets();
    await fleet.apply();
  });

  it('moves over without a gap', async () => {
    expect((await fleet.join()).objects).toEqual([]);
    expect((await fleet.sync([MAPS])).actions).toContain('store of the sender: the bucket to the function');
    // The old Pod still runs, with the bucket.
    await fleet.report();
    await fleet.deliver();
    expect([await fleet.verdicts(), (await fleet.status()).state]).toEqual([ENFORCED, 'enforcing']);
    expect(await fleet.textOf('facts.yaml')).not.toContain('postern-store');
  });

  it('joins, and gets other changes, while the function does not answer', async () => {
    await fleet.report();
    await fleet.join();
    fleet.declare({ timeoutSeconds: 7 });
    const call = () => Promise.reject(new Error('connection refused'));
    expect((await fleet.sync([MAPS], {}, { call })).failure).toContain('the changes were delivered');
    expect(await fleet.textOf('webhooks.yaml')).toContain('timeoutSeconds: 7');
    expect(await fleet.document()).toHaveProperty('keys');
  });

  it('is refused under another name', async () => {
    await expect(fleet.join({}, 'dev')).rejects.toThrow('is connected as `prod`');
  });

  it('keeps the token that only its webhooks have', async () => {
    const token = tokenOf();
    fleet.prod.objects.delete('Secret flux-system/postern-token');
    await fleet.join();
    expect(tokenOf()).toBe(token);
  });
});

describe('a local copy', () => {
  it('gets the calls of the API server, and has the function as its store', async () => {
    await fleet.join({ wantsLocalCopy: true });
    await fleet.sync([MAPS]);
    await fleet.apply();
    const [{ clientConfig }] = fleet.prod.objects.get('ValidatingWebhookConfiguration postern').webhooks;
    expect(clientConfig).toMatchObject({
      service: { namespace: 'postern', name: 'postern' },
      caBundle: fleet.secret('postern-tls').data['tls.crt'],
    });
    const [{ env }] = fleet.prod.objects.get('Deployment postern/postern').spec.template.spec.containers;
    expect(env).toContainEqual({ name: 'POSTERN_STORE', value: fleet.world.project.url });
  });

  it('gets no new webhooks in an outage, because it could not learn of them', async () => {
    await fleet.join({ wantsLocalCopy: true });
    await fleet.sync([MAPS]);
    fleet.world.app = undefined;
    expect((await fleet.sync([MAPS, policy('secrets', 'true', { resources: ['secrets'] })])).failure).toContain(
      'no file was written',
    );
  });
});

describe('Flux', () => {
  const source = { remote: 'https://ci:secret@github.com/Org/fleet.git', branch: 'manifests', path: 'out/prod' };
  const resource = (kind, name, spec) => ({
    apiVersion: 'source.toolkit.fluxcd.io/v1',
    kind,
    metadata: { name, namespace: 'flux-system' },
    spec,
  });
  const specOf = (kind) => fleet.prod.objects.get(`${kind} flux-system/postern`).spec;
  beforeEach(() => fleet.prod.put(namespace('flux-system')));

  it('gets a source with the access that it has to the same repository', async () => {
    const access = { url: 'ssh://git@github.com/org/fleet', secretRef: { name: 'flux-system' } };
    const { list } = fleet.prod.client;
    fleet.prod.client.list = async (query) =>
      query.resource.startsWith('gitrepositories')
        ? [resource('GitRepository', 'flux-system', { ...access, ref: { branch: 'main' } })]
        : list(query);
    expect(await fleet.join({ source })).toMatchObject({
      flux: 'applied',
      anonymousUrl: undefined,
      tokenNamespace: 'flux-system',
    });
    expect([specOf('GitRepository'), specOf('Kustomization')]).toMatchObject([
      { ...access, ref: { branch: 'manifests' } },
      { path: './out/prod', prune: true },
    ]);
  });

  it.each([
    [{ prune: {}, deletionPolicy: {} }, 'Orphan'],
    [{ prune: {} }, undefined],
  ])('with the fields %j, its policy for when the Kustomization is deleted is %s', async (properties, expected) => {
    fleet.prod.put({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'kustomizations.kustomize.toolkit.fluxcd.io' },
      spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema: { properties: { spec: { properties } } } } }] },
    });
    await fleet.join({ source });
    expect(specOf('Kustomization').deletionPolicy).toBe(expected);
  });

  it('gets no password of the remote', async () => {
    expect((await fleet.join({ source })).anonymousUrl).toBe('ssh://git@github.com/Org/fleet');
    expect(specOf('GitRepository').url).toBe('https://github.com/Org/fleet');
  });

  it('keeps a Kustomization of the team', async () => {
    fleet.prod.put(resource('Kustomization', 'postern', { path: './mine' }));
    expect([(await fleet.join({ source })).flux, specOf('Kustomization')]).toEqual(['own', { path: './mine' }]);
  });
});
