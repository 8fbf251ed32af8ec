/**
 * Whatever a team has edited, `postern add --enforce --workloads` either writes nothing, or denies a workload exactly
 * where its Pods are denied and keeps all other verdicts. The requests here are not those that the command tries.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { postern } from '#apps/cli/postern.ts';
import { loadPolicies, viewOf } from '#engine/policy';
import { testIo } from '../../../support/fake-io.ts';
import { compile, exception, object, requestOf } from '../../../support/fixtures/manifests.ts';
import { decide, namespaces } from '../../../support/fixtures/policies.ts';
import { random } from '../../../support/random.ts';
import { RUNS_ALL } from '../../../support/runs-all.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const documentsOf = (text) => parseAllDocuments(text).map((document) => document.toJS());

/** A project with the folders `policies` and `teams`, and a copy of a shipped policy that denies Pods. */
async function copyOf(name) {
  const root = temporaryFolder('edited');
  writeFileSync(join(root, 'postern.yaml'), 'store: store\npolicies: [policies, teams]\n');
  mkdirSync(join(root, 'teams'));

  async function run(...args) {
    const [cwd, io] = [process.cwd(), testIo()];
    process.chdir(root);
    const code = await postern(args, io).finally(() => process.chdir(cwd));
    return { code, text: io.output() + io.errors() };
  }
  await run('add', name, '--deny');

  const pathOf = (file) => join(root, 'policies', name, file);
  return {
    run,
    pathOf,
    bindings: documentsOf(readFileSync(pathOf('binding.yaml'), 'utf8')),
    write(file, documents) {
      mkdirSync(dirname(pathOf(file)), { recursive: true });
      writeFileSync(pathOf(file), documents.map((document) => stringify(document)).join('---\n'));
    },
    texts: () =>
      readdirSync(root, { recursive: true })
        .filter((path) => /(?<!tests|postern)\.yaml$/.test(path))
        .map((path) => readFileSync(join(root, path), 'utf8')),
    switchOn: () => run('add', name, '--enforce', '--workloads'),
    lint: async () => (await run('lint', 'policies')).text,
  };
}

const TEAMS = '../../teams/ours.yaml';

const selecting = (field, key, operator, value) => (binding) => {
  binding.spec.matchResources[field] = { matchExpressions: [{ key, operator, values: [value] }] };
};
const inClusters = (selector) => (binding) => {
  binding.metadata.annotations = { 'postern/clusters': selector };
};
const excluding = (apiGroup, resource, more) => (binding) => {
  const rule = { apiGroups: [apiGroup], apiVersions: ['v1'], operations: ['*'], resources: [resource], ...more };
  binding.spec.matchResources.excludeResourceRules = [
    ...(binding.spec.matchResources.excludeResourceRules ?? []),
    rule,
  ];
};
const EXEMPT = selecting('namespaceSelector', 'kubernetes.io/metadata.name', 'NotIn', 'monitoring');
const NOT_LEGACY = selecting('objectSelector', 'legacy', 'NotIn', 'true');

/** The command can always do these right, unless two bindings that deny come to differ. */
const PLAIN_EDITS = [
  EXEMPT,
  selecting('namespaceSelector', 'tier', 'In', 'gold'),
  inClusters('env=prod'),
  (binding) => Object.assign(binding.spec.paramRef ?? {}, { name: 'loose' }),
  (binding) => Object.assign(binding.metadata, { name: `our-${binding.metadata.name.length}` }),
  excluding('', 'pods/ephemeralcontainers'),
  excluding('batch', 'jobs'),
];
const HARD_EDITS = [
  NOT_LEGACY,
  excluding('', 'pods', { resourceNames: ['agent-0'] }),
  excluding('', 'pods'),
  (binding) => Object.assign(binding.spec, { validationActions: ['Deny'] }),
];

const forPolicy = (name, spec) => exception('ours', { policies: [name], expires: '2099-01-01', ...spec });
const whenever = (expression) => ({ matchConditions: [{ name: 'ours', expression }] });
const PLAIN_EXCEPTIONS = [
  { namespaces: ['shop'] },
  { namespaces: ['mon*'], objects: [{ kind: 'DaemonSet', name: 'agent' }] },
  { clusters: ['prod'], objects: [{ kind: 'Pod', name: 'lonely' }] },
  { containers: ['main'], namespaces: ['shop'] },
];
const HARD_EXCEPTIONS = [
  { objects: [{ kind: 'Pod', name: 'agent-*' }], namespaces: ['monitoring'] },
  { objects: [{ kind: 'Pod', name: 'agent-0' }], clusters: ['prod'] },
  { objects: [{ kind: 'Pod', name: 'agent-*' }], containers: ['main'] },
  { objects: [{ kind: 'ReplicaSet', name: 'agent-*' }] },
  whenever("object.metadata.?labels.?legacy.orValue('') == 'true'"),
  whenever("object.kind == 'Pod' && request.namespace == 'shop'"),
];

const LOOSE = object('ConfigMap', 'loose', 'kube-system', { data: { registries: 'docker.io/' } });
const FACTS = namespaces({
  shop: { tier: 'gold', 'kubernetes.io/metadata.name': 'shop' },
  monitoring: { 'kubernetes.io/metadata.name': 'monitoring' },
});

/** Each kind, with the name and the owner of its Pod. */
const WORKLOADS = [
  ['apps/v1', 'Deployment', 'agent-7c9d6b5f48-x2k9z', 'ReplicaSet', 'agent-7c9d6b5f48'],
  ['apps/v1', 'DaemonSet', 'agent-x2k9z', 'DaemonSet', 'agent'],
  ['apps/v1', 'StatefulSet', 'agent-0', 'StatefulSet', 'agent'],
  ['batch/v1', 'Job', 'agent-x2k9z', 'Job', 'agent'],
  ['batch/v1', 'CronJob', 'agent-29000000-x2k9z', 'Job', 'agent-29000000'],
];
const CLEAN = { containers: [{ name: 'main', image: 'registry.example.com/app:1' }] };
const VIOLATING = { containers: [{ name: 'main', image: 'docker.io/app:1', securityContext: { privileged: true } }] };

function requestsFor([apiVersion, kind, podName, ownerKind, ownerName], place, labels) {
  const workloadWith = (spec, replicas) => {
    const template = { metadata: { labels }, spec };
    const own = kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template };
    return { ...object(kind, 'agent', place), apiVersion, spec: { ...own, replicas } };
  };
  const update = (oldObject, sent, subResource) => ({
    ...requestOf(sent),
    operation: 'UPDATE',
    oldObject,
    subResource,
  });

  const ownerReferences = [{ kind: ownerKind, name: ownerName, controller: true }];
  const metadata = { ownerReferences, labels: { ...labels, 'pod-template-hash': '7c9d6b5f48' } };
  const podWith = (spec) => ({ ...object('Pod', podName, place, metadata), spec });
  const debugged = podWith({ ...CLEAN, ephemeralContainers: [{ ...VIOLATING.containers[0], name: 'debugger' }] });

  return {
    pod: requestOf(podWith(VIOLATING)),
    debugging: update(podWith(CLEAN), debugged, 'ephemeralcontainers'),
    scaling: update(workloadWith(VIOLATING, 3), workloadWith(VIOLATING, 1)),
    creation: requestOf(workloadWith(VIOLATING, 1)),
    update: update(workloadWith(CLEAN, 1), workloadWith(VIOLATING, 1)),
  };
}

/** For each cluster, namespace, kind and label of the Pods: which of the requests are denied. */
function denialsBy(copy) {
  const compiled = compile(copy.texts().flatMap(documentsOf));

  return ['prod', 'dev'].flatMap((env) => {
    const policies = loadPolicies(viewOf(compiled, { cluster: env, labels: { env }, now: 0 }));
    const isDenied = (request) => !decide(policies, 'validate', request, FACTS).verdict.allowed;

    return ['shop', 'monitoring'].flatMap((place) =>
      WORKLOADS.flatMap((workload) =>
        [{}, { legacy: 'true' }].map((labels) => {
          const requests = Object.entries(requestsFor(workload, place, labels));
          const verdicts = Object.fromEntries(requests.map(([name, request]) => [name, isDenied(request)]));
          return { where: `${env} ${place} ${workload[1]} ${Object.keys(labels)}`, ...verdicts };
        }),
      ),
    );
  });
}

/** With `isPlain`, only edits with which the command must be able to switch the copy. */
function editAsTeamsDo(name, copy, isPlain, { chance, pick }) {
  const [forPods, forWorkloads] = copy.bindings;
  const edits = [...PLAIN_EDITS.filter(() => chance(0.35)), ...(isPlain ? [] : HARD_EDITS.filter(() => chance(0.15)))];
  for (const edit of edits)
    for (const binding of pick([[forPods], [forPods], [forWorkloads], copy.bindings])) edit(binding);

  const forDev = structuredClone({ ...forPods, metadata: { name: 'for-dev' } });
  inClusters('env=dev')(forDev);
  forDev.spec.validationActions = [pick(['Deny', 'Warn'])];
  const files = { 'binding.yaml': [forPods], [TEAMS]: [LOOSE] };
  for (const binding of [forWorkloads, forDev].filter(() => chance(0.7)))
    files[isPlain || chance(0.7) ? 'binding.yaml' : TEAMS].push(binding);
  if (chance(0.7)) files[TEAMS].push(forPolicy(name, pick(isPlain ? PLAIN_EXCEPTIONS : HARD_EXCEPTIONS)));

  for (const [file, documents] of Object.entries(files)) copy.write(file, documents);
}

it.each(['pod-security-baseline', 'image-registries'])('seeded edits of %s', { timeout: 1_800_000 }, async (name) => {
  const seeded = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const codes = new Set();

  for (let round = 0; round < (RUNS_ALL ? 40 : 4); round++) {
    const copy = await copyOf(name);
    const isPlain = round % 3 === 0;
    editAsTeamsDo(name, copy, isPlain, seeded);
    const [texts, before] = [copy.texts(), denialsBy(copy)];

    const { code, text } = await copy.switchOn();
    const story = `${text}\n${texts.filter((file) => /policyName|Exception/.test(file)).join('---\n')}`;
    codes.add(code);
    if (text.includes('denies already\nwarning: ')) {
      expect([isPlain, copy.texts()], story).toEqual([false, texts]);
      continue;
    }
    if (code !== 0) {
      expect([code, isPlain, copy.texts()], story).toEqual([2, false, texts]);
      expect(text).toMatch(/nothing was written: .* would .*\n(.*\n)* {2}object: /);
      continue;
    }

    expect(denialsBy(copy), story).toEqual(before.map((row) => ({ ...row, creation: row.pod, update: row.pod })));
    // Each binding keeps all but its actions.
    const withoutActions = ({ spec, ...binding }) => ({ ...binding, spec: { ...spec, validationActions: [] } });
    const bindingsIn = (all) =>
      all
        .flatMap(documentsOf)
        .filter(({ spec }) => spec?.policyName)
        .map(withoutActions);
    expect(bindingsIn(copy.texts())).toEqual(expect.arrayContaining(bindingsIn(texts)));
  }

  expect([...codes].sort()).toEqual([0, 2]);
});

it('adds a partner for a binding with its own selector, once, and `lint` is content', async () => {
  const copy = await copyOf('privileged-containers');
  EXEMPT(copy.bindings[0]);
  copy.write('binding.yaml', copy.bindings);

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('workloads too') });
  const switched = copy.texts();
  expect(switched.join()).toContain('name: privileged-containers-workloads-deny');
  expect(await copy.lint()).not.toContain('workloads-differ');
  expect([(await copy.switchOn()).code, copy.texts()]).toEqual([0, switched]);
});

it('leaves a binding that 0.9.0 has widened as it is', async () => {
  const copy = await copyOf('privileged-containers');
  EXEMPT(copy.bindings[0]);
  delete copy.bindings[0].spec.matchResources.excludeResourceRules;
  copy.write('binding.yaml', copy.bindings);
  const before = copy.texts();

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('denies already') });
  expect(copy.texts()).toEqual(before);
});

const BASELINE = 'pod-security-baseline';
const withException = (spec) => (copy) => copy.write(TEAMS, [forPolicy(BASELINE, spec)]);

it.each([
  [
    'an objectSelector',
    BASELINE,
    ({ bindings }) => bindings.forEach(NOT_LEGACY),
    /deny the Deployment .* but admit its Pods\n.*"legacy":"true".*\n.*\nThe cause is the objectSelector of the binding/,
  ],
  [
    'a binding in another folder',
    BASELINE,
    ({ bindings, write }) => {
      write(TEAMS, [
        structuredClone({ ...bindings[0], metadata: { name: 'ours', annotations: { 'postern/clusters': 'env=dev' } } }),
      ]);
      bindings.forEach(inClusters('env=prod'));
    },
    /but deny its Pods\n {2}cluster: env=dev\n.*`ours` in teams.ours.yaml/s,
  ],
  [
    'workloads that are denied in more places',
    'privileged-containers',
    ({ bindings: [forPods, forWorkloads] }) => {
      EXEMPT(forPods);
      forWorkloads.spec.validationActions = ['Deny'];
    },
    /Deployment monitoring.web.*differ in `namespaceSelector`/s,
  ],
  [
    'workloads that are denied by another param',
    'image-registries',
    ({ bindings: [forPods, forWorkloads], write }) => {
      forPods.spec.paramRef.name = 'loose';
      forWorkloads.spec.validationActions = ['Deny'];
      write(TEAMS, [{ ...LOOSE, data: { registries: 'other.example.com/' } }]);
    },
    /by other params than its Pods.*has kube-system.loose/s,
  ],
  [
    'updates that are denied in more places than creations',
    'required-labels',
    ({ bindings: [forCreations] }) => EXEMPT(forCreations),
    /an update of the Deployment monitoring.web, but admit its creation/,
  ],
  [
    'an exception for the values of some Pods',
    BASELINE,
    withException({
      objects: [{ kind: 'Pod', name: 'vpn-*' }],
      images: ['example.com/vpn'],
      allow: { capabilities: ['NET_ADMIN'] },
    }),
    /Deployment example.vpn.*NET_ADMIN.*exception `ours` in teams.ours.yaml covers only the Pods/s,
  ],
  [
    'an exception for the Pods of a service account',
    BASELINE,
    withException(whenever("object.spec.?serviceAccountName.orValue('') == 'vpn'")),
    /"serviceAccountName":"vpn".*covers only the Pods/s,
  ],
  [
    'an exception for some claims',
    'storage-sizes',
    (copy) =>
      copy.write(TEAMS, [forPolicy('storage-sizes', { objects: [{ kind: 'PersistentVolumeClaim', name: '*-db-0' }] })]),
    /StatefulSet example.*covers only the claims/s,
  ],
  [
    "a team's binding that denies the scaling of a violator",
    BASELINE,
    ({ bindings }) =>
      bindings.push({ ...bindings[0], metadata: { name: 'all' }, spec: { ...bindings[0].spec, matchResources: {} } }),
    /admit an update of the Deployment example.web, which it does not admit now/,
  ],
  [
    'an exception that cannot be read',
    BASELINE,
    (copy) => writeFileSync(copy.pathOf(TEAMS), `kind: Exception\nspec: {policies: [${BASELINE}]\n`),
    /must compile, .*teams.ours.yaml:\d/,
  ],
])('with %s it changes nothing, and says what to edit', async (_, name, edit, reason) => {
  const copy = await copyOf(name);
  edit(copy);
  copy.write('binding.yaml', copy.bindings);
  const before = copy.texts();

  expect(await copy.switchOn()).toMatchObject({ code: 2, text: expect.stringMatching(reason) });
  expect(copy.texts()).toEqual(before);
});

it('a placeholder that the policy spares only in templates is no mismatch, whatever the params', async () => {
  const copy = await copyOf('image-registries');
  copy.bindings[1].spec.paramRef.name = 'loose';
  copy.write('binding.yaml', copy.bindings);
  copy.write(TEAMS, [LOOSE]);

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('workloads too\n') });
});

it('a param that only the clusters have, and that the bindings select by a label, is still checked', async () => {
  const copy = await copyOf('image-registries');
  const selector = { matchLabels: { team: 'shop' } };
  for (const { spec } of copy.bindings)
    spec.paramRef = { selector, namespace: 'teams', parameterNotFoundAction: 'Allow' };
  copy.write('binding.yaml', copy.bindings);

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('workloads too\n') });
});

it('a file that cannot be read does not stop the edit of a policy that it does not name', async () => {
  const copy = await copyOf('latest-tag');
  writeFileSync(copy.pathOf(TEAMS), 'kind: Exception\nspec: {policies: [another]\n');

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('workloads too') });
});

it('says so if no test object violates the policy', async () => {
  const copy = await copyOf('latest-tag');
  const [policy] = documentsOf(readFileSync(copy.pathOf('policy.yaml'), 'utf8'));
  copy.write('policy.yaml', [{ ...policy, spec: { ...policy.spec, validations: [{ expression: 'true' }] } }]);

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('that is not checked') });
});

it('writes no copy with which the project would not compile, but an older error stops nothing', async () => {
  const copy = await copyOf('latest-tag');
  const [binding] = copy.bindings;
  const draft = {
    ...binding,
    metadata: { name: 'draft' },
    spec: { policyName: 'other', validationActions: ['Refuse'] },
  };
  copy.write(TEAMS, [{ ...binding, metadata: { name: 'probes' } }, draft]);

  expect(await copy.run('add', 'probes')).toMatchObject({
    code: 2,
    text: expect.stringContaining('would not compile'),
  });
  expect(existsSync(copy.pathOf('../probes'))).toBe(false);
  expect((await copy.run('add', 'replicas')).code).toBe(0);
});

it.each(['Warn', 'Deny'])('`lint` names two bindings that differ, if that for workloads has %s', async (action) => {
  const copy = await copyOf('privileged-containers');
  expect(await copy.lint()).not.toContain('workloads-differ');

  EXEMPT(copy.bindings[0]);
  copy.bindings[1].spec.validationActions = [action];
  copy.write('binding.yaml', copy.bindings);
  expect((await copy.lint()).match(/workloads-differ.*/g)).toEqual([
    expect.stringContaining(
      '`privileged-containers` and `privileged-containers-workloads` differ in `namespaceSelector`',
    ),
  ]);
});

const PRIVILEGED = 'privileged-containers';
const IS_SANDBOXED = "object.spec.?runtimeClassName.orValue('') == 'kata'";

it.each([
  [whenever(IS_SANDBOXED), /not checked: .* the exception `ours`/],
  [whenever(`!(${IS_SANDBOXED})`), /not checked: .* the exception `ours`/],
  [whenever(`request.namespace == 'ci' || ${IS_SANDBOXED}`), /not checked: .* the exception `ours`/],
  [{ objects: [{ kind: 'Job', name: 'migrate-*' }] }, /too\n {2}warning: .*`ours` .* CronJob `migrate`/],
  [
    { objects: [{ kind: 'Pod', name: 'runner-*' }], reason: 'These objects broke the policy on 2026-01-01.' },
    /warning: .*`runner`/,
  ],
  [whenever("request.namespace == 'ci'"), /workloads too\n(?! )/],
  [{ ...whenever(IS_SANDBOXED), expires: '2020-01-01' }, /workloads too\n(?! )/],
])('with the exception %j it edits, and says what it does not know', async (spec, said) => {
  const copy = await copyOf(PRIVILEGED);
  copy.write(TEAMS, [forPolicy(PRIVILEGED, spec)]);

  expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringMatching(said) });
});

it("names a team's match condition that no sample has met", async () => {
  const copy = await copyOf(PRIVILEGED);
  const [policy] = documentsOf(readFileSync(copy.pathOf('policy.yaml'), 'utf8'));
  policy.spec.matchConditions.push({ name: 'unsandboxed', expression: `!(${IS_SANDBOXED})` });
  copy.write('policy.yaml', [policy]);

  expect((await copy.switchOn()).text.match(/not checked.*/g)).toEqual([expect.stringContaining('`unsandboxed`')]);
});

it('a second run only warns of an exception that would have stopped the first', async () => {
  const copy = await copyOf(PRIVILEGED);
  await copy.switchOn();
  copy.write(TEAMS, [forPolicy(PRIVILEGED, HARD_EXCEPTIONS[0])]);

  expect(await copy.switchOn()).toMatchObject({
    code: 0,
    text: expect.stringMatching(/already\nwarning: .*covers only the Pods/s),
  });
});

it('a mutation has nothing to enforce', async () => {
  const copy = await copyOf('image-mirror');
  expect(await copy.run('add', 'image-mirror', '--enforce')).toMatchObject({
    code: 0,
    text: expect.stringContaining('has nothing to deny'),
  });
});
