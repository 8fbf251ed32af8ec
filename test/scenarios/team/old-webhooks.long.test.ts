/** Webhooks, instances and functions that are older than the store: after a restore, or between two steps of a change. */
import { describe, expect, it, vi } from 'vitest';
import { inEnv, NOT_BAD, namespace, policy } from '../../support/fixtures/manifests.ts';
import { declare, MAPS, SECRETS, startTeamBeforeEach, status, VALIDATING, verdict, world } from './team.ts';

startTeamBeforeEach();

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

  /** The sizes of the documents that each instance reads. Numbers are left out, since those of revisions get more digits. */
  async function hotSizes() {
    const documents = await Promise.all(
      ['channels/stable.json', 'clusters/prod.json'].map((key) => world.store.get(key)),
    );
    const texts = documents.map(({ bytes }) => new TextDecoder().decode(bytes));
    return texts.map((text) => text.replace(/:\d+,/g, '').length).join();
  }

  /** Each sync makes new webhooks, and `backups` has those from before it. A manifest can be a function of the sync's number. */
  async function syncs(count, manifests = [MAPS]) {
    const backups = [];
    const sizes = [];

    for (let index = 0; index < count; index++) {
      backups.push(backUp());
      declare({ excludedNamespaces: [`n${1000 + index}`] });
      await world.sync(manifests.map((one) => (typeof one === 'function' ? one(index) : one)));
      sizes.push(await hotSizes());
    }
    return { backups, sizes };
  }

  /** Restores the webhooks, and gives the verdicts for a violator and for a compliant object. */
  async function verdictsWith(backup) {
    world.cluster('prod').put(backup);
    world.tick();
    return [await verdict(), await verdict('good')];
  }

  it('all get a decision, and the hot documents do not grow', { timeout: 900_000 }, async () => {
    const count = process.env['POSTERN_TEST_STEPS'] ? 1_000 : 20;
    const newRevision = (index) => policy('maps', `${NOT_BAD} // ${index}`);
    const { backups, sizes } = await syncs(count, [newRevision]);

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
      expect(await verdict('bad')).toBe('refused');
    }
    expect(get).not.toHaveBeenCalled();
  });
});
