import { expect, it } from 'vitest';
import { signStore } from '#fleet/operations';
import { toBytes } from '#runtime/bundle';
import { createWorld } from '../world.ts';

const OLD = 'clusters/old.json';

async function withUnsignedDocument() {
  const world = await createWorld();
  await world.bucket.putIfAbsent(OLD, toBytes('{"cluster":1}'));
  return world;
}

it('signs a document as it is, once, and leaves signed ones alone', async () => {
  const world = await withUnsignedDocument();
  await world.store.putIfAbsent('channels/stable.json', toBytes('{}'));

  expect(await signStore(world.fleet())).toEqual([OLD]);
  expect((await world.store.get(OLD)).bytes).toEqual(toBytes('{"cluster":1}'));
  expect(await signStore(world.fleet())).toEqual([]);
});

it('does not sign over a change that comes in between', async () => {
  const world = await withUnsignedDocument();
  world.beforeWrite = async () => world.bucket.putIfMatch(OLD, toBytes('{}'), (await world.bucket.get(OLD)).etag);

  await expect(signStore(world.fleet())).rejects.toThrow(`somebody else changed \`${OLD}\``);
});

it('a project without keys is told so', async () => {
  const world = await withUnsignedDocument();
  world.project.publicKeys = [];

  await expect(signStore(world.fleet())).rejects.toThrow('has no `publicKeys`');
});
