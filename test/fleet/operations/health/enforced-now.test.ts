/** What a cluster enforces now, as the console's pages are told. */
import { expect, it } from 'vitest';
import { parseSelectorText } from '#engine/kubernetes';
import { fleetStatus, policyMatrix, readClusters, suspendPolicy, syncFleet } from '#fleet/operations';
import { readRunningPolicies } from '#fleet/operations/health/enforced-now.ts';
import { suspendCluster } from '#fleet/operations/objects/suspend.ts';
import { build, exception, mutation, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const rowsOf = async (world) => (await policyMatrix(world.fleet(), await fleetStatus(world.fleet(), true))).clusters;
const actionsIn = ({ compiled }) =>
  [...compiled.validating, ...compiled.mutating].map(
    ({ name, bindings }) => `${name} ${bindings.map((one) => one.validationActions ?? 'mutates')}`,
  );

it('has only the exceptions that were promoted to the cluster', async () => {
  const world = await createWorld({ dev: {}, prod: { channel: 'late' } });
  await world.sync([policy('a')]);
  await world.sync([policy('a'), exception('e', { policies: ['a'], namespaces: ['shop'], expires: '2099-01-01' })]);

  const exceptionsIn = async (name) =>
    (await readRunningPolicies(world.fleet(), name)).compiled.activeExceptions?.length ?? 0;
  expect([await exceptionsIn('dev'), await exceptionsIn('prod')]).toEqual([1, 0]);
});

it('a suspended validation warns, a suspended mutation is skipped, and a suspended cluster runs neither', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([policy('a'), policy('b'), mutation('m')]);
  for (const name of ['a', 'm'])
    await suspendPolicy(world.fleet(), (await readClusters(world.store)).clusters, name, 60_000);
  expect(actionsIn(await readRunningPolicies(world.fleet(), 'prod'))).toEqual(['a Warn', 'b Deny', 'm ']);

  await suspendCluster(world.cluster('prod').client, 'prod', async () => undefined);
  const running = await readRunningPolicies(world.fleet(), 'prod');
  expect([actionsIn(running), running.description]).toEqual([
    ['a ', 'b ', 'm '],
    expect.stringContaining('admits everything'),
  ]);
  expect((await rowsOf(world))[0].cells.map(({ action }) => action)).toEqual(['suspended', 'suspended', 'suspended']);
});

it.each([
  ['a canary', { selector: parseSelectorText('env=dev') }, ['tried', 'first']],
  ['a shadow', { isShadow: true }, ['first', 'first']],
])('during %s, each cluster has the commit of its own bundle', async (_, trial, commits) => {
  const world = await createWorld({ dev: { labels: { env: 'dev' } }, prod: {} });
  const syncFrom = async (commit, manifests, more) =>
    syncFleet(world.fleet({ origin: async () => ({ commit }) }), { ...(await build(manifests)), ...more });
  await syncFrom('first', [policy('a')]);
  await syncFrom('tried', [policy('a'), policy('b')], trial);

  expect((await rowsOf(world)).map(({ commit }) => commit)).toEqual(commits);
});
