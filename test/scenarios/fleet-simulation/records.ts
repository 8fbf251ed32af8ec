/** The function writes records while roll-ups run, overlap and are killed. A reader must count each once. */
import { deepStrictEqual as equal } from 'node:assert';
import { readViolations, updateRollups } from '#fleet/report/store.ts';
import { gzip, StoreError, toBytes, violationsKey, violationsText } from '#runtime/bundle';
import { NAMES } from './commits.ts';

const ONE_REVIEW = gzip(toBytes(violationsText({ violations: [], reviews: 1, matched: new Map(), dropped: 0 })));
const refuse = () => Promise.reject(new StoreError('denied', 'read only'));

/** `random` is not that of the run. */
export function createRecords(site, scheduler, random) {
  const since = scheduler.time;
  let written = 0;

  return {
    rollUp: ({ store, now }) => updateRollups(store, NAMES, { since, now: now(), onProgress() {} }),

    async writeByChance() {
      if (random.chance(0.03))
        await site.store.putIfAbsent(violationsKey(random.pick(NAMES), scheduler.time, String(written++)), ONE_REVIEW);
    },

    async check() {
      const reading = { names: [], since, now: scheduler.time, onProgress() {}, onUncached() {} };
      const found = await readViolations({ ...site.store, putIfAbsent: refuse, putIfMatch: refuse }, reading);
      const counted = found.reduce((sum, { batch }) => sum + batch.reviews, 0);
      equal(counted, written, `a reader counts ${counted} of ${written} reviews`);
    },
  };
}
