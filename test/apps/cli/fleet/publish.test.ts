/** What `publish` says about the store and about the clusters of `connect`. */
import { expect, it } from 'vitest';
import { buildBundle } from '#apps/cli/fleet/build-bundle.ts';
import { makeMove, syncFleet } from '#fleet/operations';
import { bundleKey, toBytes } from '#runtime/bundle';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { build, exception, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';

it.each([
  ['is damaged', true, [expect.stringMatching(/^the bundle sha256-\w+ was damaged in the store, and is replaced$/)]],
  ['is whole', false, []],
])('a publish of the same policies says what it did if their bundle %s', async (_, isDamaged, expected) => {
  const world = await createWorld();
  const { bundle } = await build([policy('maps')]);
  await world.move({ kind: 'publish', bundle });
  const key = bundleKey(bundle.digest);
  if (isDamaged) await world.bucket.putIfMatch(key, toBytes('garbage'), (await world.bucket.get(key)).etag);

  const notes = [];
  await makeMove(world.fleet({ notify: (text) => notes.push(text) }), { kind: 'publish', channel: 'stable', bundle });
  expect(notes).toEqual(expected);
});

it.each([
  ['env!=prod', false],
  ['env=dev', true],
])('beside a cluster of `connect` without labels, `%s` selects no cluster: %s', async (clusters, warns) => {
  const world = await createWorld({ prod: { labels: { env: 'prod' } } });
  await world.publish([policy('maps')]);
  await world.connect('staging');
  const io = testIo(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policy('maps', NOT_BAD, { clusters }) }));

  const args = { paths: ['-'], texts: () => [], text: () => undefined };
  expect(await buildBundle(world.fleet(), args, io.out, io)).toBeDefined();
  expect(io.errors().includes('selects no cluster')).toBe(warns);
});

const agent = (more) =>
  exception('agent', {
    policies: ['maps'],
    namespaces: undefined,
    objects: [{ kind: 'ConfigMap', name: 'a' }],
    expires: '2099-01-01',
    ...more,
  });

it.each([
  ['is new', [], agent(), {}, true],
  ['has no limit at all', [], agent({ objects: undefined }), {}, true],
  ['gets a later date', [agent()], agent({ expires: '2099-02-01' }), {}, true],
  ['is new, with --allow-any-loss', [], agent(), { allowAnyLoss: true }, false],
  ['is new, and says all on purpose', [], agent({ namespaces: ['*'] }), {}, false],
  ['is published already', [agent()], agent(), {}, false],
  ['is in the first revision of a channel', undefined, agent(), {}, false],
])('whether a sync stops for an exception in every namespace that %s', async (_, earlier, written, flags, stops) => {
  const world = await createWorld({ prod: {} });
  if (earlier) await world.publish([policy('maps'), ...earlier]);
  const io = testIo(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...policy('maps'), written] }));
  const built = await buildBundle(world.fleet(), { paths: ['-'], texts: () => [], text: () => undefined }, io.out, io);

  const outcome = await syncFleet(world.fleet(), { ...built, ...flags }).catch(({ message }) => message);

  expect(/agent would hold in every namespace/.test(outcome)).toBe(stops);
  expect(io.errors().includes('holds in every namespace')).toBe(!written.spec.namespaces);
});
