/** What `check` and `test` say about a prefilter: what an outage would refuse, and which patches it would lose. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { compile, policy, rule } from '../../../compiler/prefilter/judge.ts';
import { exception } from '../../../support/fixtures/manifests.ts';
import { defaulting, lacks } from '../../../support/fixtures/marked-mutations.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const HAS_TEAM = "'team' in object.metadata.?labels.orValue({})";
const READS_FACTS = 'has(namespaceObject.metadata)';
const FOR_SERVICES = { matchConstraints: { resourceRules: [rule('services')] } };

const addsTeam = (needsPatch) => [
  {
    apiVersion,
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: 'add-team' },
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: { resourceRules: [rule('pods')] },
      variables: [{ name: 'posternNeedsPatch', expression: needsPatch }],
      mutations: [
        {
          patchType: 'ApplyConfiguration',
          applyConfiguration: { expression: "Object{metadata: Object.metadata{labels: {'team': 'a'}}}" },
        },
      ],
    },
  },
  {
    apiVersion,
    kind: 'MutatingAdmissionPolicyBinding',
    metadata: { name: 'add-team' },
    spec: { policyName: 'add-team' },
  },
];
const pod = (name, labels = { app: name }) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'shop', labels },
  spec: { containers: [{ name: 'app', image: 'app:1' }] },
});
const yaml = (objects) => objects.map((one) => JSON.stringify(one)).join('\n---\n');

async function folderWith(objects) {
  const folder = temporaryFolder('outage');
  await writeFile(join(folder, 'policy.yaml'), yaml(objects));
  return folder;
}

const run = (args, objects = []) => runPostern(args, { stdin: yaml(objects) });

it('--outage lists what complies only through a patch, and neither violators nor compliant objects', async () => {
  const folder = await folderWith([
    ...policy('team', HAS_TEAM),
    ...policy('names', "object.metadata.name != 'violator'"),
    ...addsTeam(`!(${HAS_TEAM})`),
  ]);
  const check = ['check', '-', '-f', folder, '--outage'];
  const [complete, ...others] = [pod('complete', { team: 'a' }), pod('patched'), pod('violator')];
  const { code, out } = await run([...check, '-o', 'json'], [complete, ...others]);
  expect([code, JSON.parse(out)]).toEqual([
    1,
    {
      checked: 3,
      notChecked: [],
      refusals: [
        {
          name: 'Pod shop/patched',
          reason: expect.stringMatching(/through a patch.*team says/),
          fix: expect.any(String),
        },
      ],
    },
  ]);
  expect(await run(check, [complete])).toMatchObject({ code: 0, out: expect.stringContaining('refuses 0 of 1') });
  expect(await run([...check, '--explain'], [complete])).toMatchObject({ code: 2 });
});

it('--outage of a cluster also tries the webhooks that it has, which lack a new exception', async () => {
  const team = policy('team', HAS_TEAM);
  const excepted = exception('new', { policies: ['team'], namespaces: ['shop'], expires: '2099-01-01' });
  const folder = await folderWith([...team, excepted]);
  const url = `https://postern.test/v1/clusters/prod/${'a'.repeat(43)}`;
  const { documents } = webhookConfigurations(compile(team), { url, prefilter: true, kubernetes: '1.36' });
  const PATH = await fakeKubectl(await folderWith([]), {
    old: { objects: [pod('web')] },
    bare: { objects: [pod('web')] },
  });
  const listing = join(PATH.split(':')[0], 'old', 'mutatingwebhookconfigurations,validatingwebhookconfigurations');
  await writeFile(listing, JSON.stringify({ items: documents.map(({ object }) => object) }));
  const check = async (context) => {
    const { code, out } = await runPostern(['check', '--context', context, '-f', folder, '--outage'], {
      env: { PATH },
    });
    return [code, out];
  };
  expect(await check('old')).toEqual([1, expect.stringMatching(/^Pod shop\/web.*\n.*\n {2}fix: run `postern sync`/)]);
  expect(await check('bare')).toEqual([0, expect.stringContaining('refuses 0 of 1')]);
});

it.each([
  [false, policy('team', HAS_TEAM), 'give the cluster a prefilter'],
  [
    true,
    [...policy('facts', READS_FACTS), ...policy('elsewhere', READS_FACTS, FOR_SERVICES)],
    'the prefilter cannot judge facts',
  ],
  [
    true,
    addsTeam('true').map((one) => ({ ...one, spec: { ...one.spec, variables: undefined } })),
    'is sent for add-team',
  ],
  [
    true,
    policy('deep', 'variables.posternUnfilteredTeam', {
      variables: [{ name: 'posternUnfilteredTeam', expression: HAS_TEAM }],
    }),
    'deep can keep a check out of the prefilter',
  ],
])('under failClosed with prefilter %s, --outage names the cause %#', async (prefilter, policies, cause) => {
  const folder = await folderWith(policies);
  const clusters = { prod: { failClosed: true, prefilter, kubernetes: '1.36' } };
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', policies: ['policy.yaml'], clusters }),
  );
  const { out } = await run(['check', '-', '-C', folder, '--cluster', 'prod', '--outage'], [pod('web', { team: 'a' })]);
  expect(out).toContain(cause);
});

it('for an object that is too large, --outage names the policies whose exception makes it pass', async () => {
  const policies = [
    ...policy('patterns', `object.spec.containers.all(c, !c.image.matches('${'(a|b)'.repeat(100)}'))`),
    ...policy('names', "object.spec.containers.all(c, c.name != 'bad')"),
    ...policy('maps', 'has(object.data)', { matchConstraints: { resourceRules: [rule('configmaps')] } }),
    ...policy('warns', "object.spec.containers.all(c, c.name != 'bad')", {}, { validationActions: ['Warn'] }),
  ];
  const large = { ...pod('web'), spec: { containers: [{ name: 'app', image: 'x'.repeat(79_000) }] } };
  const check = async (more) =>
    run(['check', '-', '-f', await folderWith([...policies, ...more]), '--outage'], [large]);
  const { code, out } = await check([]);
  expect([code, out]).toEqual([1, expect.stringMatching(/too large.*\n.*for these policies: names, patterns\n/)]);
  const scope = { policies: ['names', 'patterns'], objects: [{ kind: 'Pod', name: 'web' }] };
  expect((await check([exception('e', { expires: '2099-01-01', ...scope })])).code).toBe(0);
});

it.for([
  ['false', 1],
  [`!(${HAS_TEAM})`, 0],
])('with posternNeedsPatch as %s, check and test exit with %i', async ([needsPatch, code]) => {
  const folder = await folderWith(addsTeam(needsPatch));
  await mkdir(join(folder, 'test'));
  const tests = { policies: ['..'], tests: [{ name: 'no team', object: pod('web'), expect: { allowed: true } }] };
  await writeFile(join(folder, 'test', 'tests.yaml'), JSON.stringify(tests));
  for (const result of [await run(['check', '-', '-f', folder], [pod('web')]), await run(['test', folder])])
    expect([result.code, result.out.includes('that patch is lost')]).toEqual([code, code === 1]);
});

it.each([
  ['a missing patch', addsTeam(`!(${HAS_TEAM})`), 'only through a patch'],
  ['the unknown writer', [], 'its writer is not known'],
])('with an exception for some users, --outage blames %s and not the size', async (_, mutation, cause) => {
  const matchConditions = [{ name: 'on-call', expression: "'on-call' in request.userInfo.groups" }];
  const onCall = exception('on-call', { policies: ['team'], matchConditions, expires: '2099-01-01' });
  const folder = await folderWith([...policy('team', HAS_TEAM), ...mutation, onCall]);

  const { out } = await runPostern(['check', '--context', 'prod', '-f', folder, '--outage'], {
    env: { PATH: await fakeKubectl(await folderWith([]), { prod: { objects: [pod('web')] } }) },
  });
  expect(out).toContain(cause);
});

it('--outage names an exception that the prefilter leaves out, also if no object needs it', async () => {
  const expression = "object.spec.containers.sortBy(c, c.name)[0].name != object.kind && object.metadata.name == 'web'";
  const odd = exception('odd', {
    policies: ['team'],
    matchConditions: [{ name: 'a', expression }],
    expires: '2099-01-01',
  });
  const check = ['check', '-', '-f', await folderWith([...policy('team', HAS_TEAM), odd]), '--outage'];

  const [needing, other] = [await run(check, [pod('web')]), await run(check, [pod('other')])];

  expect([needing.code, needing.out]).toEqual([1, expect.stringContaining('the prefilter cannot hold: odd')]);
  expect(other.err).toContain('an outage refuses their workloads: odd');
});

/** A mutation without `posternNeedsPatch`, for which each request that it matches is sent. */
function alwaysSent(name, spec = {}, bindingSpec = {}) {
  const [mutation, binding] = addsTeam('true');
  return [
    { ...mutation, metadata: { name }, spec: { ...mutation.spec, variables: undefined, ...spec } },
    { ...binding, metadata: { name }, spec: { policyName: name, ...bindingSpec } },
  ];
}
const ifNamed = (name) => ({ matchConditions: [{ name: 'name', expression: `object.metadata.name == '${name}'` }] });

it.each([
  ['one that is always sent', alwaysSent('for-web', ifNamed('web')), /Each request is sent for for-web: /],
  ['one that says when it patches', addsTeam(`!(${HAS_TEAM})`), /or give the policy `failurePolicy: Ignore`$/],
])('under failClosed, --outage names no mutation that does not match, beside %s', async (_, matching, fix) => {
  const folder = await folderWith([
    ...matching,
    ...alwaysSent('by-resource', FOR_SERVICES),
    ...alwaysSent('by-label', {}, { matchResources: { objectSelector: { matchLabels: { app: 'other' } } } }),
    ...alwaysSent('by-condition', ifNamed('other')),
  ]);
  const clusters = { prod: { failClosed: true, prefilter: true, kubernetes: '1.36' } };
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', policies: ['policy.yaml'], clusters }),
  );

  const { out } = await run(['check', '-', '-C', folder, '--cluster', 'prod', '--outage', '-o', 'json'], [pod('web')]);
  expect(JSON.parse(out).refusals).toMatchObject([{ name: 'Pod shop/web', fix: expect.stringMatching(fix) }]);
});

const STATEFUL_SET = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'shop' },
  spec: {
    selector: { matchLabels: { app: 'db' } },
    template: { metadata: { labels: { app: 'db' } }, spec: pod('db').spec },
  },
};
const ofApps = (resource, operations) => ({
  matchConstraints: {
    resourceRules: [{ apiGroups: ['apps'], apiVersions: ['v1'], operations, resources: [resource] }],
  },
});
const ofPods = (resource, operations) => ({ matchConstraints: { resourceRules: [{ ...rule(resource), operations }] } });
/** The first line of each row, and the summary. */
const headings = (out) =>
  out
    .trimEnd()
    .split('\n')
    .filter((line) => !line.startsWith(' '));

it.each([
  ['admits', READS_FACTS, ['it', 'its Pods']],
  ['denies', `!${READS_FACTS}`, []],
])('--outage lists an object and its Pods separately, if the function %s the object', async (_, expression, parts) => {
  const folder = await folderWith([
    ...policy('facts', expression, ofApps('statefulsets', ['CREATE'])),
    ...addsTeam(`!(${HAS_TEAM})`),
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
  ]);
  const { out } = await run(['check', '-', '-f', folder, '--cluster-objects', folder, '--outage'], [STATEFUL_SET]);
  expect(headings(out)).toEqual([
    ...parts.map((part) => `StatefulSet shop/db: an outage refuses ${part}`),
    `an outage refuses ${Math.min(parts.length, 1)} of 1 objects though the function admits them`,
  ]);
});

it('--outage does not guess whether a mutation selects the namespace', async () => {
  const inProd = { matchResources: { namespaceSelector: { matchLabels: { env: 'prod' } } } };
  const folder = await folderWith(alwaysSent('for-prod', {}, inProd));
  const check = (...labels) =>
    run(
      ['check', '-', '-f', folder, '--outage'],
      [
        ...labels.map((env) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels: { env } } })),
        pod('web'),
      ],
    );

  expect(await check()).toMatchObject({
    code: 3,
    out: expect.stringMatching(
      /^Pod shop\/web: not checked .*\n.*`kubectl get namespace shop -o yaml`\n.*refuses 0 of 1 .*; 1 not checked\n$/,
    ),
  });
  expect([(await check('prod')).code, (await check('dev')).code]).toEqual([1, 0]);
});

const checkCluster = async (policies, objects) =>
  runPostern(['check', '--context', 'prod', '-f', await folderWith(policies), '--outage'], {
    env: { PATH: await fakeKubectl(await folderWith([]), { prod: { objects } }) },
  });

it.each([
  ['Pod shop/web', 'eviction', ofPods('pods/eviction', ['CREATE'])],
  ['Pod shop/web', 'deletion', ofPods('pods', ['DELETE'])],
  ['Deployment shop/db', 'scaling', ofApps('deployments/scale', ['UPDATE'])],
])('--outage of a cluster finds that it refuses for %s its %s', async (name, action, spec) => {
  const objects = [pod('web'), { ...STATEFUL_SET, kind: 'Deployment' }];
  const { code, out } = await checkCluster(policy('facts', 'namespaceObject != null', spec), objects);
  expect([code, ...headings(out).slice(0, -1)]).toEqual([1, `${name}: an outage refuses its ${action}`]);
});

it.each([
  ['an operator', { apiVersion: 'db.example.com/v1', kind: 'Database' }, [], 3],
  ['a ReplicaSet, whose template is judged', { apiVersion: 'apps/v1', kind: 'ReplicaSet' }, [], 0],
  ['its Node', { apiVersion: 'v1', kind: 'Node' }, [], 0],
  [
    'an operator, with an exception',
    { apiVersion: 'db.example.com/v1', kind: 'Database' },
    [exception('e', { mutations: ['add-team'], namespaces: ['shop'], expires: '2099-01-01' })],
    0,
  ],
])(
  '--outage names a Pod that may be patched only if its original is unknown: that of %s',
  async (_, owner, more, exit) => {
    const patched = pod('web', { team: 'a' });
    patched.metadata.ownerReferences = [{ ...owner, name: 'orders', uid: '1', controller: true }];
    const { code, out } = await checkCluster([...addsTeam(`!(${HAS_TEAM})`), ...more], [patched]);
    expect([code, out.includes('it may have a patch of add-team')]).toEqual([exit, exit === 3]);
  },
);

it.each([
  ['reads its label', HAS_TEAM, 3],
  ['reads something else', '!has(object.spec.hostNetwork)', 0],
])('--outage doubts the patch of a mutation with Ignore only if it matters: a denial that %s', async (_, cel, exit) => {
  const [mutation, binding] = addsTeam(`!(${HAS_TEAM})`);
  const skipped = { ...mutation, spec: { ...mutation.spec, failurePolicy: 'Ignore' } };
  const { code } = await checkCluster([skipped, binding, ...policy('denial', cel)], [pod('web', { team: 'a' })]);
  expect(code).toBe(exit);
});

it.each([
  [{ out: 'out' }, {}, 0],
  [{ out: 'out' }, { context: 'prod' }, 1],
  [{ out: 'out' }, { failClosedWithoutProof: true }, 1],
  [{}, {}, 1],
])('--outage takes a cluster for closed unless no sync can close it: %j, %j', async (project, settings, exit) => {
  const folder = await folderWith(addsTeam(`!(${HAS_TEAM})`));
  const clusters = { prod: { kubernetes: '1.36', ...settings } };
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', policies: ['policy.yaml'], clusters, ...project }),
  );

  const { code, err } = await runPostern(['check', '-', '-C', folder, '--cluster', 'prod', '--outage'], {
    stdin: yaml([pod('web')]),
    env: { PATH: await fakeKubectl(await folderWith([]), { other: {} }) },
  });
  expect([code, err.includes('no sync can close')]).toEqual([exit, exit === 0]);
});

it('--outage applies native copies of mutations, and names the annotation where a copy would save a Pod', async () => {
  const [mutation, binding] = addsTeam(`!(${HAS_TEAM})`);
  const fixFor = async (reinvocationPolicy, annotations, ...flags) => {
    const metadata = { ...mutation.metadata, annotations };
    const changed = { ...mutation, metadata, spec: { ...mutation.spec, reinvocationPolicy } };
    const folder = await folderWith([...policy('team', HAS_TEAM), changed, binding]);
    const { out } = await run(['check', '-', '-f', folder, '--outage', '-o', 'json', ...flags], [pod('patched')]);
    return JSON.parse(out).refusals[0]?.fix;
  };
  const marked = { 'postern/native': 'true' };

  expect(await fixFor('IfNeeded', marked)).toBeUndefined();
  expect(await fixFor('IfNeeded', {})).toContain('give add-team the annotation `postern/native: "true"`');
  expect(await fixFor('Never', marked)).not.toContain('postern/native');
  expect(await fixFor('IfNeeded', marked, '--kubernetes', '1.35')).not.toContain('postern/native');
});

/** A project with a marked mutation that no made-up object needs. */
async function projectWithRareMutation(more) {
  const when = `size(object.spec.containers) == 2 && ${lacks('pair')}`;
  const folder = await folderWith(defaulting('pair', { when, ...more }));
  const clusters = { prod: { kubernetes: '1.36' } };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify({ store: 'store', policies: ['.'], clusters }));
  return folder;
}

const PAIR = { ...pod('web'), spec: { containers: ['a', 'b'].map((name) => ({ name, image: 'app:1' })) } };

async function addTest(folder) {
  const patched = { metadata: { annotations: { pair: 'x' } } };
  const tests = [{ name: 'a pair', object: PAIR, expect: { allowed: true, patched } }];
  await mkdir(join(folder, 'test'));
  await writeFile(join(folder, 'test', 'tests.yaml'), JSON.stringify({ policies: ['../policy.yaml'], tests }));
}

it.each([
  ['are false after its patch', {}, 0],
  ['stay true', { when: 'size(object.spec.containers) == 2' }, 1],
])('--outage applies a copy that a test has earned, and whose conditions %s', async (_, more, code) => {
  const folder = await projectWithRareMutation(more);
  const check = () => run(['check', '-', '-C', folder, '--cluster', 'prod', '--outage'], [PAIR]);
  expect(await check()).toMatchObject({ code: 1, out: expect.stringContaining('refuses 1 of 1') });

  await addTest(folder);
  expect(await check()).toMatchObject({ code, out: expect.stringContaining(`refuses ${code} of 1`) });
});
