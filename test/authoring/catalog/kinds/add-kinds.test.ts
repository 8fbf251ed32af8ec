/** `postern add --kind` on copies that teams have edited, and the commands that follow it. */
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { judgeFolder } from '../../../policies/judge-folder.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const KIND = '--kind rollouts.argoproj.io';

let folder = '';
beforeEach(() => {
  folder = temporaryFolder('kinds');
});

async function add(flags, name = 'host-namespaces') {
  const args = ['add', name, ...flags.split(' ').filter(Boolean), '--to', folder];
  const { code, out, err } = await runPostern(args, { env: { PATH: process.env.PATH } });
  return { code, text: out + err };
}

const pathOf = (file) => join(folder, 'host-namespaces', file);
const read = (file) => readFileSync(pathOf(file), 'utf8');
function edit(file, from, to) {
  expect(read(file)).toMatch(from);
  writeFileSync(pathOf(file), read(file).replace(from, to));
}
const snapshot = () =>
  readdirSync(folder, { recursive: true })
    .filter((name) => /\.(?:yaml|off|json)$/.test(name))
    .map((name) => [name, readFileSync(join(folder, name), 'utf8')]);

const TYPES = {
  Rollout: 'argoproj.io/v1alpha1',
  CloneSet: 'apps.kruise.io/v1beta1',
  Deployment: 'apps/v1',
  Widget: 'example.com/v1',
};
const POD = { spec: { hostPID: true, containers: [{ name: 'app', image: 'app:1' }] } };

/** Lists `<action> <binding>` for a new object itself, without its Pods. */
async function actionsOn(kind, { spec = { template: POD }, namespace = 'shop', name = 'web' } = {}) {
  const object = { apiVersion: TYPES[kind], kind, metadata: { name, namespace }, spec };
  const judge = await judgeFolder(folder);
  return (await judge(object)).map(({ action, binding }) => `${action} ${binding}`);
}

const WARNED = ['Warn host-namespaces-rollouts'];
const DENIED = ['Deny host-namespaces-rollouts'];

it.each([
  [[KIND], WARNED],
  [[`--deny ${KIND}`], WARNED],
  [[`--deny --workloads ${KIND}`], DENIED],
  [['--deny --workloads', KIND], DENIED],
  [[KIND, '--enforce'], WARNED],
  [[KIND, '--enforce --workloads'], DENIED],
  [[KIND, '--enforce', '--enforce --workloads', '--update', '--enforce'], DENIED],
  [['', `--enforce --workloads ${KIND}`], DENIED],
])('after %j a violating Rollout gets %j, as the last message says', async (steps, actions) => {
  const results = [];
  for (const flags of steps) results.push(await add(flags));

  expect(results.map(({ code }) => code)).toEqual(steps.map(() => 0));
  expect(await actionsOn('Rollout')).toEqual(actions);
  const said = actions === DENIED ? 'are denied' : 'only get a warning';
  expect(results.at(-1).text.match(/rollouts.argoproj.io (?:are|only).*/g)).toEqual([`rollouts.argoproj.io ${said}`]);
  expect(results.map(({ text }) => text).join()).not.toMatch(/not checked|with your edits/);
});

it('can be repeated, says what an outage does, and adds a second kind', async () => {
  await add(KIND);
  const before = snapshot();
  expect(await add(KIND)).toEqual({
    code: 0,
    text: expect.stringMatching(/already judges[\s\S]*an outage refuses/),
  });
  expect(snapshot()).toEqual(before);

  expect((await add('--kind clonesets.apps.kruise.io --kind rollouts.example.com')).code).toBe(0);
  expect([await actionsOn('Rollout'), await actionsOn('CloneSet')]).toEqual([
    WARNED,
    ['Warn host-namespaces-clonesets'],
  ]);
  expect(read('binding.yaml')).toContain('name: host-namespaces-rollouts.example.com');
});

it('a run that was killed before it wrote the policy can be repeated', async () => {
  await add('');
  const policy = read('policy.yaml');
  await add(KIND);
  const whole = snapshot();

  writeFileSync(pathOf('policy.yaml'), policy);
  expect([await actionsOn('Rollout'), await actionsOn('Deployment')]).toEqual([[], ['Warn host-namespaces']]);
  await add(KIND);
  expect(snapshot()).toEqual(whole);
});

it.each([
  ['a reference', { workloadRef: { kind: 'Deployment', name: 'web' } }],
  ['a null template', { template: null }],
  ['no containers', { template: { spec: { hostPID: true, containers: [] } } }],
  ['no spec', null],
])('a Rollout with %s passes', async (_, spec) => {
  await add(`--deny --workloads ${KIND}`);
  expect(await actionsOn('Rollout', { spec })).toEqual([]);
});

it("a team's test of a Rollout does not keep --workloads from denying it", async () => {
  await add(KIND);
  const object = { apiVersion: TYPES.Rollout, kind: 'Rollout', metadata: { name: 'web' }, spec: { template: POD } };
  edit('test/tests.yaml', /$/, stringify([{ name: 'a Rollout', object, expect: { allowed: true } }]));

  expect((await add('--enforce --workloads')).code).toBe(0);
  expect(await actionsOn('Rollout')).toEqual(DENIED);
});

it('deny.yaml.off can still replace the bindings', async () => {
  await add(KIND);
  renameSync(pathOf('deny.yaml.off'), pathOf('binding.yaml'));
  expect([await actionsOn('Rollout'), await actionsOn('Deployment')]).toEqual([
    WARNED,
    ['Warn host-namespaces-workloads'],
  ]);
});

const strict = (matchResources) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata: { name: 'strict' },
  spec: { policyName: 'host-namespaces', validationActions: ['Deny'], matchResources },
});
const EVERYTHING = { apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] };
const NEIGHBOUR =
  '# Stays as it is.\r\napiVersion:   v1\r\nkind: ConfigMap\r\nmetadata: { name: a, namespace: b }\r\n---\r\n';

it.each([
  ['without rules', 'own.yaml', stringify(strict())],
  ['with null in place of rules', 'own.yaml', stringify(strict(null))],
  ['with a wildcard', 'own.yaml', stringify(strict({ resourceRules: [EVERYTHING] }))],
  ['in JSON', 'own.json', JSON.stringify(strict())],
  [
    'from Windows, after another document',
    'own.yaml',
    `\uFEFF${NEIGHBOUR}${stringify(strict()).replaceAll('\n', '\r\n')}`,
  ],
])('a binding %s in another file keeps what it matched', async (_, file, text) => {
  await add('');
  writeFileSync(join(folder, file), text);

  const said = (await add(KIND)).text;
  expect(said).toContain(`edited ${join(folder, file)}`);
  expect(said).toContain(`the binding strict in ${join(folder, file)} does not judge rollouts.argoproj.io`);
  expect([await actionsOn('Rollout'), await actionsOn('Deployment')]).toEqual([
    WARNED,
    expect.arrayContaining(['Deny strict']),
  ]);
  const edited = readFileSync(join(folder, file), 'utf8');
  expect([edited.includes(NEIGHBOUR), /[^\r]\n/.test(edited)]).toEqual([
    text.includes(NEIGHBOUR),
    !text.includes('\r'),
  ]);
});

const IN_SHOP = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } } };

it.each([
  ['more.yaml', stringify(strict(IN_SHOP))],
  ['more.json', JSON.stringify(strict(IN_SHOP))],
])("a binding in the copy's file %s denies the kind where it denies Deployments", async (file, text) => {
  await add('');
  writeFileSync(pathOf(file), text);

  expect((await add(KIND)).text).toMatch(/new binding strict-rollouts in \S+ denies rollouts.argoproj.io where strict/);
  expect([await actionsOn('Rollout'), await actionsOn('Rollout', { namespace: 'lab' })]).toEqual([
    [...WARNED, 'Deny strict-rollouts'],
    WARNED,
  ]);

  const before = snapshot();
  expect((await add(KIND)).text).toContain('already judges');
  expect(snapshot()).toEqual(before);
});

it('an update extends a kind that 0.15.0 has added, once', async () => {
  await add(KIND);
  const current = read('policy.yaml');
  edit('policy.yaml', / &&\n.*oldObject == null \|\| dyn.*/, '');
  const excludeResourceRules = [{ ...EVERYTHING, apiGroups: ['argoproj.io'] }];
  writeFileSync(pathOf('more.yaml'), stringify(strict({ excludeResourceRules })));

  expect(await add('--update')).toEqual({
    code: 0,
    text: expect.stringMatching(/looser: an update .*\n.*strict-rollouts/),
  });
  expect([read('policy.yaml'), await actionsOn('Rollout')]).toEqual([current, [...WARNED, 'Deny strict-rollouts']]);
  expect((await add('--update')).text).not.toContain('is updated');
});

const ruleFor = (group, resource) =>
  `    - {apiGroups: [${group}], apiVersions: ["*"], operations: [CREATE], resources: [${resource}]}\n  matchConditions:`;

it('a kind that the team has added by hand keeps its binding, also for an object without a template', async () => {
  await add('');
  edit('policy.yaml', '  matchConditions:', ruleFor('example.com', 'widgets'));
  await add(KIND);

  expect(await actionsOn('Widget', { spec: POD.spec })).toEqual(['Warn host-namespaces']);
  expect(await actionsOn('Rollout')).toEqual(WARNED);
});

it("the kind's binding gets the team's selectors and exempt names, also through a switch to Deny", async () => {
  await add('');
  const exempt =
    '{apiGroups: [apps], apiVersions: [v1], operations: ["*"], resources: [deployments], resourceNames: [old]}';
  const match = `namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}\n    excludeResourceRules:\n    - ${exempt}`;
  edit('binding.yaml', /$/, `  matchResources:\n    ${match}\n`);
  const outcomes = async () => [
    await actionsOn('Rollout'),
    await actionsOn('Rollout', { namespace: 'lab' }),
    await actionsOn('Rollout', { name: 'old' }),
  ];

  await add(KIND);
  expect(await outcomes()).toEqual([WARNED, [], []]);
  await add('--enforce');
  expect(await outcomes()).toEqual([WARNED, [], []]);
});

it('a binding for some Deployments by name gets a twin for those names', async () => {
  await add('');
  const named =
    '{apiGroups: [apps], apiVersions: [v1], operations: ["*"], resources: [deployments], resourceNames: [web]}';
  edit('binding.yaml', /$/, `  matchResources:\n    resourceRules:\n    - ${named}\n`);
  await add(KIND);
  expect([await actionsOn('Rollout'), await actionsOn('Rollout', { name: 'other' })]).toEqual([WARNED, []]);
});

it('a policy that denies only new Deployments does the same for the kind, and says so', async () => {
  const { text } = await add(`--deny ${KIND}`, 'read-only-root');
  expect(text).toContain('rollouts.argoproj.io are denied when they are created, but updates only get a warning');
  expect(await actionsOn('Rollout')).toEqual(['Deny read-only-root-rollouts']);
});

it('where only Pods have a binding, the kind gets one that warns', async () => {
  await add('--deny');
  edit('binding.yaml', /---[\s\S]*/, '');
  await add(KIND);
  expect(await actionsOn('Rollout')).toEqual(WARNED);
});

it('a binding for the kind that the team has changed stays as it is, and the message says so', async () => {
  await add(KIND);
  edit('binding.yaml', /$/, '    objectSelector: {matchExpressions: [{key: trial, operator: DoesNotExist}]}\n');

  expect((await add('--enforce --workloads')).text).toMatch(
    /only get a warning. Their bindings differ .* delete host-namespaces-rollouts/,
  );
  expect([await actionsOn('Rollout'), await actionsOn('Deployment')]).toEqual([
    WARNED,
    ['Deny host-namespaces-workloads'],
  ]);
  expect(read('binding.yaml')).toContain('key: trial');
});

it('an update that splits the denying binding takes the kind along', async () => {
  await add('--deny');
  const single = read('binding.yaml').replace(/ {2}matchResources:[\s\S]*/, '');
  const origin = JSON.parse(read('.origin'));
  writeFileSync(pathOf('binding.yaml'), single);
  writeFileSync(pathOf('.origin'), JSON.stringify({ ...origin, files: { ...origin.files, 'deny.yaml.off': single } }));
  await add(KIND);
  expect(await actionsOn('Rollout')).toEqual(DENIED);

  expect(await add('--update')).toEqual({ code: 0, text: expect.stringMatching(/no longer denies CREATE rollouts/) });
  expect([await actionsOn('Rollout'), await actionsOn('Deployment')]).toEqual([
    WARNED,
    ['Warn host-namespaces-workloads'],
  ]);
});

it.each([
  [
    'the same kind by hand',
    () => edit('policy.yaml', '  matchConditions:', ruleFor('argoproj.io', 'rollouts')),
    'a rule of your own',
  ],
  ['no Deployments', () => edit('policy.yaml', '"deployments", ', ''), 'does not match Deployments'],
  [
    'a check that knows its kinds',
    () =>
      edit(
        'policy.yaml',
        /expression: object.spec.\?template.*/,
        'expression: "object.kind == \'Deployment\' ? object.spec.template.spec : object.spec"',
      ),
    'another verdict',
  ],
  ['no binding', () => writeFileSync(pathOf('binding.yaml'), '# None.\n'), 'no binding'],
  [
    'a binding in a List',
    () => writeFileSync(join(folder, 'own.yaml'), stringify({ apiVersion: 'v1', kind: 'List', items: [strict()] })),
    'the binding strict in',
  ],
])('a copy with %s is named, and left as it is', async (_, change, reason) => {
  await add('');
  change();
  const before = snapshot();

  for (const flags of [KIND, `--enforce ${KIND}`]) {
    const { code, text } = await add(flags);
    expect([code, text]).toEqual([1, expect.stringMatching(new RegExp(`host-namespaces cannot take .*${reason}`))]);
    expect(snapshot()).toEqual(before);
  }
});

it('a policy that reads no Pod template is named, and not copied', async () => {
  expect(await add(`latest-tag ${KIND}`, 'replicas')).toEqual({
    code: 1,
    text: expect.stringContaining('leaves out replicas'),
  });
  expect(['replicas', 'latest-tag'].map((name) => existsSync(join(folder, name)))).toEqual([false, true]);
});

it.each([
  ['rollouts.argoproj.io', 0, /^(?![\s\S]*untested)/],
  [
    'widgets.example.com',
    0,
    /at spec.template. That is untested, so let them warn first: .*\[Warn, Audit\].\nThe prefilter/,
  ],
  ['rayclusters.ray.io', 0, /warning: a RayCluster has none there/],
  ['Rollout.argoproj.io', 2, /write `rollouts.argoproj.io`/],
  ['rollouts', 2, /not the name of a CustomResourceDefinition/],
  ["a'b.example.com", 2, /not the name of a CustomResourceDefinition/],
  ['deployments.apps', 2, /built in/],
])('--kind %s ends with %d', async (kind, code, text) => {
  expect(await add(`--kind ${kind}`)).toEqual({ code, text: expect.stringMatching(text) });
});
