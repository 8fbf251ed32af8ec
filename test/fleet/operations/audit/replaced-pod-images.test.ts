/** A template has an image that another webhook replaces in each Pod. */
import { expect, it } from 'vitest';
import { fleetImpact, syncFleet } from '#fleet/operations';
import { createAuditor } from '#sender';
import { deployment, noLatest, ownedBy, replica } from '../../../authoring/check/stored.ts';
import { add, build, namespace, patching, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const POD = replica('shop', 'web', 'a');
const podOf = (kind) => ({
  ...POD,
  metadata: { name: 'web-0', namespace: 'shop', ...ownedBy('apps/v1', kind, 'web') },
});
const ROLLED_OUT = { observedGeneration: 2, updatedReplicas: 1 };

function workload(status = ROLLED_OUT, kind = 'Deployment', podFields = {}) {
  const { metadata, spec, ...type } = deployment('shop', 'web', 'placeholder:latest');
  Object.assign(spec.template.spec, podFields);
  return { ...type, kind, metadata: { ...metadata, generation: 2 }, spec, status };
}

async function clusterWith(objects, manifests) {
  const world = await createWorld({ prod: { sender: true } });
  world.cluster('prod').put(namespace('shop'), ...objects);
  await world.sync(manifests);
  return world;
}

it.each([
  ['a Deployment whose Pod passes', [POD, workload()], []],
  ['a StatefulSet', [podOf('StatefulSet'), workload(ROLLED_OUT, 'StatefulSet')], []],
  [
    'a DaemonSet',
    [podOf('DaemonSet'), workload({ observedGeneration: 2, updatedNumberScheduled: 1 }, 'DaemonSet')],
    [],
  ],
  ['only the Pod of another workload', [replica('shop', 'db', 'a'), workload()], ['denied']],
  ['only a Pod that has ended', [{ ...POD, status: { phase: 'Failed' } }, workload()], ['denied']],
  ['a second Pod that fails', [POD, replica('shop', 'web', 'b', 'app:latest'), workload()], ['denied']],
  ['a rollout that is blocked', [POD, workload({ observedGeneration: 2 })], ['denied']],
  [
    'a template that its controller has not seen',
    [POD, workload({ ...ROLLED_OUT, observedGeneration: 1 })],
    ['denied'],
  ],
  ['an edited workload without a status', [POD, workload({})], ['denied']],
  ['a template that names a node', [POD, workload(ROLLED_OUT, 'Deployment', { nodeName: 'a' })], ['denied']],
])('the audit of %s', async (_, objects, results) => {
  const world = await clusterWith(objects, [noLatest()]);
  const { findings } = await createAuditor(world.fleet(), 'prod')();
  expect(findings.map(({ result }) => result)).toEqual(results);
});

async function effectsOf(world, manifests) {
  const fleet = world.fleet();
  const { transitions } = await syncFleet(fleet, { ...(await build(manifests)), allowAnyLoss: true, isDryRun: true });
  const [{ source, changes }] = await fleetImpact(fleet, transitions);

  expect(source).toBe('cluster');
  return changes.map(({ effect }) => effect);
}

const setImage = (name, image, spec) =>
  patching(name, add('/spec/containers/0/image', `'${image}'`), { resources: ['pods'], spec });

it('the impact believes the Pod too, but not if the change takes away the patch that made it pass', async () => {
  expect(await effectsOf(await clusterWith([POD, workload()], [policy('other')]), [noLatest()])).toEqual([]);
  expect(
    await effectsOf(await clusterWith([POD, workload()], [noLatest(), setImage('pin', 'app:1')]), [noLatest()]),
  ).toEqual(['denies']);
});

it('the audit and the impact patch in the order of the cluster', async () => {
  const manifests = [noLatest(), setImage('a', 'app:latest', { failurePolicy: 'Ignore' }), setImage('b', 'app:1')];
  const world = await clusterWith([workload()], manifests);
  world.project.mutateFirst = false;
  await world.sync(manifests);
  expect((await createAuditor(world.fleet(), 'prod')()).findings).toMatchObject([{ result: 'denied' }]);

  world.project.mutateFirst = true;
  expect(await effectsOf(world, manifests)).toEqual(['admits']);
});
