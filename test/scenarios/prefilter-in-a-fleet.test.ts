/** A fleet with a prefilter: outages, and what needs no access to a cluster. */
import { beforeEach, expect, it } from 'vitest';
import { explainWebhooks } from '#compiler/webhook';
import { fleetStatus, outdatedFilters } from '#fleet/operations';
import { summaryOf } from '#fleet/report';
import { readViolations } from '#fleet/report/store.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { exception, mutation, NOT_BAD, object, policy, requestOf, withParam } from '../support/fixtures/manifests.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const WARN = { binding: { validationActions: ['Warn'] } };
const STRICTER = policy('maps', "object.metadata.name == 'good'");

/** For the ConfigMaps good, bad and odd. */
async function verdicts() {
  const all = [];
  for (const name of ['good', 'bad', 'odd']) all.push(await world.verdict('prod', 'ConfigMap', name));
  return all.join(' ');
}

async function inOutage(read = verdicts) {
  const { app } = world;
  world.app = undefined;
  return read().finally(() => Object.assign(world, { app }));
}

const status = async (probes = true) => (await fleetStatus(world.fleet(), probes)).clusters[0];

beforeEach(async () => {
  world = await createWorld({ prod: {} });
  await world.sync([policy('maps')]);
});

it('an outage refuses only violators, and status notices it without traffic', async () => {
  expect([await verdicts(), await inOutage()]).toEqual(['admitted denied admitted', 'admitted refused admitted']);
  for (const probes of [true, false])
    expect(await inOutage(() => status(probes))).toMatchObject({
      state: 'failing',
      outage: { refusesViolators: ['maps'] },
    });
});

it('a changed expression is pending until a sync', async () => {
  expect(await world.publish([STRICTER])).toMatchObject({ pending: ['prod'] });
  expect(await verdicts()).toBe('admitted denied admitted');
  await world.sync([STRICTER]);
  expect(await verdicts()).toBe('admitted denied denied');
});

it.each([
  ['object.data.nothing == "a"', 'denied denied denied'],
  ['true', 'admitted admitted admitted'],
])('a rollback of `%s` needs no cluster', async (expression, meanwhile) => {
  await world.sync([policy('maps', expression)]);
  expect(await verdicts()).toBe(meanwhile);
  expect(await world.move({ kind: 'rollback' })).toMatchObject({ pending: [] });
  expect(await verdicts()).toBe('admitted denied admitted');
});

it('nor do the start and the end of an exception, or a change to Warn', async () => {
  await world.publish([policy('maps'), exception('e', { policies: ['maps'], expires: '2027-01-02' })]);
  expect(await verdicts()).toBe('admitted admitted admitted');
  world.tick(3 * 86_400);
  expect(await verdicts()).toBe('admitted denied admitted');
  await world.publish([policy('maps', NOT_BAD, WARN)]);
  expect(await verdicts()).toBe('admitted admitted admitted');
});

it('the plan and status name an exception that the prefilter leaves out, and the function still obeys it', async () => {
  const expression = "[object.kind, object.metadata.name].sortBy(text, size(text))[0] == 'bad'";
  const odd = exception('odd', {
    policies: ['maps'],
    matchConditions: [{ name: 'a', expression }],
    expires: '2099-01-01',
  });

  const result = await world.sync([policy('maps'), odd]);

  expect(JSON.stringify(result)).toContain('an outage refuses their workloads: odd');
  expect([await verdicts(), await inOutage()]).toEqual(['admitted admitted admitted', 'admitted refused admitted']);
  const { outage } = await status();
  expect([outage.leftOut, outage.outdated]).toEqual([['odd'], undefined]);
  expect(outage.summary).toContain('refuses the workloads of odd, which the prefilter cannot hold');
});

it('a shadow sees what it would deny, and an outage does not refuse that', async () => {
  await world.publish([STRICTER], { candidate: { shadow: true } });
  await world.connect('prod');
  world.tick();
  const log = [];
  world.onLog = (record) => log.push(record);
  expect([await verdicts(), await inOutage()]).toEqual(['admitted denied admitted', 'admitted refused admitted']);
  expect(log.filter(({ event }) => event === 'shadow')).toContainEqual(
    expect.objectContaining({ name: 'odd', active: 'allowed' }),
  );
  expect(await world.move({ kind: 'promote', from: 'stable' })).toMatchObject({ pending: [] });
  expect(await verdicts()).toBe('admitted denied denied');
});

it.each([
  [false, 'an outage refuses violators of maps; skips exact, mark, facts; admits the rest'],
  [
    true,
    'an outage refuses violators of maps; refuses objects that need the patch of exact; can refuse compliant requests too for mark, facts; admits the rest',
  ],
])('with failClosed %s, the plan and status say what an outage does', async (failClosed, summary) => {
  world.project.clusters.prod = { failClosed };
  const policies = [
    policy('maps'),
    policy('warns', 'false', WARN),
    mutation('mark'),
    mutation('exact', "'x'", { spec: { variables: [{ name: 'posternNeedsPatch', expression: 'true' }] } }),
    policy('facts', 'has(namespaceObject.metadata.name)'),
  ];
  const [{ outage, diagnostics }] = (await world.sync(policies)).clusters;
  expect([outage.summary, (await status()).outage.summary]).toEqual([summary, summary]);
  expect(diagnostics).toMatchObject([
    { message: 'not filtered, because it reads `namespaceObject`: facts' },
    ...(failClosed ? [] : [{ code: 'open-denial' }]),
  ]);
});

it('status says what an outage does to webhooks that were restored from a backup', async () => {
  const facts = policy('facts', 'has(namespaceObject.metadata.name)');
  world.project.clusters.prod = { failClosed: false };
  await world.sync([policy('maps'), facts]);
  const backup = structuredClone(world.cluster('prod').objects.get('ValidatingWebhookConfiguration postern'));
  for (const name of ['a', 'b', 'c']) await world.sync([policy('maps', `object.metadata.name != '${name}'`), facts]);
  world.cluster('prod').put(backup);
  expect(await inOutage()).toBe('admitted refused admitted');
  expect(await status()).toMatchObject({
    reason: expect.stringContaining('no longer follow the channel'),
    outage: { refusesViolators: ['maps'], refusesAll: [], skips: ['facts'] },
  });
});

it.each([
  [false, 'an outage then admits violators too'],
  [true, 'an outage then refuses compliant requests too'],
])('with failClosed %s, the plan says what switching it off costs', async (failClosed, line) => {
  world.project.clusters.prod = { prefilter: false, failClosed };
  expect((await world.sync([policy('maps')], { isDryRun: true })).clusters[0].actions).toContain(line);
});

it('it can be switched off during an outage', async () => {
  world.project.clusters.prod = { prefilter: false };
  expect(await status()).toMatchObject({ state: 'pending', reason: expect.stringContaining('prefilter is still on') });
  world.project.clusters.prod.failClosed = false;
  await inOutage(() => world.sync([policy('maps')]));
  expect(await inOutage()).toBe('admitted admitted admitted');
  expect(await inOutage(status)).not.toHaveProperty('outage');
});

it('the report has every denial, though no later request comes, and calls no policy unused', async () => {
  await world.sync([policy('maps'), policy('quiet', "object.metadata.name != 'x'", { resources: ['secrets'] })]);
  world.app = world.startFunction({ keepsViolations: true });
  for (let turn = 0; turn < 3; turn++) await verdicts();
  const clusters = await readViolations(world.store, {
    names: [],
    since: world.now() - 60_000,
    now: world.now(),
    onProgress: () => {},
  });
  expect(summaryOf(clusters)).toMatchObject({ unmatched: [], policies: [{ name: 'maps', actions: { Deny: 3 } }] });
});

it('a request that goes to both webhooks is counted once for each binding', async () => {
  await world.sync([policy('maps'), policy('warns', 'false', WARN)]);
  const log = [];
  world.onLog = (record) => log.push(record);
  const { webhooks } = world.cluster('prod').objects.get('ValidatingWebhookConfiguration postern');
  const review = {
    kind: 'AdmissionReview',
    apiVersion: 'admission.k8s.io/v1',
    request: requestOf(object('ConfigMap', 'bad')),
  };
  const counted = async () => {
    log.length = 0;
    for (const { clientConfig } of webhooks.slice(0, 2))
      await world.app.fetch(
        new Request(clientConfig.url, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(review),
        }),
      );
    return log
      .filter(({ event }) => event === 'review')
      .map(({ allowed, decisions }) => [allowed, ...decisions.map((one) => one.binding)]);
  };
  expect(await counted()).toEqual([
    [false, 'maps'],
    [false, 'warns'],
  ]);
  // The webhooks are older than this change, so only the open one may be called. It must count the new denial.
  await world.publish([policy('maps'), policy('warns', 'false')]);
  expect((await counted())[1]).toEqual([false, 'maps', 'warns']);
});

it('under failClosed, an outage admits what is spared a mutation, and the function patches it once that ends', async () => {
  const spared = exception('legacy', { mutations: ['mark'], namespaces: ['old'], expires: '2027-01-02' });
  const results = async () => {
    const all = [];
    for (const namespace of ['old', 'new']) {
      const { allowed, object: stored } = await world.cluster('prod').create(object('ConfigMap', 'web', namespace));
      all.push(allowed ? (stored.metadata.annotations ? 'patched' : 'unchanged') : 'refused');
    }
    return all.join(' ');
  };
  world.project.clusters.prod.failClosed = true;
  await world.sync([mutation('mark')]);

  await world.publish([mutation('mark'), spared]);
  expect([await results(), await inOutage(results)]).toEqual(['unchanged patched', 'refused refused']);
  expect((await status()).outage.outdated.newExceptions).toEqual(['legacy']);

  await world.sync([mutation('mark'), spared]);
  expect([await results(), await inOutage(results)]).toEqual(['unchanged patched', 'unchanged refused']);
  expect((await status()).outage.outdated).toBeUndefined();

  world.tick(3 * 86_400);
  expect([await results(), (await status()).outage.outdated.endedExceptions]).toEqual(['patched patched', ['legacy']]);
});

it('an outage admits what has an exception or was reverted, and status says when the webhooks lag', async () => {
  const legacy = exception('legacy', { policies: ['maps'], expires: '2027-01-02' });
  await world.publish([policy('maps'), legacy]);
  expect([await inOutage(), (await status()).outage.outdated.newExceptions]).toEqual([
    'admitted refused admitted',
    ['legacy'],
  ]);
  await world.sync([policy('maps'), legacy]);
  expect([await inOutage(), (await status()).outage.outdated]).toEqual(['admitted admitted admitted', undefined]);
  world.tick(3 * 86_400);
  expect([await verdicts(), (await status()).outage.outdated.endedExceptions]).toEqual([
    'admitted denied admitted',
    ['legacy'],
  ]);
  await world.sync([STRICTER]);
  await world.move({ kind: 'rollback' });
  expect(await status()).toMatchObject({
    outage: {
      summary: expect.stringMatching(
        /^until the next sync, an outage refuses by the earlier rules of maps, instead of the present ones; admits the rest$/,
      ),
    },
    state: 'pending',
    reason: expect.stringContaining('run `postern sync --no-publish`'),
  });
  await world.sync([policy('maps')]);
  expect([await inOutage(), (await status()).outage.outdated]).toEqual(['admitted refused admitted', undefined]);
});

it.each([false, true])(
  'with failClosed %s, a promotion and status say that an outage admits its violators',
  async (failClosed) => {
    world.project.clusters.prod = { failClosed };
    const both = [policy('maps'), policy('odd', "object.metadata.name != 'odd'")];
    await world.sync(both, { isShadow: true });
    expect((await status()).outage.outdated).toBeUndefined();
    const promoted = await world.move({ kind: 'promote', from: 'stable' });
    expect([await verdicts(), await inOutage()]).toEqual(['admitted denied denied', 'admitted refused admitted']);
    expect(await outdatedFilters(world.fleet(), promoted)).toEqual(['prod']);
    expect(await status()).toMatchObject({
      state: 'pending',
      reason: expect.stringContaining('run `postern sync --no-publish`'),
      outage: {
        summary:
          'an outage refuses violators of maps; admits the rest; until the next sync it also admits violators of odd',
      },
    });
    await world.sync(both);
    expect([await inOutage(), (await status()).outage.outdated]).toEqual(['admitted refused refused', undefined]);
    expect(await outdatedFilters(world.fleet(), await world.publish(both))).toEqual([]);
  },
);

it('a sync that publishes nothing knows the filter of a param whose keys are not sorted', async () => {
  const policies = [
    policy('maps', 'object.metadata.name != params.data.z', withParam({ name: 'names', namespace: 'default' })),
    object('ConfigMap', 'names', 'default', { data: { z: 'bad', a: 'other' } }),
  ];
  const [first] = (await world.sync(policies)).clusters;
  const [again] = (await world.sync(policies, { noPublish: true })).clusters;
  expect([again.actions, again.outage]).toEqual([[], first.outage]);
});

it('status marks what it has not seen', async () => {
  expect([(await status()).outage.isAssumed, (await status(false)).outage.isAssumed]).toEqual([undefined, true]);
});

it('the late mutating configuration comes and goes with its policies', async () => {
  const variables = [{ name: 'posternNeedsPatch', expression: '!has(object.metadata.annotations)' }];
  const hasLate = () => world.cluster('prod').objects.has('MutatingWebhookConfiguration zzz-postern');
  await world.sync([policy('maps'), mutation('mark', "'x'", { spec: { variables, reinvocationPolicy: 'IfNeeded' } })]);
  expect([hasLate(), (await status()).state]).toEqual([true, 'enforcing']);
  for (const name of ['a', 'b'])
    await world.sync([policy('maps', `object.metadata.name != '${name}'`)], { allowAnyLoss: true });
  expect([hasLate(), (await status()).state]).toEqual([false, 'enforcing']);
});

it('`webhooks explain` names the prefilter', () => {
  const installed = [world.cluster('prod').objects.get('ValidatingWebhookConfiguration postern')];
  expect(
    ['good', 'bad'].map((name) => explainWebhooks(installed, requestOf(object('ConfigMap', name)))[0]),
  ).toMatchObject([
    { outcome: 'skipped', reason: { message: expect.stringContaining('the prefilter finds') } },
    { outcome: 'called' },
  ]);
});
