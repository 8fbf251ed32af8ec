/** `postern check` on the workloads of operators. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { policy, rule } from '../../../compiler/prefilter/judge.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const NO_HOST_PID = '!object.spec.?hostPID.orValue(false)';
const forPods = (expression = NO_HOST_PID, binding = {}) =>
  policy('processes', expression, { matchConstraints: { resourceRules: [rule(['pods'])] } }, binding);

const template = (hostPID = true) => ({ spec: { hostPID, containers: [{ name: 'app', image: 'app:1' }] } });
const custom = (apiVersion, kind, name, spec) => ({ apiVersion, kind, metadata: { name, namespace: 'lab' }, spec });
const rayCluster = (head, ...workers) =>
  custom('ray.io/v1', 'RayCluster', 'ray', {
    headGroupSpec: { template: head },
    workerGroupSpecs: workers.map((worker, index) => ({ groupName: `g${index}`, template: worker })),
  });
const leaderWorkerSet = (leaderWorkerTemplate) =>
  custom('leaderworkerset.x-k8s.io/v1', 'LeaderWorkerSet', 'llm', { leaderWorkerTemplate });

const exception = (objects, more = {}) => ({
  apiVersion: 'postern.dev/v1',
  kind: 'Exception',
  metadata: { name: 'watcher' },
  spec: {
    policies: ['processes'],
    namespaces: ['lab'],
    objects,
    reason: 'r',
    owner: 'o',
    expires: '2099-03-31',
    ...more,
  },
});

/** Writes each list of objects to a file. In `args`, `@name` is the path of the file `name`. */
async function run(files, args) {
  const folder = temporaryFolder('operators');
  for (const [name, objects] of Object.entries(files)) {
    const path = join(folder, `${name}.yaml`);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, objects.map((object) => stringify(object, { aliasDuplicateObjects: false })).join('---\n'));
  }
  return runPostern(args.map((arg) => (arg.startsWith('@') ? join(folder, `${arg.slice(1)}.yaml`) : arg)));
}

async function check(objects, { rules = forPods(), flags = [], files = {} } = {}) {
  const args = ['check', '-f', '@rules', '@objects', '-o', 'json', ...flags];
  const { code, out, err } = await run({ rules, objects, ...files }, args);
  return { code, err, rows: JSON.parse(out) };
}

const deniedPaths = ({ findings }) =>
  findings.filter(({ message }) => message.startsWith('would probably be denied')).map(({ template }) => template.path);

/** The `objects` that the reference gives for a row of its table "Pods of operators". */
function documentedObjects(words) {
  const lines = readFileSync('docs/guides/exceptions.md', 'utf8').split('\n');
  return parse(/`(\[.*\])`/.exec(lines.find((line) => line.startsWith('| the ') && line.includes(words)))[1]);
}

const KINDS = [
  ['CloneSet', custom('apps.kruise.io/v1beta1', 'CloneSet', 'web', { template: template() }), ['spec.template'], true],
  [
    'DeploymentConfig',
    custom('apps.openshift.io/v1', 'DeploymentConfig', 'web', { template: template() }),
    ['spec.template'],
    false,
  ],
  [
    'ScaledJob',
    custom('keda.sh/v1alpha1', 'ScaledJob', 'mail', { jobTargetRef: { template: template() } }),
    ['spec.jobTargetRef.template'],
    false,
  ],
  [
    'JobSet',
    custom('jobset.x-k8s.io/v1alpha2', 'JobSet', 'train', {
      replicatedJobs: [false, true].map((hostPID, index) => ({
        name: `j${index}`,
        template: { spec: { template: template(hostPID) } },
      })),
    }),
    ['spec.replicatedJobs[1].template.spec.template'],
    false,
  ],
  [
    'LeaderWorkerSet',
    leaderWorkerSet({ size: 2, leaderTemplate: template(), workerTemplate: template() }),
    ['spec.leaderWorkerTemplate.leaderTemplate', 'spec.leaderWorkerTemplate.workerTemplate'],
    false,
  ],
  [
    'RayCluster',
    rayCluster(template(), template(false), template()),
    ['spec.headGroupSpec.template', 'spec.workerGroupSpecs[1].template'],
    true,
  ],
  [
    'Knative Service',
    custom('serving.knative.dev/v1', 'Service', 'hello', { template: template() }),
    ['spec.template'],
    false,
  ],
];

describe.each(KINDS)('a %s', (name, workload, paths, ownsItsPods) => {
  it('gets a warning for each template whose Pods would be denied', async () => {
    const { code, rows } = await check([workload]);
    expect([code, rows[0].result, deniedPaths(rows[0]), rows[0].notes]).toEqual([0, 'warned', paths, undefined]);
  });

  it(`is ${ownsItsPods ? '' : 'not '}covered by an exception that names it`, async () => {
    const rules = [...forPods(), exception([{ kind: workload.kind, name: workload.metadata.name }])];
    expect(deniedPaths((await check([workload], { rules })).rows[0])).toEqual(ownsItsPods ? [] : paths);
  });

  if (!ownsItsPods)
    it('is covered by the exception that the reference gives', async () => {
      const rules = [...forPods(), exception(documentedObjects(name))];
      expect(deniedPaths((await check([workload], { rules })).rows[0])).toEqual([]);
    });
});

const pod = (metadata) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'lab', ...metadata },
  ...template(),
});
const ownedBy = (apiVersion, kind, name) => ({
  ownerReferences: [{ apiVersion, kind, name, uid: 'u', controller: true }],
});
const EXECUTOR = pod({ name: 'etl-3fa1c28d9e0b4a17-exec-1', ...ownedBy('v1', 'Pod', 'etl-driver') });
const OF_EXPERIMENT = pod({
  name: 'api-6d4f8b9c7-2-0-canary-x7k2p',
  ...ownedBy('apps/v1', 'ReplicaSet', 'api-6d4f8b9c7-2-0-canary'),
});

it.each([
  ['Experiment', OF_EXPERIMENT],
  ['executors', EXECUTOR],
  ['orphaned', pod({ name: 'migrate-8kgrr' })],
])('the exception that the reference gives for %s covers such a Pod', async (words, object) => {
  const rules = [...forPods(), exception(documentedObjects(words))];
  expect([(await check([object])).code, (await check([object], { rules })).code]).toEqual([1, 0]);
});

it.each([
  ['an executor of Spark', EXECUTOR, true],
  ['a Pod of an Experiment', OF_EXPERIMENT, true],
  [
    'a Pod of a DeploymentConfig',
    pod({ name: 'web-3-x7k2p', ...ownedBy('v1', 'ReplicationController', 'web-3') }),
    true,
  ],
  ['a revision of Knative', custom('apps/v1', 'Deployment', 'hello-00002-deployment', { template: template() }), true],
  ['a fixed name', pod({ name: 'etl-2-exec' }), false],
])('a draft for %s notes a generated name: %#', async (_, object, isNoted) => {
  const args = ['check', '-f', '@rules', '@objects', '--draft-exceptions', '2099-03-31'];
  const { out, err } = await run({ rules: forPods(), objects: [object] }, args);
  expect([err.includes('if this name is generated'), out.includes('*')]).toEqual([isNoted, false]);
});

it.each([
  ['a group of one has no workers', { size: 1 }, [{ kind: 'StatefulSet', name: 'llm' }], []],
  ['unless they have one', { size: 2, leaderTemplate: template(false) }, [{ kind: 'StatefulSet', name: 'llm-*' }], []],
  ['only the leaders exist', {}, [{ kind: 'StatefulSet', name: 'llm' }], []],
  [
    'the workers are left',
    { size: 2 },
    [{ kind: 'StatefulSet', name: 'llm' }],
    ['spec.leaderWorkerTemplate.workerTemplate'],
  ],
  [
    'the leaders are left',
    { size: 2 },
    [{ kind: 'StatefulSet', name: 'llm-*' }],
    ['spec.leaderWorkerTemplate.workerTemplate'],
  ],
])('leaders without a template take that of the workers: %s', async (_, size, objects, paths) => {
  const rules = [...forPods(), exception(objects)];
  const { rows } = await check([leaderWorkerSet({ ...size, workerTemplate: template() })], { rules });
  expect(deniedPaths(rows[0])).toEqual(paths);
});

it.each([
  [[{}], 'user-container'],
  [[{}, { name: 'proxy' }, {}], 'user-container-0,proxy,user-container-1'],
])("Knative's containers %j are named %s, and its own fields cause no message", async (containers, names) => {
  const spec = {
    containerConcurrency: 1,
    containers: containers.map((container) => ({ image: 'app:1', ...container })),
  };
  const rules = forPods(`object.spec.containers.map(c, c.name).join(',') == '${names}'`);
  const { rows, err } = await check([custom('serving.knative.dev/v1', 'Service', 'hello', { template: { spec } })], {
    rules,
  });
  expect([rows[0].result, err]).toEqual(['allowed', '']);
});

it('the Pod gets the mutations before it is validated', async () => {
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const expression = "[JSONPatch{op: 'remove', path: '/spec/hostPID'}]";
  const spec = {
    reinvocationPolicy: 'Never',
    matchConstraints: { resourceRules: [rule(['pods'])] },
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
  };
  const repair = [
    { apiVersion, kind: 'MutatingAdmissionPolicy', metadata: { name: 'repair' }, spec },
    {
      apiVersion,
      kind: 'MutatingAdmissionPolicyBinding',
      metadata: { name: 'repair' },
      spec: { policyName: 'repair' },
    },
  ];
  const { rows } = await check([rayCluster(template())], { rules: [...forPods(), ...repair] });
  expect(rows).toMatchObject([{ result: 'allowed', findings: [] }]);
});

const IN_PROD = { matchResources: { namespaceSelector: { matchLabels: { env: 'prod' } } } };
const MAY_DEBUG = "authorizer.group('').resource('pods').check('debug').allowed()";

it.each([
  [
    'a warning',
    forPods(NO_HOST_PID, { validationActions: ['Warn'] }),
    [],
    { result: 'warned', findings: [{ message: expect.not.stringContaining('probably') }] },
  ],
  ['an error of the policy', forPods('object.spec.nodeName == ""'), [], { result: 'warned' }],
  ['a missing fact', forPods(NO_HOST_PID, IN_PROD), ['--missing-facts', 'fail'], { result: 'not checked' }],
  [
    'an undecided policy',
    forPods(MAY_DEBUG),
    [],
    { result: 'allowed', notes: [expect.stringContaining('were not checked')] },
  ],
])('%s leaves the exit code at 0', async (_, rules, flags, row) => {
  expect(await check([rayCluster(template())], { rules, flags })).toMatchObject({ code: 0, rows: [row] });
});

it('a template that is no valid Pod gets a note', async () => {
  expect(await check([rayCluster(template('yes please'))])).toMatchObject({
    code: 0,
    rows: [
      { result: 'allowed', notes: [expect.stringMatching(/spec.headGroupSpec.template were not checked: .*hostPID/)] },
    ],
  });
});

it.each([
  ['text', /its Pods from spec.workerGroupSpecs\[0\].template: processes: would probably be denied:[\s\S]*\(line 16\)/],
  ['json', /"line": 16/],
  ['github', /^::warning .*line=16.*workerGroupSpecs\[0\].template/],
  ['sarif', /"level": "warning"[\s\S]*"startLine": 16/],
  ['codequality', /"severity": "minor"[\s\S]*"begin": 16/],
  ['openreports', /"result": "warn"/],
  ['junit', /failures="0"/],
])('the format %s shows the finding as a warning, at the line of its template', async (format, shown) => {
  const files = { rules: forPods(), objects: [rayCluster(template(false), template())] };
  const { code, out } = await run(files, ['check', '-f', '@rules', '@objects', '-o', format]);
  expect([code, out]).toEqual([0, expect.stringMatching(shown)]);
});

it('an update is judged only if it changes the spec', async () => {
  const resultAfter = async (old) =>
    (await check([rayCluster(template())], { files: { old: [old] }, flags: ['--old', '@old'] })).rows[0].result;
  expect([await resultAfter(rayCluster(template())), await resultAfter(rayCluster(template(false)))]).toEqual([
    'allowed',
    'warned',
  ]);
});

it.each([
  [['check', '-f', '@rules', '@objects', '--explain'], true],
  [['check', '-f', '@rules', '@objects', '-o', 'yaml'], true],
  [['check', '-f', '@rules', '@objects', '--outage'], false],
  [['check', '-f', '@rules', '@objects', '--draft-exceptions', '2099-03-31'], false],
  [['diff', '@none', '@rules', '--over', '@objects'], false],
])('%j ends with 0, and predicts Pods: %s', async (args, predicts) => {
  const files = { none: forPods('true'), rules: forPods(), objects: [rayCluster(template())] };
  const { code, out, err } = await run(files, args);
  expect([code, /headGroupSpec.template|processes/.test(out + err)]).toEqual([0, predicts]);
});

const CONTAINER = { name: 'app', image: 'app:1' };

it.each([
  ['a RayJob', custom('ray.io/v1', 'RayJob', 'a', { rayClusterSpec: rayCluster(template()).spec }), true],
  ["Kruise's StatefulSet", custom('apps.kruise.io/v1beta1', 'StatefulSet', 'a', { template: template() }), true],
  ['a TaskRun', custom('tekton.dev/v1', 'TaskRun', 'a', { taskSpec: { steps: [CONTAINER] } }), true],
  ['a Workflow', custom('argoproj.io/v1alpha1', 'Workflow', 'a', { templates: [{ container: CONTAINER }] }), true],
  ['containers inside a list', custom('example.com/v1', 'Plan', 'a', { jobs: [{}, template()] }), true],
  ['a RayCluster of another group', { ...rayCluster(template()), apiVersion: 'example.com/v1' }, true],
  ['a CustomResourceDefinition', custom('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'a', template()), false],
  ['a template without containers', rayCluster({ spec: { hostPID: true } }), false],
  ["Kruise's Rollout", custom('rollouts.kruise.io/v1beta1', 'Rollout', 'a', { workloadRef: { name: 'a' } }), false],
  ['steps without images', custom('example.com/v1', 'Plan', 'a', { steps: [{ name: 'wait' }] }), false],
  ['containers in the status', { ...custom('example.com/v1', 'Report', 'a', {}), status: template().spec }, false],
  [
    "Kyverno's policy",
    custom('kyverno.io/v1', 'Policy', 'a', { rules: [{ validate: { pattern: template() } }] }),
    false,
  ],
  ["Gatekeeper's mutator", custom('mutations.gatekeeper.sh/v1', 'Assign', 'a', template().spec), false],
  ['a PodTemplate', { ...custom('v1', 'PodTemplate', 'a'), template: template() }, false],
  ['a Rollout', custom('argoproj.io/v1alpha1', 'Rollout', 'a', { template: template(false) }), false],
])('%s gets the note that its Pods were not checked: %#', async (_, object, isNoted) => {
  const { code, err, rows } = await check([object], { flags: ['--missing-facts', 'fail'] });
  expect([code, rows[0].result, 'notes' in rows[0], err.includes('were not checked')]).toEqual([
    0,
    'allowed',
    isNoted,
    isNoted,
  ]);
});

it('without a policy for Pods, there is no note', async () => {
  const rules = policy('maps', 'true', { matchConstraints: { resourceRules: [rule(['configmaps'])] } });
  const { rows } = await check([custom('example.com/v1', 'Worker', 'a', template().spec)], { rules });
  expect(rows[0]).not.toHaveProperty('notes');
});

it.each([
  ['argoproj.io/v1alpha1', 'Rollout', 'allowed'],
  ['apps.kruise.io/v1beta1', 'CloneSet', 'denied'],
])('a key without a value in the template of a %s %s is %s, as in a cluster', async (apiVersion, kind, result) => {
  const expression = 'object.spec.template.spec.containers.all(c, c.?env.orValue([]).all(e, e.name != "KEY"))';
  const rules = policy('variables', expression, {
    matchConstraints: { resourceRules: [rule('*', ['argoproj.io', 'apps.kruise.io'], ['CREATE'], ['*'])] },
  });
  const object = custom(apiVersion, kind, 'web', { template: { spec: { containers: [{ ...CONTAINER, env: null }] } } });
  expect((await check([object], { rules })).rows[0].result).toBe(result);
});

it("a Rollout's volume keeps a key without a value, which names its type", async () => {
  const matchConstraints = { resourceRules: [rule('rollouts', ['argoproj.io'], ['CREATE'], ['*'])] };
  const rules = policy('volumes', "'emptyDir' in object.spec.template.spec.volumes[0]", { matchConstraints });
  const spec = { containers: [CONTAINER], volumes: [{ name: 'tmp', emptyDir: null }] };
  const { rows } = await check([custom('argoproj.io/v1alpha1', 'Rollout', 'web', { template: { spec } })], { rules });
  expect(rows[0].result).toBe('allowed');
});

describe('a Rollout with workloadRef', () => {
  const workloadRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'base' };
  const rollout = custom('argoproj.io/v1alpha1', 'Rollout', 'cart', { workloadRef });
  const deployment = (hostPID = true) =>
    custom('apps/v1', 'Deployment', 'base', { replicas: 0, template: template(hostPID) });
  const elsewhere = { ...deployment(), metadata: { name: 'base', namespace: 'other' } };
  const ofDeployment = [...forPods(), exception([{ kind: 'Deployment', name: 'base' }])];

  it.each([
    ['has the Pods of its Deployment', [deployment()], {}, 'denied'],
    ['passes with a compliant one', [deployment(false)], {}, 'allowed'],
    ["is not covered by the Deployment's exception", [deployment()], { rules: ofDeployment }, 'denied'],
    [
      'finds it among the objects of the cluster',
      [],
      { files: { live: [deployment()] }, flags: ['--cluster-objects', '@live'] },
      'denied',
    ],
    [
      'prefers the one in its own file',
      [deployment(false)],
      { files: { other: [deployment()] }, flags: ['@other'] },
      'allowed',
    ],
    [
      'creates no Pod if neither has changed',
      [deployment()],
      { files: { old: [rollout, deployment()] }, flags: ['--old', '@old'] },
      'allowed',
    ],
    [
      'creates Pods if only the template has changed',
      [deployment()],
      { files: { old: [rollout, deployment(false)] }, flags: ['--old', '@old'] },
      'denied',
    ],
  ])('%s', async (_, others, options, result) => {
    const { rows } = await check([rollout, ...others], options);
    expect([rows[0].result, rows[0].notes]).toEqual([result, undefined]);
  });

  it('prefers the one in its own folder', async () => {
    const files = {
      'prod/a': [deployment(false)],
      'prod/b': [rollout],
      'prod/test/a': [deployment()],
      'prod/test/b': [rollout],
    };
    const { rows } = await check([elsewhere], { files, flags: Object.keys(files).map((name) => `@${name}`) });
    expect(rows.filter(({ object }) => object.startsWith('Rollout')).map(({ result }) => result)).toEqual([
      'allowed',
      'denied',
    ]);
  });

  it('takes the object of the kind and name that it refers to', async () => {
    const other = custom('apps/v1', 'Deployment', 'other', { template: template() });
    const ofOther = custom(rollout.apiVersion, 'Rollout', 'other', { workloadRef: { ...workloadRef, name: 'other' } });
    const { rows } = await check([rollout, ofOther, deployment(false), other, { ...deployment(), kind: 'ReplicaSet' }]);
    expect(rows.slice(0, 2).map(({ result }) => result)).toEqual(['allowed', 'denied']);
  });

  it('gets a note if its namespace has no such Deployment', async () => {
    const { rows } = await check([rollout, elsewhere]);
    expect(rows[0]).toMatchObject({ result: 'allowed', notes: [expect.stringContaining('Deployment base')] });
  });

  it('is named in a draft, beside the Deployment', async () => {
    const args = ['check', '-f', '@rules', '@objects', '--draft-exceptions', '2099-03-31'];
    const { out } = await run({ rules: forPods(), objects: [rollout, deployment()] }, args);
    expect(out).toMatch(/kind: Deployment\W+name: base[\s\S]*kind: Rollout\W+name: cart/);
  });
});

describe('a rule for Deployments', () => {
  const forResources = (...resourceRules) =>
    policy('replicas', 'object.spec.replicas >= 2', { matchConstraints: { resourceRules } });
  const DEPLOYMENTS = rule('deployments', ['apps']);
  const rollout = (replicas) => custom('argoproj.io/v1alpha1', 'Rollout', 'cart', { replicas, template: template() });
  const cloneSet = custom('apps.kruise.io/v1beta1', 'CloneSet', 'cart', { template: template() });

  it.each([
    ['a Rollout that would break it', rollout(1), [DEPLOYMENTS], true],
    ['a CloneSet with the default of one replica', cloneSet, [DEPLOYMENTS], true],
    ['a Rollout that would comply', rollout(2), [DEPLOYMENTS], false],
  ])('gives a note for %s, and never fails the check', async (_, workload, rules, isNoted) => {
    const { code, rows } = await check([workload], { rules: forResources(...rules) });

    const notes = [expect.stringMatching(`^replicas does not judge a ${workload.kind}. `)];
    expect([code, rows[0].result, rows[0].notes]).toEqual([0, 'allowed', isNoted ? notes : undefined]);
  });

  it.each([
    ['Rollouts', rule('rollouts', ['argoproj.io'], ['CREATE'], ['*'])],
    ['ReplicaSets', rule('replicasets', ['apps'])],
  ])('gives no note if the policy judges %s too', async (_, further) => {
    const { code, rows } = await check([rollout(1)], { rules: forResources(DEPLOYMENTS, further) });

    expect([code, rows[0].notes]).toEqual([1, undefined]);
  });
});

it.each([
  [0, 'lab', true],
  [1, 'lab', false],
  [0, 'shop', false],
])(
  'a denied Deployment with %d replicas in %s names the Rollout that uses it: %s',
  async (replicas, namespace, says) => {
    const deployment = custom('apps/v1', 'Deployment', 'base', { replicas, template: template() });
    const workloadRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'base' };
    const { rows } = await check([
      { ...deployment, metadata: { name: 'base', namespace } },
      custom('argoproj.io/v1alpha1', 'Rollout', 'cart', { workloadRef }),
    ]);

    const [{ result, findings }] = rows;
    expect([result, findings[0].message.includes('Rollout cart takes its template by workloadRef')]).toEqual([
      'denied',
      says,
    ]);
  },
);

describe.each([
  ['ClusterExternalSecret', 'ExternalSecret', 'externalSecretSpec'],
  ['ClusterPushSecret', 'PushSecret', 'pushSecretSpec'],
])('the copies of a %s', (kind, copyKind, field) => {
  const resourceRules = [rule(`${copyKind.toLowerCase()}s`, ['external-secrets.io'], ['CREATE'], ['*'])];
  const rules = policy('keys', 'object.spec.key == request.namespace', { matchConstraints: { resourceRules } });
  const NAME = 'kubernetes.io/metadata.name';
  const rowFor = async (spec) => {
    const original = { apiVersion: 'external-secrets.io/v1', kind, metadata: { name: 'db' } };
    const { code, rows } = await check([{ ...original, spec: { ...spec, [field]: { key: 'shop' } } }], { rules });
    return { code, ...rows[0] };
  };

  it.each([
    [{ namespaces: ['shop'] }, []],
    [{ namespaces: ['shop', 'lab'] }, [`spec.${field}`]],
    [{ namespaceSelector: { matchLabels: { [NAME]: 'lab' } } }, [`spec.${field}`]],
    [{ namespaceSelectors: [{ matchExpressions: [{ key: NAME, operator: 'In', values: ['shop'] }] }] }, []],
  ])('are predicted for %j', async (spec, paths) => {
    const row = await rowFor(spec);

    expect([row.code, deniedPaths(row), row.assumedNamespace]).toEqual([0, paths, undefined]);
    expect(row.notes ?? []).toEqual(paths.map(() => expect.stringContaining('only in its status')));
  });

  it.each([{}, { matchLabels: { team: 'a' } }])('are noted as not checked for the selector %j', async (selector) => {
    expect((await rowFor({ namespaceSelectors: [selector] })).notes).toEqual([
      expect.stringContaining(`its ${copyKind}s were not checked`),
    ]);
  });
});
