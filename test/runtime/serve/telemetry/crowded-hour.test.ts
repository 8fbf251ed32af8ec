/** Many instances share the keys of one hour of a cluster. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { decodeViolations, encodeViolations, VIOLATION_SLOTS, violationsKey } from '#runtime/bundle';
import { createViolationLog } from '#runtime/serve/telemetry/violation-log.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { random } from '../../../support/random.ts';

const named = (prefix, length) => Array.from({ length }, (_, index) => `${prefix}-${index}`);
const sum = (items, field) => items.reduce((total, item) => total + (item[field] ?? 0), 0);

beforeEach(() => {
  const { int } = random(1);
  const spy = vi.spyOn(Math, 'random').mockImplementation(() => int(2 ** 32) / 2 ** 32);
  return () => spy.mockRestore();
});

/** Instances over one store, whose first `taken` keys have batches without a violation. */
async function startInstances(length, isFrozen, taken = 0) {
  const [store, clock, onLoss] = [memoryStore(), { time: 0 }, vi.fn()];
  const filler = await encodeViolations({ violations: [], reviews: 0, matched: new Map(), dropped: 0 });
  for (let slot = 0; slot < taken; slot++)
    await store.putIfAbsent(violationsKey('prod', 0, `${slot}`.padStart(4, '0')), filler);
  const fillers = new Set(await store.list(''));

  const calls = { get: vi.fn(store.get), putIfAbsent: vi.fn(store.putIfAbsent) };
  const logs = Array.from({ length }, () =>
    createViolationLog({ store: calls, now: () => clock.time, isFrozen, onLoss }),
  );

  const add = (log, name, more) =>
    log.add('prod', { matched: [], name, decisions: [{ policy: 'p', action: 'Warn', message: 'no' }], ...more });

  /** After the pause between two batches, each instance warns of the name that `nameOf` gives for its index. */
  async function round(nameOf, more = {}) {
    clock.time += 20_000;
    for (const [index, log] of logs.entries()) if (nameOf(index)) add(log, nameOf(index), more);
    await Promise.all(logs.map((log) => log.settle('prod')));
  }

  async function records() {
    const batches = [];
    for (const key of await store.list(''))
      if (!fillers.has(key)) batches.push(await decodeViolations((await store.get(key)).bytes));

    const violations = batches.flatMap((batch) => batch.violations);
    const names = new Set(violations.map(({ name }) => name));
    return { names, files: batches.length, count: sum(violations, 'count'), isMarked: sum(batches, 'throttled') > 0 };
  }
  return { logs, clock, calls, onLoss, add, round, records };
}

describe.each([
  ['frozen', true],
  ['running', false],
])('%s instances', (_, isFrozen) => {
  it('store each violator after 50 of them have seen the same 50, and all counts in the next hour', async () => {
    const { round, records, clock } = await startInstances(50, isFrozen);
    const [burst, later] = [named('burst', 50), named('later', 20)];
    for (const name of burst) await round(() => name);
    await round((index) => later[index]);

    const { names, files, isMarked } = await records();
    expect([names, isMarked]).toEqual([new Set([...burst, ...later]), true]);
    expect(files).toBeLessThanOrEqual(1_000 + 70 + 1);

    clock.time += 3_600_000;
    await round(() => undefined);
    expect((await records()).count).toBe(50 * 50 + 20);
  });

  it('store 1,000 distinct violators in an hour', async () => {
    const { round, records } = await startInstances(50, isFrozen);
    for (const prefix of named('web', 20)) await round((index) => `${prefix}-${index}`);

    const { names, count, isMarked } = await records();
    expect([names.size, count, isMarked]).toEqual([1_000, 1_000, false]);
  });

  it('in a crowded hour, store the Pods of one workload once, and stop trying for repetitions', async () => {
    const { round, records, calls, logs } = await startInstances(2, isFrozen, 1_000);
    const pods = () =>
      round((index) => ['a-x2k9z', 'a-b4n7q'][index], { operation: 'CREATE', resource: 'pods', workload: 'Job/a' });
    for (let count = 0; count < 3; count++) await pods();
    expect(await records()).toMatchObject({ count: 1, isMarked: true });

    calls.putIfAbsent.mockClear();
    await pods();
    expect(calls.putIfAbsent).not.toHaveBeenCalled();

    await Promise.all(logs.map((log) => log.flush()));
    expect((await records()).count).toBe(8);
  });

  it('take no key of a full hour for a duplicate, and remember that it is full', async () => {
    const { round, calls, onLoss, logs, clock } = await startInstances(1, isFrozen, VIOLATION_SLOTS);
    await round(() => 'first');
    expect(onLoss).toHaveBeenCalledExactlyOnceWith('prod', 1, 'the hour has no room for more');

    calls.putIfAbsent.mockClear();
    await round(() => 'second');
    clock.time += 20_000;
    await logs[0].catchUp();
    expect(calls.putIfAbsent).toHaveBeenCalledTimes(3);
  });
});

it('a role that may not read records stores a violator more than once', async () => {
  const { round, records, calls } = await startInstances(2, true, 1_000);
  calls.get.mockRejectedValue(new Error('denied'));
  await round(() => 'web');

  expect((await records()).count).toBe(2);
});

it('repetitions that wait leave a new violator room in the batch', async () => {
  const { add, round, records, logs } = await startInstances(1, true);
  const repeated = named('x'.repeat(900), 300);
  for (const half of [repeated.slice(0, 150), repeated.slice(150)]) {
    for (const name of half) add(logs[0], name);
    await logs[0].flush();
  }

  for (const name of repeated) add(logs[0], name);
  await round(() => 'y'.repeat(950));
  expect((await records()).names.size).toBe(301);
});

it('a mark that the store throttles loses nothing, and is written with the next batch', async () => {
  const { round, records, calls, onLoss } = await startInstances(1, false, 1_000);
  const put = calls.putIfAbsent.getMockImplementation();
  const putMark = vi.fn(put).mockRejectedValueOnce(new Error('throttled'));
  calls.putIfAbsent.mockImplementation((key, bytes) => (key.includes('/1999.') ? putMark : put)(key, bytes));
  for (let count = 0; count < 3; count++) await round(() => 'web');

  expect(onLoss).not.toHaveBeenCalled();
  expect((await records()).isMarked).toBe(true);
});
