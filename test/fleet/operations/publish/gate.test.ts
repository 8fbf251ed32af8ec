import { beforeEach, describe, expect, it } from 'vitest';
import { makeMove } from '#fleet/operations';
import { checkAfterWrite, checkKey, throughGate } from '#fleet/operations/publish/gate.ts';
import { HEAD_KEY, toBytes } from '#runtime/bundle';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';
import { answeringFormats, readingOtherStore, withNewKey } from './machines.ts';

const STABLE = 'channels/stable.json';
const DOWN = new Error('connection refused');

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld();
  await world.publish([policy('maps')]);
});

describe('a write with a new key', () => {
  it.each([
    { function: 'is down', answer: () => DOWN, warnings: [/is new.*connection refused.*POSTERN_PUBLIC_KEYS/] },
    { function: 'lists no keys', answer: () => ({ documents: 11 }), warnings: [/is new.*no keys/] },
    { function: 'trusts both keys', answer: (keys) => ({ documents: 11, keys }), warnings: [] },
  ])('goes on if the function $function', async ({ answer, warnings }) => {
    const machine = await withNewKey(world);
    const fleet = world.fleet({ ...machine, ...answeringFormats(world, answer(machine.project.publicKeys)) });

    expect(await checkKey(fleet, 'publish', [STABLE])).toEqual(warnings.map((text) => expect.stringMatching(text)));
  });

  it('stops if only one of its documents has the old signature', async () => {
    const fleet = world.fleet(await withNewKey(world));

    await expect(checkKey(fleet, 'publish', ['channels/new.json', STABLE])).rejects.toThrow('nothing was written');
  });

  it('only warns of a distrusted key if it replaces no document', async () => {
    const warnings = [];
    const intent = { kind: 'publish', channel: 'lab', ...(await build([policy('maps')])) };

    await makeMove(world.fleet(await withNewKey(world)), intent, { warn: (text) => warnings.push(text) });

    expect(warnings).toEqual([expect.stringContaining('does not trust the signing key')]);
  });

  it('does not advise trusting a key that the project lacks, such as the former one of a sender', async () => {
    const fleet = world.fleet({ ...(await withNewKey(world)), project: world.project });

    await expect(checkKey(fleet, 'sign', [STABLE])).rejects.toThrow(/signing key \S+\. Use the project's signing key/);
  });

  it('stops in a dry run too', async () => {
    const write = { way: 'publish', command: 'publish', replaces: [STABLE], isDryRun: true };

    await expect(throughGate(world.fleet(await withNewKey(world)), write, async () => 'done')).rejects.toThrow(
      'does not trust',
    );
  });
});

it('a write with the usual key does not depend on the function', async () => {
  expect(await checkKey(world.fleet(answeringFormats(world, DOWN)), 'publish', [STABLE])).toEqual([]);
});

it('without the signing key, a dry run works and leaves the store alone, and a real run stops', async () => {
  const fleet = world.fleet({ signer: undefined, hasPresentSignature: async () => false });
  const run = (isDryRun) =>
    throughGate(fleet, { way: 'publish', command: 'sync', replaces: [STABLE], isDryRun }, async () => 'done');
  const lease = await world.bucket.get('notes/lease.json');

  expect(await run(true)).toBe('done');
  expect(await world.bucket.get('notes/lease.json')).toEqual(lease);
  await expect(run(false)).rejects.toThrow('the signing key is missing');
});

describe('after a write', () => {
  const changeHead = async () => {
    const { etag } = await world.bucket.get(HEAD_KEY);
    await world.bucket.putIfMatch(HEAD_KEY, toBytes(JSON.stringify({ head: 1, id: crypto.randomUUID() })), etag);
  };

  it.each([
    { function: 'is down', answer: DOWN },
    { function: 'is of the last release', answer: { documents: 11 } },
  ])('nothing is held against a function that $function', async ({ answer }) => {
    expect(await checkAfterWrite(world.fleet(answeringFormats(world, answer)), 'publish')).toEqual({});
  });

  it('a function with another store is named', async () => {
    const { unseen } = await checkAfterWrite(world.fleet(readingOtherStore(world)), 'publish');

    expect(unseen).toContain('the function at https://postern.test reads another store');
  });

  it('a function with the same store costs no pause', async () => {
    const before = world.now();

    expect(await checkAfterWrite(world.fleet(), 'publish')).toEqual({});
    expect(world.now()).toBe(before);
  });

  it("the function's cache of the last second is not taken for another store", async () => {
    await checkAfterWrite(world.fleet(), 'publish');
    await changeHead();

    expect(await checkAfterWrite(world.fleet(), 'publish')).toEqual({});
  });

  it("another command's write is not taken for another store", async () => {
    await checkAfterWrite(world.fleet(), 'publish');
    await changeHead();
    const sleep = (milliseconds) => world.sleep(milliseconds).then(changeHead);

    expect(await checkAfterWrite(world.fleet({ sleep }), 'publish')).toEqual({});
  });

  it('a function that goes down between two questions is not blamed for its store', async () => {
    const calls = [readingOtherStore(world).call, answeringFormats(world, DOWN).call];

    expect(await checkAfterWrite(world.fleet({ call: (path) => calls.shift()(path) }), 'publish')).toEqual({});
  });

  it('a store that fails does not make the command fail', async () => {
    world.unavailable.add(HEAD_KEY);

    expect(await checkAfterWrite(world.fleet(readingOtherStore(world)), 'publish')).toEqual({});
  });
});
