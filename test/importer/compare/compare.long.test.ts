/** `check --compare` with the reports that a running Kyverno and Gatekeeper have written. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { assumedCluster, simulate } from '#authoring/simulate';
import { ClusterError } from '#cluster-client';
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { groupResourceText } from '#engine/kubernetes';
import { parseJson } from '#engine/values';
import { compareEngines, printComparisons, readEngines } from '#importer';
import { Tally } from '#importer/compare/tally.ts';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { expectedOf, recordingFile, resultsOf } from '../recorded-reports.ts';

const recordingFor = (title) => (/^\w*Policy /.test(title) ? 'wgpolicyk8s.io' : 'gatekeeper');

/** A cluster that has the recorded objects. A test can change them. */
function replay(recording) {
  const { now, lists } = parseJson(gunzipSync(readFileSync(recordingFile(recording))).toString());
  const objectsOf = (name) => lists.find(({ resource }) => groupResourceText(resource) === name).objects;
  const hasLabel = ({ metadata }, selector) => {
    const [key, value] = selector.split('=');
    return metadata.labels?.[key] !== undefined && (value === undefined || metadata.labels[key] === value);
  };

  const cluster = {
    recording,
    now: Number(now),
    forbidden: '',
    objectsOf,
    find: (resource, name, namespace) =>
      objectsOf(resource).find(({ metadata }) => metadata.name === name && metadata.namespace === namespace),
    reportOf: (name) =>
      objectsOf('policyreports.wgpolicyk8s.io').find(({ scope }) => scope.name === name && scope.namespace === 'shop'),
    reader: {
      resources: async () => ({ served: lists.map(({ resource }) => resource), unavailable: [] }),
      list: async ({ resource, selector }) =>
        resource
          .split(',')
          .flatMap(objectsOf)
          .filter((object) => !selector || hasLabel(object, selector)),
      async page({ served, limit, token = '0' }) {
        if (served.resource === cluster.forbidden) throw new ClusterError('forbidden', 'forbidden');
        const [all, end] = [objectsOf(groupResourceText(served)), Number(token) + limit];
        return { objects: all.slice(Number(token), end), size: 1, ...(end < all.length && { token: String(end) }) };
      },
    },
  };
  return cluster;
}

const imports = new Map();

async function importedText(recording) {
  if (!imports.has(recording)) {
    const { reader } = replay(recording);
    const manifests = await readEngines(reader, 'prod', (await reader.resources()).served);
    imports.set(
      recording,
      JSON.stringify(translate(manifests, true).flatMap(({ policies }) => policies.flatMap(policyDocumentsOf))),
    );
  }
  return imports.get(recording);
}

/** `plant` replaces a text in the imported policy of a name. */
async function compare(cluster, plant = []) {
  const [name, from, to] = plant;
  const objects = JSON.parse(await importedText(cluster.recording)).map((object) => {
    if (object.metadata.name !== name || object.kind.endsWith('Binding')) return object;
    const spec = JSON.stringify(object.spec);
    expect(spec).toContain(from);
    return { ...object, spec: JSON.parse(spec.replaceAll(from, to)) };
  });

  const { compiled } = compilePolicies(
    objects.flatMap((object) => manifestOf(object).documents),
    { checkTypes: false },
  );
  const facts = assumedCluster(simulate(compiled, cluster.objectsOf('namespaces')).snapshot);
  const io = { ...testIo(), now: () => cluster.now };
  return compareEngines(
    { context: 'prod', reader: cluster.reader },
    { surroundings: async () => ({ facts }) },
    { compiled, objects },
    io,
  );
}

const ruleOf = (rules, title) => rules.find(({ kind, name }) => `${kind} ${name}` === title);

it.each([
  ['wgpolicyk8s.io', ['`background` is off', 'again each time it runs']],
  ['openreports.io', ['`background` is off', 'again each time it runs']],
  ['gatekeeper', ['Gatekeeper lists only 20 of its', 'reads the operation']],
])('the reports of %s show no difference', async (recording, causes) => {
  const rules = await compare(replay(recording));

  expect(resultsOf(rules)).toEqual(expectedOf(recording));
  const validations = rules.filter(({ result, isMutating }) => result === 'equal' && !isMutating);
  expect(validations.filter(({ equal, violators }) => violators === 0 || violators === equal)).toEqual([]);
  expect(rules.flatMap((rule) => rule.causes.map(({ cause }) => cause)).sort()).toEqual(
    causes.map((cause) => expect.stringContaining(cause)),
  );
});

it.each([
  ['ClusterPolicy team', 'another label', 'team-r', '?team', '?app', 'Kyverno'],
  ['ClusterPolicy team', 'no CronJobs', 'team-r', '"cronjobs"', '"widgets"', 'Kyverno'],
  ['ClusterPolicy team', 'a lost exception', 'team-r', 'p1', 'p9', 'postern'],
  ['ClusterPolicy team', 'a namespace that Kyverno skips', 'team-r', '"kube-system"', '"none"', 'postern'],
  ['ClusterPolicy tag', 'another tag', 'tag-r', ':latest', ':newest', 'Kyverno'],
  ['ClusterPolicy baseline', 'a lost check', 'baseline-r', 'hostNetwork', 'hostPID', 'Kyverno'],
  ['ClusterPolicy replicas', 'another limit', 'replicas-r', '3', '1', 'postern'],
  ['ClusterPolicy live-limits', 'a wider selector', 'live-limits-r', '"matchLabels":{"stage":"live"},', '', 'postern'],
  ['Policy shop/ports', 'another kind', 'shop-ports-r', '"services"', '"secrets"', 'Kyverno'],
  ['ValidatingPolicy registry', 'another function', 'registry', 'startsWith', 'endsWith', 'postern'],
  ['ClusterPolicy owner', 'another key', 'owner-r', 'owner', 'holder', 'postern'],
  ['NeedsLabel team', 'another parameter', 'needslabel-team', 'team', 'app', 'Gatekeeper'],
  ['NeedsLabel cut', 'another parameter, with a cut list', 'needslabel-cut', 'absent', 'app', 'Gatekeeper'],
  ['NoNodePort services', 'another value', 'nonodeport-services', 'NodePort', 'LoadBalancer', 'Gatekeeper'],
  ['AssignMetadata audited', 'another key', 'assignmetadata-audited', 'audited', 'seen', 'postern'],
])('%s differs with %s', async (title, _, name, from, to, foundBy) => {
  const rules = await compare(replay(recordingFor(title)), [name, from, to]);

  expect(resultsOf(rules)).toEqual({ ...expectedOf(recordingFor(title)), [title]: 'differs' });
  expect(new Set(ruleOf(rules, title).differences.map((difference) => difference.foundBy))).toEqual(new Set([foundBy]));
});

describe('a flawed report never counts as equal', () => {
  const touch = (object, { now }) => object.metadata.managedFields.push({ time: new Date(now + 1_000).toISOString() });
  const touching =
    (...place) =>
    (cluster) =>
      touch(cluster.find(...place), cluster);
  const constraint = (cluster) => cluster.find('needslabel.constraints.gatekeeper.sh', 'team');
  const setting = (fields) => (cluster) => Object.assign(cluster, fields);
  const later = (cluster) => Object.assign(cluster, { now: cluster.now + 3 * 3_600_000 });
  const [KYVERNO, GATEKEEPER] = ['ClusterPolicy team', 'NeedsLabel team'];

  it.each([
    [KYVERNO, 'no result for it', (cluster) => cluster.objectsOf('policyreports.wgpolicyk8s.io').splice(0)],
    [KYVERNO, 'no result for them', (cluster) => Object.assign(cluster.reportOf('p0'), { results: [] })],
    [
      KYVERNO,
      'no result for them',
      (cluster) => Object.assign(cluster.reportOf('p0').scope, { uid: 'of-an-earlier-pod' }),
    ],
    [KYVERNO, 'no result for them', (cluster) => cluster.reportOf('p0').results.splice(1)],
    [
      KYVERNO,
      'no result for them',
      (cluster) => cluster.reportOf('p0').results.map((result) => Object.assign(result, { source: 'postern' })),
    ],
    [
      KYVERNO,
      'reports an error',
      (cluster) => cluster.reportOf('p0').results.map((result) => Object.assign(result, { result: 'error' })),
    ],
    [KYVERNO, 'hours old', later],
    [KYVERNO, 'the policy or an exception changed', touching('clusterpolicies.kyverno.io', 'team')],
    [KYVERNO, 'the policy or an exception changed', touching('policyexceptions.kyverno.io', 'legacy', 'shop')],
    [KYVERNO, 'they have changed', touching('pods', 'p0', 'shop')],
    [KYVERNO, 'cannot be read', setting({ forbidden: 'clusterpolicyreports' })],
    [KYVERNO, 'cannot be listed', setting({ forbidden: 'cronjobs' })],
    [
      KYVERNO,
      'does not have this original',
      (cluster) =>
        Object.assign(cluster.find('clusterpolicies.kyverno.io', 'team').spec.rules[0], {
          generate: { kind: 'Secret' },
        }),
    ],
    [GATEKEEPER, 'has not audited', (cluster) => Object.assign(constraint(cluster), { status: {} })],
    [GATEKEEPER, 'hours old', later],
    [GATEKEEPER, 'lists only', (cluster) => constraint(cluster).status.violations.pop()],
    [GATEKEEPER, 'since the last audit', (cluster) => touch(constraint(cluster), cluster)],
    [GATEKEEPER, 'since the last audit', touching('constrainttemplates.templates.gatekeeper.sh', 'needslabel')],
    [GATEKEEPER, 'they have changed', touching('pods', 'p0', 'shop')],
    [GATEKEEPER, 'has not loaded', (cluster) => Object.assign(constraint(cluster).metadata, { generation: 9 })],
    [GATEKEEPER, 'has errors', (cluster) => Object.assign(constraint(cluster).status.byPod[0], { errors: [{}] })],
    [
      GATEKEEPER,
      'leave out the audit',
      (cluster) => Object.assign(constraint(cluster).spec, { enforcementAction: 'scoped' }),
    ],
    [GATEKEEPER, 'no stored object', (cluster) => cluster.objectsOf('pods').splice(0)],
    ['ClusterPolicy owner', 'was created since', touching('clusterpolicies.kyverno.io', 'owner')],
  ])('%s: %s', async (title, cause, spoil) => {
    const cluster = replay(recordingFor(title));
    spoil(cluster);

    expect(ruleOf(await compare(cluster), title)).toMatchObject({
      result: 'not compared',
      causes: [{ cause: expect.stringContaining(cause) }],
    });
  });
});

it('a policy that judges no object is not equal, and the text counts the rules without a violator', () => {
  const original = { engine: 'Kyverno', kind: 'ClusterPolicy', name: 'p' };
  const resultFor = (own, theirs) => {
    const tally = new Tally(original);
    tally.addValidation({ group: '', kind: 'Pod', namespace: 'shop', name: 'a' }, own, theirs);
    return { ...original, ...tally.result('no object') };
  };
  const pass = { verdict: 'pass' };
  const io = testIo();

  expect(resultFor(undefined, pass)).toMatchObject({ result: 'not compared', equal: 0 });
  expect(resultFor(pass, { verdict: 'none', isUnjudged: true })).toMatchObject({ result: 'not compared', equal: 0 });
  expect(printComparisons([{ cluster: 'prod', found: [resultFor(pass, pass)] }], {}, io)).toBe(0);
  expect(io.output()).toContain('1 of the equal rules met no violator');
});

it('the text names the objects, and the exit code is that of the worst rule', async () => {
  const rules = await compare(replay('wgpolicyk8s.io'), ['replicas-r', '3', '1']);
  const print = (...clusters) => {
    const io = testIo();
    return [printComparisons(clusters, { isJson: false, isVerbose: false }, io), io.output()];
  };
  const having = (...results) => ({ cluster: 'prod', found: rules.filter(({ result }) => results.includes(result)) });

  expect(print({ cluster: 'prod', found: rules })).toEqual([
    1,
    expect.stringMatching(
      /^differs +ClusterPolicy replicas, rule r .*\n {2}Deployment \w+\/d0: only postern finds a violation/m,
    ),
  ]);
  expect(print(having('equal'))[0]).toBe(0);
  expect(print(having('equal', 'not compared'))[0]).toBe(3);
  expect(print(having())[0]).toBe(3);
  expect(print(having('equal'), { cluster: 'dev', failure: 'no answer' })).toEqual([
    3,
    expect.stringContaining('dev was not checked'),
  ]);
});

it.each([
  ['check --compare', 'give --context'],
  ['check --compare --context a pod.yaml', 'no files'],
  ['check --compare --context a -n shop', 'leave out --namespace'],
  ['check --compare --context a -o sarif', 'text or json'],
  ['import --all', '--out'],
  ['import --update', '--out'],
  ['import --all --context a --out b', 'leave out files and --context'],
  ['import --all -l a=b --out b', 'either'],
])('`%s` is refused', async (line, message) => {
  expect(await runPostern(line.split(' '))).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});
