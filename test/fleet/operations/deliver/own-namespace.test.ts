/** A direct sync creates the namespace `postern`, whose requests an outage admits. */
import { expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { namespace, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const KEY = 'Namespace postern';

it('a sync creates it, but a dry run does not', async () => {
  const world = await createWorld({ prod: {} });
  const existsAfter = async (flags) => {
    await world.sync([MAPS], flags);
    return world.cluster('prod').objects.has(KEY);
  };

  expect([await existsAfter({ isDryRun: true }), await existsAfter(), await existsAfter()]).toEqual([
    false,
    true,
    true,
  ]);
});

it('one that exists stays as it is', async () => {
  const world = await createWorld({ prod: {} });
  const { objects, put } = world.cluster('prod');
  put(namespace('postern', { team: 'platform' }));
  const before = objects.get(KEY);

  await world.sync([MAPS]);

  expect(objects.get(KEY)).toBe(before);
});

it.each([
  ['forbidden', /create it yourself, or apply .*--roles sync/],
  ['denied', /^create it yourself$/],
])('if the write is %s, the sync only warns', async (code, help) => {
  const world = await createWorld({ prod: {} });
  world.cluster('prod').beforeWrite = (what) => {
    if (what === `apply ${KEY}`) throw new ClusterError(code, 'no');
  };

  const [{ enforcing, failure, diagnostics }] = (await world.sync([MAPS])).clusters;

  expect([enforcing, failure]).toEqual([1, undefined]);
  expect(diagnostics).toMatchObject([{ code: 'own-namespace', help: expect.stringMatching(help) }]);
});
