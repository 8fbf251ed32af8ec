import { expect, it } from 'vitest';
import { evict, makeRoomIn } from '#runtime/serve/decider/eviction.ts';

const SHARES = { decoded: 100, compressed: 100 };

const entry = (isEvictable, heap, stored, form) => ({
  isEvictable,
  bytes: new Uint8Array(stored),
  decoded: { heapBytes: () => heap, ...form },
});
const bundle = (heap, stored = 0) => entry(false, heap, stored);
const whole = (heap, stored = 0) => entry(true, heap, stored);
const compact = (heap, stored = 0, packedBytes = 0) => entry(true, heap, stored, { packedBytes });
const changes = (heap) => entry(true, heap, 0, { isAddition: true });
const inUse = () => [bundle(0), whole(0)];

/** For each entry that has lost something, by its index: what it has left. */
function lossesIn(entries) {
  const left = entries.map(({ bytes, decoded }, index) => [
    index,
    [bytes && 'bytes', decoded && 'decoded'].filter(Boolean),
  ]);
  return Object.fromEntries(
    left.filter(([, forms]) => forms.length < 2).map(([index, [form = 'nothing']]) => [index, form]),
  );
}

it.each([
  { name: 'all fits exactly', entries: [whole(50, 50), bundle(50, 50), ...inUse()], left: {} },
  {
    name: 'the oldest snapshot is enough',
    entries: [whole(40), whole(40), whole(60), ...inUse()],
    left: { 0: 'bytes' },
  },
  {
    name: 'two snapshots must go',
    entries: [whole(30), whole(30), whole(80), ...inUse()],
    left: { 0: 'bytes', 1: 'bytes' },
  },
  { name: 'an entry is about to grow', entries: [whole(50), whole(50), ...inUse()], growth: 1, left: { 0: 'bytes' } },
  { name: 'the last review needs too much', entries: [bundle(200, 200), whole(200, 200)], left: {} },
  {
    name: 'the last review has read changes',
    entries: [whole(1), bundle(200), whole(200), changes(1)],
    left: { 0: 'bytes' },
  },
  {
    name: 'changes were read before the last review',
    entries: [changes(0), bundle(0), whole(200), ...inUse()],
    left: { 2: 'bytes' },
  },
  { name: 'a bundle is older than a snapshot', entries: [bundle(60), whole(60), ...inUse()], left: { 1: 'bytes' } },
  { name: 'changes are older than a snapshot', entries: [changes(60), whole(60), ...inUse()], left: { 1: 'bytes' } },
  { name: 'a compact snapshot is small', entries: [compact(5), whole(100), ...inUse()], left: { 1: 'bytes' } },
  { name: 'a compact snapshot has much unpacked', entries: [compact(6), whole(100), ...inUse()], left: { 0: 'bytes' } },
  { name: 'only bundles are left', entries: [bundle(60), bundle(60), ...inUse()], left: { 0: 'bytes' } },
  { name: 'a large snapshot is in use', entries: [bundle(60), bundle(0), whole(200)], left: {} },
  {
    name: 'a compact snapshot works without its bytes',
    entries: [whole(0, 40), compact(0, 40, 30), ...inUse()],
    left: { 1: 'decoded' },
  },
  { name: 'its shards are too much as well', entries: [compact(0, 1, 101), ...inUse()], left: { 0: 'nothing' } },
  { name: 'stored bytes are too many', entries: [bundle(0, 101), whole(0, 1), ...inUse()], left: { 1: 'nothing' } },
])('the cache evicts what is cheapest to get back if $name', ({ entries, growth, left }) => {
  evict(entries, SHARES, growth);
  expect(lossesIn(entries)).toEqual(left);
});

it('a large snapshot gets its room from other snapshots, also from the one in use', () => {
  const entries = [bundle(30), whole(30)];
  makeRoomIn(entries, SHARES, 41);
  expect(lossesIn(entries)).toEqual({ 1: 'bytes' });
});
