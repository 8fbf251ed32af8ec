/** Several writers at once: sequences that the simulation meets only by chance. */
import { describe, expect, it, vi } from 'vitest';
import { makeMove } from '#fleet/operations';
import { withLease } from '#fleet/operations/documents/lease.ts';
import { toBytes } from '#runtime/bundle';
import { policy } from '../../support/fixtures/manifests.ts';
import { putDocument } from '../../support/fixtures/served.ts';
import { during, MAPS, SECRETS, startTeamBeforeEach, VALIDATING, verdict, world } from './team.ts';

const DAY_MS = 86_400_000;

startTeamBeforeEach();

describe('the lease', () => {
  /** Takes the lease, and keeps it. Resolves to the function that ends its holder. */
  function hold(changes) {
    return new Promise((onTaken) => {
      const runUntilEnded = () => new Promise((end) => onTaken(end));
      withLease(world.fleet(changes), 'sync', runUntilEnded);
    });
  }

  /** How long another command waits for the lease. */
  function secondsWaited(changes) {
    const started = world.now();
    return withLease(world.fleet(changes), 'publish', async () => (world.now() - started) / 1000);
  }

  it.each([0, -600_000, DAY_MS])(
    'of a killed holder, whose clock is off by %i ms, ends after 40 seconds',
    async (skew) => {
      const notify = vi.fn();
      await hold({ now: () => world.now() + skew, origin: async () => ({ author: 'ana' }) });
      expect(await secondsWaited({ notify })).toBe(40);
      expect(notify.mock.calls).toEqual([[expect.stringContaining('waiting for the sync of ana')]]);
      expect(await secondsWaited()).toBe(0);
    },
  );

  it('is kept for as long as its holder runs', async () => {
    const every = vi.fn(() => () => undefined);
    const end = await hold({ every });
    const [[, renew]] = every.mock.calls;
    const endsAt = world.now() + 300_000;

    const sleep = async () => {
      world.tick(10);
      if (world.now() < endsAt) renew();
      else end();
      await new Promise(setImmediate);
    };
    expect(await secondsWaited({ sleep })).toBe(300);
  });

  it('is not taken by a machine whose clock is ahead, or runs fast', async () => {
    await hold();
    const started = world.now();
    const dayAheadAndFast = () => started + DAY_MS + 100 * (world.now() - started);

    expect(await secondsWaited({ now: dayAheadAndFast })).toBe(40);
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
      const [[handleSignal]] = onSignal.mock.calls;
      await handleSignal();

      await expect(store.putIfAbsent('notes/a.json', toBytes('{}'))).rejects.toThrow('stopped');
      expect(await secondsWaited()).toBe(0);
    });
  });

  it('pauses and gives up when the store refuses each write', async () => {
    const putIfMatch = vi.fn(async () => ({ kind: 'conflict' }));
    const started = world.now();
    await expect(secondsWaited({ store: { ...world.store, putIfMatch } })).rejects.toThrow('refuses to write');
    expect(putIfMatch).toHaveBeenCalledTimes(5);
    expect(world.now() - started).toBe(4_000);
  });

  it('once lost, lets nothing be deleted', async () => {
    const reference = {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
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
    expect(await secondsWaited()).toBe(0);
    await putDocument(world.bucket, 'notes/lease.json', toBytes('{"note":99}'));
    await expect(secondsWaited()).rejects.toThrow('newer');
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
