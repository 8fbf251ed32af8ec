/** postern changes only what it made, and only in the cluster that is meant. */
import { beforeEach, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { changeCluster, diagnose, disconnectCluster, readCluster, uninstallCluster } from '#fleet/operations';
import { findOriginals } from '#fleet/operations/objects/originals.ts';
import { presentPins } from '#fleet/operations/rollout/pins.ts';
import { readChannel } from '#runtime/bundle';
import { mutation, NATIVE, NOT_BAD, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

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

it('uninstall deletes the token that a failed sync has left', async () => {
  const leftovers = () => [...prod.objects.keys()].filter((key) => key.includes('postern-facts'));
  await sync([MAPS]);
  prod.beforeWrite = (write) => {
    if (write.startsWith('apply FlowSchema')) throw new ClusterError('other', 'the connection was lost');
  };
  expect((await sync([MAPS, WITH_FACTS])).failure).toContain('the connection was lost');
  expect(leftovers()).toContain('Secret postern/postern-facts');

  await uninstallCluster(world.fleet(), 'prod');
  expect(leftovers()).toEqual([]);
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
  ['the same name', MAPS, MAPS, 'ValidatingAdmissionPolicy maps'],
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

const maps = (more) => policy('maps', NOT_BAD, more);
const ruleFor = (fields) => ({
  apiGroups: [''],
  apiVersions: ['v1'],
  operations: ['CREATE'],
  resources: ['configmaps'],
  ...fields,
});
const matching = (fields, more) => ({ spec: { matchConstraints: { resourceRules: [ruleFor(fields)], ...more } } });
const inBinding = (matchResources) => ({ binding: { matchResources } });
const withVariable = (expression) =>
  policy('maps', 'variables.ok', { spec: { variables: [{ name: 'ok', expression }] } });
const limits = (bad) => object('ConfigMap', 'limits', 'shop', { data: { bad } });
const limited = (name = 'limits') => maps(withParam({ name, namespace: 'shop' }));
const annotated = (annotations) => object('ConfigMap', 'limits', 'shop', { annotations });
const BY_ANNOTATION = policy(
  'maps',
  "object.metadata.name != params.metadata.annotations['bad']",
  withParam({ name: 'limits', namespace: 'shop' }),
);
const selecting = (selector) => maps(withParam({ selector, namespace: 'shop' }));
const having = (...keys) => selecting({ matchExpressions: keys.map((key) => ({ key, operator: 'Exists' })) });
const IN_SHOP = inBinding({ namespaceSelector: { matchLabels: { team: 'shop' } } });
const IF_NAMED = { spec: { matchConditions: [{ name: 'named', expression: 'has(object.metadata.name)' }] } };
const TWO_KINDS = { resources: ['configmaps', 'services'] };
const SECOND_BINDING = { ...MAPS[1], metadata: { name: 'everywhere' } };

async function adviceOn(native, own) {
  prod.put(...native);
  const { diagnostics, failure } = await sync(own);
  expect(failure).toBeUndefined();
  return diagnostics.flatMap(({ code, message }) => (code === 'native-twin' ? message : []));
}

it.each([
  ['a resource', maps(TWO_KINDS), MAPS, 'only the native one matches CREATE services'],
  ['an operation', maps(matching({ operations: ['CREATE', 'DELETE'] })), MAPS, 'matches DELETE configmaps'],
  ['a name', MAPS, maps(matching({ resourceNames: ['bad'] })), 'matches CREATE configmaps'],
  ['a validation', policy('maps', 'true'), MAPS, "lacks the native one's validations[0]"],
  ['a mutation', mutation('maps'), mutation('maps', "'y'"), "lacks the native one's mutations[0]"],
  ['a variable', withVariable('false'), withVariable('true'), "lacks the native one's variables[0]"],
  ['a condition', MAPS, maps(IF_NAMED), 'the match condition `named`'],
  [
    'an exclusion',
    MAPS,
    maps(matching({}, { excludeResourceRules: [ruleFor({ resourceNames: ['a'] })] })),
    'an exclusion',
  ],
  ['the failure policy', MAPS, maps({ spec: { failurePolicy: 'Ignore' } }), '`failurePolicy: Ignore`'],
  [
    'the action for a missing param',
    [...limited(), limits('a')],
    [...maps(withParam({ name: 'limits', namespace: 'shop', parameterNotFoundAction: 'Allow' })), limits('a')],
    '`parameterNotFoundAction: Allow`',
  ],
  ['a selector', MAPS, maps(IN_SHOP), '`team` in its `namespaceSelector`'],
  ['a second binding', [...maps(IN_SHOP), SECOND_BINDING], maps(IN_SHOP), 'the native binding everywhere'],
  [
    'the rules of a binding',
    maps(TWO_KINDS),
    maps({ ...TWO_KINDS, ...inBinding({ resourceRules: [ruleFor()] }) }),
    'only the native binding maps matches CREATE services',
  ],
  ['the name of a param', limited('others'), [...limited(), limits('a')], 'other params'],
  ['the selector of its params', having('a', 'b'), having('a', 'c'), 'other params'],
  ['the content of a param', [...limited(), limits('b')], [...limited(), limits('a')], 'the ConfigMap limits as it is'],
  [
    "a param's annotation that it reads",
    [...BY_ANNOTATION, annotated({ bad: 'b' })],
    [...BY_ANNOTATION, annotated({ bad: 'a' })],
    'the ConfigMap limits as it is',
  ],
])('the original must stay if its copy differs in %s', async (_, native, own, gap) => {
  const [advice, ...others] = await adviceOn(native, own);

  expect([advice, others]).toEqual([expect.stringMatching(/^keep the native \w+ maps: /), []]);
  expect(advice).toContain(gap);
});

it.each([
  ['more resources', MAPS, maps(TWO_KINDS)],
  ['no condition', maps(IF_NAMED), MAPS],
  ['no selector', maps(IN_SHOP), MAPS],
  ['the same selector', maps(IN_SHOP), maps(IN_SHOP)],
  ['an equal param', [...limited(), limits('a')], [...limited(), limits('a')]],
  [
    'a param without an annotation that it does not read',
    [...BY_ANNOTATION, annotated({ bad: 'a', 'meta.helm.sh/release-name': 'limits' })],
    [...BY_ANNOTATION, annotated({ bad: 'a' })],
  ],
  ["a param's requirements in another order", having('a', 'b'), having('b', 'a')],
  [
    "a param's labels in another order",
    selecting({ matchLabels: { b: 'x', a: 'x' } }),
    selecting({ matchLabels: { a: 'x', b: 'x' } }),
  ],
  ["the cluster's param", [...limited(), limits('a')], limited()],
  [
    "the cluster's param, beside another policy's in the files",
    [...limited(), limits('a')],
    [
      ...limited(),
      ...policy('others', 'params != null', withParam({ name: 'others', namespace: 'shop' })),
      object('ConfigMap', 'others', 'shop', { data: { bad: 'b' } }),
    ],
  ],
  ['another name, beside one with the same expression', policy('older'), [...policy('a', NOT_BAD, IN_SHOP), ...MAPS]],
])('the original can go if its copy has %s', async (_, native, own) => {
  expect(await adviceOn(native, own)).toEqual([expect.stringContaining('delete validatingadmissionpolicy')]);
});

it('a native policy that only shares an expression is not mentioned', async () => {
  expect(await adviceOn(policy('services', NOT_BAD, { resources: ['services'] }), MAPS)).toEqual([]);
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
  world.project.clusters.prod = { prefilter, failClosed: false };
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

it('the report of a sender of 0.8.0 is not enough to advise a deletion', async () => {
  await sync([MAPS]);
  const { archive } = world.fleet();
  const [served] = await presentPins(
    archive,
    (await readChannel(world.store, 'stable')).channel,
    'prod',
    await readCluster(world.store, 'prod'),
  );
  const reported = { validating: [{ name: 'maps', hasWildcard: false }] };

  expect(await findOriginals({ context: 'prod', reported }, archive, served)).toEqual({
    found: [],
    needed: [],
    unchecked: [expect.stringContaining('needs a sender of this release')],
  });
});
