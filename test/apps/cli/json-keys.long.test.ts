/** docs/reference/json.md has each key that the commands print with `-o json`, in the rows of its command. */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { impactOf } from '#apps/cli/fleet/impact-report.ts';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { diagnose, fleetImpact, fleetStatus, readCluster, suspendPolicy, syncFleet } from '#fleet/operations';
import { encodeViolations, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createAuditor } from '#sender';
import { deployment, noLatest } from '../../authoring/check/stored.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import {
  add,
  build,
  exception,
  namespace,
  object,
  patching,
  policy,
  withParam,
} from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { fakeKubectl } from './fake-kubectl.ts';
import { exampleOf, mismatches, TYPED } from './json-tables.ts';

/** The keys below these are users' own, or are described on another page. */
const OPEN = ['labels', 'connection', 'patch', 'value'];
/** By command: the maps whose keys are names. */
const BY_NAME = { catalog: ['controls'] };

function keysIn(value, byName, isNamed = false) {
  if (Array.isArray(value)) return value.flatMap((item) => keysIn(item, byName));
  if (typeof value !== 'object' || value === null) return [];

  return Object.entries(value).flatMap(([key, member]) => [
    ...(isNamed ? [] : [key]),
    ...(OPEN.includes(key) ? [] : keysIn(member, byName, byName.includes(key))),
  ]);
}

/** Each row that names a command, together with the following rows whose first cell is empty. */
const rowGroups = readFileSync('docs/reference/json.md', 'utf8').match(/^\| `.*(?:\n\| \|.*)*/gm);

/** The words in code spans, and the parts of paths like `.clusters[].outage`. */
function documentedKeys(command) {
  const rows = rowGroups.find((group) => group.split('|')[1].includes(`\`${command}\``));
  const spans = [...rows.matchAll(/`([^`]+)`/g)].map(([, code]) => code);

  return spans.flatMap((code) => (code.startsWith('.') ? code.split(/[.[\]]/) : [code]));
}

function undocumented(command, json) {
  if (TYPED.includes(command)) return mismatches(command, JSON.parse(json));

  const documented = documentedKeys(command);
  const keys = new Set(keysIn(JSON.parse(json), BY_NAME[command] ?? []));

  expect(keys.size).toBeGreaterThan(1);
  return [...keys].filter((key) => !documented.includes(key));
}

// A fleet in which much is worth reporting: a warning of each kind, an exception, a suspension and an audit.
const NOW = testIo().now();
const ending = new Date(NOW + 86_400_000).toISOString().slice(0, 10);
const MANIFESTS = [
  noLatest({ binding: { validationActions: ['Warn'] } }),
  policy('teams', "'team' in object.metadata.?labels.orValue({})"),
  policy('by-param', 'params != null', withParam({ name: 'absent', namespace: 'shop' })),
  patching('label', add('/metadata/labels/team', "'none'")),
  exception('web', { policies: ['no-latest'], namespaces: ['blog'], expires: ending }),
].flat();
const CLUSTERS = { prod: { prefilter: true, audit: true, labels: { env: 'prod' } }, dev: { failClosed: true } };
const OBJECTS = [
  namespace('shop', { team: 'shop' }),
  deployment('shop', 'web', 'app:latest'),
  object('ConfigMap', 'plain', 'shop', { labels: { app: 'web' } }),
];

const world = await createWorld(CLUSTERS, NOW);
world.cluster('prod').put(...OBJECTS);
const firstSync = await world.sync(MANIFESTS);
await createAuditor(world.fleet(), 'prod')();
await suspendPolicy(world.fleet(), new Map([['dev', await readCluster(world.store, 'dev')]]), 'teams', 3_600_000);

const folder = temporaryFolder('json-keys');
const pathOf = (name) => join(folder, name);
const store = fileStore(pathOf('store'));
for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);

const record = {
  time: new Date(NOW - 60_000).toISOString(),
  revision: 1,
  operation: 'CREATE',
  resource: 'pods',
  namespace: 'shop',
  name: 'web',
  workload: 'Deployment/web',
  count: 1,
};
const violations = [
  { ...record, policy: 'no-latest', binding: 'no-latest', check: 'tag', action: 'Warn', message: 'no' },
];
const patches = [{ ...record, policy: 'label', paths: ['/metadata/labels/team'] }];
const batch = { violations, patches, reviews: 2, matched: new Map(), dropped: 0 };
await store.putIfAbsent(violationsKey('prod', NOW - 60_000, 'a'), await encodeViolations(batch));

const files = {
  'postern.yaml': {
    store: 'store',
    publicKeys: world.project.publicKeys,
    policies: ['policies.json'],
    clusters: CLUSTERS,
  },
  'policies.json': { apiVersion: 'v1', kind: 'List', items: MANIFESTS },
  'fewer.json': { apiVersion: 'v1', kind: 'List', items: noLatest() },
  'objects.json': { apiVersion: 'v1', kind: 'List', items: OBJECTS },
  'tests.yaml': {
    policies: ['fewer.json'],
    tests: [{ name: 'plain', object: OBJECTS[2], expect: { allowed: false } }],
  },
};
for (const [name, content] of Object.entries(files)) await writeFile(pathOf(name), JSON.stringify(content));
const PATH = await fakeKubectl(folder, {});
const [POLICIES, PROJECT] = [
  ['-f', pathOf('policies.json')],
  ['-C', folder],
];

it.each([
  ['status', PROJECT],
  ['history', PROJECT],
  ['report', PROJECT],
  ['report --exemptions', PROJECT],
  ['why', ['deploy/web', '-n', 'shop', ...PROJECT]],
  ['check', [pathOf('objects.json'), ...POLICIES]],
  ['diff', [pathOf('fewer.json'), pathOf('policies.json'), '--over', pathOf('objects.json')]],
  ['test', [pathOf('tests.yaml')]],
  ['lint', [pathOf('policies.json')]],
  ['compile', [pathOf('policies.json')]],
  ['inspect', ['--channel', 'stable', ...PROJECT]],
  ['catalog', []],
  ['catalog --standard', ['cis', ...PROJECT]],
  ['check --outage', [pathOf('objects.json'), ...POLICIES]],
])('%s %j', async (command, args) => {
  const { out, err } = await runPostern([...command.split(' '), ...args, '-o', 'json'], { env: { PATH } });

  expect(out, err).not.toBe('');
  expect(undocumented(command, out)).toEqual([]);
});

it('`status` and `doctor` of clusters that answer', async () => {
  expect(undocumented('doctor', JSON.stringify(await diagnose(world.fleet(), 'prod')))).toEqual([]);
  expect(undocumented('status', JSON.stringify(await fleetStatus(world.fleet(), true)))).toEqual([]);
});

it('`sync`, also with `--impact`', async () => {
  const fleet = world.fleet();
  const plan = await syncFleet(fleet, { ...(await build([noLatest()])), allowAnyLoss: true, isDryRun: true });
  const impact = impactOf(await fleetImpact(fleet, plan.transitions));

  const reports = [syncReport(firstSync, 'json', false, testIo()), syncReport(plan, 'json', true, testIo(), impact)];
  expect(reports.flatMap((report) => undocumented('sync', report))).toEqual([]);
});

it('`rollback`', async () => {
  const other = await createWorld({ prod: {} }, NOW);
  for (const validationActions of [['Warn'], ['Deny']])
    await other.sync([noLatest({ binding: { validationActions } })]);
  const [io, args] = [testIo(), { given: () => false, text: () => 'json' }];
  const fleet = other.fleet({ project: { ...other.project, policies: [] } });
  await runMove(fleet, { kind: 'rollback', channel: 'stable' }, args, io, { updatesClusters: true });

  expect(JSON.parse(io.output()).clusters).toHaveLength(1);
  expect(undocumented('promote-and-rollback', io.output())).toEqual([]);
});

it.each(TYPED)('the example of %s has only documented keys, and a further key is noticed', (section) => {
  const example = exampleOf(section);
  const changed = Array.isArray(example) ? [{ ...example[0], more: 1 }] : { ...example, more: 1 };

  expect(mismatches(section, example)).toEqual([]);
  expect(mismatches(section, changed)).toEqual([expect.stringMatching(/lacks .*more$/)]);
});
