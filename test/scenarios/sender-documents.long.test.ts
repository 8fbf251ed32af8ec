/**
 * What a cluster sends is input. Each field of each kind of document is changed, signed with the cluster's key, and put into the bucket
 * past the function. No command may then fail for the fleet, or say anything else of another cluster. `POSTERN_TEST_SEED` chooses the values.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { impactOf, impactText } from '#apps/cli/fleet/impact-report.ts';
import { fleetImpact, fleetStatus, policyMatrix, readAudits, syncFleet, verifyStore } from '#fleet/operations';
import { selected, standingNotes, standingOf, standingRows, standingSection } from '#fleet/report';
import { reasonLines, senderText } from '#fleet/report/status-words.ts';
import { auditKey, copyNoticeKey, factsKey, inventoryKey, probeKey } from '#runtime/bundle';
import { deployment, noLatest } from '../authoring/check/stored.ts';
import { exportedFleet } from '../fleet/operations/exported-fleet.ts';
import {
  build,
  mutation,
  NATIVE,
  NOT_BAD,
  namespace,
  object,
  policy,
  withParam,
} from '../support/fixtures/manifests.ts';
import { putDocument } from '../support/fixtures/served.ts';
import { random } from '../support/random.ts';

const POLICIES = [
  noLatest,
  mutation('m'),
  policy('native', NOT_BAD, NATIVE),
  policy('param', 'params != null && namespaceObject != null', withParam({ name: 'p', namespace: 'default' })),
  policy('may', "!authorizer.group('').resource('pods').check('get').allowed() || true"),
  policy('list', "resource.List('v1', 'services', '').items.all(one, one.metadata.name != '')"),
];
const REMOVED = Symbol('removed');
const VALUES = [null, true, -1, 1.5, 1e308, '', 'constructor', '\u001b[2J\n', '2027-01-01T00:00:00+02', [], [null], {}];
const ROUNDS = process.env.POSTERN_TEST_ALL ? 12 : 1;

/** Each field once: of a list, the items have the fields that no item before them has. */
function pathsIn(value, path = [], seen = new Set()) {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, field]) => {
    const own = [...path, Array.isArray(value) ? Number(key) : key];
    const shape = own.map((step) => (typeof step === 'number' ? '*' : step)).join();
    const isNew = !seen.has(shape) && seen.add(shape);
    return [...(isNew ? [own] : []), ...pathsIn(field, own, seen)];
  });
}

function changed(document, path, value) {
  const copy = structuredClone(document);
  const parent = path.slice(0, -1).reduce((at, step) => at[step], copy);
  parent[path.at(-1)] = value === REMOVED ? undefined : value;
  return copy;
}

async function start() {
  const fleet = await exportedFleet({ other: {} });
  const { world, prod } = fleet;
  prod.put(namespace('shop', { team: 'a' }), deployment('shop', 'web', 'app:latest'), object('ConfigMap', 'p'));
  prod.put(object('Service', 'web'), {
    ...object('RoleBinding', 'a'),
    roleRef: { name: 'a' },
    subjects: [{ name: 'a' }],
  });
  await fleet.join();
  fleet.declare({ inventory: true, prefilter: true });
  await fleet.sync(POLICIES);
  await fleet.apply();
  const [copy, own] = [await fleet.sender({ context: 'drill' }), await fleet.sender()];
  await copy.run();
  expect(await own.run()).toEqual([]);
  const [same, next] = [
    await build(POLICIES),
    await build([...POLICIES, policy('new', 'false', { resources: ['pods'] })]),
  ];
  // One archive, so that the prefilter is compiled once.
  const ci = fleet.ci({ sleep: async () => undefined });
  const plan = (policies) => syncFleet(ci, { ...policies, out: fleet.out, isDryRun: true });
  const ofOther = ({ clusters }) => clusters.find(({ name }) => name === 'other');
  const status = async () => {
    const found = await policyMatrix(ci, await fleetStatus(ci, true));
    expect([...reasonLines(found.clusters), ...found.clusters.map((one) => senderText(one, 0))].join()).not.toContain(
      'NaN',
    );
    return [ofOther(found), ofOther(await plan(same))];
  };
  const { transitions } = await plan(next);
  const readers = {
    [probeKey('prod')]: status,
    [copyNoticeKey('prod')]: status,
    async [factsKey('prod')]() {
      const errors = [];
      world.onLog = (record) => record.event === 'error' && errors.push(record);
      world.app = fleet.start();
      // A denial would wait for a newer snapshot. The probe asks for each kind of fact too.
      await prod.create({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'IngressClass',
        metadata: { name: 'a', labels: { 'postern/probe': 'installed' } },
      });
      return [await status(), (await verifyStore(ci)).length, errors];
    },
    async [auditKey('prod')]() {
      const audits = await readAudits(ci.store, [], world.now(), () => undefined);
      const all = audits.map((one) => selected(one, { namespaces: [], owners: [] }));
      const standing = standingOf(all, new Map(), '2026-12-01');
      standingNotes(standing);
      standingSection(standing, standingRows(all), world.now());
      return audits.find(({ cluster }) => cluster === 'other');
    },
    async [inventoryKey('prod')]() {
      const impacts = await fleetImpact(ci, transitions);
      impactText(impactOf(impacts));
      return impacts.find(({ cluster }) => cluster === 'other');
    },
  };
  return { own, readers };
}

it.each([probeKey, copyNoticeKey, factsKey, auditKey, inventoryKey].map((keyOf) => keyOf('prod')))(
  '%s',
  async (key) => {
    const { own, readers } = await start();
    const { pick, chance } = random(Number(process.env.POSTERN_TEST_SEED ?? 1));
    const document = JSON.parse(gunzipSync((await own.signedBucket.get(key)).bytes));
    const [expected, paths, faults] = [await readers[key](), pathsIn(document), []];
    expect(paths.length).toBeGreaterThan(3);
    for (const path of Array(ROUNDS).fill(paths).flat()) {
      const value = chance(0.3) ? REMOVED : pick(VALUES);
      await putDocument(
        own.signedBucket,
        key,
        new Uint8Array(gzipSync(JSON.stringify(changed(document, path, value)))),
      );
      await readers[key]()
        .then((found) => expect(found).toEqual(expected))
        .catch((error) => faults.push(`${path.join('.')} = ${JSON.stringify(value)}: ${error.stack.split('\n', 2)}`));
    }
    expect(faults).toEqual([]);
  },
);
