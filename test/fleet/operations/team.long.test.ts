/** Several writers, labels, and old webhooks: the sequences that the simulation meets only by chance. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { parseSelectorText } from '#engine/kubernetes';
import { fleetStatus, makeMove, syncFleet } from '#fleet/operations';
import { covers, makeRouting } from '#fleet/operations/bundles/routings.ts';
import { withLease } from '#fleet/operations/documents/lease.ts';
import { readChannel, toBytes } from '#runtime/bundle';
import { testIo } from '../../apps/cli/fake-io.ts';
import { putDocument } from '../../runtime/serve/fixtures.ts';
import { build, compile, inEnv, NOT_BAD, namespace, object, policy, withParam } from './manifests.ts';
import { createWorld } from './world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const MAPS = policy('maps');
const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const only = (clusters) => policy('maps', NOT_BAD, { clusters });
const verdict = (name = 'bad', kind = 'ConfigMap', space = 'default') => world.verdict('prod', kind, name, space);
const declare = (settings) => Object.assign(world.project.clusters.prod, settings);
const status = async () => (await fleetStatus(world.fleet(), true)).clusters.at(-1);

/** Runs `other` while a write is under way, after its writer has checked the lease. */
function during(write, other) {
  world.beforeWrite = async (what) => {
    if (what !== write) return;
    world.beforeWrite = () => undefined;
    await other();
  };
}

beforeEach(async () => {
  world = await createWorld({ prod: { labels: { env: 'prod' }, failClosed: true } });
  await world.sync([MAPS]);
});

describe('the lease', () => {
  const hold = (changes) => new Promise((taken) => withLease(world.fleet(changes), 'sync', () => new Promise(taken)));
  const secondsOf = async (changes) => {
    const started = world.now();
    return withLease(world.fleet(changes), 'publish', async () => (world.now() - started) / 1000);
  };

  it.each([0, -600_000, 86_400_000])(
    'of a killed holder, whose clock is off by %i ms, ends after 40 seconds',
    async (skew) => {
      const notify = vi.fn();
      await hold({ now: () => world.now() + skew, origin: async () => ({ author: 'ana' }) });
      expect(await secondsOf({ notify })).toBe(40);
      expect(notify.mock.calls).toEqual([[expect.stringContaining('waiting for the sync of ana')]]);
      expect(await secondsOf()).toBe(0);
    },
  );

  it('is kept for as long as its holder runs', async () => {
    const every = vi.fn(() => () => undefined);
    const [end, started] = [await hold({ every }), world.now()];
    const sleep = async () => {
      world.tick(10);
      (world.now() - started < 300_000 ? every.mock.calls[0][1] : end)();
      await new Promise(setImmediate);
    };
    expect(await secondsOf({ sleep })).toBe(300);
  });

  it('is not taken by a machine whose clock is ahead, or runs fast', async () => {
    await hold();
    const started = world.now();
    expect(await secondsOf({ now: () => started + 86_400_000 + 100 * (world.now() - started) })).toBe(40);
  });

  it('is renewed by the reads of a holder that is too busy for timers', async () => {
    const etag = async () => (await world.bucket.get('notes/lease.json')).etag;
    await withLease(world.fleet(), 'sync', async ({ store }) => {
      const before = await etag();
      world.tick(10);
      await store.get('head.json');
      expect(await etag()).not.toBe(before);
    });
  });

  it('is released by a signal, after which the command writes nothing', async () => {
    const onSignal = vi.fn(() => () => undefined);
    await withLease(world.fleet({ onSignal }), 'sync', async ({ store }) => {
      await onSignal.mock.calls[0][0]();
      await expect(store.putIfAbsent('notes/a.json', toBytes('{}'))).rejects.toThrow('stopped');
      expect(await secondsOf()).toBe(0);
    });
  });

  it('pauses and gives up when the store refuses each write', async () => {
    const putIfMatch = vi.fn(async () => ({ kind: 'conflict' }));
    const started = world.now();
    await expect(secondsOf({ store: { ...world.store, putIfMatch } })).rejects.toThrow('refuses to write');
    expect([putIfMatch.mock.calls.length, world.now() - started]).toEqual([5, 4_000]);
  });

  it('once lost, lets nothing be deleted', async () => {
    const reference = {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: VALIDATING.split(' ')[0],
      name: 'postern',
    };
    await withLease(world.fleet(), 'sync', async ({ cluster }) => {
      await withLease(world.fleet(), 'rollback', async () => undefined);
      await expect(cluster('prod').delete([reference])).rejects.toThrow('took over');
    });
    expect(await verdict()).toBe('denied');
  });

  it.each([{ channel: 'stabel' }, { channel: 'stable', to: 99 }])(
    'stays with a sync during the rollback %j',
    async (typo) => {
      during(`apply ${VALIDATING}`, () =>
        expect(makeMove(world.fleet(), { kind: 'rollback', ...typo })).rejects.toThrow('channel'),
      );
      expect((await world.sync([MAPS, SECRETS])).clusters).toMatchObject([{ enforcing: 2 }]);
    },
  );

  it('blocks nobody when it is damaged, and is not taken from a newer postern', async () => {
    await putDocument(world.bucket, 'notes/lease.json', toBytes('{'));
    expect(await secondsOf()).toBe(0);
    await putDocument(world.bucket, 'notes/lease.json', toBytes('{"note":99}'));
    await expect(secondsOf()).rejects.toThrow('newer');
  });

  it('once lost, lets no webhooks replace newer ones', async () => {
    during(`apply ${VALIDATING}`, () => world.sync([MAPS, SECRETS]));
    await expect(world.sync([MAPS, policy('pods', 'true', { resources: ['pods'] })])).rejects.toThrow('took over');
    expect(await verdict('bad', 'Secret')).toBe('denied');
  });
});

describe('a rollback is not lost', () => {
  const rollBack = () => makeMove(world.fleet({ sleep: undefined }), { kind: 'rollback', channel: 'stable' });

  it.each(['put channels/stable/2.json', 'put clusters/prod.json', `apply ${VALIDATING}`])(
    'during the %s of a sync',
    async (write) => {
      during(write, rollBack);
      await expect(world.sync([MAPS, SECRETS])).rejects.toThrow('the rollback of ci');
      world.tick();
      expect(await verdict('bad', 'Secret')).toBe('admitted');
    },
  );

  it.each([
    ['new webhooks', () => world.sync([MAPS, SECRETS])],
    ['another revision', () => world.sync([MAPS, SECRETS, policy('more')])],
  ])('when it stalls, and a sync makes %s', async (_, other) => {
    await world.publish([MAPS, SECRETS]);
    during('put channels/stable.json', other);
    const { restored } = await rollBack();
    world.tick();
    expect([restored.revision, await verdict('bad', 'Secret')]).toEqual([1, 'admitted']);
  });

  it.each([{ shadow: true }, { clusters: ['prod'] }, undefined])(
    'after a fix was published as %j',
    async (candidate) => {
      await world.sync([policy('maps', 'false')]);
      await rollBack();
      await world.publish([policy('maps', 'true')], { candidate });
      expect((await world.sync([policy('maps', 'false')])).withheld).toContain('Policy maps');
      expect(await verdict('good')).toBe('admitted');
    },
  );
});

describe('labels', () => {
  beforeEach(async () => {
    world.project.clusters.east = { labels: { env: 'prod' } };
    await world.sync([only('env=prod')]);
  });

  it.each([
    ['a label', { labels: { env: 'Prod' } }, 'env=prod'],
    ['a selector', { labels: { env: 'prod', old: 'x' } }, 'env=prod,!old'],
    ['a channel', { channel: 'other' }, 'env=prod'],
  ])('%s that takes a Deny binding away needs a flag, and the plan names it', async (_, settings, selector) => {
    await world.publish([SECRETS], { channel: 'other' });
    declare(settings);
    await expect(world.sync([only(selector)], { allowRemoval: false })).rejects.toThrow(
      'prod would lose the Deny binding maps',
    );
    expect(await verdict()).toBe('denied');
    expect(syncReport(await world.sync([only(selector)], { isDryRun: true }), 'markdown', true, testIo())).toMatch(
      /^\| prod .*loses Deny binding maps/m,
    );
  });

  it('come back with a rollback, without the cluster, and the next sync does not undo that', async () => {
    declare({ labels: { env: 'Prod' } });
    await world.sync([only('env=prod')]);
    expect([await verdict(), await status()]).toMatchObject(['admitted', { bindings: 0 }]);
    expect(await world.move({ kind: 'rollback' })).toMatchObject({ pending: [], restored: { revision: 2 } });
    expect(await verdict()).toBe('denied');
    expect((await world.sync([only('env=prod')])).withheld).toContain('the labels of prod');
    await world.connect('prod');
    expect(await verdict()).toBe('denied');
  });

  it('that are renamed with their selectors wait for the promotion in another channel', async () => {
    declare({ channel: 'slow' });
    await world.sync([only('env=prod')]);
    declare({ labels: { tier: 'prod' } });
    expect(String((await world.sync([only('tier=prod')])).warnings)).toContain('keeps its old labels');
    expect(await verdict()).toBe('denied');
    await world.move({ kind: 'promote', from: 'stable', channel: 'slow', allowRemoval: false });
    expect([await verdict(), await status()]).toMatchObject(['denied', { labels: { tier: 'prod' } }]);
  });

  it('come back with a rollback also for a cluster that is in another channel at that moment', async () => {
    declare({ channel: 'slow', labels: { tier: 'prod' } });
    await world.sync([only('tier=prod')]);
    await world.move({ kind: 'rollback' });
    declare({ channel: 'stable' });
    await world.sync([only('tier=prod')]);
    expect(await verdict()).toBe('denied');
  });

  it('another channel needs the flag also for a Deny binding that is still pending', async () => {
    await world.publish([MAPS], { channel: 'other' });
    await world.publish([MAPS, SECRETS]);
    declare({ channel: 'other' });
    await expect(world.sync([MAPS, SECRETS], { allowRemoval: false })).rejects.toThrow('Deny binding secrets');
  });

  it('change with a connect, and not outside the selection of a sync', async () => {
    declare({ labels: { env: 'prod', pci: 'true' } });
    await world.sync([only('env=prod')], { selector: parseSelectorText('!pci') });
    expect((await status()).labels).toEqual({ env: 'prod' });
    await world.connect('prod');
    expect(await status()).toMatchObject({ state: 'enforcing', labels: { pci: 'true' } });
  });

  it('status tells a canary from the stable revision', async () => {
    await world.publish([MAPS], { candidate: { clusters: ['prod'] } });
    expect((await fleetStatus(world.fleet(), true)).clusters.map(({ canary }) => canary)).toEqual([false, true]);
  });
});

it('the plan names namespaces and the fail mode, and warns of kube-system', async () => {
  declare({ excludedNamespaces: ['infra'], failClosed: false });
  const [{ actions, diagnostics }] = (await world.sync([MAPS], { isDryRun: true })).clusters;
  expect(String(actions)).toMatch(
    /closed to open.*exclude the namespace infra.*enforce policies in the namespace kube-system/,
  );
  expect(diagnostics).toMatchObject([{ code: 'kube-system' }]);
});

it('no routing covers a view in which two params apply', async () => {
  const params = ['a', 'b'].map((key) => object('ConfigMap', 'p', 'a', { annotations: { 'postern/clusters': key } }));
  const compiled = compile([policy('maps', 'params != null', withParam({ name: 'p', namespace: 'a' })), params]);
  const { routing } = await makeRouting(compiled, [], { labels: { a: '' } });
  expect([covers(routing, compiled, { b: '' }), covers(routing, compiled, { a: '', b: '' })]).toEqual([true, false]);
});

it.each([1.1, 15, 15.001])(
  'a check that moves between two entries holds after %s s, whichever instances they reach',
  async (seconds) => {
    const revision = (all, some) => [policy('maps', all), policy('some', some, inEnv('prod'))];
    world.cluster('prod').put(namespace('shop', { env: 'prod' }));
    await world.sync(revision('true', NOT_BAD));
    const [warm, cold] = [0, 1].map(() => world.startFunction({ refreshSeconds: 15 }));
    world.app = warm;
    await verdict();
    await world.publish(revision(NOT_BAD, 'true'));
    world.tick(seconds - 1.1);
    const instances = [warm, cold];
    world.app = { fetch: (request) => instances.shift().fetch(request) };
    expect(await verdict('bad', 'ConfigMap', 'shop')).toBe('denied');
  },
);

describe('old webhooks', () => {
  const backUp = () => world.cluster('prod').objects.get(VALIDATING);
  async function syncs(count, manifests = [MAPS]) {
    const [backups, sizes] = [[], []];
    for (let index = 0; index < count; index++) {
      backups.push(backUp());
      declare({ excludedNamespaces: [`n${1000 + index}`] });
      await world.sync(manifests.map((one) => one.call?.(null, index) ?? one));
      const documents = await Promise.all(
        ['channels/stable.json', 'clusters/prod.json'].map((key) => world.store.get(key)),
      );
      // Numbers of revisions get more digits.
      sizes.push(documents.map(({ bytes }) => new TextDecoder().decode(bytes).replace(/:\d+,/g, '').length).join());
    }
    return { backups, sizes };
  }
  async function verdictsWith(backup) {
    world.cluster('prod').put(backup);
    world.tick();
    return [await verdict(), await verdict('good')];
  }

  it('all get a decision, and the hot documents do not grow', { timeout: 900_000 }, async () => {
    const { backups, sizes } = await syncs(process.env['POSTERN_TEST_STEPS'] ? 1_000 : 20, [
      (index) => policy('maps', `${NOT_BAD} // ${index}`),
    ]);
    expect(new Set(sizes.slice(3)).size).toBe(1);
    for (const backup of backups.reverse()) expect(await verdictsWith(backup)).toEqual(['denied', 'admitted']);
    expect(await status()).toMatchObject({ state: 'pending', reason: expect.stringContaining('old ones') });
    for (const key of await world.store.list('retired/')) world.unavailable.add(key);
    expect(await verdictsWith(backups.at(-1))).toEqual(['denied', 'admitted']);
  });

  it('do not bring back what a rollback took away', async () => {
    const { backups } = await syncs(3, [policy('maps', 'false')]);
    await world.move({ kind: 'rollback' });
    expect(await verdictsWith(backups[1])).toEqual(['denied', 'admitted']);
  });

  it('get a decision when the facts of their revision are no longer provided', async () => {
    await world.sync([policy('maps', `namespaceObject != null && ${NOT_BAD}`)]);
    const { backups } = await syncs(5, [
      MAPS,
      (index) => policy('secrets', `${index} < 9`, { resources: ['secrets'] }),
    ]);
    expect([...world.cluster('prod').objects.keys()]).not.toContain('ClusterRole postern-facts');
    expect(await verdictsWith(backups[0])).toEqual(['denied', 'admitted']);
  });

  it('that are in use keep their facts until a sync has replaced them', async () => {
    const withFacts = (resources) => policy('maps', `namespaceObject != null && ${NOT_BAD}`, { resources });
    await world.sync([withFacts(['configmaps'])]);
    const backup = backUp();
    for (const more of ['pods', 'services', 'secrets']) await world.sync([withFacts([more])]);
    // The newest routing still has facts, for a rollback. The next one has none.
    await world.sync([SECRETS]);
    await world.publish([SECRETS, policy('pods', 'true', { resources: ['pods'] })]);
    expect(await verdictsWith(backup)).toEqual(['denied', 'admitted']);
    const seen = new Set();
    world.beforeWrite = async () => {
      world.tick(10);
      if (JSON.stringify(backUp().webhooks) === JSON.stringify(backup.webhooks))
        seen.add(`${await verdict()} ${await verdict('good')}`);
    };
    await world.sync([SECRETS, policy('pods', 'true', { resources: ['pods'] })]);
    expect([...seen]).toEqual(['denied admitted']);
  });

  it('keep their facts while the store promises them, though a sync was killed', async () => {
    const lookup = (extra) =>
      policy('secrets', `resource.Find('v1', 'configmaps', 'a', 'b') == null`, { resources: ['secrets', extra] });
    await world.sync([policy('maps', `namespaceObject != null && ${NOT_BAD}`), lookup('pods')]);
    const backup = backUp();
    await world.sync([lookup('services')]);
    await world.sync([lookup('serviceaccounts')]);
    const role = () => JSON.stringify(world.cluster('prod').objects.get('ClusterRole postern-facts').rules);
    world.beforeWrite = (what) => what === 'put clusters/prod.json' && Promise.reject(new Error('killed'));
    await expect(world.sync([lookup('endpoints')])).rejects.toThrow('killed');
    world.tick(60);
    expect(await verdictsWith(backup)).toEqual(['denied', 'admitted']);
    world.beforeWrite = () => undefined;
    for (const extra of ['endpoints', 'limitranges']) await world.sync([lookup(extra)]);
    expect(role()).not.toContain('namespaces');
  });

  it('are replaced even if their pin cannot be read', async () => {
    const { backups } = await syncs(4);
    world.cluster('prod').put(backups[0]);
    for (const key of await world.store.list('retired/')) world.unavailable.add(key);
    expect((await world.sync([MAPS])).clusters).toMatchObject([{ enforcing: expect.any(Number) }]);
  });

  it('that are made up get none, and cost few reads', async () => {
    const get = vi.fn(world.store.get);
    world.app = world.startFunction({ store: { ...world.store, get } });
    const text = JSON.stringify(backUp());
    for (let id = 0; id < 40; id++) {
      if (id === 20) get.mockClear();
      world.cluster('prod').put(JSON.parse(text.replace(/routing-\w+/g, `routing-${id}`)));
      expect(await verdict('good')).toBe('refused');
    }
    expect(get).not.toHaveBeenCalled();
  });
});

it('a function of format 2 gets syncs and rollbacks in its format, and nothing that needs format 3', async () => {
  world = await createWorld({ prod: { labels: { env: 'prod' } } });
  const { fetch } = world.app;
  world.app = {
    fetch: (request) => (request.url.endsWith('/formats') ? Response.json({ documents: 2 }) : fetch(request)),
  };
  for (const more of [[], [SECRETS]])
    await syncFleet(world.fleet({ isDeployed: true }), await build([only('env=prod'), more].flat()));
  await world.move({ kind: 'rollback' });
  expect([await verdict(), await verdict('bad', 'Secret')]).toEqual(['denied', 'admitted']);
  expect((await world.sync([only('env=prod'), SECRETS])).withheld).toContain('secrets');
  for (const prod of [{ labels: { env: 'dev' } }, { labels: { env: 'prod' }, prefilter: true }]) {
    world.project.clusters = { prod };
    await expect(world.sync([MAPS])).rejects.toThrow('deploy first');
  }
  expect(JSON.stringify(await readChannel(world.store, 'stable'))).not.toMatch(/labels|rollbacks|withdrawn/);
});
