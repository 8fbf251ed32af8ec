/** A cluster's labels and settings change, beside rollbacks and promotions. */
import { beforeEach, describe, expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { parseSelectorText } from '#engine/kubernetes';
import { fleetStatus } from '#fleet/operations';
import { covers, makeRouting } from '#fleet/operations/bundles/routings.ts';
import { testIo } from '../../support/fake-io.ts';
import { compile, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { declare, MAPS, only, SECRETS, startTeamBeforeEach, status, verdict, world } from './team.ts';

startTeamBeforeEach();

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
    await expect(world.sync([only(selector)], { allowAnyLoss: false })).rejects.toThrow(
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
    await world.move({ kind: 'promote', from: 'stable', channel: 'slow', allowAnyLoss: false });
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
    await expect(world.sync([MAPS, SECRETS], { allowAnyLoss: false })).rejects.toThrow('Deny binding secrets');
  });

  it('a cluster can leave a channel that the store has lost', async () => {
    declare({ channel: 'slow', labels: { env: 'prod' } });
    await world.sync([only('env=prod')]);
    const { get } = world.bucket;
    world.bucket.get = async (key, options) => (key === 'channels/slow.json' ? { kind: 'missing' } : get(key, options));

    declare({ channel: 'stable', labels: { env: 'prod' } });
    await world.sync([only('env=prod')], { allowAnyLoss: false });

    expect([await verdict(), await status()]).toMatchObject(['denied', { channel: 'stable' }]);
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
