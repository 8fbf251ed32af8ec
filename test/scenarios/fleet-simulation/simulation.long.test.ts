/** `POSTERN_TEST_STEPS` and `POSTERN_TEST_SEED` make it longer, or another one. */

import { gunzipSync } from 'node:zlib';
import { beforeAll, beforeEach, expect, it } from 'vitest';
import { gzip, toBytes } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { hasOldCode } from './old-code.ts';
import { controlThreads } from './scheduler.ts';
import { simulate } from './simulate.ts';

const steps = Number(process.env['POSTERN_TEST_STEPS'] ?? (RUNS_ALL ? 6_000 : 3_000));
const seed = Number(process.env['POSTERN_TEST_SEED'] ?? 1);

beforeAll(controlThreads);
beforeEach(({ skip }) => skip(!hasOldCode));

it('the rule holds, exit 0 and status are true, and a sync converges', { timeout: 120_000 + 90 * steps }, async () => {
  const expected = [
    'sync exits 0',
    'rollback exits 0',
    'a move updates a cluster',
    'status says enforcing',
    'status pending',
    'sender says enforcing',
    'outage refuses a violator',
    'outage admits another request',
    'audit current',
    'audit old',
    'join',
    'copy',
    'rotation ends',
    'judged during a suspension',
    'policy resumed',
    'switched to 0-postern',
    'switched to postern',
    'format raised',
    'format held back',
    'roll-up ok',
    'function upgraded',
    'function went back',
    'kill',
    'stall',
  ];
  const counts = await simulate({ steps, seed, expected });
  console.log(JSON.stringify(counts));
  for (const what of expected) expect(counts[what], what).toBeGreaterThan(0);
});

// This judges the simulation's own code, and nothing of the product.
it.runIf(RUNS_ALL)('a seed gives the same run again', async () => {
  expect(await simulate({ steps: 1, seed })).toEqual(await simulate({ steps: 1, seed }));
});

/** Nobody else sees these keys. */
function hiding(prefix, store) {
  const own = memoryStore();
  return Object.fromEntries(
    Object.keys(store).map((name) => [
      name,
      (key, ...rest) => (key.startsWith(prefix) ? own : store)[name](key, ...rest),
    ]),
  );
}

/** A function that does not see a field of the channel's pins. */
const ignoring = (field) => (store) => ({
  async get(key, options) {
    const got = await store.get(key, options);
    if (!got.bytes || !key.startsWith('channels/')) return got;
    const channel = JSON.parse(new TextDecoder().decode(got.bytes));
    for (const pin of channel.pins) delete pin[field];
    return { ...got, bytes: toBytes(JSON.stringify(channel)) };
  },
});

/** A store in which the suspensions of each cluster read otherwise. */
const misreading = (change) => (store) => ({
  ...store,
  async get(key, options) {
    const got = await store.get(key, options);
    if (!got.bytes || !key.startsWith('clusters/')) return got;
    const cluster = JSON.parse(new TextDecoder().decode(got.bytes));
    cluster.suspensions = cluster.suspensions?.flatMap(change);
    return { ...got, bytes: toBytes(JSON.stringify(cluster)) };
  },
});

/** The rows are faults that the simulation must notice. Each takes a run of its own, so the short form has only the first. */
const planted = (rows) => it.each(RUNS_ALL ? rows : rows.slice(0, 1));

planted([
  ['a later write drops a suspension', { fleet: ({ store }) => ({ store: misreading(() => [])(store) }) }],
  ['a suspension outlasts its time', { functionStore: misreading((stored) => ({ ...stored, until: '2099-01-01' })) }],
  ['a suspension outlasts --resume', { functionStore: misreading(({ endedAt: _, ...stored }) => stored) }],
])('it notices if %s', { timeout: 600_000 }, async (_, broken) => {
  await expect(simulate({ steps: 30_000, seed, broken })).rejects.toThrow(/^.*(, but|decides so:) .* is ".*", not "/);
});

/** Commands that write other bytes for the keys with `part`. */
const miswriting = (part, change) => ({
  fleet({ store }) {
    const changed = (put) => (key, bytes, etag) =>
      put(key, key.includes(part) ? change(Buffer.from(bytes)) : bytes, etag);
    return { store: { ...store, putIfAbsent: changed(store.putIfAbsent), putIfMatch: changed(store.putIfMatch) } };
  },
});

const withoutFiles = (bytes) => gzip(toBytes(String(gunzipSync(bytes)).replace(/"files":\[.*?\]/, '"files":[]')));

planted([
  ['a roll-up forgets its files', miswriting('/rollups/', withoutFiles), /^.*a reader counts/, seed],
  ['a format is raised for an older reader', { hidesFormat: true }, /^.*older reader in one cannot read/, seed + 1],
])('it notices if %s', { timeout: 600_000 }, async (_, broken, fault, firstSeed) => {
  await expect(simulate({ steps: 30_000, seed: firstSeed, broken })).rejects.toThrow(fault);
});

/** Commands whose clients have other methods. */
const withClient = (change) => ({
  fleet: ({ cluster }) => ({ cluster: (name) => ({ ...cluster(name), ...change(cluster(name)) }) }),
});

const deletingFirst = (client) => ({
  async apply(objects) {
    for (const { apiVersion, kind, metadata } of objects.filter((object) => object.kind.startsWith('Mutating')))
      await client.delete([{ apiVersion, kind, name: metadata.name === 'postern' ? '0-postern' : 'postern' }]);
    await client.apply(objects);
  },
});
const keepingFirst = (client) => ({
  delete: (references) => client.delete(references.filter(({ name }) => name !== '0-postern')),
});

planted([
  ['deletes the old configuration first', deletingFirst, /^.*no revision decides so: \w+, mutating/],
  ['back leaves 0-postern', keepingFirst, /^.*exits 0, but/],
])('it notices if a switch %s', { timeout: 600_000 }, async (_, change, fault) => {
  await expect(simulate({ steps: 30_000, seed, broken: withClient(change) })).rejects.toThrow(fault);
});

it.runIf(process.env['POSTERN_TEST_STEPS']).each([
  [
    'the lease',
    { fleet: ({ store }) => ({ store: hiding('notes/lease', store) }) },
    /exits 0, but|no revision decides|undid|lost a Deny/,
  ],
  ['retired routings', { functionStore: (store) => hiding('retired/', store) }, /no revision decides/],
  ['labels in revisions', { functionStore: ignoring('labels') }, /exits 0, but|no revision decides/],
  ['the published commit', { fleet: () => ({ checkout: async () => undefined }) }, /old checkout/],
])(
  'a long run, which needs POSTERN_TEST_STEPS, finds a fault without %s',
  { timeout: 1_800_000 },
  async (_, broken, fault) => {
    await expect(simulate({ steps: 100_000, seed, broken })).rejects.toThrow(fault);
  },
);
