/** Trying a policy never enforces it, and a trial from a branch does not get in the way of main. */
import { beforeEach, describe, expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { InputError } from '#engine/diagnostics';
import { parseSelectorText } from '#engine/kubernetes';
import { makeMove, syncFleet } from '#fleet/operations';
import { isUnrelatedToCandidate } from '#fleet/operations/publish/trial.ts';
import { bundleKey } from '#runtime/bundle';
import { testIo } from '../../../support/fake-io.ts';
import { build, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const MAPS = policy('maps');
const TRIED = [MAPS, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const DEV = { selector: parseSelectorText('env=dev') };
const verdicts = () => Promise.all(['dev', 'prod'].map((name) => world.verdict(name, 'Secret', 'bad')));

beforeEach(async () => {
  world = await createWorld({ dev: { labels: { env: 'dev' } }, prod: { prefilter: true } });
});

describe('a candidate', () => {
  beforeEach(() => world.sync([MAPS]).then(() => undefined));

  it.each([
    ['sync --shadow', () => world.sync(TRIED, { isShadow: true })],
    [
      'publish --shadow and sync --no-publish',
      () => world.publish(TRIED, { candidate: { shadow: true } }).then(() => world.sync(TRIED, { noPublish: true })),
    ],
  ])('of %s is compared in each cluster, and decides nothing', async (_, start) => {
    await start();
    const compared = new Set();
    world.onLog = (record) => record.event === 'shadow' && compared.add(record.cluster);
    expect(await verdicts()).toEqual(['admitted', 'admitted']);
    await expect.poll(() => [...compared].sort()).toEqual(['dev', 'prod']);
  });

  it('stays a canary while its clusters get their webhooks', async () => {
    await world.publish(TRIED, { candidate: { clusters: ['dev'] } });
    await world.sync(TRIED, { noPublish: true });
    expect(await verdicts()).toEqual(['denied', 'admitted']);
    await expect(world.sync(TRIED, { isShadow: true })).rejects.toThrow('has a canary');
  });

  it.each([{ isShadow: true }, { noPublish: true }])('is not enforced through a new channel by %j', async (flags) => {
    world.project.clusters.prod.channel = 'late';
    await expect(world.sync(TRIED, flags)).rejects.toThrow('making it would enforce');
  });

  it.each([
    [TRIED, {}, /^the candidate .* as a shadow would be promoted: all clusters of stable enforce it/],
    [TRIED, DEV, /^the candidate .* as a shadow would be enforced as a canary: .* for dev/],
    [[MAPS], {}, /^the candidate .* would be dropped/],
  ])('is the first line of a plan that ends it: %#', async (manifests, flags, line) => {
    await world.sync(TRIED, { isShadow: true });
    expect(syncReport(await world.sync(manifests, { ...flags, isDryRun: true }), 'text', true, testIo())).toMatch(line);
  });
});

describe('a bundle is unrelated to a candidate', () => {
  const OTHER = policy('other');

  it.each([
    { bundle: 'that changes another policy', manifests: [MAPS, OTHER], isUnrelated: true },
    { bundle: 'that is the candidate', manifests: TRIED, isUnrelated: false },
    { bundle: 'that has its change too', manifests: [...TRIED, OTHER], isUnrelated: false },
    { bundle: 'while the candidate is lost', manifests: [MAPS, OTHER], lost: 'candidate', isUnrelated: false },
    { bundle: "while the channel's bundle is lost", manifests: [MAPS, OTHER], lost: 'base', isUnrelated: false },
    { bundle: 'that is lost itself', manifests: [MAPS, OTHER], lost: 'bundle', isUnrelated: false },
    { bundle: 'without a candidate', manifests: [MAPS, OTHER], hasCandidate: false, isUnrelated: false },
  ])('$bundle: $isUnrelated', async ({ manifests, lost, hasCandidate = true, isUnrelated }) => {
    const { digest } = (await world.publish(manifests, { channel: 'lab' })).channel;
    const { channel: plain } = await world.publish([MAPS]);
    const { channel } = await world.publish(TRIED, { candidate: { shadow: true } });
    world.lost.add(bundleKey({ base: plain.digest, candidate: channel.candidate.digest, bundle: digest }[lost]));

    expect(await isUnrelatedToCandidate(world.fleet(), 'stable', hasCandidate ? channel : plain, digest)).toBe(
      isUnrelated,
    );
  });
});

describe('the stale guard', () => {
  /** A checkout with these commits, the oldest first. */
  const at = (branch, ...commits) => {
    const [id, ...ancestors] = commits.map((one) => one.repeat(40)).reverse();
    const has = async (commit) => [id, ...ancestors].includes(commit.id);
    return world.fleet({ checkout: async () => ({ head: { id, time: 0, ancestors, changes: [] }, branch, has }) });
  };
  const sync = async (fleet, manifests, flags) =>
    syncFleet(fleet, { ...(await build(manifests)), allowAnyLoss: true, ...flags });
  beforeEach(() => sync(at('main', 'a'), [MAPS]).then(() => undefined));

  it.each([
    ['a canary', TRIED, DEV],
    ['a shadow', TRIED, { isShadow: true }],
    ['settings', [MAPS], DEV],
  ])('lets main sync after %s from a branch, but no older commit of that branch', async (_, manifests, flags) => {
    await sync(at('trial', 'a', 'b'), manifests, flags);
    await expect(sync(at('trial', 'a'), [MAPS], flags)).rejects.toThrow('lacks the commit bbbb');
    expect((await sync(at('main', 'a'), [MAPS])).clusters).toMatchObject([{ name: 'dev' }, { name: 'prod' }]);
  });

  it('forgets a canary that was rolled back', async () => {
    await sync(at('main', 'a', 'b'), TRIED, DEV);
    await world.move({ kind: 'rollback' });
    expect((await sync(at('main', 'a'), [MAPS])).withheld).toBeUndefined();
  });

  it('does not let main undo a canary that was promoted', async () => {
    await sync(at('trial', 'a', 'b'), TRIED, DEV);
    await makeMove(world.fleet(), { kind: 'promote', from: 'stable', channel: 'stable' });
    await expect(sync(at('main', 'a'), [MAPS])).rejects.toThrow('lacks the commit bbbb');
  });

  it('refuses when Git fails, unless it is switched off', async () => {
    const broken = () => world.fleet({ checkout: () => Promise.reject(new InputError('dubious ownership')) });
    await expect(sync(broken(), TRIED)).rejects.toThrow(/Git fails.*dubious ownership.*--allow-stale/);
    await sync(broken(), TRIED, { allowStale: true });
    expect(await verdicts()).toEqual(['denied', 'denied']);
  });
});

it('--allow-deletion lets a policy go, but not a Deny binding by a label, nor all policies', async () => {
  const flags = { allowAnyLoss: false, allowDeletion: true };
  const inDev = policy('maps', NOT_BAD, { clusters: 'env=dev' });
  await world.sync([inDev, TRIED[1]]);
  await world.sync([inDev], flags);
  expect(await verdicts()).toEqual(['admitted', 'admitted']);
  await expect(world.sync([], flags)).rejects.toThrow('everything would be admitted');
  world.project.clusters.dev.labels = { env: 'dve' };
  world.project.clusters.test = { labels: { env: 'dev' } };
  await expect(world.sync([inDev], flags)).rejects.toThrow('dev would lose the Deny binding maps');
});

describe('a canary from a pull request', () => {
  const OTHER = policy('other', NOT_BAD, { resources: ['services'] });
  const idOf = (number) => String(number).repeat(40);
  /** CI at the commit `number` of main. With `isDirty`, it has the policies of a pull request in its working tree. */
  const ci = (number, isDirty) =>
    world.fleet({
      origin: async () => ({ commit: `${idOf(number)}${isDirty ? '-dirty' : ''}` }),
      checkout: async () => ({
        head: { id: idOf(number), time: number, ancestors: [], changes: [] },
        has: async ({ time }) => time <= number,
      }),
    });
  const syncAt = async (fleet, manifests, more) =>
    syncFleet(fleet, { ...(await build(manifests)), allowAnyLoss: true, ...more });
  const state = async () => [...(await verdicts()), await world.verdict('prod', 'Service', 'bad')];
  const move = (kind) => makeMove(ci(2), { kind, channel: 'stable', from: 'stable' }).then(() => world.tick());

  beforeEach(async () => {
    await syncAt(ci(1), [MAPS]);
    await syncAt(ci(1, true), TRIED, DEV);
  });

  it.each([
    ['changes no policy', [MAPS], ['denied', 'admitted', 'admitted']],
    ['changes another policy', [MAPS, OTHER], ['denied', 'admitted', 'denied']],
    ['is its own, with more', [...TRIED, OTHER], ['denied', 'denied', 'denied']],
    [
      'changes the same policy',
      [MAPS, policy('secrets', 'true', { resources: ['secrets'] })],
      ['admitted', 'admitted', 'admitted'],
    ],
  ])('after two merges, of which the first %s', async (_, manifests, expected) => {
    for (const number of [2, 3]) await syncAt(ci(number), manifests);
    expect(await state()).toEqual(expected);
  });

  it('is not promoted over a later merge, and its rollback keeps that merge', async () => {
    await syncAt(ci(2), [MAPS, OTHER]);
    await expect(move('promote')).rejects.toThrow('a promotion would undo them');
    await move('rollback');
    expect(await state()).toEqual(['admitted', 'admitted', 'denied']);
    expect((await syncAt(ci(3), [MAPS, OTHER])).withheld).toBeUndefined();
  });

  it('that was committed ends with its revert', async () => {
    await syncAt(ci(2), TRIED, DEV);
    await syncAt(ci(3), [MAPS]);
    expect(await verdicts()).toEqual(['admitted', 'admitted']);
  });
});
