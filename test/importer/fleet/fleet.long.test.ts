/** One import of many clusters: each of them decides as after its own import. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { assumedCluster, combinePhases, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { loadManifests, manifestOf } from '#compiler/manifest';
import { viewOf } from '#engine/policy';
import { declareLabel, loadProject } from '#fleet/project';
import { clusterSelectors, LATER_CLUSTER } from '#importer/fleet/cluster-selectors.ts';
import { differencesText } from '#importer/fleet/differences.ts';
import { mergeClusters } from '#importer/fleet/merge-clusters.ts';
import { translate } from '#importer/translate.ts';
import { policyFiles } from '#importer/write.ts';
import { loadEngine } from '#runtime/admission';
import { object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { clusterPolicy, constraint, document, pod, settings, TEMPLATE, yaml } from '../documents.ts';

const named = (name, rule, spec) => ({ ...clusterPolicy(rule, spec), metadata: { name } });
const needsLabel = (name, label, action) =>
  named(
    name,
    `validate: {message: no ${label}, pattern: {metadata: {labels: {${label}: "?*"}}}}`,
    `validationFailureAction: ${action}`,
  );
const setsLabel = (name, value) =>
  named(name, `mutate: {patchStrategicMerge: {metadata: {labels: {owner: ${value}}}}}`);
const signedBy = (subject) =>
  named(
    'signed',
    `verifyImages: [{imageReferences: ["signed.example.com/*"], attestors: [{entries: [{keyless: {issuer: "https://a.example.com", subject: ${subject}}}]}]}]`,
  );
const exception = (name, day) => ({
  ...document(
    'kyverno.io/v2',
    'PolicyException',
    `exceptions: [{policyName: team, ruleNames: ["*"]}], match: {any: [{resources: {names: [${name}]}}]}`,
  ),
  metadata: yaml(`name: legacy, namespace: shop, labels: {cleanup.kyverno.io/ttl: "2099-01-0${day}"}`),
});
const native = (name) => [
  object('ConfigMap', 'limits', 'default', { data: { bad: name } }),
  ...policy('names', 'object.metadata.name != params.data.bad', withParam({ name: 'limits', namespace: 'default' })),
];

/** A cluster has one choice of each row. The order of the two mutations decides the label. */
const CHOICES = [
  [[needsLabel('same', 'app', 'Audit')]],
  [
    [],
    ...['Enforce', 'Audit'].flatMap((action) => ['team', 'tier'].map((label) => [needsLabel('team', label, action)])),
  ],
  [[], [exception('a', 1)], [exception('b', 1)], [exception('a', 2)]],
  [[], [setsLabel('owner', 'x')], [setsLabel('owner', 'y')]],
  [[], [{ ...setsLabel('owner-r-b', 'z') }]],
  [
    [],
    ...['deny', 'warn', 'dryrun'].map((action) => [
      TEMPLATE,
      constraint('name: b', `enforcementAction: ${action}, parameters: {}`),
    ]),
  ],
  [[], [settings('resourceFilters: "[*/*,shop,*]"')], []],
  [[], [signedBy('a')], [signedBy('b')]],
  [[], native('a'), native('b')],
];

const OBJECTS = ['a', 'b'].flatMap((name) =>
  ['shop', 'ops'].flatMap((namespace) => [
    object('ConfigMap', name, namespace),
    ...['', 'team: a', 'tier: a, app: a'].map((labels) =>
      pod(`name: ${name}, namespace: ${namespace}, labels: {${labels}}`),
    ),
  ]),
);

const importOf = (objects) =>
  translate(
    objects.flatMap((object) => manifestOf(object).documents),
    true,
    0,
  ).flatMap(({ policies }) => policies);

/** Through the text of the files, as a sync reads them. */
function compiled(policies) {
  const files = [...policyFiles(policies, [])].map(([name, text]) => ({ name, text }));
  const result = compilePolicies(loadManifests(files).documents, { checkTypes: false });
  expect(result.diagnostics.filter(({ severity }) => severity === 'error')).toEqual([]);
  return result.compiled;
}

/** What a view decides, and which signers it trusts. The names of versions do not count. */
async function behaviour(view) {
  const [engine, { kinds, snapshot }] = [loadEngine(view), simulate(view, [])];
  const answers = [];
  for (const object of OBJECTS) {
    const answer = await decideThroughPhases(engine, submit({ object }, kinds).request, assumedCluster(snapshot));
    const decisions = combinePhases(answer).decisions.map(
      ({ policy, action, message }) => `${policy} ${action} ${message}`,
    );
    answers.push([
      answer.allowed,
      answer.object?.metadata.labels,
      decisions.map((text) => text.replace(/--\d+/g, '')).sort(),
    ]);
  }

  const code = JSON.stringify([...view.validating, ...view.mutating].filter(({ bindings }) => bindings.length > 0));
  const trusted = view.attestors
    ?.filter(({ name }) => new RegExp(`${name}(?!-)`).test(code))
    .map(({ identities }) => identities);
  return { answers, trusted: trusted ?? [] };
}

it.each(process.env['POSTERN_TEST_ALL'] ? [1, 2, 3, 4, 5] : [1])(
  '25 clusters, seed %d',
  { timeout: 300_000 },
  async (seed) => {
    const { pick } = random(seed);
    const imports = Array.from({ length: 25 }, (_, index) => ({
      cluster: `c${index}`,
      policies: importOf(CHOICES.flatMap(pick)),
    }));
    const declared = new Map(imports.map(({ cluster }) => [cluster, { env: pick(['dev', 'prod']) }]));
    declared.set('not-imported', { env: 'prod' });

    const selectors = clusterSelectors(
      declared,
      imports.map(({ cluster }) => cluster),
      '',
    );
    const fleet = compiled(
      mergeClusters(imports, selectors.of, new Map()).versions.flatMap((versions) =>
        versions.map(({ value }) => value),
      ),
    );
    for (const cluster of selectors.named()) declared.get(cluster)[selectors.ownKey] = cluster;
    const viewFor = (cluster) => viewOf(fleet, { cluster, labels: declared.get(cluster), now: 0 });

    const seen = new Set();
    for (const { cluster, policies } of imports) {
      const own = await behaviour(viewOf(compiled(policies), { now: 0 }));
      expect(await behaviour(viewFor(cluster)), cluster).toEqual(own);
      seen.add(JSON.stringify(own));
    }
    expect(seen.size).toBeGreaterThan(20);

    const { validating, mutating } = viewFor('not-imported');
    expect([...validating, ...mutating].flatMap(({ bindings }) => bindings)).toEqual([]);
  },
);

it('an equal policy is written once, and the table has the others', () => {
  const [same, team] = [needsLabel('same', 'app', 'Audit'), needsLabel('team', 'team', 'Audit')];
  const strict = (action) => [TEMPLATE, constraint('', `enforcementAction: ${action}`)];
  const imports = Object.entries({
    dev: [same, needsLabel('team', 'tier', 'Audit'), ...strict('warn')],
    eu: [same, team, ...strict('deny'), setsLabel('owner', 'x')],
    us: [same, team, ...strict('deny')],
    [LATER_CLUSTER]: [same, team, ...strict('deny')],
  }).map(([cluster, objects]) => ({ cluster, policies: importOf(objects) }));
  const selectors = clusterSelectors(
    new Map([
      ['dev', { env: 'dev' }],
      ['eu', { env: 'prod' }],
      ['us', { env: 'prod' }],
    ]),
    ['dev', 'eu', 'us'],
    '',
  );

  const merged = mergeClusters(imports, selectors.of, new Map()).versions;

  const bindings = merged.flat().flatMap(({ value }) => value.bindings);
  expect(bindings.map(({ metadata }) => [metadata.name, metadata.annotations?.['postern/clusters']])).toEqual([
    ['same-r', undefined],
    ['team-r', 'imported-from notin (dev)'],
    ['team-r--2', 'imported-from=dev'],
    ['strict-p', 'imported-from notin (dev)'],
    ['strict-p--2', 'imported-from=dev'],
    ['owner-r', 'imported-from=eu'],
  ]);
  expect(selectors.named()).toEqual(['dev', 'eu']);
  expect(differencesText(merged, ['dev', 'eu', 'us']).replace(/ {2,}/g, '|').split('\n').slice(2, -1)).toEqual([
    '|team-r|Audit|eu, us; a later cluster',
    '|team-r--2|Audit, other validations|dev',
    '|strict-p|Warn|dev',
    '|strict-p|Deny|eu, us; a later cluster',
    '|owner-r|mutates|eu',
    '|owner-r|absent|dev, us; a later cluster',
  ]);
});

it('a label that another cluster has copied no longer names one', () => {
  const copied = { 'imported-from': 'a' };

  expect(
    clusterSelectors(
      new Map([
        ['a', copied],
        ['b', copied],
      ]),
      ['a', 'b'],
      '',
    ).of(['a']),
  ).toBe('imported-from-2=a');
});

it.each([
  ['in flow style', 'a: {context: x}\n  b: {}', { a: {}, b: {} }],
  [
    'with shared labels',
    'a: {labels: &all {env: prod}}\n  b: {labels: *all}',
    { a: { env: 'prod' }, b: { env: 'prod' } },
  ],
  ['as an alias', 'b: &all {labels: {env: prod}}\n  a: *all', { a: { env: 'prod' }, b: { env: 'prod' } }],
])('only that cluster gets the label, if it is declared %s', async (_, clusters, before) => {
  const folder = temporaryFolder('labels');
  await writeFile(
    join(folder, 'postern.yaml'),
    `# ours\nstore: store\nclusterDefaults: {labels: {org: o}}\nclusters:\n  ${clusters}\n`,
  );

  await declareLabel(await loadProject(folder), 'a', 'imported-from', 'a');

  const { a, b } = (await loadProject(folder)).clusters;
  expect([a.labels, b.labels]).toEqual([
    { org: 'o', ...before.a, 'imported-from': 'a' },
    { org: 'o', ...before.b },
  ]);
  expect(await readFile(join(folder, 'postern.yaml'), 'utf8')).toMatch(/^# ours\n(?!.*org.*org)/s);
});
