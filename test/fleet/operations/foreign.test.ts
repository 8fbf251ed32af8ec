/** postern changes only what it made, and only in the cluster that is meant. */
import { beforeEach, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { changeCluster, diagnose, disconnectCluster, readCluster, uninstallCluster } from '#fleet/operations';
import { mutation, NATIVE, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { createWorld } from './world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  prod = world.cluster('prod');
});

const MAPS = policy('maps');
const WITH_FACTS = policy('frozen', 'namespaceObject != null');
const sync = async (manifests, more) => (await world.sync(manifests, more)).clusters[0];
const foreign = (apiVersion, kind, name, namespace, more = {}) => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  ...more,
});
const gate = (kind, name) =>
  foreign('admissionregistration.k8s.io/v1', `${kind}WebhookConfiguration`, name, undefined, {
    webhooks: [
      {
        name: 'gate.example.com',
        clientConfig: { url: 'https://gate.example.com/check' },
        rules: [{ apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['gates'] }],
      },
    ],
  });
const ROLE = foreign('rbac.authorization.k8s.io/v1', 'ClusterRole', 'postern-facts', undefined, { rules: [] });
/** Puts an object into the cluster, and returns whether it is still that very one. */
const plant = (object) => {
  prod.put(object);
  const [key, stored] = [...prod.objects].findLast(
    ([, one]) => one.kind === object.kind && one.metadata.name === object.metadata.name,
  );
  return () => prod.objects.get(key) === stored;
};

it.each([
  gate('Validating', 'postern'),
  gate('Validating', 'postern-preflight'),
  ROLE,
  foreign('v1', 'ServiceAccount', 'postern-facts', 'postern'),
  foreign('v1', 'Secret', 'postern-facts', 'postern'),
])('sync does not replace a foreign $kind $metadata.name', async (object) => {
  const isIntact = plant(object);
  expect((await sync([WITH_FACTS])).failure).toContain('postern did not make it');
  expect(isIntact()).toBe(true);
});

it('connect does not replace a foreign role either', async () => {
  const isIntact = plant(ROLE);
  await world.publish([WITH_FACTS]);
  await expect(world.connect('prod')).rejects.toThrow('postern did not make it');
  expect(isIntact()).toBe(true);
});

it.each([
  ['sync', () => sync([MAPS], { forgets: true }).then(() => sync([MAPS], { forgets: true }))],
  ['uninstall', () => uninstallCluster(world.fleet(), 'prod')],
])('%s does not delete a foreign object that has taken the name of its own', async (_, run) => {
  await sync([WITH_FACTS]);
  const kept = [plant(gate('Mutating', 'postern')), plant(ROLE)];
  // Without a source of facts, nothing is to be written under these names.
  world.project.clusters.prod.facts = 'snapshot';
  await run();
  expect([...kept.map((isIntact) => isIntact()), prod.objects.has('ServiceAccount postern/postern-facts')]).toEqual([
    true,
    true,
    false,
  ]);
});

const LEAVING = [
  ['disconnect', (context) => disconnectCluster(world.fleet(), 'prod', context, false)],
  ['uninstall', (context) => uninstallCluster(world.fleet(), 'prod', context)],
];

it.each(LEAVING)('%s refuses a context that points to another cluster', async (_, leave) => {
  await sync([MAPS]);
  await expect(leave('laptop')).rejects.toThrow('another cluster than before');
  world.tick();
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
});

it.each(LEAVING)('%s of a cluster without a known uid needs its webhooks as a sign', async (_, leave) => {
  await sync([MAPS]);
  const cluster = await readCluster(world.store, 'prod');
  await changeCluster(world.store, 'prod', cluster, { ...cluster, connection: {} });
  await expect(leave('laptop')).rejects.toThrow('nothing shows');
  expect(await disconnectCluster(world.fleet(), 'prod', undefined, false)).toMatchObject({ isDone: false });
  prod.objects.delete('ValidatingWebhookConfiguration postern');
  await leave();
  expect(await readCluster(world.store, 'prod')).toBeUndefined();
});

it.each([
  ['the same name', policy('maps', 'true'), MAPS, 'ValidatingAdmissionPolicy maps'],
  ['the same expressions', policy('older'), MAPS, 'ValidatingAdmissionPolicy older'],
  ['a mutation', mutation('mark'), mutation('mark'), 'MutatingAdmissionPolicy mark'],
  ['one that only warns', policy('maps', NOT_BAD, { binding: { validationActions: ['Warn'] } }), MAPS, undefined],
  ['another policy', policy('older', 'true'), MAPS, undefined],
  ["postern's own copy", [], policy('maps', NOT_BAD, NATIVE), undefined],
])('sync and doctor name a native policy that overrules one of postern: %s', async (_, native, own, named) => {
  prod.put(...native);
  await sync([own]);
  const { diagnostics, failure } = await sync([own]);
  const { findings } = (await diagnose(world.fleet(), 'prod')).clusters[0];
  const said = [...diagnostics, ...findings].flatMap(
    ({ message }) => /^the native (\w+ \w+), /.exec(message)?.[1] ?? [],
  );
  expect([failure, said]).toEqual([undefined, named ? [named, named] : []]);
});

it('the command that deletes an original names the context', async () => {
  prod.put(...policy('maps'));
  const { diagnostics } = await sync([MAPS]);
  const { findings } = (await diagnose(world.fleet(), 'prod')).clusters[0];
  const commands = [...diagnostics, ...findings].flatMap(({ message }) => /`kubectl .*?`/.exec(message) ?? []);
  expect(commands).toEqual(Array(2).fill('`kubectl --context prod delete validatingadmissionpolicy maps`'));
});

const IN_SYSTEM = {
  matchResources: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } },
};
it.each([
  ['only warns', { binding: { validationActions: ['Warn'] } }, 'has no binding that denies here'],
  ['is for an excluded namespace', { binding: IN_SYSTEM }, 'matches no request outside of the excluded namespaces'],
])('the original must stay while its copy %s', async (_, more, reason) => {
  prod.put(...policy('maps'));
  const { diagnostics } = await sync([policy('maps', NOT_BAD, more)]);
  const { findings } = (await diagnose(world.fleet(), 'prod')).clusters[0];
  const message = expect.stringMatching(`^keep the native ValidatingAdmissionPolicy maps: .*${reason}`);
  expect(diagnostics.filter(({ code }) => code === 'native-twin')).toMatchObject([{ message }]);
  expect(findings.filter(({ check }) => check === 'native policy')).toMatchObject([{ result: 'ok', message }]);
});

it.each([
  [false, /nothing enforces it in kube-system, kube-node-lease, or while the function is down/],
  [true, /nothing enforces it in kube-system, kube-node-lease$/],
])('with prefilter %s, the advice to delete an original says what that leaves open', async (prefilter, gaps) => {
  world.project.prefilter = prefilter;
  prod.put(...policy('maps'));
  const { diagnostics } = await sync([MAPS]);
  expect(diagnostics.find(({ code }) => code === 'native-twin').message).toMatch(gaps);
});

it.each([
  [
    'forbidden',
    'skipped',
    /^not checked .* right to list validatingadmissionpolicies and validatingadmissionpolicybindings$/,
  ],
  ['other', 'failed', /^not checked .*: the cause$/],
  ['not-served', undefined, undefined],
] as const)('when listing native policies fails as %s, the result of doctor is %s', async (code, result, message) => {
  await sync([MAPS]);
  const fleet = world.fleet();
  const cluster = (context) => {
    const client = fleet.cluster(context);
    const list = (query) =>
      query.resource.includes('admissionpolicies')
        ? Promise.reject(new ClusterError(code, 'the cause'))
        : client.list(query);
    return { ...client, list };
  };
  const { findings } = (await diagnose({ ...fleet, cluster }, 'prod')).clusters[0];
  expect(findings.filter((finding) => finding.check === 'native policy')).toEqual(
    result ? [{ check: 'native policy', result, message: expect.stringMatching(message) }] : [],
  );
});
