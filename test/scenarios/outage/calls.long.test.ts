/** With `mutateFirst`, many mutations cost few calls, and still give the object that native policies give. */
import { expect, it } from 'vitest';
import { admit, loadPolicies, NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { createWorld } from '../../fleet/operations/world.ts';
import { add, compile, namespace, object, patching, requestOf } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { podWith, variableMutation } from './teams.ts';

const isIn = (key, ...values) => ({ key, operator: 'In', values });
const PROD = [isIn('env', 'prod')];

/** The cluster after a sync of each revision. */
async function clusterWith(revisions, namespaces, settings) {
  const world = await createWorld({ prod: { mutateFirst: true, ...settings } });
  const cluster = world.cluster('prod');
  cluster.put(...namespaces);
  for (const manifests of revisions.slice(0, -1)) await world.sync(manifests);
  const [result] = (await world.sync(revisions.at(-1))).clusters;
  expect(result).toMatchObject({ enforcing: revisions.length });

  const { app } = world;
  let calls = 0;
  world.app = {
    fetch(request, ...rest) {
      if (request.url.includes('/mutate/')) calls++;
      return app.fetch(request, ...rest);
    },
  };

  const policies = loadPolicies(compile(revisions.at(-1)));
  const known = new Map(namespaces.map((value) => [value.metadata.name, { kind: 'found', value }]));
  return {
    diagnostics: result.diagnostics,
    async create(sent) {
      calls = 0;
      const { object: stored } = await cluster.create(sent);
      const native = admit(policies, 'mutate', requestOf(sent), { ...NO_FACTS, namespaces: known }, unbounded());
      return { calls, stored, native: native.object };
    },
  };
}

const everyThird = (length, offset, selector, reinvocationPolicy = () => 'Never') =>
  Array.from({ length }, (_, index) =>
    variableMutation(index, {
      selector: index % 3 === offset ? selector : undefined,
      spec: { reinvocationPolicy: reinvocationPolicy(index) },
    }),
  ).map(({ manifests }) => manifests);
const someAgain = (index) => (index % 4 === 0 ? 'IfNeeded' : 'Never');

it.each([
  ['20, every third with a selector', [everyThird(20, 1, PROD)], 1],
  [
    '60, after a revision that was grouped differently',
    [everyThird(60, 2, [isIn('tier', 'gold')]), everyThird(60, 1, PROD)],
    1,
  ],
  ['20 with both reinvocation policies', [everyThird(20, 1, PROD, someAgain)], 3],
])('%s', async (_, revisions, mostCalls) => {
  const namespaces = [namespace('shop', { env: 'prod', tier: 'gold' }), namespace('lab')];

  for (const prefilter of [true, false]) {
    const { create, diagnostics } = await clusterWith(revisions, namespaces, { prefilter });
    expect(diagnostics).toEqual([]);

    for (const { metadata } of namespaces) {
      const { calls, stored, native } = await create(podWith(metadata.name, {}));
      expect(stored).toEqual(native);
      expect(calls).toBeLessThanOrEqual(mostCalls);
    }
  }
});

/** Appends its name to an annotation, so a run too many or out of order shows. */
const trail = (name, resources, matchExpressions) =>
  patching(name, add('/metadata/annotations/trail', `object.metadata.annotations.trail + '${name}'`), {
    resources,
    binding: matchExpressions && { matchResources: { namespaceSelector: { matchExpressions } } },
  });
const marked = (sent) => ({ ...sent, metadata: { ...sent.metadata, annotations: { trail: '' } } });

const SELECTORS = [
  PROD,
  [isIn('env', 'dev')],
  [{ key: 'mesh', operator: 'DoesNotExist' }],
  [isIn('tier', 'gold'), { key: 'env', operator: 'NotIn', values: ['dev'] }],
  [{ key: 'legacy', operator: 'Exists' }],
];
const LABELS = { env: ['prod', 'dev', 'test'], mesh: ['on'], tier: ['gold'], legacy: ['true'] };

it('seeded mutations run once and by name, also for Namespaces and other objects without a namespace', async () => {
  const { chance, pick } = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const someLabels = () =>
    Object.fromEntries(Object.entries(LABELS).flatMap(([key, values]) => (chance(0.6) ? [[key, pick(values)]] : [])));
  const resources = [['configmaps'], ['configmaps'], ['configmaps', 'persistentvolumes']];

  for (let round = 0; round < 8; round++) {
    const mutations = [...'abcdefghijklmn'].map((name) =>
      chance(0.5)
        ? trail(name, chance(0.05) ? ['*'] : pick(resources), pick(SELECTORS))
        : trail(name, pick([...resources, ['namespaces', 'configmaps']])),
    );
    const namespaces = Array.from({ length: 8 }, (_, index) => namespace(`team-${index}`, someLabels()));
    const { create } = await clusterWith([mutations], namespaces, { prefilter: chance(0.5), failClosed: chance(0.5) });

    const objects = [
      ...namespaces.map(({ metadata }) => object('ConfigMap', 'settings', metadata.name)),
      ...namespaces,
      { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'disk' } },
    ];
    for (const sent of objects) {
      const { stored, native } = await create(marked(sent));
      expect(stored.metadata, `round ${round}`).toEqual(native.metadata);
    }
  }
});

it('a Namespace whose labels a patch changes is patched once', async () => {
  const labelling = patching('a', add('/metadata/labels/env', "'dev'"), { resources: ['namespaces'] });
  const mutations = [...'bcdefg'].map((name, index) =>
    index % 2 ? trail(name, ['configmaps'], PROD) : trail(name, ['configmaps', 'namespaces']),
  );
  const { create } = await clusterWith([[labelling, ...mutations]], []);

  const { calls, stored } = await create(marked(namespace('shop', { env: 'prod' })));
  expect([calls, stored.metadata.annotations.trail]).toEqual([1, 'bdf']);
});
