/** `postern report`, over files as the function writes them. */
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import {
  clusterKey,
  encodeBundle,
  encodeViolations,
  publish,
  toBytes,
  type Violation,
  type ViolationBatch,
  violationsKey,
} from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const POLICIES = ['latest-tag', 'replicas', 'unused'].map(
  (name) => `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: ${name}}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"]}]
  validations: [{expression: "false"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: ${name}}
spec: {policyName: ${name}, validationActions: [${name === 'latest-tag' ? 'Warn' : 'Deny'}]}
`,
);

const violation = (changes: Partial<Violation>): Violation => ({
  time: '2026-11-29T10:00:00.000Z',
  policy: 'latest-tag',
  binding: 'latest-tag',
  action: 'Warn',
  message: 'choose a version',
  operation: 'CREATE',
  resource: 'deployments.apps',
  namespace: 'shop',
  name: 'web',
  count: 1,
  ...changes,
});

const batch = (...violations: readonly Violation[]): ViolationBatch => ({
  violations,
  reviews: 10,
  matched: new Map([
    ['latest-tag', 10],
    ['replicas', 3],
  ]),
  dropped: 0,
});

let folder = '';
beforeEach(async () => {
  folder = temporaryFolder('report');
  await writeFile(join(folder, 'postern.yaml'), 'store: store\n');
  const store = fileStore(join(folder, 'store'));
  const { compiled } = compilePolicies(loadManifests([{ name: 'p', text: POLICIES.join('---\n') }]).documents);
  if (!compiled) throw new Error('the policies do not compile');
  await publish(store, 'stable', await encodeBundle({ compiled, source: '' }), '2026-11-01T00:00:00Z');
  await store.putIfAbsent(
    clusterKey('prod'),
    toBytes(JSON.stringify({ cluster: 1, channel: 'stable', tokens: [`sha256-${'0'.repeat(64)}`] })),
  );
  const put = async (day: string, id: string, content: ViolationBatch): Promise<unknown> =>
    store.putIfAbsent(violationsKey('prod', Date.parse(`${day}T10:00:00Z`), id), await encodeViolations(content));
  await put('2026-11-28', 'a', batch(violation({}), violation({ policy: 'replicas', action: 'Deny', message: 'two' })));
  await put('2026-11-29', 'b', batch(violation({ count: 4 }), violation({ name: 'api', message: '<b>' })));
  await put('2026-10-01', 'old', batch(violation({ count: 1000 })));
});

async function report(...flags: readonly string[]): Promise<string> {
  const { code, out, err } = await runPostern(['report', '--project', folder, ...flags]);
  return code === 0 ? out : `${code} ${err}`;
}

test('counts by policy, who would be hit by Deny, and what never matched', async () => {
  expect(await report()).toBe(`2026-11-23 to 2026-11-30 (UTC): 20 webhook calls in 1 cluster

POLICY      DENIED  WARNED  AUDITED  FAILED  OBJECTS
latest-tag  0       6       0        0       2
replicas    1       0       0        0       1

NAMESPACE  DENIED  WARNED  AUDITED  FAILED
shop       1       6       0        0

DAY         DENIED  WARNED  AUDITED  FAILED
2026-11-29  1       6       0        0

denied, or failed with an error:
  prod: deployments.apps shop/web, 1 time, last on 2026-11-29
    replicas: two

if they denied, these policies would also hit:
  latest-tag
    prod: deployments.apps shop/api
    prod: deployments.apps shop/web

no request matched: unused
`);
});

test('as JSON, with the days', async () => {
  const { byDay, objects } = JSON.parse(await report('-o', 'json'));
  expect(byDay).toMatchObject([{ name: '2026-11-29', actions: { Warn: 6, Deny: 1 } }]);
  expect(objects[0]).toMatchObject({ cluster: 'prod', count: 5 });
});

test('as a page that shows texts as texts', async () => {
  const page = await report('-o', 'html');
  expect(page).toContain('<td>&lt;b&gt;');
  expect(page).not.toMatch(/<script|https?:\/\/(?!www\.w3\.org)/);
});

test('as OpenReports, with the kinds of the objects', async () => {
  const { items } = JSON.parse(await report('-o', 'openreports'));
  expect(items[0]).toMatchObject({
    metadata: { namespace: 'shop' },
    summary: { fail: 1, warn: 2 },
    results: expect.arrayContaining([
      expect.objectContaining({
        resources: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', namespace: 'shop' }],
      }),
    ]),
  });
});

test('without any violations it says how to keep them', async () => {
  expect(await report('--since', '2h')).toMatch(/^2 .*POSTERN_VIOLATIONS/);
});

test('a damaged file is counted, and changes nothing else', async () => {
  const store = fileStore(join(folder, 'store'));
  await store.putIfAbsent(violationsKey('prod', Date.parse('2026-11-30T10:00:00Z'), 'odd'), toBytes('odd'));
  const { code, out, err } = await runPostern(['report', '--project', folder]);
  expect(code).toBe(0);
  expect(out).toContain('20 webhook calls in 1 cluster');
  expect(err).toBe('not counted, because it cannot be read: 1 file of the store\n');
});

test.each([
  [['--cluster', 'stage'], /^2 .*the cluster `stage` does not exist; there are prod/],
  [['--since', 'lately'], /^2 .*--since must be a time like 30d/],
])('%j is an error that says what to write', async (flags, text) => {
  expect(await report(...flags)).toMatch(text);
});

test('--prune deletes old violations from a folder, and nothing else', async () => {
  const store = fileStore(join(folder, 'store'));
  await store.putIfAbsent(violationsKey('prod', Date.parse('2026-11-30T10:00:00Z'), 'odd'), toBytes('odd'));
  // A report writes the roll-ups.
  await report();
  expect(await report('--prune', '30d')).toBe('deleted the violations of 1 hour before 2026-10-31T12:00Z\n');
  expect(await readdir(join(folder, 'store/violations/prod'))).toEqual([
    '2026-11-28t10',
    '2026-11-29t10',
    '2026-11-30t10',
    'rollups',
  ]);
  expect((await readdir(join(folder, 'store'))).sort()).toEqual(['bundles', 'channels', 'clusters', 'violations']);
});

test('when an instance reached its limit of writes, the report says so, also from its roll-up', async () => {
  expect(await report()).not.toContain('can be missing');
  await rm(join(folder, 'store/violations/prod/rollups'), { recursive: true, force: true });
  const bytes = await encodeViolations({ ...batch(), throttled: 1 });
  await fileStore(join(folder, 'store')).putIfAbsent(
    violationsKey('prod', Date.parse('2026-11-29T10:00Z'), 'z'),
    bytes,
  );

  expect(await report()).toContain(
    'violations can be missing: the function reached its limit of writes 1 time, so counts are lower bounds',
  );
  expect(await report('-o', 'json')).toMatch(/"throttled": ?1/);
});

test('a violation has the time of its last request of a day, and the text still counts it once', async () => {
  const denial = (time: string) =>
    batch(violation({ action: 'Deny', name: 'twice', time: `2026-11-29T${time}:00.000Z` }));
  const store = fileStore(join(folder, 'store'));
  for (const time of ['10:05', '10:40'])
    await store.putIfAbsent(
      violationsKey('prod', Date.parse('2026-11-29T10:00:00Z'), time.replace(':', '')),
      await encodeViolations(denial(time)),
    );
  const earlier = batch(violation({ action: 'Deny', name: 'twice', time: '2026-11-28T10:00:00.000Z' }));
  await store.putIfAbsent(
    violationsKey('prod', Date.parse('2026-11-28T10:00:00Z'), 'earlier'),
    await encodeViolations(earlier),
  );

  expect(JSON.parse(await report('-o', 'json')).objects.find(({ name }) => name === 'twice')).toMatchObject({
    time: '2026-11-29T10:05:00.000Z',
    last: '2026-11-29T10:40:00.000Z',
  });
  expect((await report()).match(/shop\/twice/g)).toHaveLength(1);
});

test('does not advise `audit: true` if that only waits for a sync', async () => {
  await writeFile(join(folder, 'postern.yaml'), 'store: store\nclusters: {prod: {audit: true}}\n');
  expect(await report('--findings', '-o', 'csv')).toContain('no cluster is audited: run `postern sync --no-publish`');
});

test.each([
  ['--since 2026-11-29', '2026-11-29', '2026-11-30', 10],
  ['--since 2026-11-28 --until 2026-11-28', '2026-11-28', '2026-11-28', 10],
  ['--since 2026-10-01 --until 2026-11-29', '2026-10-01', '2026-11-29', 30],
  ['--until 2026-10-07', '2026-10-01', '2026-10-07', 10],
  ['--since 5d --until 2026-11-28', '2026-11-25', '2026-11-28', 10],
  ['--until 2030-01-01', '2026-11-23', '2026-11-30', 20],
])('%s covers %s to %s', async (line, from, to, reviews) => {
  const flags = line.split(' ');

  expect(JSON.parse(await report(...flags, '-o', 'json'))).toMatchObject({
    period: { from, to, timeZone: 'UTC' },
    reviews,
  });
  for (const format of ['text', 'html'])
    expect(await report(...flags, '-o', format)).toContain(`${from} to ${to} (UTC): ${reviews} webhook calls`);
});

test('a CSV has only the chosen days, and they are named beside it', async () => {
  const { out, err } = await runPostern(['report', '--project', folder, '--until', '2026-11-28', '-o', 'csv']);

  expect([out.includes('replicas'), out.includes('api')]).toEqual([true, false]);
  expect(err).toContain('2026-11-22 to 2026-11-28 (UTC)');
});

test.each([
  ['--since 2026-02-30', 'or a date like'],
  ['--since 28.11.2026', 'or a date like'],
  ['--until 1d', '--until must be a date'],
  ['--since 2026-11-29 --until 2026-11-28', 'after its last day 2026-11-28'],
  ['--since 2026-12-01', 'after its last day 2026-11-30'],
  ['--until 2026-10-08', 'nothing from 2026-10-02 to 2026-10-08 (UTC)'],
  ['--until 2026-11-28 --prune 1d', 'only one of --prune and --until'],
  ['--until 2026-11-28 --roll-up', 'only one of --roll-up and --until'],
])('%s is refused', async (line, message) => {
  const printed = await report(...line.split(' '));

  expect(printed).toMatch(/^2 /);
  expect(printed).toContain(message);
});
