import { describe, expect, it } from 'vitest';
import { BundleError, digestOf, factsBaseKey, factsKey, gzip, StoreError, toBytes } from '#runtime/bundle';
import { loadClusterFacts, UNREADABLE_FACTS_PREFIX } from '#runtime/serve/clusters/read-facts.ts';

const NOW = 100;
const BYTES = gzip(toBytes('12345'));
const DIGEST = await digestOf(BYTES);
const STORED = { kind: 'object', etag: 'new', bytes: BYTES };
const HELD = { id: 'prod old', etag: 'old', time: 1, seenInStoreAt: 2 };
const READ = { id: 'prod new', etag: 'new', size: 5, seenInStoreAt: NOW };

/** Reads from a store with these `objects`. An object can be an error. `decoded` is what the snapshot says. */
function read({ objects = { [factsKey('prod')]: STORED }, decoded = {}, before, facts = { source: 'snapshot' } }) {
  const get = async (key, { ifNoneMatch }) => {
    const object = objects[key] ?? { kind: 'missing' };
    if (object instanceof Error) throw object;
    return ifNoneMatch !== undefined && ifNoneMatch === object.etag ? { kind: 'unchanged' } : object;
  };
  const context = { store: { get }, cache: { loadFacts: async () => decoded }, now: () => NOW };
  return loadClusterFacts(context, 'prod', facts ? { facts } : {}, before, undefined);
}
const storing = (object) => ({ [factsKey('prod')]: object });

it.each([
  { cluster: 'without facts', facts: null, gets: undefined },
  { cluster: 'with live facts', facts: { source: 'live' }, gets: { live: { source: 'live' } } },
  { cluster: 'with a new snapshot', before: HELD, gets: READ },
  {
    cluster: 'with an age limit, and a snapshot that has dates',
    facts: { source: 'snapshot', maxAgeSeconds: 60 },
    decoded: { time: 7, behind: new Map() },
    gets: { ...READ, maxAgeSeconds: 60, time: 7, behind: new Map() },
  },
  {
    cluster: "with the reserve's snapshot",
    objects: storing({ ...STORED, reserve: { time: 3 } }),
    gets: { ...READ, seenInStoreAt: 3, isFromReserve: true },
  },
  {
    cluster: 'whose snapshot is unchanged after a failure',
    objects: storing({ ...STORED, etag: 'old' }),
    before: { ...HELD, failure: 'down', failedAt: 3, maxAgeSeconds: 9 },
    gets: { ...HELD, seenInStoreAt: NOW },
  },
  {
    cluster: 'whose store still has a snapshot that was refused',
    before: { ...HELD, refused: { etag: 'new' } },
    gets: { ...HELD, refused: { etag: 'new' } },
  },
  { cluster: 'whose snapshot was evicted', before: { etag: '', refused: { etag: 'new' } }, gets: READ },
  {
    cluster: 'whose snapshot is missing',
    objects: {},
    before: HELD,
    gets: { ...HELD, failure: "the store has no snapshot of the cluster's facts" },
  },
])('a cluster $cluster gets the right facts', async (row) => {
  expect(await read(row)).toStrictEqual(row.gets);
});

it.each([
  { cause: 'an outage', error: new StoreError('unavailable', 'no'), gets: { ...HELD, failedAt: NOW } },
  { cause: 'a damaged snapshot', error: new BundleError('corrupt', 'no'), gets: HELD },
  { cause: 'one that is too large to download', error: new StoreError('too-large', 'no'), gets: { isTooLarge: true } },
  { cause: 'one that is too large to unpack', error: new BundleError('too-large', 'no'), gets: { isTooLarge: true } },
])('after $cause, the held facts stay unless users can have caused it', async ({ error, gets }) => {
  const failure = `${UNREADABLE_FACTS_PREFIX}no`;
  expect(await read({ objects: storing(error), before: HELD })).toEqual({ ...gets, failure });
});

describe('changes', () => {
  const baseId = `prod ${DIGEST}`;
  const lacksBase = { failure: expect.stringContaining('lacks the base') };

  it.each([
    { base: 'is in the store', stored: STORED, gets: { ...READ, baseId } },
    { base: 'is held already', before: { ...HELD, baseId }, gets: { ...READ, baseId } },
    { base: 'is missing', before: { ...HELD, baseId: 'another' }, gets: lacksBase },
    { base: 'may have been evicted', before: { etag: '', baseId }, gets: lacksBase },
    { base: 'was overwritten', stored: { ...STORED, bytes: toBytes('other') }, gets: lacksBase },
  ])('are used only with their base, which $base', async ({ stored, before, gets }) => {
    const objects = { ...storing(STORED), [factsBaseKey('prod', 1)]: stored };
    expect(await read({ objects, before, decoded: { base: { slot: 1, digest: DIGEST } } })).toMatchObject(gets);
  });
});
