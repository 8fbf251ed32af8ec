/** A report from roll-ups equals one from the files, and reads each file once. */
import { expect, it } from 'vitest';
import { summaryOf } from '#fleet/report';
import { deleteOldViolations, readViolations } from '#fleet/report/store.ts';
import { encodeViolations, gzip, StoreError, toBytes, violationsKey, violationsText } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { putCluster, TOKEN } from '../../support/fixtures/served.ts';
import { random } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const at = (hours) => Date.parse('2026-12-01T00:00:00Z') + hours * 3_600_000;
const FIRST_DAY = 'violations/prod/rollups/2026-12-01.json.gz';

async function open(store = memoryStore()) {
  await putCluster(store, 'prod', [TOKEN]);
  const [reads, lists, reasons] = [[], [], []];
  const watched = {
    ...store,
    get: (key, options) => {
      if (key.endsWith('.ndjson.gz')) reads.push(key);
      return store.get(key, options);
    },
    list: (prefix) => lists.push(prefix) && store.list(prefix),
  };
  let id = 0;
  const put = async (hour) => {
    const violation = { time: new Date(at(hour)).toISOString(), policy: 'a', action: 'Deny', message: 'no', count: 2 };
    const bytes = await encodeViolations({ violations: [violation], reviews: 1, matched: new Map(), dropped: 0 });
    await store.putIfAbsent(violationsKey('prod', at(hour), String(id++)), bytes);
  };
  const report = async (since, now, changes = {}) => {
    const options = {
      names: [],
      since: at(since),
      now: at(now),
      onProgress() {},
      onUncached: (why) => reasons.push(why),
    };
    return summaryOf(await readViolations({ ...watched, ...changes }, options));
  };
  return { store, put, report, reads, lists, reasons };
}

it.each([1, 2, 3])('reports of any periods count each file once, also late ones: seed %i', async (seed) => {
  const { put, report, reads } = await open();
  const source = random(seed);
  const hours = [];
  for (let now = 0; now < 150; now++) {
    hours.push(now - source.int(20));
    await put(hours.at(-1));
    if (!source.chance(0.2)) continue;
    const since = now - source.int(100);
    const count = hours.filter((hour) => hour >= since).length;
    const { reviews, policies } = await report(since, now);
    expect([reviews, policies[0]?.actions.Deny ?? 0]).toEqual([count, 2 * count]);
  }
  expect(reads).toEqual([...new Set(reads)]);
});

it('a day is no longer listed once all of it was read', async () => {
  const { put, report, lists } = await open();
  for (const hour of [1, 20]) await put(hour);
  expect((await report(10, 100)).reviews).toBe(1);
  const whole = await report(0, 100);
  expect(whole.objects).toMatchObject([{ count: 4, time: '2026-12-01T01:00:00.000Z' }]);
  lists.length = 0;
  expect(await report(0, 100)).toEqual(whole);
  expect(lists).not.toContain('violations/prod/2026-12-01');
});

it.each([toBytes('odd'), gzip(toBytes('{')), gzip(toBytes('{"rollup":2}'))])(
  'a damaged roll-up is made again (%#)',
  async (bytes) => {
    const { store, put, report, reads } = await open();
    await put(1);
    await store.putIfAbsent(FIRST_DAY, bytes);
    expect([(await report(0, 100)).reviews, (await report(0, 100)).reviews, reads.length]).toEqual([1, 1, 1]);
  },
);

it('reads format 1', async () => {
  const { store, report } = await open();
  const hours = [{ hour: '2026-12-01t01', files: ['0001.ndjson.gz'], batch: '{"violations":1,"reviews":7}\n' }];
  await store.putIfAbsent(FIRST_DAY, gzip(toBytes(JSON.stringify({ rollup: 1, complete: true, hours }))));
  expect((await report(0, 100)).reviews).toBe(7);
});

it.each([
  ['is not gzip', toBytes('odd')],
  ['unpacks to too much', gzip(toBytes('{"violations":1}'.padEnd(5e6)))],
])('a file that %s is counted by each report', async (_name, bytes) => {
  const { store, put, report } = await open();
  await put(1);
  await store.putIfAbsent(violationsKey('prod', at(1), 'odd'), bytes);
  for (const _ of [1, 2]) expect(await report(0, 100)).toMatchObject({ reviews: 1, unreadable: 1 });
});

it('needs no right to write', async () => {
  const { put, report, reasons } = await open();
  await put(1);
  const putIfAbsent = () => Promise.reject(new StoreError('denied', 'read only'));
  expect([(await report(0, 100, { putIfAbsent })).reviews, reasons]).toEqual([1, ['read only']]);
});

it('what is pruned does not live on in a roll-up', async () => {
  const folder = temporaryFolder('rollup');
  const { put, report } = await open(fileStore(folder));
  for (const hour of [1, 25, 40]) await put(hour);
  expect((await report(0, 100)).reviews).toBe(3);
  await deleteOldViolations(folder, at(30));
  expect((await report(0, 100)).reviews).toBe(1);
});

it.each([
  ['reads its files again, once', [], 1],
  ['keeps its sums if the store has deleted a file', ['gone.ndjson.gz'], 0],
])('after an older command has made a roll-up without the patches, a report %s', async (_, deleted, patched) => {
  const { store, report, reads, lists } = await open();
  const record = { time: new Date(at(1)).toISOString(), policy: 'a', count: 1 };
  const batch = { violations: [{ ...record, action: 'Deny' }], reviews: 1, matched: new Map(), dropped: 0 };
  await store.putIfAbsent(violationsKey('prod', at(1), '1'), await encodeViolations({ ...batch, patches: [record] }));
  const hours = [{ hour: '2026-12-01t01', files: ['1.ndjson.gz', ...deleted], batch: violationsText(batch) }];
  await store.putIfAbsent(FIRST_DAY, gzip(toBytes(JSON.stringify({ rollup: 1, complete: true, hours }))));

  for (const _ of ['first', 'second'])
    expect(await report(0, 72)).toMatchObject({ objects: [{ count: 1 }], patches: { workloads: { length: patched } } });
  expect([reads.length, lists.filter((prefix) => prefix.endsWith('12-01')).length]).toEqual([patched, 1]);
});
