import { mkdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createPool } from '#runtime/serve/node';
import { readLimits, sizeFor } from '#runtime/serve/node/limits.ts';
import { build, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { review } from '../support/fixtures/served.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const [REAL, MORTAL] = ['../../dist/node/thread.mjs', 'mortal-thread.mjs'];
/** Lengths of a string: too much work for the main thread, and too much to parse there. */
const [SLOW, LARGE] = [100_000, 200_000];

async function poolOf(file, threads = 2) {
  const pool = createPool({ thread: new URL(file, import.meta.url), threads });
  onTestFinished(pool.close);
  const slow = policy('b', "object.data.s.replace('X', 'Y').size() > 0 ? object.metadata.name != 'subtle' : true");
  const { digest, bytes } = (await build([policy('a'), slow])).bundle;
  await pool.loadBundle(digest, bytes);
  return async (cluster, name, length = 1, budgetMs = 25_000) => {
    const text = review(requestOf(object('ConfigMap', name, 'shop', { data: { s: 'X'.repeat(length) } })));
    const { subject, rejection, body } = await pool.decide({ cluster, phase: 'validate', text, digest, budgetMs });
    return rejection?.code ?? subject?.allowed ?? body;
  };
}

it('only slow and large reviews go to a thread', async () => {
  const decide = await poolOf(MORTAL);
  expect(await Promise.all([1, SLOW, LARGE].map((length) => decide('prod', 'good', length)))).toEqual([
    true,
    'thread true',
    'thread true',
  ]);
});

it.each([1, SLOW, LARGE])('the verdict does not depend on the thread: %i characters', async (length) => {
  const decide = await poolOf(REAL);
  expect(await Promise.all(['good', 'bad', 'subtle'].map((name) => decide('prod', name, length)))).toEqual([
    true,
    false,
    false,
  ]);
});

it('all of a burst are decided, and another cluster does not wait for its end', async () => {
  const decide = await poolOf(REAL);
  let decided = 0;
  const burst = Array.from({ length: 3_000 }, () => decide('prod', 'bad').finally(() => decided++));
  expect(await decide('other', 'good')).toBe(true);
  expect(decided).toBeLessThan(1_500);
  expect(new Set(await Promise.all(burst))).toEqual(new Set([false]));
});

it('a backlog does not wait for threads that get no CPU', async () => {
  const decide = await poolOf(MORTAL);
  const longerThanTheTest = 600_000;
  const burst = Array.from({ length: 100 }, () => decide('hang', 'bad', 1, longerThanTheTest));
  expect(new Set(await Promise.all(burst))).toEqual(new Set([false]));
});

it.each([SLOW, LARGE])(
  'a certain denial outlives its thread, and the next thread gets the bundle: %i characters',
  async (length) => {
    const decide = await poolOf(MORTAL, 1);
    expect(await decide('end', 'bad', length)).toBe(false);
    expect(await decide('end', 'good', length)).toBe(504);
    expect(await decide('prod', 'good', length)).toBe('thread true');
  },
);

it('reviews wait for a busy thread until their deadline, and keep a certain denial then', async () => {
  const decide = await poolOf(MORTAL);
  const all = [
    decide('hang', 'good', SLOW, 1_000),
    decide('hang', 'bad', SLOW, 1_000),
    decide('hang', 'good', SLOW, 1_000),
  ];
  expect(await decide('other', 'good', SLOW)).toBe('thread true');
  expect(await Promise.all(all)).toEqual([504, false, 429]);
});

it('a thread that is stuck is replaced', async () => {
  const decide = await poolOf(MORTAL, 1);
  expect(await decide('hang', 'good', LARGE, 100)).toBeGreaterThanOrEqual(500);
  expect(await decide('prod', 'good', LARGE)).toBe('thread true');
});

it('a review that comes after its deadline is not evaluated', async () => {
  expect(await (await poolOf(MORTAL))('prod', 'good', 1, -600)).toBe(429);
});

it.each([
  [64, 1024, 4, 512],
  [0.5, 256, 2, 128],
  [2, 8192, 3, 768],
  [64, 65_536, 9, 768],
])('%d cores and %i MiB give %i threads and a budget of %i MiB', (cores, limit, threads, budget) => {
  expect(sizeFor({ cores, memoryBytes: limit * 2 ** 20 })).toEqual({ threads, memoryBytes: budget * 2 ** 20 });
});

it.each([
  [{ 'cpu.max': '50000 100000\n' }, 0.5],
  [{ 'cpu.max': 'max 100000\n' }, availableParallelism()],
  [{ 'cpu/cpu.cfs_quota_us': '25000\n', 'cpu/cpu.cfs_period_us': '100000\n' }, 0.25],
  [{ 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' }, availableParallelism()],
  [{}, availableParallelism()],
])('reads the CPU limit of a container: %j', (files, cores) => {
  const folder = temporaryFolder('cgroup');
  mkdirSync(join(folder, 'cpu'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  expect(readLimits(folder).cores).toBe(cores);
});
