import { beforeAll, expect, it } from 'vitest';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { BUDGET_MS, FAILS, startInstance } from './instance.ts';

beforeAll(controlThreads);

it.each([
  { change: 'nothing', act: () => undefined, result: 'unchanged' },
  { change: 'a new bundle', act: (world) => world.publish('two'), result: 'changed' },
  { change: 'a new document', act: (world) => world.connect(), result: 'changed' },
  {
    change: 'an outage',
    act: (world) => Object.assign(world.faults, { '': FAILS }),
    result: 'failed',
    message: 'down',
  },
])('a check that finds $change is reported as $result', async ({ act, result, message }) => {
  const world = await startInstance();
  await world.current();
  await act(world);
  world.skip(11_000);
  await world.current();

  expect(world.events).toEqual([
    { cluster: 'prod', result: 'changed' },
    { cluster: 'prod', result, message },
  ]);
});

it('a failure is not reported again by the check that ends it', async () => {
  const world = await startInstance();
  for (const faults of [{}, { '': FAILS }, {}]) {
    Object.assign(world, { faults }).skip(11_000);
    await world.current();
  }
  expect(world.events.map(({ result }) => result)).toEqual(['changed', 'failed', 'unchanged']);
});

it('a missing document is reported once if the cluster is expected, and never for a made-up name', async () => {
  const world = await startInstance({ expected: ['dev'] });
  for (const name of ['nobody', 'dev', 'dev']) {
    world.skip(11_000);
    await world.current(name);
  }

  expect(world.events).toEqual([
    {
      cluster: 'dev',
      result: 'failed',
      message: expect.stringMatching(/has no document.*recovery.md#the-bucket-is-lost-or-restored$/),
    },
    { cluster: 'dev', result: 'unchanged' },
  ]);
});

it.each([
  { check: 'the first one', folders: ['channels', 'clusters'] },
  { check: 'its retry', earlier: 'nobody', faults: { '': FAILS }, folders: ['channels', 'clusters'] },
  { check: 'a later one', earlier: 'other', folders: ['clusters'] },
  { check: 'that of a local copy', storeOptions: { cluster: 'nobody' }, folders: ['clusters'] },
])('for an unknown name, $check reads $folders', async ({ earlier, faults = {}, storeOptions, folders }) => {
  const world = Object.assign(await startInstance({ storeOptions }), { faults });
  if (earlier) await world.current(earlier);

  Object.assign(world, { faults: {} }).skip(11_000);
  expect((await world.current('nobody')).folders).toEqual(folders);
});

it.each([
  { name: 'prod', isFirst: true, allowed: 50 },
  { name: 'prod', isFirst: false, allowed: 50 },
  { name: 'nobody', isFirst: true, allowed: 49 },
])(
  'a check of $name (first: $isFirst) leaves $allowed look-ups of unknown names',
  async ({ name, isFirst, allowed }) => {
    const world = await startInstance();
    if (!isFirst) await world.current(name);
    world.skip(11_000);

    const ask = (other) => world.clusters.current(other, BUDGET_MS);
    await world.run(ask('first').then(() => ask(name)));
    const results = await world.run(Promise.allSettled(Array.from({ length: 60 }, (_, index) => ask(`n${index}`))));
    expect(results.filter(({ status }) => status === 'fulfilled').length + 1).toBe(allowed);
  },
);

it.each([
  {
    head: 'is read beside the documents',
    headMs: 10_000,
    document: {},
    folders: ['channels', 'clusters', 'facts', 'head'],
  },
  {
    head: 'is not read for format 1',
    headMs: 10_000,
    document: { cluster: 1, routings: undefined },
    folders: ['channels', 'clusters', 'facts'],
  },
  {
    head: 'is not read twice in half a period',
    headMs: 5_000,
    document: {},
    folders: ['channels', 'clusters', 'facts'],
  },
])('the head $head', async ({ headMs, document, folders }) => {
  const world = await startInstance();
  await world.connect(document);
  for (const pauseMs of [0, 11_000]) {
    world.skip(pauseMs);
    await world.current();
  }

  world.skip(headMs);
  expect((await world.current('prod', 1)).folders).toEqual(folders);
});
