/** Publish, promote and rollback, by what clusters do afterwards. */
import { beforeEach, describe, expect, it } from 'vitest';
import { applyMove, changeCluster, connectCluster, planMove } from '#fleet/operations';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { bundleKey, publish, readChannel, routingKey } from '#runtime/bundle';
import {
  build,
  inEnv,
  NATIVE,
  NOT_BAD,
  namespace,
  object,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { createWorld, fileOf } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const [MAPS, SECRETS] = [policy('maps'), policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const bad = (kind = 'ConfigMap', cluster = 'prod', space = 'default') => world.verdict(cluster, kind, 'bad', space);

beforeEach(async () => {
  world = await createWorld();
  await world.publish([MAPS]);
  await world.connect('prod', { failClosed: true });
});

describe('a publish', () => {
  it('of another expression is live without the cluster', async () => {
    world.cluster('prod').isDown = true;
    expect(await world.publish([policy('maps', 'true')])).toMatchObject({
      pending: [],
      unconfirmed: [],
      channel: { author: 'ci' },
    });
    expect(await bad()).toBe('admitted');
  });

  it('of other matching is pending as a whole, and the new webhooks are the switch', async () => {
    expect(await world.publish([policy('maps', 'true'), SECRETS])).toMatchObject({ pending: ['prod'] });
    const connected = await connectCluster(world.fleet(), 'prod', {});
    expect([await bad(), await bad('Secret')]).toEqual(['denied', 'admitted']);
    expect(await world.publish([policy('maps', '1 > 0'), SECRETS])).toMatchObject({
      pending: [],
      unconfirmed: ['prod'],
    });
    world.cluster('prod').put(...fileOf(connected));
    expect([await bad(), await bad('Secret')]).toEqual(['admitted', 'denied']);
  });

  it.each([
    ['one version, where the webhook takes any', { apiVersions: ['*'] }, {}],
    ['all names, where the webhook takes the name `*`', { resourceNames: ['*'] }, {}],
    ['a subresource', {}, { resources: ['secrets/status'] }],
    ['another operation', {}, { operations: ['UPDATE'] }],
  ])('for %s is pending', async (_, before, after) => {
    const [rule] = SECRETS[0].spec.matchConstraints.resourceRules;
    const matching = (changes) => [
      policy('secrets', NOT_BAD, { spec: { matchConstraints: { resourceRules: [{ ...rule, ...changes }] } } }),
    ];
    await world.publish(matching(before));
    await world.connect('prod');
    expect(await world.publish(matching(after))).toMatchObject({ pending: ['prod'] });
  });

  it('that needs facts is pending, and good objects pass meanwhile', async () => {
    expect(await world.publish([MAPS, policy('frozen', 'namespaceObject != null')])).toMatchObject({
      pending: ['prod'],
    });
    expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
  });

  it('is pending where the routing is lost, until a connect', async () => {
    const { plan } = await world.connect('prod');
    world.lost.add(routingKey(plan.served.routing));
    expect(await world.publish([policy('maps', 'true')])).toMatchObject({ pending: ['prod'] });
    await world.connect('prod');
    expect(await bad()).toBe('admitted');
  });

  it('loses against one that came between its plan and its write', async () => {
    const fleet = world.fleet();
    const plan = await planMove(fleet, {
      kind: 'publish',
      channel: 'stable',
      ...(await build([policy('maps', 'true')])),
    });
    await world.publish([policy('maps', 'false')]);
    await expect(applyMove(fleet, plan)).rejects.toThrow('somebody else moved');
  });

  it('does not reach a cluster that was connected between its plan and its write', async () => {
    const fleet = world.fleet();
    const plan = await planMove(fleet, {
      kind: 'publish',
      channel: 'stable',
      ...(await build([policy('maps', NOT_BAD, inEnv('prod'))])),
    });
    await world.connect('late');
    await applyMove(fleet, plan);
    world.tick();
    expect(await bad('ConfigMap', 'late')).toBe('denied');
  });

  it('of a Secret as a param is refused', async () => {
    const manifests = [
      policy('maps', 'true', withParam({ name: 's', namespace: 'a' }, 'Secret')),
      object('Secret', 's', 'a'),
    ];
    await expect(world.publish(manifests)).rejects.toThrow('would be readable in the store');
  });
});

it('a promotion does not remove a policy unless that is allowed', async () => {
  await world.publish([SECRETS], { channel: 'staging' });
  await expect(world.move({ kind: 'promote', from: 'staging', allowAnyLoss: false })).rejects.toThrow('Policy maps');
  expect((await readChannel(world.store, 'stable')).channel.revision).toBe(1);
});

describe('a rollback', () => {
  it('needs no cluster, after webhooks were made for a narrower revision', async () => {
    await world.publish([SECRETS]);
    await world.connect('prod');
    world.cluster('prod').isDown = true;
    expect(await world.move({ kind: 'rollback' })).toMatchObject({ pending: [] });
    expect([await bad(), await bad('Secret')]).toEqual(['denied', 'admitted']);
  });

  it('to a revision that was pending gives what the cluster ran at that time', async () => {
    await world.publish([MAPS, SECRETS]);
    await world.publish([policy('maps', 'true')]);
    expect(await bad()).toBe('admitted');
    await world.move({ kind: 'rollback' });
    expect(await bad()).toBe('denied');
  });

  it('of a promoted canary has an effect, although the revision before was pending', async () => {
    await world.publish([MAPS, SECRETS]);
    await world.publish([policy('maps', 'true')], { candidate: { clusters: ['prod'] } });
    await world.move({ kind: 'promote', from: 'stable' });
    expect(await bad()).toBe('admitted');
    await world.move({ kind: 'rollback' });
    expect(await bad()).toBe('denied');
  });

  it('that moves a binding to another entry leaves no gap between instances that refresh at different times', async () => {
    world.cluster('prod').put(namespace('shop', { env: 'prod' }));
    for (const values of [['prod'], ['prod', 'dev']]) {
      await world.publish([policy('maps', NOT_BAD, inEnv(...values))]);
      await world.connect('prod');
    }
    world.tick(60);
    const [warm, cold] = [0, 1].map(() => world.startFunction({ refreshSeconds: 15 }));
    world.app = warm;
    await bad('ConfigMap', 'prod', 'shop');
    await world.move({ kind: 'rollback' });
    for (const instances of [
      [warm, cold],
      [cold, warm],
    ]) {
      world.app = { fetch: (request) => instances.shift().fetch(request) };
      expect(await bad('ConfigMap', 'prod', 'shop')).toBe('denied');
    }
  });
});

describe('a canary', () => {
  const stores = Array.from({ length: 9 }, (_, index) => `store-${index + 1}`);

  it('of 20 % is two of ten clusters, which stay in a larger share', async () => {
    for (const name of stores) await world.connect(name);
    const share = async (percent) =>
      (await world.publish([policy('maps', 'true')], { candidate: { percent } })).channel.candidate.clusters;
    const named = await share(20);
    const all = ['prod', ...stores];
    const verdicts = await Promise.all(all.map((name) => bad('ConfigMap', name)));
    expect(all.filter((_, index) => verdicts[index] === 'admitted')).toEqual(named);
    expect(named).toHaveLength(2);
    expect(await share(50)).toEqual(expect.arrayContaining(named));
  });

  it('for a cluster of another channel is refused', async () => {
    await world.publish([MAPS], { channel: 'staging' });
    await expect(world.publish([SECRETS], { channel: 'staging', candidate: { clusters: ['prod'] } })).rejects.toThrow(
      'follows the channel `stable`',
    );
  });

  it.each([{ shadow: true }, { clusters: ['dev'] }])(
    '%j whose bundle is lost does not stop the others',
    async (candidate) => {
      await world.connect('dev');
      const { channel } = await world.publish([policy('maps', 'true')], { candidate });
      world.lost.add(bundleKey(channel.candidate.digest));
      world.app = world.startFunction();
      expect([await bad(), await world.verdict('prod', 'ConfigMap', 'good')]).toEqual(['denied', 'admitted']);
    },
  );
});

describe('the next revision', () => {
  const DAY_MS = 86_400_000;
  const inDays = (days) => new Date(world.now() + days * DAY_MS).toISOString();

  it.each([
    { content: 'the same bundle', manifests: [MAPS], isUnchanged: true },
    { content: 'another bundle', manifests: [SECRETS], isUnchanged: false },
    {
      content: 'the same bundle with a date',
      manifests: [MAPS],
      more: { expires: '2099-01-01T00:00:00Z' },
      isUnchanged: false,
    },
    { content: 'a candidate', manifests: [SECRETS], more: { candidate: { shadow: true } }, isUnchanged: false },
  ])('is left out for $content: $isUnchanged', async ({ manifests, more, isUnchanged }) => {
    const plan = await world.publish(manifests, more);

    expect(plan).toMatchObject({ isUnchanged, changesLabels: false, channel: { revision: isUnchanged ? 1 : 2 } });
  });

  it('is made for the same bundle after a change of the key, and for a rollback to it', async () => {
    const intent = { kind: 'publish', channel: 'stable', ...(await build([MAPS])) };

    expect((await planMove(world.fleet({ hasPresentSignature: async () => false }), intent)).isUnchanged).toBe(false);
    expect((await world.move({ kind: 'rollback', to: 1 })).channel.revision).toBe(2);
  });

  it('is made for a candidate with other labels, and is no change of the labels in force', async () => {
    const canary = { candidate: { clusters: ['prod'] } };
    await world.publish([SECRETS], canary);
    expect((await world.publish([SECRETS], canary)).isUnchanged).toBe(true);

    world.project.clusters.prod = { labels: { env: 'prod' } };
    const { channel, changesLabels, changes } = await world.publish([SECRETS], canary);

    expect({ changesLabels, relabels: channel.relabels }).toEqual({ changesLabels: true });
    expect(changes).toContain('~ labels of prod: none to env=prod');
  });

  it('expires after the same period as the one before, until that is ended', async () => {
    await world.publish([MAPS], { expires: inDays(30) });
    const expected = inDays(30);

    expect((await world.publish([MAPS])).channel.expires).toBe(expected);
    expect((await world.publish([MAPS], { expires: 'never' })).channel).not.toHaveProperty('expires');
  });

  it.each([
    { move: 'a publish', run: () => world.publish([SECRETS]), sync: '`postern sync`' },
    {
      move: 'a shadow',
      run: () => world.publish([SECRETS], { candidate: { shadow: true } }),
      sync: '`postern sync --no-publish`',
    },
    { move: 'a rollback', run: () => world.move({ kind: 'rollback', to: 1 }), sync: '`postern sync --refresh`' },
    {
      move: 'a publish to another channel',
      run: () => world.publish([SECRETS], { channel: 'lab' }),
      sync: '`postern sync`',
    },
  ])('of $move reaches the webhooks by $sync', async ({ run, sync }) => {
    world.project.clusters.prod = {};

    expect((await run()).sync).toBe(sync);
  });
});

it('a native copy that is too large is refused, except in a rollback', async () => {
  const reading = (clusters) =>
    policy('maps', 'params != null', { ...NATIVE, clusters, ...withParam({ name: 'p', namespace: 'a' }) });
  const param = object('ConfigMap', 'p', 'a', { data: { a: 'x'.repeat(100_000) } });
  await expect(world.publish([reading(), param])).rejects.toThrow('characters in an expression');

  await world.publish([reading('env=late'), param]);
  await world.publish([MAPS]);
  await world.connect('late', { labels: { env: 'late' } });
  expect((await world.move({ kind: 'rollback' })).restored.revision).toBe(2);
});

it('a rollback of labels goes back one change at a time', async () => {
  const envAfter = async (intent) => (await world.publish([MAPS], intent)).channel.labels[0].labels.env;
  for (const env of ['one', 'two', 'three']) {
    world.project.clusters.prod = { labels: { env } };
    await envAfter({});
  }

  expect([await envAfter({ kind: 'rollback' }), await envAfter({ kind: 'rollback' })]).toEqual(['two', 'one']);
});

it('instances switch to a new view by the time of the write, however long ago it was planned', async () => {
  for (const values of [['prod'], ['prod', 'dev']]) {
    await world.publish([policy('maps', NOT_BAD, inEnv(...values))]);
    await world.connect('prod');
  }
  const switchTimes = ({ pins }) => [...new Set(pins.flatMap(({ before }) => before?.movedAt ?? []))];
  const fleet = world.fleet();
  const plan = await planMove(fleet, { kind: 'rollback', channel: 'stable' });
  world.tick(60);
  const writtenAt = new Date(world.now()).toISOString();

  expect(switchTimes(await applyMove(fleet, plan))).toEqual([writtenAt]);

  world.tick(60);
  world.project.clusters.other = {};
  const { channel } = await world.publish([policy('maps', NOT_BAD, inEnv('prod'))], {
    expires: '2099-01-01T00:00:00Z',
  });
  expect(switchTimes(channel)).toContain(writtenAt);
});

describe('a store of the first release', () => {
  const NARROW = policy('maps', NOT_BAD, inEnv('prod'));
  const EDITED = policy('maps', 'true', inEnv('prod'));
  const WIDE = policy('maps', NOT_BAD, inEnv('prod', 'dev'));

  async function firstStore() {
    world = await createWorld();
    await publish(world.store, 'stable', (await build([NARROW])).bundle, '2026-01-01T00:00:00Z');
    await changeCluster(world.store, 'prod', undefined, {
      channel: 'stable',
      tokens: [tokenDigest('old')],
      connection: {},
    });
  }

  it('gets pins and labels with its next revision', async () => {
    await firstStore();
    world.project.clusters.prod = { labels: { env: 'prod' } };

    expect((await world.publish([EDITED])).channel).toMatchObject({
      pins: [{ clusters: ['prod'], legacy: true, revision: 2 }],
      labels: [{ cluster: 'prod', labels: { env: 'prod' } }],
    });
  });

  it('gets pins in a rollback, without an answer of the function', async () => {
    await firstStore();
    await publish(world.store, 'stable', (await build([WIDE])).bundle, '2026-01-02T00:00:00Z');
    world.app = undefined;

    expect((await world.move({ kind: 'rollback' })).channel).toMatchObject({
      restored: 1,
      pins: [{ clusters: ['prod'], legacy: true }],
    });
  });
});
