import { beforeEach, describe, expect, it } from 'vitest';
import { makeMove } from '#fleet/operations';
import { readChannel } from '#runtime/bundle';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';
import { answeringFormats, atCommit, documentsIn, withNewKey } from './machines.ts';

const MAPS = policy('maps');
const MORE = [MAPS, policy('extra')];

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
});

const stable = async () => (await readChannel(world.store, 'stable')).channel;
const move = (machine, intent, options) =>
  makeMove(world.fleet(machine), { channel: 'stable', allowAnyLoss: true, ...intent }, options);
const publish = async (machine, manifests, more, options) =>
  move(machine, { kind: 'publish', ...(await build(manifests)), ...more }, options);

describe('a rollback', () => {
  it('waits only a second for a function that hangs, before it writes', async () => {
    for (const manifests of [[MAPS], MORE]) await world.publish(manifests);
    const waits = [];
    const call = async (_, { timeoutMs }) => {
      if ((await stable()).revision === 2) waits.push(timeoutMs);
      throw new Error('no answer in time');
    };

    await move({ call }, { kind: 'rollback' });

    expect([waits, (await stable()).revision]).toEqual([[1_000], 3]);
  });

  it('with a distrusted key fails, and says how to recover', async () => {
    for (const manifests of [[MAPS], MORE]) await world.publish(manifests);

    await expect(move(await withNewKey(world), { kind: 'rollback' })).rejects.toThrow(
      '`postern rollback stable --to 1` with a key that it trusts',
    );
  });

  it.each([
    { key: 'a new key', function: 'is down', answer: new Error('refused'), warnings: [/is new.*refused.*503/] },
    { key: 'a new key', function: 'lists no keys', answer: { documents: 11 }, warnings: [/is new.*no keys.*503/] },
    { key: 'the same key', function: 'is down', answer: new Error('refused'), warnings: [] },
  ])('with $key, while the function $function, warns of $warnings', async ({ key, answer, warnings }) => {
    for (const manifests of [[MAPS], MORE]) await world.publish(manifests);
    const machine = { ...(key === 'a new key' && (await withNewKey(world))), ...answeringFormats(world, answer) };
    const printed = [];

    await move(machine, { kind: 'rollback' }, { warn: (text) => printed.push(text) });

    expect(printed).toEqual(warnings.map((text) => expect.stringMatching(text)));
  });

  it.each([
    { meanwhile: 'nothing is published', next: undefined },
    { meanwhile: 'a fix is published', next: [policy('fix')] },
  ])('that loses the lease just after its write, while $meanwhile, ends at the right policies', async ({ next }) => {
    const { channel: first } = await world.publish([MAPS]);
    await world.publish(MORE);
    let expected = first.digest;
    world.beforeWrite = async (what) => {
      if (what !== 'put channels/stable/3.json') return;
      world.beforeWrite = () => undefined;
      const { channel } = await world.publish(next ?? [MAPS], { channel: next ? 'stable' : 'lab' });
      expected = channel.digest;
    };

    await move({}, { kind: 'rollback' });

    // A rollback writes once more, to pin what the other command may have connected. It leaves a newer revision alone.
    expect(await stable()).toMatchObject({ revision: 4, digest: expected });
  });

  it('as a dry run changes nothing', async () => {
    for (const manifests of [[MAPS], MORE]) await world.publish(manifests);
    const before = await documentsIn(world);

    expect((await move({}, { kind: 'rollback' }, { isDryRun: true })).restored.revision).toBe(1);
    expect(await documentsIn(world)).toEqual(before);
  });

  it('keeps its target if another rollback comes in between', async () => {
    const { channel: first } = await world.publish([MAPS]);
    await world.publish(MORE);
    world.beforeWrite = async (what) => {
      if (what !== 'put channels/stable.json') return;
      world.beforeWrite = () => undefined;
      await move({}, { kind: 'rollback' });
    };

    await move({}, { kind: 'rollback' });

    expect((await stable()).digest).toBe(first.digest);
  });
});

it('a dry run of a publish changes nothing', async () => {
  await publish(atCommit('a'), [MAPS], {}, { isDryRun: true });

  expect(await world.bucket.list('')).toEqual([]);
});

describe('an older checkout', () => {
  beforeEach(() => publish(atCommit('a', 'b'), [MAPS]).then(() => undefined));

  it('may promote, as long as it changes no label', async () => {
    await world.publish(MORE, { channel: 'staging' });

    expect((await move(atCommit('a'), { kind: 'promote', from: 'staging' })).channel.revision).toBe(2);
  });

  it('may not promote another channel with new labels, but may promote a candidate that has them', async () => {
    world.project.clusters.prod.labels = { env: 'prod' };
    await world.publish(MORE, { channel: 'staging' });
    await world.publish(MORE, { candidate: { shadow: true } });

    await expect(move(atCommit('a'), { kind: 'promote', from: 'staging' })).rejects.toThrow('lacks the commit bbbb');
    expect((await move(atCommit('a'), { kind: 'promote', from: 'stable' })).changesLabels).toBe(true);
  });

  it('may publish with --allow-stale', async () => {
    expect((await publish(atCommit('a'), MORE, {}, { allowStale: true })).channel.revision).toBe(2);
  });

  it('is not stopped by a canary from a branch until that is promoted', async () => {
    const onBranch = {
      ...atCommit('a', 'b', 'c'),
      checkout: async () => ({ ...(await atCommit('a', 'b', 'c').checkout()), branch: 'trial' }),
    };
    await publish(onBranch, MORE, { candidate: { clusters: ['prod'] } });
    await publish(atCommit('a', 'b'), [MAPS], {}, { isDryRun: true });

    await move(atCommit('a', 'b'), { kind: 'promote', from: 'stable' });

    await expect(publish(atCommit('a', 'b'), [MAPS])).rejects.toThrow('lacks the commit cccc');
  });
});

describe('a bundle that was published as a file', () => {
  const FILE = { isFromFile: true };
  const promoteFrom = (from) => move(atCommit('a'), { kind: 'promote', from });

  it.each([
    { step: 'its publish', run: () => publish(atCommit('a'), MORE, FILE) },
    {
      step: 'its promotion from another channel',
      run: () => publish({}, MORE, { ...FILE, channel: 'lab' }).then(() => promoteFrom('lab')),
    },
    {
      step: 'its promotion as a shadow',
      run: () => publish({}, MORE, { ...FILE, candidate: { shadow: true } }).then(() => promoteFrom('stable')),
    },
    {
      step: 'a rollback to it',
      async run() {
        await publish(atCommit('a'), MORE, FILE);
        await publish(atCommit('a'), [MAPS]);
        return move(atCommit('a'), { kind: 'rollback' });
      },
      flag: '--refresh',
    },
  ])('has no commit after $step, and the advised sync keeps it', async ({ run, flag = '--no-publish' }) => {
    await publish(atCommit('a'), [MAPS]);

    const { channel, sync } = await run();

    expect(channel).not.toHaveProperty('commit');
    expect(sync).toBe(`\`postern sync ${flag}\``);
  });

  it.each([
    { here: 'sources', own: {}, other: FILE, warnings: [] },
    { here: 'a file', own: FILE, other: {}, warnings: [expect.stringContaining('published as a file')] },
  ])('stays $here, however another channel gets the same bundle', async ({ own, other, warnings }) => {
    await publish({}, [MAPS], own);
    await publish({}, [MAPS], { ...other, channel: 'lab' });

    expect((await publish({}, MORE)).warnings).toEqual(warnings);
  });

  it('is kept by the advice after a move of another channel', async () => {
    await publish({}, MORE, FILE);

    expect((await publish({}, [MAPS], { channel: 'lab' })).sync).toBe('`postern sync --no-publish`');
  });

  it('counts as sources once those give the same bytes', async () => {
    await publish({}, MORE, FILE);
    expect((await publish({}, MORE)).sync).toBe('`postern sync`');

    const { channel, warnings } = await publish(atCommit('a'), [MAPS]);

    expect({ commit: channel.commit, warnings }).toEqual({ commit: 'a'.repeat(40), warnings: [] });
  });
});
