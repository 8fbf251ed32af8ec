import { describe, expect, it } from 'vitest';
import { newerFacts } from '#runtime/serve/clusters/newer-facts.ts';

const NOW = 100_000;
const HELD = { id: 'held', etag: 'h', time: 50_000, readAt: 60_000, seenInStoreAt: 90_000 };
const read = (time, more = {}) => ({ id: 'read', etag: 'r', time, seenInStoreAt: 95_000, ...more });

it.each([
  { snapshot: 'the first one', held: undefined, read: read(1) },
  { snapshot: 'one after a failed first read', held: { failure: 'down' }, read: read(1) },
  { snapshot: 'a later one', held: HELD, read: read(50_001) },
  { snapshot: 'one of the same date', held: HELD, read: read(50_000) },
  { snapshot: 'one whose read began at the same time', held: HELD, read: read(50_001, { seenInStoreAt: 90_000 }) },
  { snapshot: "an earlier one than the reserve's", held: { ...HELD, isFromReserve: true }, read: read(1) },
  { snapshot: 'one after a writer whose clock was ahead', held: { ...HELD, time: 9e9 }, read: read(60_000) },
  { snapshot: 'an earlier one after the clock was set back', held: { ...HELD, readAt: NOW + 1_001 }, read: read(1) },
  { snapshot: 'an earlier one, long after that', held: { ...HELD, hasWrongTime: true }, read: read(1) },
])('$snapshot is used', ({ held, read }) => {
  expect(newerFacts(held, read, NOW)).toMatchObject({ ...read, readAt: NOW });
});

it.each([
  { held: HELD, limit: {} },
  { held: { ...HELD, maxAgeSeconds: 9 }, limit: {} },
  { held: { ...HELD, maxAgeSeconds: 9 }, limit: { maxAgeSeconds: 60 } },
  { held: { ...HELD, readAt: NOW + 1_000 }, limit: {} },
])('an earlier snapshot is refused, but its limit $limit counts (%#)', ({ held, limit }) => {
  const refused = { etag: 'r', time: 49_999 };
  expect(newerFacts(held, read(49_999, limit), NOW)).toEqual({ ...held, ...limit, refused });
});

it.each([
  { result: 'a read that began earlier', read: read(70_000, { seenInStoreAt: 89_999 }) },
  { result: 'a failed read that began with older facts', read: { ...HELD, seenInStoreAt: 1, failedAt: NOW } },
  { result: 'a failed read that began with none', read: { failure: 'down', failedAt: NOW } },
  { result: 'a refresh that has not read the snapshot', read: HELD },
])('$result changes nothing', ({ read }) => {
  expect(newerFacts(HELD, read, NOW)).toBe(HELD);
});

it.each([
  { failure: 'a snapshot that is too large', held: HELD, read: { isTooLarge: true } },
  { failure: 'a failed read', held: HELD, read: { ...HELD, failedAt: NOW } },
  { failure: 'a failed first read', held: undefined, read: { failedAt: NOW } },
])('$failure is noted', ({ held, read }) => {
  expect(newerFacts(held, read, NOW)).toEqual(read);
});

it('the same snapshot again keeps when it first came, and the sources that were kept with it', () => {
  const kept = [{ name: 'namespaces' }];
  const again = { id: 'held', time: 50_000, seenInStoreAt: 80_000 };
  expect(newerFacts({ ...HELD, kept }, again, NOW)).toEqual({ ...again, readAt: 60_000, kept });
});

it('after the clock was set back, the held snapshot stops refusing others', () => {
  const held = { ...HELD, readAt: 9e9 };
  const again = { ...held, refused: { etag: 'r', time: 1 } };
  expect(newerFacts(held, again, NOW)).toEqual({ ...HELD, readAt: NOW, hasWrongTime: true });
});

describe('a source in which a later snapshot is behind', () => {
  const inHeld = { name: 'pods', id: 'held', confirmedAt: 50_000 };
  const inOldest = { name: 'pods', id: 'oldest', confirmedAt: 45_000 };

  it.each([
    { from: 'the held snapshot', held: {}, confirmedAt: 48_999, kept: [inHeld] },
    { from: 'its base too', held: { baseId: 'base' }, confirmedAt: 1, kept: [{ ...inHeld, baseId: 'base' }] },
    { from: 'the later one, within a second', held: {}, confirmedAt: 49_000, kept: [] },
    { from: 'the later one, if both are behind', held: { behind: new Map([['pods', 9]]) }, confirmedAt: 9, kept: [] },
    { from: 'a still older one', held: { kept: [{ name: 'other' }, inOldest] }, confirmedAt: 1, kept: [inOldest] },
  ])('is taken from $from', ({ held, confirmedAt, kept }) => {
    const later = read(70_000, { behind: new Map([['pods', confirmedAt]]) });
    expect(newerFacts({ ...HELD, ...held }, later, NOW).kept).toEqual(kept);
  });
});
