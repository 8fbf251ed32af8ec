/** What the plan, `status` and `doctor` say of an outage, and of a function that is too old. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { allNamesHint, formatShortWarning } from '#authoring/output';
import { readTestFiles } from '#authoring/simulate/samples';
import { diagnose, fleetStatus, readCluster, suspendPolicy, syncFleet } from '#fleet/operations';
import { outageText, outageWarningLines } from '#fleet/report/status-words.ts';
import { testIo } from '../../../support/fake-io.ts';
import { add, build, inEnv, NATIVE, object, patching, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const READS_FACTS = "namespaceObject.metadata.name != 'bad'";
const IGNORE = { spec: { failurePolicy: 'Ignore' } };
const ONLY_PREFILTER = { failClosed: false };
const NO_PREFILTER = { prefilter: false };
const OPEN = { failClosed: false, prefilter: false };
const HAS_TEAM = "'team' in object.metadata.?labels.orValue({})";
const labelling = (label, more) => patching('label', add(`/metadata/labels/${label}`, "'none'"), more);
const RARE = labelling('team', {
  spec: { matchConditions: [{ name: 'rare', expression: 'size(object.metadata.name) == 40' }] },
});

async function synced(manifests, settings) {
  const world = await createWorld({ prod: settings });
  const [plan] = (await world.sync(manifests)).clusters;
  return { world, plan, status: async (fleet = world.fleet()) => (await fleetStatus(fleet, true)).clusters[0] };
}

describe('a binding counts for an outage only if something calls it:', () => {
  const forResources = (group, resources, more) => {
    const resourceRules = [{ apiGroups: group, apiVersions: ['v1'], operations: ['CREATE'], resources }];
    return policy('odd', undefined, { spec: { matchConstraints: { resourceRules } }, ...more });
  };
  const ADMISSION = 'admissionregistration.k8s.io';
  const WEBHOOKS = 'validatingwebhookconfigurations';

  it.each([
    { target: 'webhook configurations', odd: forResources([ADMISSION], [WEBHOOKS]), holding: ['a'] },
    { target: 'token reviews', odd: forResources(['authentication.k8s.io'], ['tokenreviews']), holding: ['a'] },
    { target: 'those, with a native copy', odd: forResources([ADMISSION], [WEBHOOKS], NATIVE), holding: ['a', 'odd'] },
    { target: 'those and Secrets', odd: forResources([ADMISSION, ''], [WEBHOOKS, 'secrets']), holding: ['a', 'odd'] },
  ])('one for $target', async ({ odd, holding }) => {
    const { outage, denyBindings } = await (await synced([policy('a'), odd], ONLY_PREFILTER)).status();

    expect(outage.refusesViolators.toSorted()).toEqual(holding);
    expect(denyBindings).toEqual({ total: holding.length, holding: holding.length });
  });
});

describe("a cluster's row", () => {
  it.each([
    [[policy('a'), policy('b')], {}, 'refuses violators'],
    [[policy('a'), policy('c', READS_FACTS)], {}, 'refuses requests'],
    [[policy('a'), policy('b'), policy('c', READS_FACTS)], ONLY_PREFILTER, '2 of 3 Deny bindings hold'],
    [[policy('a'), policy('b', HAS_TEAM, IGNORE)], ONLY_PREFILTER, '1 of 2 Deny bindings holds'],
    [[policy('a', READS_FACTS)], ONLY_PREFILTER, 'admits requests'],
    [[policy('a'), policy('b', READS_FACTS, NATIVE)], ONLY_PREFILTER, 'refuses violators'],
    [[policy('a'), policy('b')], OPEN, 'admits requests'],
    [[policy('a'), policy('b', undefined, NATIVE)], OPEN, '1 of 2 Deny bindings holds'],
    [[policy('a')], NO_PREFILTER, 'refuses requests'],
    [[policy('a'), policy('b', undefined, IGNORE)], NO_PREFILTER, 'refuses requests; 1 of 2 Deny bindings holds'],
    [[policy('a', HAS_TEAM), labelling('team')], ONLY_PREFILTER, 'refuses violators; can refuse what needs a patch'],
    [[policy('a'), labelling('team')], { ...OPEN, timeoutSeconds: 20 }, 'admits requests; can time out'],
  ])('case %#', async (manifests, settings, row) => {
    expect(outageText(await (await synced(manifests, settings)).status())).toBe(row);
  });
});

describe('a denial that depends on a patch', () => {
  const warningsOf = ({ diagnostics }) => diagnostics.filter(({ code }) => code === 'depends-on-patch');

  it('is named by the plan, `status` and `doctor`, and fails none of them', async () => {
    const { world, plan, status } = await synced([policy('teams', HAS_TEAM), labelling('team')], ONLY_PREFILTER);
    const [text] = warningsOf(plan).map(formatShortWarning);

    expect(text).toMatch(
      /a ConfigMap can satisfy teams only through a patch of label, as this one does: \{"metadata.*manifests.*local copy.*Ignore`, with which an outage admits all that it denies/,
    );
    expect(plan).toMatchObject({ enforcing: 1 });
    expect(await status()).toMatchObject({ state: 'enforcing' });
    expect(outageWarningLines([await status()])).toEqual([`in prod, ${text}`]);

    const [{ findings }] = (await diagnose(world.fleet(), 'prod')).clusters;
    expect(findings).toContainEqual({ check: 'outage', result: 'ok', warning: true, message: text });
  });

  it('is one short line, and not in the row, if no object shows it', async () => {
    const { plan, status } = await synced([policy('teams', HAS_TEAM), RARE], ONLY_PREFILTER);
    const text =
      'it is not known whether an object needs a patch of label to satisfy teams; `postern check --outage` shows whether one of yours does';

    expect(plan.diagnostics.filter(({ code }) => code !== 'open-denial').map(formatShortWarning)).toEqual([text]);
    expect([outageText(await status()), outageWarningLines([await status()])]).toEqual([
      'refuses violators',
      [`in prod, ${text}`],
    ]);
  });

  it('names the test whose object shows it, where no simple one does', async () => {
    const folder = temporaryFolder('evidence');
    const tests = ['short', 'x'.repeat(40)].map((name) => ({
      object: object('ConfigMap', name, 'shop', { labels: { app: 'web' } }),
    }));
    await writeFile(join(folder, 'tests.yaml'), JSON.stringify(tests));

    const world = await createWorld({ prod: ONLY_PREFILTER });
    const fleet = world.fleet({ testedObjects: () => readTestFiles([folder], testIo()) });
    const { clusters } = await syncFleet(fleet, await build([policy('teams', HAS_TEAM), RARE]));
    const [status] = (await fleetStatus(fleet, true)).clusters;

    expect(warningsOf(clusters[0]).map(formatShortWarning)).toEqual([
      expect.stringContaining(`as that in tests[1] of ${folder}`),
    ]);
    expect(outageText(status)).toContain('can refuse what needs a patch');
  });

  it.each([
    ['team,owner', ['depends-on-patch']],
    ['owner,tier', []],
  ])('goes by the keys in a param: %s', async (keys, codes) => {
    const patch =
      "params.data.keys.split(',').map(key, JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey(key), value: 'none'})";
    const param = object('ConfigMap', 'keys', 'kube-system', { data: { keys } });
    const mutation = patching('label', patch, withParam({ name: 'keys', namespace: 'kube-system' }));
    const { plan } = await synced([policy('teams', HAS_TEAM), mutation, param], ONLY_PREFILTER);

    expect(plan.diagnostics.map(({ code }) => code).filter((code) => code.includes('patch'))).toEqual(codes);
  });

  it('is no problem with a local copy, which goes on patching', async () => {
    const fleet = await exportedFleet({ prod: ONLY_PREFILTER });
    await fleet.join({ wantsLocalCopy: true });

    const plan = await fleet.sync([policy('teams', HAS_TEAM), labelling('team')]);
    expect([plan.failure, plan.outage.refusesViolators, warningsOf(plan)]).toEqual([undefined, ['teams'], []]);
  });

  const secrets = { resources: ['configmaps', 'secrets'] };
  const onlyFor = (resource) => ({
    ...secrets,
    binding: {
      matchResources: {
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] }],
      },
    },
  });

  it.each([
    ['a native copy', policy('teams', HAS_TEAM, NATIVE), labelling('team'), OPEN, 1],
    [
      'other namespaces, and objects without one',
      policy('teams', HAS_TEAM, { ...inEnv('prod'), resources: ['persistentvolumes'] }),
      labelling('team', { ...inEnv('dev'), resources: ['persistentvolumes'] }),
      ONLY_PREFILTER,
      1,
    ],
    ['no prefilter', policy('teams', HAS_TEAM), labelling('team'), OPEN, 0],
    ['another label', policy('teams', HAS_TEAM), labelling('owner'), ONLY_PREFILTER, 0],
    [
      'a warning',
      policy('teams', HAS_TEAM, { binding: { validationActions: ['Warn'] } }),
      labelling('team'),
      ONLY_PREFILTER,
      0,
    ],
    ['failurePolicy: Ignore', policy('teams', HAS_TEAM, IGNORE), labelling('team'), ONLY_PREFILTER, 0],
    ['other namespaces', policy('teams', HAS_TEAM, inEnv('prod')), labelling('team', inEnv('dev')), ONLY_PREFILTER, 0],
    ['some of the same namespaces', policy('teams', HAS_TEAM, inEnv('prod')), labelling('team'), ONLY_PREFILTER, 1],
    [
      'bindings for other resources',
      policy('teams', HAS_TEAM, onlyFor('secrets')),
      labelling('team', onlyFor('configmaps')),
      ONLY_PREFILTER,
      0,
    ],
  ])('with %s', async (_, validation, mutation, settings, count) => {
    expect(warningsOf((await synced([validation, mutation], settings)).plan)).toHaveLength(count);
  });
});

it('a long list of names is cut for people, and whole for programs', async () => {
  const names = Array.from({ length: 30 }, (_, index) => `facts-${index + 10}`);
  const { plan } = await synced(
    names.map((name) => policy(name, READS_FACTS)),
    ONLY_PREFILTER,
  );
  const [warning] = plan.diagnostics;

  expect(warning.message).toContain(names.join(', '));
  expect(formatShortWarning(warning)).toContain('facts-10, facts-11, facts-12 and 27 more names;');
  expect([formatShortWarning(warning), warning.message].map((line) => allNamesHint([line], 'x').length)).toEqual([
    1, 0,
  ]);
});

describe('a function that was rolled back', () => {
  const suspend = async (world, name) => {
    await suspendPolicy(world.fleet(), new Map([['prod', await readCluster(world.store, 'prod')]]), name, 3_600_000);
    world.tick();
  };
  const withFormat = (world, documents) => {
    const { call } = world.fleet();
    const answer = { status: 200, text: JSON.stringify({ documents }) };
    return world.fleet({ call: (path, options) => (path === '/formats' ? answer : call(path, options)) });
  };

  it('fails `status` and `doctor` if its format is too old', async () => {
    const { world, status } = await synced([policy('strict')], {});
    const reason = expect.stringMatching(/the function is older than 0.14.0.*: deploy/);

    expect(await status(withFormat(world, 11))).toMatchObject({ state: 'enforcing' });
    expect(await status(withFormat(world, 10))).toMatchObject({ state: 'failing', reason });
    const [{ findings }] = (await diagnose(withFormat(world, 10), 'prod')).clusters;
    expect(findings).toContainEqual({ check: 'probe', result: 'failed', message: reason });
  });

  it.each([
    [{ server: 11, sender: 11 }, undefined],
    [{ server: 10 }, 'the server system/postern is older'],
    [{ server: 'unstated' }, 'the server system/postern is older'],
    [{ sender: 10 }, 'its sender is older'],
  ])('behind a Service, a report with %j gets a warning from `status` and from a sync: %s', async (formats, text) => {
    const fleet = await exportedFleet({
      prod: { sender: true, service: 'system/postern', failClosedWithoutProof: true },
    });
    await fleet.join();
    await fleet.sync([policy('strict')]);
    await fleet.reportFormats(formats);

    const { state, olderPods: reason = '' } = await fleet.status();
    const { failure, diagnostics } = await fleet.sync([policy('strict')]);

    expect(/^.* is older/.exec(reason)?.[0]).toBe(text);
    expect([state, failure]).toEqual(['enforcing', undefined]);
    expect(diagnostics.filter(({ code }) => code === 'older-pods')).toMatchObject(text ? [{ message: reason }] : []);
  });

  it('a suspended binding is not said to deny', async () => {
    const { world, status } = await synced(
      [policy('names', undefined, withParam({ name: 'gone', namespace: 'default' }))],
      {},
    );
    expect((await status()).missingParams).toEqual([expect.stringContaining('names denies all that it matches')]);

    await suspend(world, 'names');
    expect((await status()).missingParams).toEqual([expect.stringContaining('once the suspension of its policy ends')]);
  });
});
