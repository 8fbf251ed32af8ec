/**
 * Mutations of both failure policies share one call. A real API server must still store and refuse the same Pods as
 * with the webhooks and the function of the last release.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { configurationsOf, hasGuards, planRouting } from '#compiler/webhook';
import { createApp, createDecider } from '#runtime/serve';
import { add, compile, mutation, patching } from '../../support/fixtures/manifests.ts';
import { shippedDocuments } from '../../support/fixtures/shipped.ts';
import { exportsOfLastRelease } from '../../support/old-sources.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { openCallSite } from './call-site.ts';
import { randomMutationSet } from './mutation-sets.ts';

const old = await exportsOfLastRelease(
  "export { configurationsOf, planRouting } from '#compiler/webhook'; export { createApp, createDecider } from '#runtime/serve';",
  ['src/compiler', 'src/engine', 'src/runtime'],
);

let site: Awaited<ReturnType<typeof openCallSite>>;
beforeAll(async () => {
  site = await openCallSite({ now: { configurationsOf, planRouting, createApp, createDecider }, ...(old && { old }) });
});
afterAll(() => site?.stop());

const pod = (name, labels, more = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels },
  spec: { containers: [{ name: 'app', image: 'web:1', ...more }] },
});
const PLAIN = pod('plain');
/** The neighbour adds a sidecar to it. */
const IN_MESH = pod('in-mesh', { mesh: 'true' });

const PARAMS = { 'image-mirror': { 'docker.io': 'mirror.example.com/hub' }, 'pull-secrets': { secrets: 'pull' } };
const FIVE = [
  'default-resource-requests',
  'image-mirror',
  'namespace-labels',
  'pull-secrets',
  'security-context-defaults',
];
const NINE = [...FIVE, 'image-pinning', 'inject-sidecar', 'namespace-scheduling', 'secure-defaults'];
const IN_POOL = { team: 'shop', 'node-pool': 'gpu' };

function shipped(names) {
  const withParam = (object) =>
    object.kind === 'ConfigMap' ? { ...object, data: PARAMS[object.metadata.name] ?? object.data } : object;
  return shippedDocuments(names).map(({ object }) => withParam(object));
}

it.each([
  ['a plain Pod under five shipped mutations', FIVE, PLAIN, {}, 1],
  ['a plain Pod under all nine', NINE, PLAIN, {}, 1],
  ['a Pod whose injected sidecar needs patches', FIVE, IN_MESH, {}, 3],
  ['a plain Pod without the prefilter', FIVE, PLAIN, { prefilter: false }, 2],
  ['a plain Pod under all nine, without the prefilter', NINE, PLAIN, { prefilter: false }, 2],
])('the calls of %s', async (_, names, sent, options, calls) => {
  const given = { compiled: compile(shipped(names)), release: 'now', labels: IN_POOL, ...options };
  const [shared, separate] = [await site.install(given), await site.install({ ...given, lacksGuards: true })];
  await site.waitForWebhooks();

  const result = await shared.create(sent);

  expect(result).toEqual({ stored: (await separate.create(sent)).stored, calls });
  expect(result.stored.labels.team).toBe('shop');
  for (const { image } of result.stored.spec.containers) expect(image).toMatch(/^mirror\.example\.com/);
});

it('with stale facts, a later default does not stand in for a mutation with `Fail`', async () => {
  const expression = "[JSONPatch{op: 'add', path: '/spec/nodeSelector', value: {'node-pool': 'any'}}]";
  const spec = {
    failurePolicy: 'Ignore',
    reinvocationPolicy: 'IfNeeded',
    matchConditions: [{ name: 'needed', expression: '!has(object.spec.nodeSelector)' }],
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
  };
  const rival = mutation('pool-default', '', { resources: ['pods'], spec });
  const compiled = compile([shipped(['namespace-labels', 'namespace-scheduling', 'pull-secrets']), rival]);
  const { routing, create } = await site.install({ compiled, release: 'now', state: 'stale', labels: IN_POOL });
  await site.waitForWebhooks();
  const placed = { ...PLAIN, spec: { ...PLAIN.spec, nodeSelector: { 'node-pool': 'cpu' } } };

  expect(hasGuards(routing.entries)).toBe(true);
  expect((await create(PLAIN)).stored).toBeUndefined();
  // It does not need that mutation, so it gets the patches before and after it.
  expect((await create(placed)).stored).toMatchObject({
    labels: { team: 'shop' },
    spec: { imagePullSecrets: [{ name: 'pull' }] },
  });
});

it.each([true, false])('a later `Ignore` mutation writes over a `Fail` one, with prefilter %s', async (prefilter) => {
  const writing = (name, failurePolicy) => {
    const matchConditions = [{ name: 'needed', expression: `object.spec.?hostname.orValue('') != '${name}'` }];
    const spec = { failurePolicy, reinvocationPolicy: 'IfNeeded', matchConditions };
    return patching(name, add('/spec/hostname', `'${name}'`), { resources: ['pods'], spec });
  };
  const compiled = compile([writing('early', 'Fail'), writing('late', 'Ignore')]);
  const { routing, create } = await site.install({ compiled, release: 'now', prefilter });
  await site.waitForWebhooks();

  expect(hasGuards(routing.entries)).toBe(true);
  for (const sent of [PLAIN, IN_MESH]) expect((await create(sent)).stored.spec.hostname).toBe('late');
});

it.each([
  ['a condition', [{ name: 'needed', expression: 'object.spec.containers.exists(c, !has(c.workingDir))' }]],
  ['no condition', []],
])('a later sidecar gets the patch of an `Ignore` mutation with %s', async (_, matchConditions) => {
  const spec = { reinvocationPolicy: 'IfNeeded' };
  const lacksHostname = [{ name: 'needed', expression: '!has(object.spec.hostname)' }];
  const containers = "object.spec.containers.map(c, Object.spec.containers{name: c.name, workingDir: '/work'})";
  const expression = `Object{spec: Object.spec{containers: ${containers}}}`;
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
  const compiled = compile([
    patching('host', add('/spec/hostname', "'host'"), {
      resources: ['pods'],
      spec: { ...spec, failurePolicy: 'Fail', matchConditions: lacksHostname },
    }),
    mutation('working-dir', '', {
      resources: ['pods'],
      spec: { ...spec, failurePolicy: 'Ignore', matchConditions, mutations },
    }),
  ]);
  const { routing, create } = await site.install({ compiled, release: 'now' });
  await site.waitForWebhooks();

  const { stored } = await create(IN_MESH);

  expect(hasGuards(routing.entries)).toBe(true);
  expect(stored.spec).toMatchObject({
    hostname: 'host',
    containers: [{ workingDir: '/work' }, { workingDir: '/work' }],
  });
});

/** No prefilter; `Never` and selectors; rivals that overwrite each other; and a guard that a sidecar does not need. */
const FEW_SEEDS = [1, 3, 9, 11];
const ALL_SEEDS = Array.from({ length: 60 }, (_, index) => index + 1);
const CHOSEN_SEED = process.env['POSTERN_TEST_SEED'];
const USUAL_SEEDS = RUNS_ALL ? ALL_SEEDS : FEW_SEEDS;
const SEEDS = CHOSEN_SEED ? [Number(CHOSEN_SEED)] : USUAL_SEEDS;
const DONE = { workingDir: '/of/own', terminationMessagePath: '/of/own' };
const PODS = [
  PLAIN,
  IN_MESH,
  pod('excepted'),
  pod('labelled', { pool: 'own', team: 'own', tier: 'own' }),
  pod('complete', { pool: 'own', team: 'own', tier: 'own' }, DONE),
  pod('complete-in-mesh', { pool: 'own', team: 'own', tier: 'own', mesh: 'true' }, DONE),
];

/** Whether a mutation with `Fail` has written a value of the namespace into the Pod. */
function hasStrictFact(stored, { mutating }) {
  const strict = mutating.filter(({ failurePolicy }) => failurePolicy === 'Fail');
  return strict.some(({ name }) => JSON.stringify(stored).includes(`ann-${name}"`));
}

/** Separate calls reach a sidecar in another order than that of the names, so either of two rival defaults can win. */
function withAnyRival(stored) {
  const [app, ...sidecars] = stored.spec.containers;
  const anonymous = JSON.parse(JSON.stringify(sidecars).replaceAll(/"\/of\/[^"]*"/g, '"/of/"'));
  return { ...stored, spec: { ...stored.spec, containers: [app, ...anonymous] } };
}

const isUnconditional = ({ matchConditions, variables }) => matchConditions.length + variables.length === 0;

/** Whether a rival has written over the label of this mutation, whose condition is then still true. */
function isOverwritten({ name, mutations }, stored) {
  return JSON.stringify(mutations).includes("'zone'") && !stored.labels?.zone?.startsWith(`${name}.`);
}

it.for(SEEDS)('the random set %i gives the Pods of the last release', async (seed, { skip }) => {
  if (!old) skip();
  const { manifests, prefilter } = randomMutationSet(seed);
  const compiled = compile(manifests);
  const install = (release, state, more) => site.install({ compiled, release, state, prefilter, ...more });
  const places = { separate: await install('now', 'up', { lacksGuards: true }) };
  for (const state of ['up', 'stale', 'stopped', 'hanging'])
    for (const release of ['now', 'old']) places[`${release} ${state}`] = await install(release, state);
  await site.waitForWebhooks();
  const wasShared = places['old up'].routing.entries.some(({ isMixed }) => isMixed);
  const strict = compiled.mutating.filter(({ failurePolicy }) => failurePolicy === 'Fail');

  const compare = async (sent) => {
    const create = async ([name, place]) => [name, await place.create(sent)];
    const results = Object.fromEntries(await Promise.all(Object.entries(places).map(create)));
    const stored = (name) => results[name].stored;
    const where = `${sent.metadata.name} of ${JSON.stringify(manifests)}`;

    expect(stored('now up'), where).toBeDefined();
    // The API server cannot tell that the patches of `Fail` mutations are done, and so calls the guard too.
    const alwaysCallsGuard =
      !prefilter || strict.some((policy) => isUnconditional(policy) || isOverwritten(policy, stored('now up')));

    expect(withAnyRival(stored('now up')), where).toEqual(withAnyRival(stored('separate')));
    for (const state of ['stopped', 'hanging']) expect(stored(`now ${state}`), where).toEqual(stored(`old ${state}`));

    // The shared webhooks of that release can lose a patch for a sidecar.
    const mayLosePatch = wasShared && sent.metadata.labels?.mesh;
    if (!mayLosePatch) expect(withAnyRival(stored('now up')), where).toEqual(withAnyRival(stored('old up')));
    if (!mayLosePatch && !alwaysCallsGuard)
      expect(results['now up'].calls, where).toBeLessThanOrEqual(results['old up'].calls);

    // With stale facts, a call that fails closed refuses a Pod even if it needs only another of its mutations.
    if (hasStrictFact(stored('now up'), compiled)) expect(stored('now stale'), where).toBeUndefined();
    const mustBeAdmitted = stored('old stale') && !alwaysCallsGuard;
    if (mustBeAdmitted || stored('now stale')) expect(stored('now stale'), where).toEqual(stored('now up'));
  };
  await Promise.all(PODS.map(compare));
});
