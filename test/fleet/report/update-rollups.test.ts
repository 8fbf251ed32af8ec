/** The scheduled roll-up, and the writes that it adds up. */
import { expect, it } from 'vitest';
import { summaryOf } from '#fleet/report';
import { firstDueCluster, readViolations, updateRollups } from '#fleet/report/store.ts';
import { encodeViolations, StoreError, violationsKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { putCluster, putDocument, TOKEN } from '../../support/fixtures/served.ts';
import { counting, deniedPod, patchedPod, recordedTraffic } from '../../support/recorded-traffic.ts';

const at = (hours) => Date.parse('2026-12-01T00:00:00Z') + hours * 3_600_000;
const runAt = (hours) => ({ since: at(hours - 168), now: at(hours), onProgress() {} });
const ONE_REVIEW = await encodeViolations({ violations: [], reviews: 1, matched: new Map(), dropped: 0 });
const EACH_DAY = [1, 25, 49, 73, 97, 121, 145, 169];

async function storeWith(hours) {
  const store = memoryStore();
  await putCluster(store, 'prod', [TOKEN]);
  for (const [index, hour] of hours.entries())
    await store.putIfAbsent(violationsKey('prod', at(hour), String(index)), ONE_REVIEW);
  return store;
}

/** The reviews that a reader finds in the roll-ups alone. */
async function rolledUpReviews(store, hours) {
  const withoutFiles = {
    ...store,
    get: async (key) => (key.endsWith('.ndjson.gz') ? { kind: 'missing' } : store.get(key)),
  };
  const [{ batch }] = await readViolations(withoutFiles, { ...runAt(hours), names: [], since: at(0), onUncached() {} });
  return batch.reviews;
}

it.each([
  ['no file', [], undefined],
  ['few files of today', Array(11).fill(25), undefined],
  ['many files of today', Array(12).fill(25), 'prod'],
  ['one file of yesterday', [23], 'prod'],
])('whether a roll-up is due with %s, and none is after it', async (_, hours, due) => {
  const store = counting(await storeWith(hours));

  expect([await firstDueCluster(store, ['prod'], runAt(26)), store.counts.writes]).toEqual([due, 0]);
  await updateRollups(store, ['prod'], runAt(26));
  expect(await firstDueCluster(store, ['prod'], runAt(26))).toBeUndefined();
});

// Eight roll-ups, and the totals of six days.
it.each([...Array(14).keys()])('a run that is killed after %i writes is finished by two at once', async (writes) => {
  const store = await storeWith(EACH_DAY);
  let left = writes;
  const putIfAbsent = (...args) =>
    left-- > 0 ? store.putIfAbsent(...args) : Promise.reject(new StoreError('unavailable', 'killed'));

  await expect(updateRollups({ ...store, putIfAbsent }, ['prod'], runAt(170))).rejects.toThrow('killed');
  await Promise.all([1, 2].map(() => updateRollups(store, ['prod'], runAt(170))));

  expect(await rolledUpReviews(store, 170)).toBe(EACH_DAY.length);
});

it.each([[EACH_DAY], [[]]])('a later run reads only the roll-ups, and writes nothing (%#)', async (hours) => {
  const store = await storeWith(hours);
  await updateRollups(store, ['prod'], runAt(170));

  const later = counting(store);
  await updateRollups(later, ['prod'], runAt(171));
  expect(later.counts).toEqual({ reads: 8, lists: 2, writes: 0 });
});

it('the total of a day gives the same report, is not used for a part of it, and is made again if damaged', async () => {
  const [store, key] = [await storeWith([]), 'violations/prod/rollups/2026-12-01.total.json.gz'];
  const reviewsAt = (second, source) =>
    second % 600 === 0 ? [patchedPod(source.int(3)), deniedPod(source.int(3), source)] : [];
  const traffic = recordedTraffic({ store, start: at(0), reviewsAt });
  for (const _ of [0, 1, 2]) await traffic.runHour();
  const report = async (since, from = store) =>
    summaryOf(await readViolations(from, { ...runAt(60), since: at(since), names: [], onUncached() {} }));
  const [whole, part] = [await report(0), await report(1)];
  expect([whole.reviews, part.reviews]).toEqual([36, 24]);

  await putDocument(store, key, new Uint8Array(3));
  expect(await report(0)).toEqual(whole);
  await updateRollups(store, ['prod'], runAt(60));

  const onlyTotal = {
    ...store,
    get: async (asked) => (asked === key || !asked.startsWith('violations') ? store.get(asked) : { kind: 'missing' }),
  };
  expect([await report(0, onlyTotal), await report(1)]).toEqual([whole, part]);
});

it('a damaged file is counted, and keeps no roll-up due', async () => {
  const store = await storeWith([23]);
  await store.putIfAbsent(violationsKey('prod', at(23), 'odd'), new Uint8Array(3));

  expect(await updateRollups(store, ['prod'], runAt(26))).toMatchObject({ addedFiles: 1, unreadable: 1 });
  expect(await firstDueCluster(store, ['prod'], runAt(26))).toBeUndefined();
});

it('fills in the days before a complete one', async () => {
  const store = await storeWith(EACH_DAY);

  expect((await updateRollups(store, ['prod'], runAt(300))).addedFiles).toBe(3);
  expect((await updateRollups(store, ['prod'], { ...runAt(300), since: at(5) })).addedFiles).toBe(5);
});

it('a day that is too large does not hold back the others', async () => {
  const store = await storeWith(EACH_DAY);
  const putIfAbsent = (key, bytes) =>
    key.includes('12-02') ? Promise.reject(new StoreError('too-large', 'large')) : store.putIfAbsent(key, bytes);

  expect(await updateRollups({ ...store, putIfAbsent }, ['prod'], runAt(170))).toEqual({
    addedFiles: 7,
    unreadable: 0,
    failures: ['large'],
  });
});

it.each([false, true])(
  'ten instances that patch 900 Pods of five workloads write rarely (frozen: %s)',
  async (isFrozen) => {
    const store = counting(memoryStore());
    const reviewsAt = (second, { int }) => (second % 4 === 0 ? [patchedPod(int(5))] : []);

    await recordedTraffic({ store, start: at(0), instances: 10, isFrozen, reviewsAt }).runHour();

    // Each instance writes for its five firsts, and every ten minutes. Some random keys are taken.
    expect(store.counts.writes).toBeGreaterThan(50);
    expect(store.counts.writes).toBeLessThan(160);
  },
);
