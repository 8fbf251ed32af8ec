/** Roll-ups are a cache: with any of them, `why` and `report` answer as they do from the files. */
import { expect, it } from 'vitest';
import { askedObject, eventsOf, relationOf, summaryOf } from '#fleet/report';
import { readViolations, updateRollups } from '#fleet/report/store.ts';
import { encodeViolations, StoreError, violationsKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { putCluster, TOKEN } from '../../support/fixtures/served.ts';
import { random } from '../../support/random.ts';

const HOUR_MS = 3_600_000;
const START = Date.parse('2026-12-01T00:00:00Z');
const NOW = START + 100 * HOUR_MS;

const made = (kind, resource, name, workload?) => ({ ref: `${kind}/${name}`, resource, name, workload });
const podsOf = (prefix, workload) =>
  ['x2k9z', 'b4n7q', 'm7w2d'].map((end) => made('Pod', 'pods', `${prefix}-${end}`, workload));
const RUNS = ['backup-29453760', 'backup-29453820', 'backup-29453880'];
const OBJECTS = [
  ...podsOf('web-5d8f7c9b6d', 'Deployment/web'),
  ...podsOf('agent', 'DaemonSet/agent'),
  ...RUNS.map((name) => made('Job', 'jobs.batch', name, 'CronJob/backup')),
  ...RUNS.flatMap((name) => podsOf(name, 'CronJob/backup').slice(0, 1)),
  made('Pod', 'pods', 'db-0', 'StatefulSet/db'),
  made('ReplicaSet', 'replicasets.apps', 'web-5d8f7c9b6d', 'Deployment/web'),
  made('ConfigMap', 'configmaps', 'web'),
  made('Widget', 'widgets.example.com', 'web'),
];
const ASKED = [
  ...OBJECTS.map(({ ref }) => ref),
  'Deployment/web',
  'DaemonSet/agent',
  'CronJob/backup',
  'StatefulSet/db',
];

/** Files with the requests of two days, in no order. With `ofJobs`, Jobs are marked as a function of 0.8.0 does. */
function recordedFiles({ int, pick, chance }) {
  const ofJobs = chance(0.5);
  return Array.from({ length: 60 }, (_, slot) => {
    const { ref, ...object } = pick(OBJECTS);
    const time = START + int(6) * 8 * HOUR_MS + int(3) * 60_000;
    const request = { time: new Date(time).toISOString(), revision: 1 + int(2), policy: pick(['a', 'b']) };
    const record = { ...request, operation: 'CREATE', namespace: 'shop', ...object, count: 1 };

    const isGenerated = /-\w{5}$/.test(object.name) || (ofJobs && object.resource === 'jobs.batch');
    const message = record.policy === 'a' ? 'no' : `${object.name} is wrong`;
    const violation = { ...record, action: pick(['Deny', 'Warn']), message, ...(isGenerated && { byWorkload: true }) };
    const patches = chance(0.3) ? [{ ...record, paths: [pick(['/a', '/b'])] }] : [];
    const batch = { violations: [violation], patches, reviews: 1, matched: new Map(), dropped: 0 };
    return { key: violationsKey('prod', time, String(1000 + int(1000) * 100 + slot)), batch, ref };
  });
}

const period = (since) => ({ since, now: NOW, onProgress() {} });
const refused = () => Promise.reject(new StoreError('denied', 'read only'));

/** It writes no roll-up. */
async function answersOf(store, since) {
  const read = (options) =>
    readViolations(
      { ...store, putIfAbsent: refused, putIfMatch: refused },
      { names: [], ...period(since), onUncached() {}, ...options },
    );

  const why = {};
  for (const ref of ASKED) {
    const asked = askedObject(ref);
    why[ref] = eventsOf(
      await read({ isDetailed: true, isKept: (record) => relationOf(asked, record) !== 'none' }),
      asked,
    );
  }
  return { why, report: withSortedTies(summaryOf(await read({}))) };
}

/** Rows with equal counts are in the order in which they were read. */
function withSortedTies(summary) {
  const textOf = (row) => JSON.stringify(row, Object.keys(row).sort());
  const sorted = (rows) => rows.toSorted((a, b) => b.count - a.count || textOf(a).localeCompare(textOf(b)));
  const hasCounts = (value) => Array.isArray(value) && value.some((row) => row.count !== undefined);

  return JSON.parse(JSON.stringify(summary), (_, value) => (hasCounts(value) ? sorted(value) : value));
}

async function storeWith(files, afterEach = async (_store, _index) => {}) {
  const store = memoryStore();
  await putCluster(store, 'prod', [TOKEN]);
  for (const [index, { key, batch }] of files.entries()) {
    await store.putIfAbsent(key, await encodeViolations(batch));
    await afterEach(store, index);
  }
  return store;
}

it.each([1, 2, 3, 4, 5, 6])('roll-ups change no answer: seed %i', async (seed) => {
  const files = recordedFiles(random(seed));
  const since = START + (seed % 3 === 0 ? 7 * HOUR_MS : 0);
  const expected = await answersOf(await storeWith(files), since);

  // These runs find no day complete, so later files are added to their hours.
  const rolledUp = await storeWith(files, async (store, index) => {
    if (index % 15 === 0) await updateRollups(store, ['prod'], { ...period(START), now: START + 47 * HOUR_MS });
  });
  expect(await answersOf(rolledUp, since)).toEqual(expected);

  await updateRollups(rolledUp, ['prod'], period(START));
  expect(await rolledUp.list('violations/prod/rollups/2026-12-01.total')).toHaveLength(1);
  expect(await answersOf(rolledUp, since)).toEqual(expected);
});

it.each([1, 2, 3, 4])(
  '`why` claims only the requests of the object, and all of those of a Job: seed %i',
  async (seed) => {
    const files = recordedFiles(random(seed));
    const store = await storeWith(files);
    await updateRollups(store, ['prod'], period(START));
    const { why } = await answersOf(store, START);
    const requestsIn = (events) => events.reduce((sum, { count }) => sum + count, 0);

    for (const { ref, resource } of OBJECTS) {
      const sent = files.filter((file) => file.ref === ref).length;
      const events = why[ref].filter((event) => event.result !== 'patched' && event.resource === resource);
      const claimed = requestsIn(events.filter(({ uncertain }) => !uncertain));

      expect(claimed, ref).toBeLessThanOrEqual(sent);
      expect(requestsIn(events), ref).toBeGreaterThanOrEqual(sent);
      if (resource !== 'pods') expect([claimed, requestsIn(events)], ref).toEqual([sent, sent]);
    }
  },
);
