/** `rollback` and `suspend --policy` say that patches stay, and print the command that lists their workloads. */
import { expect, it } from 'vitest';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { exception, mutation, policy } from '../../../support/fixtures/manifests.ts';
import { podOf, recordingProject } from '../recording-project.ts';

const [GOOD, BAD] = ["'good'", "'bad'"].map((value) => mutation('mirror', value, { resources: ['pods'] }));
const CANARY = { candidate: { clusters: ['dev'] } };
const EXEMPT = exception('exempt', { mutations: ['mirror'], namespaces: ['other'], expires: '2099-01-01' });
const hintsIn = (text) =>
  [...text.matchAll(/^objects keep the patches .*`postern (report [^`]+)`/gm)].map(([, line]) => line);

it.each([
  ['a changed mutation', [[[GOOD]], [[BAD]]], 1],
  ['a new mutation', [[[policy('a')]], [[policy('a'), BAD]]], 1],
  ['a canary', [[[GOOD]], [[BAD], CANARY]], 1],
  ['a version that first ran as a canary', [[[GOOD]], [[BAD], CANARY], [[BAD]]], 1],
  ['the deletion of an exception', [[[GOOD]], [[BAD, EXEMPT]], [[BAD], { allowAnyLoss: true }]], 1],
  ['a shadow', [[[GOOD]], [[BAD], { candidate: { shadow: true } }]], undefined],
  ['only a validation', [[[GOOD]], [[GOOD, policy('a')]]], undefined],
])('a rollback of %s', async (_, publications, first) => {
  const world = await createWorld({ dev: {}, prod: {} });
  await world.sync(publications[0][0]);
  const times = [undefined];
  for (const [manifests, more] of publications.slice(1)) {
    world.tick(60);
    times.push(new Date(world.now()).toISOString().slice(0, 19));
    await world.publish(manifests, more);
  }

  world.project.policies = [];
  const io = testIo();
  const args = { given: () => false, text: () => undefined };
  await runMove(world.fleet(), { kind: 'rollback', channel: 'stable' }, args, io, {});
  expect(hintsIn(io.output())).toEqual(
    first ? [expect.stringContaining(`report --policy mirror --since ${times[first]}`)] : [],
  );
});

it('the command that a suspension prints lists the workloads of that version, and a validation gets none', async () => {
  const { run, send, publish, tick } = await recordingProject([GOOD]);
  const create = (name) => send(podOf('ReplicaSet', `${name}-5d8f7c9b6d`), { phase: 'mutate' });
  await create('early');
  tick(60);
  await publish([BAD]);
  await create('web');
  tick(60);
  await publish([BAD, policy('strict'), EXEMPT]);

  const [hint] = hintsIn((await run('suspend', 'prod', '--policy', 'mirror', '--for', '1h')).out);
  expect((await run(...hint.split(' '))).out.match(/Deployment\/\w+/g)).toEqual(['Deployment/web']);
  expect(hintsIn((await run('suspend', 'prod', '--policy', 'strict', '--for', '1h')).out)).toEqual([]);
});
