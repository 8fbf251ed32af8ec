/** In these tests API servers call from 203.0.113.7, and the command from 198.51.100.1. */
import { expect, it } from 'vitest';
import { readBy } from '#engine/schema';
import { callerText } from '#engine/webhook';
import { diagnose } from '#fleet/operations';
import { requireSourceAddress } from '#fleet/operations/sync/source-address.ts';
import { isInRanges, readChannel, SOURCE_RANGES } from '#runtime/bundle';
import { policy } from '../../../support/fixtures/manifests.ts';
import { review } from '../../../support/fixtures/served.ts';
import { createWorld } from '../world.ts';

const [RIGHT, WRONG] = [['203.0.113.0/24'], ['192.0.2.0/24']];

it.each([
  ['203.0.113.255', true],
  ['203.0.114.0', false],
  ['::ffff:203.0.113.7', true],
  ['2001:db8:0:1::1', true],
  ['2001:db8:1::1', false],
  ['203.0.113.7, 192.0.2.1', false],
  ['', false],
])('"%s" is in range: %s', (address, expected) => {
  expect(isInRanges(address, [...RIGHT, '2001:db8::/48'])).toBe(expected);
});

it.each([[[]], [['10/8']], [['010.0.0.0/8']], [['10.0.0.0/33']], [['10.0.0.1']]])('%j are no ranges', (ranges) => {
  expect(readBy(SOURCE_RANGES, ranges)).toHaveProperty('faults');
});

it('connect probes from outside the ranges, where the token alone gets nothing', async () => {
  const world = await createWorld();
  await world.publish([policy('a')]);
  const { plan } = await world.connect('prod', { sourceRanges: RIGHT });
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  expect(JSON.stringify(plan.configurations)).not.toContain(plan.secrets.probeToken);

  const logs = [];
  world.onLog = (record) => logs.push(record);
  const status = async (entry, bearer) => {
    const path = `/v1/clusters/prod/${plan.secrets.token}/validate/${callerText({ routing: plan.served.routing, entry })}`;
    return (await world.fleet().call(path, { body: review(), headers: { authorization: `Bearer ${bearer}` } })).status;
  };
  expect(await status('probe', plan.secrets.probeToken)).toBe(200);
  expect(await status('probe', plan.secrets.token)).toBe(404);
  expect(await status('', plan.secrets.probeToken)).toBe(404);
  expect(logs).toEqual([{ event: 'rejected-source', cluster: 'prod', count: 1, address: '198.51.100.1' }]);
});

it('doctor fails for an API server outside the ranges', async () => {
  const world = await createWorld();
  await world.publish([policy('a')]);
  await world.connect('prod', { sourceRanges: WRONG });
  world.project.url = 'http://127.0.0.1';
  expect((await diagnose(world.fleet(), 'prod')).clusters[0].findings.at(-1).result).toBe('failed');
});

it.each([[{}], [{ sourceRanges: RIGHT }]])(
  'sync goes back to %j when new ranges lock the cluster out',
  async (prod) => {
    const world = await createWorld({ prod });
    const sync = async (settings) => {
      world.project.clusters = { prod: settings };
      return (await world.sync([policy('a')])).clusters[0];
    };
    expect(await sync(prod)).toMatchObject({ enforcing: 1 });
    expect((await sync({ sourceRanges: WRONG })).failure).toContain('source ranges were taken back');
    world.tick();
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
    world.writes.length = 0;
    expect(await sync(prod)).toMatchObject({ enforcing: 1, actions: [] });
    expect(world.writes).toEqual([]);
  },
);

it('ranges are refused before any write, where the function is not told the addresses', async () => {
  const world = await createWorld({ prod: {} });
  world.app = world.startFunction({ platform: { sourceAddress: () => undefined } });
  expect((await world.sync([policy('a')])).clusters[0]).toMatchObject({ enforcing: 1 });
  const before = await world.store.get('clusters/prod.json');
  await expect(world.connect('prod', { sourceRanges: RIGHT })).rejects.toThrow('would lock out prod');
  world.project.clusters = { prod: { sourceRanges: RIGHT } };
  await expect(world.sync([policy('b')])).rejects.toThrow('would lock out prod');
  expect(await world.store.get('clusters/prod.json')).toEqual(before);
  expect((await readChannel(world.store, 'stable')).channel.revision).toBe(1);
});

it('that refusal spares a cluster that calls a Service, and a function that does not answer', async () => {
  const world = await createWorld();
  world.app = world.startFunction({ platform: { sourceAddress: () => undefined } });
  const check = (settings) => requireSourceAddress(world.fleet(), [['prod', { sourceRanges: RIGHT, ...settings }]]);
  await expect(check({})).rejects.toThrow('would lock out prod');
  await expect(check({ service: 'postern/postern' })).resolves.toBeUndefined();
  world.app = undefined;
  await expect(check({})).resolves.toBeUndefined();
});
