/** One policy is suspended, among the other operations of a fleet. */
import { describe, expect, it } from 'vitest';
import { diagnose, fleetStatus, policyMatrix, readCluster, resumePolicy, suspendPolicy } from '#fleet/operations';
import { stateText } from '#fleet/report/status-words.ts';
import { bundleKey, clusterKey, probeKey, StoreError } from '#runtime/bundle';
import { mutation, NATIVE, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';
import { answeringFormats, readingOtherStore, withNewKey } from './machines.ts';

const HOUR_MS = 3_600_000;
const denying = (name, more) => policy(name, `object.metadata.name != '${name}'`, more);
const BOTH = [denying('guard'), denying('strict')];

/** A cluster that an outage leaves open adds no warning about that. */
const OPEN = { failClosed: false, prefilter: false };

async function night(manifests = BOTH, settings = {}) {
  const world = await createWorld({ prod: { ...OPEN, ...settings }, dev: {} });
  await world.sync(manifests);

  const change = async (operation, name) => {
    const clusters = new Map([['prod', await readCluster(world.store, 'prod')]]);
    const result = await operation(world.fleet({ cluster: undefined }), clusters, name, HOUR_MS);
    world.tick();
    return result;
  };
  return {
    world,
    suspend: (name = 'strict') => change(suspendPolicy, name),
    resume: (name = 'strict') => change(resumePolicy, name),
    create: (name, more) => world.cluster('prod').create(object('ConfigMap', name, 'default', more)),
    verdict: (name = 'strict', cluster = 'prod') => world.verdict(cluster, 'ConfigMap', name),
  };
}

it.each([OPEN, { prefilter: true, failClosed: true }])(
  'with %j, only that policy in that cluster warns, until its end',
  async (settings) => {
    const { world, suspend, create, verdict } = await night(BOTH, settings);
    const { until } = await suspend();
    const decisions = [];
    world.onLog = (record) => decisions.push(...(record.decisions ?? []));

    expect(await create('strict')).toMatchObject({
      allowed: true,
      warnings: [expect.stringContaining(`'strict': (suspended until ${until}) failed expression`)],
    });
    expect(decisions).toMatchObject([{ policy: 'strict', action: 'Warn' }]);
    expect(await create('good')).toMatchObject({ allowed: true, warnings: [] });
    expect([await verdict('guard'), await verdict('strict', 'dev')]).toEqual(['denied', 'denied']);

    world.tick(3_590);
    expect(await verdict()).toBe('admitted');
    world.unavailable.add(clusterKey('prod'));
    world.tick(10);
    expect(await verdict()).toBe('denied');
  },
);

const KEYS = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`k${index}`, '']));

it.each([
  ['an error', policy('strict', 'object.data.absent\n== "a"'), 'no such key: absent'],
  ['a missing param', policy('strict', 'true', withParam({ name: 'absent', namespace: 'default' })), 'no params found'],
  [
    'an error of an audit annotation',
    policy('strict', 'true', { spec: { auditAnnotations: [{ key: 'a', valueExpression: 'string(object.absent)' }] } }),
    'no such key: absent',
  ],
  ['too much cost', policy('strict', 'object.data.all(a, object.data.all(b, object.data.all(c, a != "")))'), 'cost'],
])('%s becomes a warning', async (_, strict, text) => {
  const { suspend, create } = await night([strict]);
  expect((await create('web', { data: KEYS })).allowed).toBe(false);

  await suspend();
  const { allowed, warnings } = await create('web', { data: KEYS });
  expect([allowed, warnings]).toEqual([true, [expect.stringMatching(`^[^\n]*${text}`)]]);
});

it('facts that cannot be had refuse nothing, also where webhooks fail closed', async () => {
  const strict = policy('strict', 'true', withParam({ name: 'settings', namespace: 'default' }));
  const { world, suspend, create } = await night([strict], { facts: 'snapshot', failClosed: true });
  world.lost.add('facts/prod.json.gz');
  world.app = world.startFunction();
  expect((await create('web')).allowed).toBe(false);

  expect((await suspend()).warnings).toEqual([expect.stringContaining('the webhooks fail closed')]);
  expect(await create('web')).toMatchObject({ allowed: true, warnings: [expect.stringContaining('was not decided')] });
});

it('a mutation is skipped, and the others run', async () => {
  const { suspend, create } = await night([mutation('strict', 'string(object.data.absent)'), mutation('other')]);
  expect((await create('web')).allowed).toBe(false);

  expect((await suspend()).warnings).toEqual([expect.stringContaining('no longer get its patch')]);
  expect((await create('web')).object.metadata.annotations).toEqual({ other: 'x' });
});

const withExtra = [...BOTH, denying('extra')];
const MOVES = {
  'a sync': (world) => world.sync([...withExtra, denying('pods', { resources: ['pods'] })]),
  'a publish': (world) => world.publish(BOTH),
  'a rollback': (world) => world.move({ kind: 'rollback' }),
  'a rotation': (world) => world.sync(withExtra, { rotates: true }),
  async 'a promotion'(world) {
    await world.publish(BOTH, { candidate: { clusters: ['dev'] } });
    await world.move({ kind: 'promote', from: 'stable' });
  },
  async 'a change of labels and channel'(world) {
    world.project.clusters.prod = { labels: { round: String(world.now()) }, channel: 'late' };
    await world.sync(withExtra);
  },
};

it.each(Object.entries(MOVES))('%s neither ends a suspension nor brings one back', async (_, move) => {
  const { world, suspend, resume, verdict } = await night();
  await suspend('guard');
  await world.sync(withExtra);
  await resume('guard');
  await suspend();

  await move(world);
  expect([await verdict('strict'), await verdict('guard')]).toEqual(['admitted', 'denied']);
});

it('is one write, no step of a rollback, and no change for the next sync', async () => {
  const { world, suspend, verdict } = await night();
  await world.sync(withExtra);
  await world.sync(withExtra);

  world.writes.length = 0;
  await suspend();
  await world.sync(withExtra);
  expect(world.writes).toEqual(['put clusters/prod.json']);

  await world.move({ kind: 'rollback' });
  expect(await verdict('extra')).toBe('admitted');
});

it.each([
  ['suspend', 'admitted'],
  ['resume', 'denied'],
])('to %s just before a sync writes stops neither', async (operation, expected) => {
  const { world, verdict, ...operations } = await night();
  if (operation === 'resume') await operations.suspend();
  world.beforeWrite = async (what) => {
    if (what !== 'put clusters/prod.json') return;
    world.beforeWrite = () => undefined;
    await operations[operation]();
  };

  const { clusters } = await MOVES['a sync'](world);
  expect([clusters.flatMap(({ failure }) => failure ?? []), await verdict()]).toEqual([[], expected]);
});

it('reaches a pending cluster, whose channel no longer has the policy', async () => {
  const { world, suspend, verdict } = await night();
  expect((await world.publish([denying('pods', { resources: ['pods'] })])).pending).toContain('prod');

  await suspend();
  expect([await verdict(), await verdict('guard')]).toEqual(['admitted', 'denied']);
});

it('reaches a canary', async () => {
  const { world, suspend, verdict } = await night([denying('guard')]);
  await world.publish(BOTH, { candidate: { clusters: ['prod'] } });
  expect(await verdict()).toBe('denied');

  await suspend();
  expect(await verdict()).toBe('admitted');
});

it('reaches a function whose bundle the store has lost', async () => {
  const { world, suspend, resume, verdict } = await night();
  expect(await verdict()).toBe('denied');
  world.lost.add(bundleKey((await readCluster(world.store, 'prod')).routings.at(-1).digest));

  expect((await suspend()).warnings).toEqual([expect.stringContaining('the name of the policy is not checked')]);
  expect([await verdict(), await verdict('guard')]).toEqual(['admitted', 'denied']);
  expect((await resume('guard')).clusters).toEqual([]);
});

it('a function does not go back to the signed document of a suspension that was ended', async () => {
  const { world, suspend, resume, verdict } = await night();
  await suspend();
  const key = clusterKey('prod');
  const { bytes } = await world.bucket.get(key);
  await resume();
  expect(await verdict()).toBe('denied');

  await world.bucket.putIfMatch(key, bytes, (await world.bucket.get(key)).etag);
  world.tick();
  expect(await verdict()).toBe('denied');
});

it('the document forgets the oldest suspensions that have ended, and none that holds', async () => {
  const { world, suspend, verdict } = await night();
  await suspend('guard');
  for (let times = 0; times < 25; times++) await suspend();

  expect((await readCluster(world.store, 'prod')).suspensions).toHaveLength(22);
  expect(await verdict('guard')).toBe('admitted');
});

it('status, the console and the plan show it while it holds', async () => {
  const { world, suspend } = await night();
  const { until } = await suspend();
  const shown = async () => {
    const { clusters, reminders } = await policyMatrix(world.fleet(), await fleetStatus(world.fleet(), true));
    const prod = clusters.find(({ name }) => name === 'prod');
    const { warnings } = await world.sync(BOTH, { isDryRun: true });
    return [stateText(prod), ...prod.cells.map(({ action }) => action), ...reminders, ...warnings];
  };

  const line = `the policy strict is suspended in prod until ${until}, by ci`;
  const inPlan = `${line}. A sync does not end that`;
  expect(await shown()).toEqual(['enforcing revision 1 (1 suspended)', 'deny', 'suspended', line, inPlan]);

  world.tick(3_600);
  expect(await shown()).toEqual(['enforcing revision 1', 'deny', 'deny']);
});

it('a function that is too old gets an error, and nothing changes', async () => {
  const { world, suspend } = await night();
  world.app = { fetch: () => Response.json({ documents: 10 }) };
  world.writes.length = 0;

  await expect(suspend()).rejects.toThrow('deploy first');
  expect(world.writes).toEqual([]);
});

it.each([
  { function: 'reads another store', machine: readingOtherStore, isUnseen: true, warning: /reads another store/ },
  {
    function: 'is down',
    machine: (world) => answeringFormats(world, new Error('refused')),
    isUnconfirmed: true,
  },
  { function: 'is just new enough', machine: (world) => answeringFormats(world, { documents: 11 }) },
])(
  'with a function that $function, the result says what is known',
  async ({ machine, isUnseen, isUnconfirmed, warning }) => {
    const { world } = await night();
    const clusters = new Map([['prod', await readCluster(world.store, 'prod')]]);

    const result = await suspendPolicy(world.fleet(machine(world)), clusters, 'strict', HOUR_MS);

    expect({ isUnseen: result.isUnseen, isUnconfirmed: result.isUnconfirmed }).toEqual({ isUnseen, isUnconfirmed });
    expect(result.warnings).toEqual(warning ? [expect.stringMatching(warning)] : []);
  },
);

it('the end of a suspension is not signed with a key that the function distrusts', async () => {
  const { world, suspend, verdict } = await night();
  await suspend();
  const clusters = new Map([['prod', await readCluster(world.store, 'prod')]]);

  await expect(resumePolicy(world.fleet(await withNewKey(world)), clusters, 'strict')).rejects.toThrow(
    'does not trust',
  );
  expect(await verdict('guard')).toBe('denied');
});

it.each([
  { minutes: 4, ended: [{ name: 'prod' }] },
  { minutes: 6, ended: [] },
])("$minutes minutes after its time, a function's slow clock may still need it ended", async ({ minutes, ended }) => {
  const { world, suspend, resume } = await night();
  await suspend();
  world.tick(3_600 + minutes * 60);

  expect((await resume()).clusters).toEqual(ended);
});

it('a write that fails is reported for its cluster', async () => {
  const { world, suspend } = await night();
  world.beforeWrite = () => Promise.reject(new StoreError('unavailable', 'no answer'));
  expect((await suspend()).clusters).toEqual([{ name: 'prod', failure: 'no answer' }]);
});

it('asks nothing of other clusters', async () => {
  const { world, suspend } = await night();
  world.unavailable.add(clusterKey('dev')).add(probeKey('dev'));
  expect(await suspend()).toEqual(expect.objectContaining({ clusters: [{ name: 'prod' }], warnings: [] }));
});

describe('it says what it cannot reach:', () => {
  it('a native copy and the prefilter', async () => {
    const { suspend } = await night([denying('guard', NATIVE), denying('strict', NATIVE)], { prefilter: true });
    expect((await suspend()).warnings).toEqual([
      expect.stringMatching(
        /^in prod, its native copy.*`kubectl --context prod delete validatingadmissionpolicybinding strict`/,
      ),
      expect.stringMatching(/^in prod, the prefilter.*outage/),
    ]);
  });

  const UNFILTERED = policy('strict', 'namespaceObject != null');
  it.each([
    ['a policy that warns', denying('strict', { binding: { validationActions: ['Warn'] } }), {}, []],
    ['a policy that is not filtered', UNFILTERED, {}, []],
    ['a mutation', mutation('strict'), {}, []],
    ['a policy that is not filtered', UNFILTERED, { failClosed: true }, ['the webhooks fail closed']],
    ['a mutation', mutation('strict'), { failClosed: true }, ['the webhooks fail closed']],
    ['a filtered policy', denying('strict'), { failClosed: true }, ['can refuse its violators']],
  ])('an outage, as the prefilter has %s (%#)', async (_, strict, settings, texts) => {
    const { suspend } = await night([denying('guard'), strict], { prefilter: true, ...settings });
    const warnings = (await suspend()).warnings.filter((warning) => warning.includes('outage'));
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
  });

  it('a native copy that comes back, in status and in the plan', async () => {
    const policies = [denying('guard'), denying('strict', NATIVE)];
    const { world, suspend } = await night(policies);
    await suspend('guard');
    await suspend();
    world.cluster('prod').objects.delete('ValidatingAdmissionPolicyBinding strict');

    const { clusters } = await fleetStatus(world.fleet(), true);
    expect(clusters.find(({ name }) => name === 'prod').reason).toMatch(
      /sync --no-publish`\. .* suspended policy denies again$/,
    );
    expect((await world.sync(policies, { isDryRun: true })).warnings).toEqual([
      expect.stringMatching(/^the policy guard .* does not end that$/),
      expect.stringMatching(/^the policy strict .* does not end that, but .* native copy, which denies$/),
    ]);
  });

  const KEPT_COPY = expect.stringMatching(/^in prod, its native copy.* validatingadmissionpolicybinding strict`/);
  const BOTH_NATIVE = [denying('guard', NATIVE), denying('strict', NATIVE)];

  it('a native copy that a sync has kept in an outage', async () => {
    const { world, suspend } = await night(BOTH_NATIVE);
    world.app = undefined;
    await world.sync(BOTH);
    world.app = world.startFunction();
    expect(world.cluster('prod').objects.has('ValidatingAdmissionPolicyBinding strict')).toBe(true);
    expect((await suspend()).warnings).toEqual([KEPT_COPY]);

    await world.sync(BOTH);
    expect((await suspend()).warnings).toEqual([]);
  });

  it.each(['its files', 'its sender'])('a native copy that an export has kept in an outage, by %s', async (source) => {
    const fleet = await exportedFleet({ prod: OPEN });
    const deliver = source === 'its sender' ? fleet.deliver : fleet.apply;
    const suspend = async () => {
      const machine = fleet.ci(source === 'its sender' ? { readFile: async () => undefined } : {});
      return suspendPolicy(machine, new Map([['prod', await fleet.document()]]), 'strict', HOUR_MS);
    };
    await fleet.join();
    await fleet.sync(BOTH_NATIVE);
    await deliver();

    fleet.world.app = undefined;
    expect(await fleet.sync(BOTH)).toMatchObject({ delivered: true });
    fleet.world.app = fleet.start();
    await deliver();
    expect(fleet.prod.objects.has('ValidatingAdmissionPolicyBinding strict')).toBe(true);
    expect((await suspend()).warnings).toEqual([KEPT_COPY]);

    await fleet.sync(BOTH);
    await deliver();
    expect((await suspend()).warnings).toEqual([]);
  });

  it.each([true, false])('a local copy while the function is down (%s)', async (wantsLocalCopy) => {
    const fleet = await exportedFleet({ prod: OPEN });
    await fleet.join({ wantsLocalCopy });
    await fleet.sync(BOTH);
    const down = { ...fleet.ci(), call: () => Promise.reject(new Error('connection refused')) };

    for (const [operation, effect] of [
      [suspendPolicy, 'still enforces the policy. `postern suspend prod`'],
      [resumePolicy, 'keeps the suspension'],
    ]) {
      const { warnings } = await operation(down, new Map([['prod', await fleet.document()]]), 'strict', HOUR_MS);
      expect(warnings.filter((warning) => warning.includes('only through the function'))).toEqual(
        wantsLocalCopy ? [expect.stringContaining(effect)] : [],
      );
    }
  });
});

it('`doctor` names a policy while it is suspended, without failing', async () => {
  const { world, suspend, resume } = await night();
  const findings = async () =>
    (await diagnose(world.fleet(), 'prod')).clusters[0].findings.filter(({ check }) => check === 'suspension');

  await suspend();
  expect(await findings()).toMatchObject([{ result: 'ok', warning: true, message: expect.stringContaining('strict') }]);
  await resume();
  expect(await findings()).toEqual([]);
});

it('--resume refuses an unknown name, but ends the suspension of a policy that is gone', async () => {
  const { world, suspend, resume } = await night();
  await suspend();
  await world.sync([denying('guard')]);

  await expect(resume('other')).rejects.toThrow('no policy `other` is published');
  expect((await resume()).clusters).toEqual([{ name: 'prod' }]);
});
