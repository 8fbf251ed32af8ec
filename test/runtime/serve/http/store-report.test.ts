import { expect, it } from 'vitest';
import { readHeadId, StoreError, signedStore, toBytes, withHead } from '#runtime/bundle';
import { createStoreReport } from '#runtime/serve/http/store-report.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const KEY = `ed25519:${'a'.repeat(43)}`;

function countingReads(read) {
  const counted = { reads: 0, time: 0 };
  const get = (...args) => {
    counted.reads++;
    return read(...args);
  };
  return { counted, report: createStoreReport({ ...memoryStore(), get }, () => counted.time) };
}

it.each([
  { store: 'that checks signatures', open: () => signedStore(memoryStore(), { trusted: [KEY] }), keys: [KEY] },
  { store: 'that checks none', open: memoryStore, keys: undefined },
])('lists the keys of a store $store', async ({ open, keys }) => {
  expect(await createStoreReport(open(), Date.now)(false)).toEqual({ keys });
});

it('shows a write of a channel within a second', async () => {
  const store = memoryStore();
  const { counted, report } = countingReads(store.get);
  expect((await report(true)).head).toBe('');

  await withHead(store, Date.now).putIfAbsent('channels/stable.json', toBytes('{}'));
  counted.time += 1_000;

  expect((await report(true)).head).toHaveLength(36);
  expect((await report(true)).head).toBe(await readHeadId(store));
});

it.each([
  { store: 'answers', get: memoryStore().get },
  { store: 'fails', get: () => Promise.reject(new StoreError('unavailable', 'no answer')) },
])('any number of callers cause one read a second of a store that $store', async ({ get }) => {
  const { counted, report } = countingReads(get);

  for (; counted.time < 3_000; counted.time += 250) await Promise.all([report(true), report(true)]);

  expect(counted.reads).toBe(3);
});

it('does not depend on the store unless the head is asked for', async () => {
  const { counted, report } = countingReads(() => new Promise(() => undefined));

  await report(false);

  expect(counted.reads).toBe(0);
});
