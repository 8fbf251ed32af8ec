/** A sync stops before it enforces a policy that always fails. */
import { expect, it } from 'vitest';
import { findCertainFailures } from '#compiler/compile/warnings/certain-failures.ts';
import { makeMove } from '#fleet/operations';
import { build, compile, mutation, NOT_BAD, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const CUSTOM = withParam({ name: 'usual', namespace: 'default' }, 'Allowance');
const FAILING = policy('limit', NOT_BAD, CUSTOM);
const { spec: WITH_KIND } = withParam({});
const WARNS = { validationActions: ['Warn'] };
const when = (expression) => ({ matchConditions: [{ name: 'when', expression }] });
const applying = (expression) =>
  mutation('p', '', {
    resources: ['pods'],
    spec: { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }] },
  });
const forPods = (expression, rule) => {
  const { spec, binding } = withParam({ name: 'a', namespace: 'b' });
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['pods'], ...rule }];
  return policy('p', expression, { binding, spec: { ...spec, matchConstraints: { resourceRules } } });
};
const ATOMIC = "Object{spec: Object.spec{nodeSelector: {'a': 'b'}}}";

it.each([
  ['paramKind `Allowance` is unknown', policy('p', NOT_BAD, { ...CUSTOM, binding: { ...CUSTOM.binding, ...WARNS } })],
  ['a Node has no namespace', policy('p', NOT_BAD, withParam({ name: 'a', namespace: 'b' }, 'Node'))],
  ['`params` is null', policy('p', "params.data.a == 'b'", { spec: WITH_KIND })],
  [
    'no ConfigMap has `object.spec`',
    policy('p', 'variables.size > 1', { spec: { variables: [{ name: 'size', expression: 'object.spec.size' }] } }),
  ],
  ['(int, string)', forPods('object.spec.priority <= params.data.max')],
  ['(int, string)', forPods("size(object.spec.any) < params.data['max']", { apiGroups: ['example.com'] })],
  ['is an atomic map', applying(ATOMIC)],
])('finds: %s', (message, manifests) => {
  expect([...findCertainFailures(compile(manifests)).values()]).toMatchObject([
    { message: expect.stringContaining(message) },
  ]);
});

it.each([
  ['has no binding', [FAILING[0]]],
  ['ignores failures', policy('p', NOT_BAD, { ...CUSTOM, spec: { ...CUSTOM.spec, failurePolicy: 'Ignore' } })],
  ['only warns of an error', policy('p', 'object.size > 1', { binding: WARNS })],
  ['can pass without its param', policy('p', "params == null || params.data.a == 'b'", { spec: WITH_KIND })],
  [
    'is skipped without its param',
    policy('p', "params.data.a == 'b'", { spec: { ...WITH_KIND, ...when('params != null') } }),
  ],
  ['reads a key of a map', policy('p', "object.data.size == 'a'")],
  ['waits for a new field', policy('p', 'object.size > 1', { spec: when('has(object.size)') })],
  ['reads a field in one branch', policy('p', 'has(object.size) ? object.size > 1 : true')],
  ['also matches a kind with the field', policy('p', 'object.spec.priority > 1', { resources: ['pods', 'secrets'] })],
  ['compares a number and a text for equality', forPods("object.spec.priority != '0'")],
  ['has a type error that can be absorbed', forPods("!has(object.spec.priority) || object.spec.priority < '1'")],
  ['has a type error in a loop', forPods('object.spec.volumes.all(v, v.name > 1)')],
  ['matches all subresources', forPods("object.container != 'a'", { resources: ['pods/*'] })],
  ['matches all groups', forPods("object.spec.priority < 'a'", { apiGroups: ['*'] })],
  ['also matches an unknown group', forPods('object.size > 1', { apiGroups: ['', 'example.com'] })],
  ['also matches all resources', forPods("object.type != 'a'", { resources: ['pods/status', '*'] })],
  ['is switched off', policy('p', 'object.size > 1', { spec: when('false') })],
  ['patches only some objects', applying(`has(object.spec.hostname) ? ${ATOMIC} : Object{}`)],
])('spares a policy that %s', (_, manifests) => {
  expect(findCertainFailures(compile(manifests)).size).toBe(0);
});

it('a plan and a sync stop with the fix, also after a shadow', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([policy('maps')]);
  await world.sync([policy('maps'), FAILING], { isShadow: true });

  for (const isDryRun of [true, false])
    await expect(world.sync([policy('maps'), FAILING], { isDryRun })).rejects.toThrow(
      /limit would refuse every request.*kubectl get crd/,
    );
  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
});

it('names all such policies at once', async () => {
  const world = await createWorld({ prod: {} });

  await expect(world.sync([FAILING, policy('maps', NOT_BAD, CUSTOM)])).rejects.toThrow(/limit would.*\n.* maps would/);
});

it('a project that has published one can still sync, but not add another', async () => {
  const world = await createWorld({ prod: {} });
  await makeMove(
    world.fleet(),
    { kind: 'publish', channel: 'stable', allowFailing: true, ...(await build([FAILING])) },
    { warn: () => {} },
  );

  expect((await world.sync([FAILING, policy('maps')])).moves[0].channel.revision).toBe(2);
  await expect(world.sync([FAILING, policy('maps', NOT_BAD, CUSTOM)])).rejects.toThrow('maps would refuse');
});

it('a promotion of a shadow stops too, unless that is overruled, and a rollback never does', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([policy('maps')]);
  await world.sync([policy('maps'), FAILING], { isShadow: true });

  await expect(world.move({ kind: 'promote', from: 'stable', allowFailing: false })).rejects.toThrow('--allow-failing');
  const { channel } = await world.move({ kind: 'promote', from: 'stable', allowFailing: true });

  await world.sync([policy('maps')]);
  expect((await world.move({ kind: 'rollback' })).channel.digest).toBe(channel.digest);
});

it('a binding stops a sync only once it selects a cluster', async () => {
  const world = await createWorld({ prod: { labels: { env: 'prod' } } });
  const selecting = (clusters) => [policy('maps'), policy('limit', NOT_BAD, { ...CUSTOM, clusters })];
  await world.sync(selecting('env=later'));

  await expect(world.sync(selecting('env=prod'))).rejects.toThrow('limit would refuse');
  expect((await world.sync(selecting('env=prod'), { allowFailing: true })).moves[0].channel.revision).toBe(2);
});
