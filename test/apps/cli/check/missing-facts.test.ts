/** What `check` says about files when a policy reads what only a cluster has. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  validating,
  validation,
} from '../../../support/fixtures/policies.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const rule = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';
const object = (kind, name, namespace, more = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace },
  ...more,
});
const pod = (spec = {}) =>
  object('Pod', 'web', undefined, { spec: { containers: [{ name: 'a', image: 'a' }], ...spec } });
const HOST_POD = pod({ hostNetwork: true });
const OWNERS = object('ConfigMap', 'owners', 'platform', { data: { web: 'yes' } });
const shop = (labels) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } });
const QUOTA = object('ResourceQuota', 'limits', 'shop');
const rbac = (kind, more) => ({ ...object(kind, 'a', 'platform', more), apiVersion: 'rbac.authorization.k8s.io/v1' });
const ADMIN = rbac('RoleBinding', {
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ kind: 'User', name: 'ada' }],
});

const DENY = 'validationActions: [Deny]';
const PARAM_KIND = 'paramKind: {apiVersion: v1, kind: ConfigMap}';
const paramRef = (what = 'name: owners', action = 'Deny') =>
  `paramRef: {${what}, namespace: platform, parameterNotFoundAction: ${action}}`;
const denying = (expression, parts = {}) => validating({ rule, spec: validation(expression), ...parts });
const byParam = (ref = paramRef(), actions = DENY) =>
  validating({ rule, spec: `${PARAM_KIND}\n${validation("'web' in params.data")}`, binding: `${actions}\n${ref}` });
const NO_HOST = '!has(object.spec.hostNetwork)';
const selecting = (selector) =>
  denying(NO_HOST, { binding: `${DENY}\nmatchResources: {namespaceSelector: ${selector}}` });
const UNLESS_EXEMPT = selecting('{matchExpressions: [{key: exempt, operator: DoesNotExist}]}');
const BY_LIST = denying("size(resource.List('v1', 'resourcequotas', request.namespace).items) > 0");
const BY_RIGHT = denying("authorizer.group('').resource('secrets').namespace('platform').check('get').allowed()");
const named = (name, policies) => policies.replaceAll(/\bp\b/g, name);
const both = (first, second) => `${first}---${second.replace('{name: b}', '{name: other}')}`;

async function check(policies, objects, { flags = [], ofCluster = [], old = [], namespace = ['-n', 'shop'] } = {}) {
  const folder = temporaryFolder('missing-facts');
  const lines = (some) => some.map((one) => (typeof one === 'string' ? one : JSON.stringify(one))).join('\n');
  await writeFile(join(folder, 'policies.yaml'), policies);
  await writeFile(join(folder, 'cluster.json'), lines(ofCluster));
  await writeFile(join(folder, 'old.json'), lines(old));

  const given = ofCluster.length > 0 ? ['--cluster-objects', join(folder, 'cluster.json')] : [];
  if (old.length > 0) given.push('--old', join(folder, 'old.json'));
  const { code, out, err } = await runPostern(
    ['check', '-', ...namespace, '-f', join(folder, 'policies.yaml'), ...given, ...flags],
    { stdin: lines(objects) },
  );
  return { code, out, text: `${out}${err}`.replace(/\s+/g, ' ') };
}
const SKIP = ['--missing-facts', 'skip'];
const says = (code, text) => ({ code, text: expect.stringContaining(text) });

describe.each([
  ['a param', byParam(), 3, 'kubectl get configmaps owners -n platform -o yaml', [OWNERS], 0],
  [
    'a param that may be absent',
    byParam(paramRef('name: owners', 'Allow')),
    3,
    'configmaps owners',
    [{ ...OWNERS, data: { a: '' } }],
    1,
  ],
  [
    'a param of a warning',
    byParam(paramRef('name: owners', 'Allow'), 'validationActions: [Warn]'),
    0,
    'configmaps owners',
    [OWNERS],
    0,
  ],
  [
    'params by label',
    byParam(paramRef('selector: {matchLabels: {a: b}}')),
    3,
    "configmaps -l 'a in (b)' -n platform",
    [{ ...OWNERS, metadata: { ...OWNERS.metadata, labels: { a: 'b' } } }],
    0,
  ],
  ['a label that exempts', UNLESS_EXEMPT, 1, 'kubectl get namespace', [shop({ exempt: '' })], 0],
  [
    'a label that selects',
    selecting('{matchLabels: {strict: "yes"}}'),
    3,
    'kubectl get namespace',
    [shop({ strict: 'yes' })],
    1,
  ],
  [
    'the namespace in an expression',
    denying("'team' in namespaceObject.metadata.labels"),
    3,
    'kubectl get namespace',
    [shop({ team: 'a' })],
    0,
  ],
  ['a list', BY_LIST, 3, 'kubectl get resourcequotas -n shop -o yaml', [QUOTA], 0],
  [
    'an object by name',
    denying("resource.Get('v1', 'configmaps', 'platform', 'owners').data.web == 'yes'"),
    3,
    'configmaps owners -n platform',
    [OWNERS],
    0,
  ],
])('%s', (_, policies, plainCode, command, ofCluster, informedCode) => {
  it('is not guessed without a flag, and only a violator that a label could exempt stays denied', async () => {
    const result = await check(policies, [HOST_POD]);
    expect(result).toMatchObject(says(plainCode, plainCode === 1 ? '1 denied' : command));
    expect(result.text.includes('1 not checked')).toBe(plainCode !== 1);
  });

  it.each([
    ['skip', 0],
    ['fail', 3],
  ])('is not checked with --missing-facts %s', async (mode, code) => {
    const result = await check(policies, [HOST_POD], { flags: ['--missing-facts', mode] });
    expect(result).toMatchObject(says(code, 'p: not checked: no file has'));
    expect(result.text).toContain(command);
    expect(result.text).not.toContain('ignored');
  });

  it('is named by --explain', async () => {
    expect(await check(policies, [HOST_POD], { flags: [...SKIP, '--explain', '-v'] })).toMatchObject(
      says(0, 'p: not checked'),
    );
  });

  it.each([[[]], [['--missing-facts', 'fail']]])('decides once --cluster-objects has it, with %j', async (flags) => {
    const result = await check(policies, [HOST_POD], { flags, ofCluster });
    expect(result).toMatchObject(says(informedCode, '1 object:'));
    expect(result.text).not.toContain('not checked');
  });
});

describe('without a flag', () => {
  const IN_PROD = selecting('{matchLabels: {env: prod}}');
  const WARNS_IN_PROD = IN_PROD.replace('[Deny]', '[Warn]');
  const BY_EXPRESSION = denying(`namespaceObject.metadata.?labels.env.orValue('') != 'prod' || ${NO_HOST}`);
  const QUOTAS = "resource.List('v1', 'resourcequotas', request.namespace).items";
  const NO_QUOTA = denying(`size(${QUOTAS}) == 0`);
  const twoChecks = (expression) =>
    validating({ rule, spec: `validations: [{expression: "${expression}"}, {expression: "${NO_HOST}"}]` });
  const fixing = (selector) =>
    mutating({
      name: 'm',
      rule,
      spec: neverReinvoked(jsonPatch('[JSONPatch{op: "remove", path: "/spec/hostNetwork"}]')),
      binding: `matchResources: {namespaceSelector: ${selector}}`,
    });
  const FIXED_IN_PROD = both(fixing('{matchLabels: {env: prod}}'), denying(NO_HOST));
  const FIXED_UNLESS_EXEMPT = both(fixing('{matchExpressions: [{key: a, operator: DoesNotExist}]}'), denying(NO_HOST));
  const FIXED_BY_LIST = mutating({
    name: 'm',
    rule,
    spec: neverReinvoked(jsonPatch(`size(${QUOTAS}) > 0 ? [JSONPatch{op: "remove", path: "/spec/hostNetwork"}] : []`)),
  });
  const STORED_SHOP = { ...shop(), metadata: { name: 'shop', uid: '1' } };

  it.each([
    ['an object that complies in every namespace', IN_PROD, [pod()], 0, '1 allowed'],
    ['the same, by an expression', BY_EXPRESSION, [pod()], 0, '1 allowed'],
    ['a violator of that expression', BY_EXPRESSION, [HOST_POD], 3, '1 not checked'],
    ['a violator of a warning', WARNS_IN_PROD, [HOST_POD], 0, '1 not checked'],
    [
      'a violator of a warning and a denial',
      both(WARNS_IN_PROD, IN_PROD.split('---')[1]),
      [HOST_POD],
      3,
      '1 not checked',
    ],
    ['a violator beside a manifest of its Namespace', IN_PROD, [shop(), HOST_POD], 3, 'can have more labels'],
    ["a violator beside the cluster's Namespace", IN_PROD, [STORED_SHOP, HOST_POD], 0, '2 allowed'],
    [
      'a check that fails beside one for the namespace',
      twoChecks("namespaceObject.metadata.labels.a == ''"),
      [HOST_POD],
      1,
      '1 denied',
    ],
    ['a check that fails beside one for a list', twoChecks(`size(${QUOTAS}) > 0`), [HOST_POD], 1, '1 denied'],
    ["an object that passes with the files' list", NO_QUOTA, [pod()], 0, '1 not checked'],
    ['an object that conflicts with one of the files', NO_QUOTA, [pod(), QUOTA], 1, '1 denied'],
    ['a list that fails beside one that passes', both(BY_LIST, named('q', NO_QUOTA)), [pod()], 3, '1 not checked'],
    [
      'a missing param beside one that the files have',
      both(byParam(), named('q', byParam(paramRef('name: teams', 'Allow')))),
      [pod(), OWNERS],
      3,
      'configmaps teams',
    ],
    ['a violation that a label could repair', FIXED_IN_PROD, [HOST_POD], 3, 'the mutation m has not run'],
    [
      'a violation that a list could repair',
      both(FIXED_BY_LIST, denying(NO_HOST)),
      [HOST_POD],
      3,
      'the mutation m has not run',
    ],
    ['a violation that is repaired unless a label exempts it', FIXED_UNLESS_EXEMPT, [HOST_POD], 0, '1 allowed'],
  ])('%s', async (_, policies, objects, code, text) => {
    expect(await check(policies, objects)).toMatchObject(says(code, text));
  });

  it('finds a missing param in one object after another object has had all of its facts', async () => {
    const inOwnNamespace = 'paramRef: {name: owners, parameterNotFoundAction: Allow}';
    const policies = both(byParam(inOwnNamespace), named('q', NO_QUOTA));
    const podIn = (namespace) => ({ ...pod(), metadata: { name: 'web', namespace } });
    const objects = [podIn('platform'), podIn('shop')];
    const result = await check(policies, objects, { ofCluster: [OWNERS], namespace: [] });

    expect(result).toMatchObject(says(3, 'p: not checked: no file has the ConfigMap shop/owners'));
    expect(result.text).not.toContain('platform/owners');
  });

  it.each([
    [['-o', 'json'], '"couldDeny": true'],
    [['-o', 'github'], '::error file='],
    [['-o', 'yaml'], 'printed no manifest'],
    [['--explain'], 'p: not checked'],
    [['--outage'], 'kubectl get namespace shop'],
    [['--draft-exceptions', '2099-01-01'], 'kubectl get namespace shop'],
  ])('%j does not pass a violator in an unknown namespace', async (flags, text) => {
    expect(await check(IN_PROD, [HOST_POD], { flags })).toMatchObject(says(3, text));
  });

  it('diff does not call two answers equal that lack a param', async () => {
    const folder = temporaryFolder('missing-facts');
    const [before, after] = [join(folder, 'before.yaml'), join(folder, 'after.yaml')];
    await writeFile(before, byParam());
    await writeFile(after, byParam().replace("'web'", "'api'"));
    await writeFile(join(folder, 'owners.json'), JSON.stringify(OWNERS));
    const diff = (...flags) =>
      runPostern(['diff', before, after, '--over', '-', ...flags], { stdin: JSON.stringify(pod()) });

    expect(await diff()).toMatchObject({ code: 3, out: expect.stringContaining('give --cluster-objects') });
    expect(await diff('--cluster-objects', join(folder, 'owners.json'))).toMatchObject({ code: 1 });
  });
});

it('says what a policy would object to if it selected the namespace, and nothing if the object passes anyway', async () => {
  expect(await check(UNLESS_EXEMPT, [HOST_POD], { flags: SKIP })).toMatchObject(
    says(0, 'If the policy applies: failed expression'),
  );
  expect((await check(UNLESS_EXEMPT, [pod()], { flags: ['--missing-facts', 'fail'] })).out).toBe(
    '1 object: 1 allowed\n',
  );
});

it('still denies by the policies that lack nothing', async () => {
  const result = await check(both(byParam(), denying(NO_HOST, { name: 'q' })), [HOST_POD], { flags: SKIP });
  expect(result).toMatchObject(says(1, 'q: failed expression'));
  expect(result.text).toContain('p: not checked');
});

it("does not take a chart's own objects for all that the cluster has", async () => {
  expect(await check(BY_LIST, [pod(), QUOTA], { flags: SKIP })).toMatchObject(says(0, 'p: not checked'));
  expect(await check(BY_LIST, [pod()], { flags: SKIP })).toMatchObject(says(0, 'If that lists nothing'));
  const other = { ...ADMIN, metadata: { name: 'a', namespace: 'shop' } };
  const flags = [...SKIP, '--as', 'ada'];
  expect(await check(BY_RIGHT, [pod(), other], { flags })).toMatchObject(says(0, 'the roles of the cluster'));
  expect(await check(BY_RIGHT, [pod()], { flags, ofCluster: [other] })).toMatchObject({ code: 1 });
  expect(await check(BY_RIGHT, [pod()], { flags, ofCluster: [ADMIN] })).toMatchObject(says(0, '1 allowed'));
});

it('does not count an undecided object as denied', async () => {
  const result = await check(byParam(), [pod()], { flags: ['--missing-facts', 'fail'] });
  expect(result).toMatchObject(says(3, 'DENIES WARNS AUDITS p 0 0 0 1 object: 1 undecided'));
});

it('does not guess the user', async () => {
  const policies = denying("request.userInfo.username == 'flux'");
  expect(await check(policies, [pod()], { flags: SKIP })).toMatchObject(says(0, 'not checked: give --as'));
  expect(await check(policies, [pod()], { flags: [...SKIP, '--as', 'ada'] })).toMatchObject({ code: 1 });
});

describe('after a mutation that lacks its param', () => {
  const LABEL = apply('Object{metadata: Object.metadata{labels: params.data}}');
  const patch = (path) => jsonPatch(`[JSONPatch{op: "add", path: ${path}, value: params.data}]`);
  const HAS_LABELS = 'has(object.metadata.labels)';
  const CONTEXT = '/spec/containers/0/securityContext';
  const NON_ROOT = 'object.spec.containers.all(c, c.?securityContext.?runAsNonRoot.orValue(false))';
  const SIDECAR = patch('"/spec/containers/-"');
  const container = (fields) => apply(`Object{spec: Object.spec{containers: [Object.spec.containers{${fields}}]}}`);

  it.each([
    ['is not checked if it reads the changed field', LABEL, HAS_LABELS, 0],
    ['still denies if it reads another field', LABEL, NO_HOST, 1],
    ['is not checked after a JSON Patch of its field', patch('"/metadata/labels"'), HAS_LABELS, 0],
    ['still denies after a JSON Patch of another field', patch('"/metadata/labels"'), NO_HOST, 1],
    ['is not checked after a patch of that very field', patch(`"${CONTEXT}/runAsNonRoot"`), NON_ROOT, 0],
    ['is not checked after a patch of the field above', patch(`"${CONTEXT}"`), NON_ROOT, 0],
    ['still denies after a patch of the field beside', patch(`"${CONTEXT}/runAsUser"`), NON_ROOT, 1],
    ['is not checked after a patch of a field below', patch('"/metadata/labels/a"'), HAS_LABELS, 0],
    [
      'still denies after a patch of another label',
      patch('"/metadata/labels/a"'),
      'object.metadata.?labels.b.hasValue()',
      1,
    ],
    ['is not checked if it asks for the sidecar', SIDECAR, "object.spec.containers.exists(c, c.name == 'proxy')", 0],
    ['still denies a container beside the sidecar', SIDECAR, NON_ROOT, 1],
    [
      'still denies beside a merged sidecar',
      container('name: "b", image: "b"'),
      "object.spec.containers.all(c, c.image == 'b')",
      1,
    ],
    [
      'is not checked after a merge into its container',
      container('name: "a", image: params.data.image'),
      "object.spec.containers.all(c, c.image == 'b')",
      0,
    ],
    ['is not checked if the changed field is computed', patch('"/spec/" + params.data.web'), NO_HOST, 0],
  ])('a validation %s', async (_, change, expression, code) => {
    const mutation = mutating({
      name: 'm',
      rule,
      spec: `${PARAM_KIND}\n${neverReinvoked(change)}`,
      binding: paramRef(),
    });
    const result = await check(both(mutation, denying(expression)), [HOST_POD], { flags: SKIP });

    expect(result).toMatchObject(says(code, 'm: not checked: no file has the ConfigMap platform/owners'));
    expect(result.text.includes('the mutation m has not run')).toBe(code === 0);
  });

  const lacking = mutating({ name: 'm', rule, spec: `${PARAM_KIND}\n${neverReinvoked(LABEL)}`, binding: paramRef() });

  it.each([
    ['is not checked if a second mutation could then fix it', 'hostNetwork: false', 0],
    ['still denies if a second mutation writes another field', 'hostPID: false', 1],
  ])('a validation %s', async (_, change, code) => {
    const spec = `matchConditions: [{name: a, expression: "${HAS_LABELS}"}]\n${neverReinvoked(apply(`Object{spec: Object.spec{${change}}}`))}`;
    const second = mutating({ name: 'next', rule, spec }).replace('{name: b}', '{name: next}');
    const policies = `${both(lacking, denying(NO_HOST))}---${second}`;
    expect(await check(policies, [HOST_POD], { flags: SKIP })).toMatchObject(says(code, 'm: not checked'));
  });

  it('a check that denies the workload is not repeated for its Pods', async () => {
    const rules = `${rule}, {apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}`;
    const job = { ...object('Job', 'a'), apiVersion: 'batch/v1', spec: { template: { spec: pod().spec } } };
    const policies = both(lacking, denying("'team' in object.metadata.?labels.orValue({})", { rule: rules }));
    const { code, text } = await check(policies, [job], { flags: SKIP });
    expect([code, text.includes('p: not checked')]).toEqual([1, false]);
  });

  it('a validation of the workload still denies, because only its Pods would change', async () => {
    const jobs = '{apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}';
    const job = { ...object('Job', 'a'), apiVersion: 'batch/v1', spec: { template: { spec: pod().spec } } };
    const policies = both(lacking, denying(`${HAS_LABELS} && 'team' in object.metadata.labels`, { rule: jobs }));
    expect(await check(policies, [job], { flags: SKIP })).toMatchObject(says(1, 'its Pods: m: not checked'));
  });
});

describe("an application's own Namespace", () => {
  const IN_PROD = selecting('{matchLabels: {env: prod}}');
  const PROD = shop({ env: 'prod' });
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(PROD) };
  const APPLIED = { ...PROD, metadata: { ...PROD.metadata, annotations } };

  it.each([
    ["keeps the cluster's labels", shop({ a: 'b' }), [PROD], 1, '1 denied'],
    ['can change one', shop({ env: 'dev' }), [PROD], 0, '2 allowed'],
    ['can drop one that was applied', shop(), [APPLIED], 0, 'kubectl would remove env'],
    ['does not show all labels', shop(), [], 0, 'can have more labels than its manifest'],
    ['shows a label that selects', PROD, [], 1, '1 denied'],
    ['shows a label that does not select', shop({ env: 'dev' }), [], 0, '2 allowed'],
  ])('%s', async (_, namespace, ofCluster, code, text) => {
    expect(await check(IN_PROD, [namespace, HOST_POD], { flags: SKIP, ofCluster })).toMatchObject(says(code, text));
  });
});

describe('--old, with a mutation of new objects', () => {
  const onCreation = rule.replace('pods', 'configmaps');
  const spec = neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"team": "a"}}}'));
  const needsLabels = denying('has(object.metadata.labels)', { rule: onCreation.replace('CREATE', 'UPDATE') });
  const policies = both(mutating({ name: 'm', rule: onCreation, spec }), needsLabels);
  const map = (metadata = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', ...metadata } });
  const labelled = { uid: '1', labels: { team: 'a' } };
  const ofArgo = { 'argocd.argoproj.io/tracking-id': 'a:/ConfigMap:shop/a' };

  it.each([
    ['a manifest gets the mutation', map(), 0],
    ['an object of a cluster does not', map({ uid: '1' }), 1],
    ['an object of a cluster keeps its fields', map(labelled), 0],
    ['an object of Helm is replaced', map({ ...labelled, annotations: { 'meta.helm.sh/release-name': 'a' } }), 1],
    ['an object that Argo CD has applied on the server is replaced', map({ ...labelled, annotations: ofArgo }), 1],
    ['an object of a server-side apply is replaced', map({ ...labelled, managedFields: [{ operation: 'Apply' }] }), 1],
    ['an object that was only updated is not', map({ ...labelled, managedFields: [{ operation: 'Update' }] }), 0],
  ])('%s', async (_, old, code) => {
    expect(await check(policies, [map()], { old: [old] })).toMatchObject({ code });
  });

  it('the old object of a recorded request is not mutated again', async () => {
    const line = {
      event: 'review',
      cluster: 'prod',
      operation: 'UPDATE',
      resource: 'configmaps',
      namespace: 'shop',
      name: 'a',
      allowed: false,
      decisions: [],
    };
    const flags = ['--decision', JSON.stringify(line)];
    expect(await check(policies, [map()], { old: [map()], flags })).toMatchObject(says(1, 'failed expression'));
  });

  it('a skipped mutation of the old object leaves the update not checked', async () => {
    const lacking = mutating({ name: 'm', rule: onCreation, spec: `${PARAM_KIND}\n${spec}`, binding: paramRef() });
    const result = await check(both(lacking, needsLabels), [map()], { old: [map()], flags: SKIP });
    expect(result).toMatchObject(says(0, 'the mutation m has not run'));
  });

  it("-o yaml patches the manifest's own container, beside a stored sidecar", async () => {
    const change = apply('Object{spec: Object.spec{containers: [Object.spec.containers{name: "a", image: "b"}]}}');
    const onUpdate = mutating({ rule: rule.replace('CREATE', 'UPDATE'), spec: neverReinvoked(change) });
    const containers = [{ name: 'proxy', image: 'proxy' }, ...pod().spec.containers];
    const stored = { ...pod({ containers }), metadata: { name: 'web', uid: '1' } };

    const { out } = await check(onUpdate, [pod()], { old: [stored], flags: ['-o', 'yaml'] });
    expect(parse(out).spec).toEqual({ containers: [{ name: 'a', image: 'b' }] });
  });
});

describe('-o yaml prints what the cluster would store', () => {
  const onOperations = (operations, resources) => rule.replace('CREATE', operations).replace('pods', resources);
  const defaultTeam = (operations, condition = 'true', resources = 'namespaces') =>
    mutating({
      rule: onOperations(operations, resources),
      spec: `matchConditions: [{name: a, expression: "${condition} && !object.metadata.?labels.team.hasValue()"}]
${neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"team": "none"}}}'))}`,
    });
  const stored = (labels) => ({ ...shop(labels), metadata: { name: 'shop', uid: '1', labels } });
  const BOTH = 'CREATE, UPDATE';
  const IN_PROD = 'object.metadata.?labels.env.hasValue()';

  it.each([
    ['for a new object', defaultTeam(BOTH), {}, 'none'],
    ['after an old manifest', defaultTeam(BOTH), { old: [shop()] }, 'none'],
    ['after an old manifest, with a mutation of creations', defaultTeam('CREATE'), { old: [shop()] }, 'none'],
    ['after an old manifest, with a mutation of updates', defaultTeam('UPDATE'), { old: [shop()] }, 'none'],
    ['after an old manifest that had the field', defaultTeam('CREATE'), { old: [shop({ team: 'a' })] }, undefined],
    ...['old', 'ofCluster'].flatMap((flag) => [
      [`after the mutated object of ${flag}`, defaultTeam(BOTH), { [flag]: [stored({ team: 'none' })] }, 'none'],
      [`without overwriting a value of ${flag}`, defaultTeam(BOTH), { [flag]: [stored({ team: 'a' })] }, 'a'],
      [`by a label of ${flag}`, defaultTeam(BOTH, IN_PROD), { [flag]: [stored({ env: 'prod' })] }, 'none'],
      [
        `not against a label of ${flag}`,
        defaultTeam(BOTH, `!${IN_PROD}`),
        { [flag]: [stored({ env: 'prod' })] },
        undefined,
      ],
    ]),
    [
      'with both flags',
      defaultTeam(BOTH),
      { old: [shop()], ofCluster: [stored({ team: 'none', env: 'prod' })] },
      'none',
    ],
  ])('%s', async (_, policies, before, team) => {
    const { out, text } = await check(policies, [shop({ tier: 'web' })], { ...before, flags: ['-o', 'yaml'] });
    expect(parse(out), text).toEqual(shop({ tier: 'web', team }));
  });

  it('with the sidecar of its creation, and the new image', async () => {
    const sidecar = jsonPatch(
      '[JSONPatch{op: "add", path: "/spec/containers/0", value: {"name": "logs", "image": "l"}}]',
    );
    const containers = [{ name: 'a', image: 'new' }];
    const { out } = await check(mutating({ rule, spec: neverReinvoked(sidecar) }), [pod({ containers })], {
      old: [pod()],
      flags: ['-o', 'yaml'],
    });
    expect(parse(out).spec.containers).toMatchObject([{ name: 'logs', image: 'l' }, ...containers]);
  });
});

it.each([
  ['a param', byParam(), OWNERS, 0],
  [
    'a looked-up object',
    denying("resource.Get('v1', 'configmaps', 'platform', 'owners').data.web == 'yes'"),
    OWNERS,
    0,
  ],
  ['a role binding', BY_RIGHT, ADMIN, 0],
  ["another object of a param's kind", byParam(), object('ConfigMap', 'other', 'platform'), 2],
  ['a role binding that no policy reads', denying('true'), ADMIN, 2],
])('--namespace and %s in another namespace', async (_, policies, other, code) => {
  expect(await check(policies, [pod(), other], { flags: ['--as', 'ada'] })).toMatchObject({ code });
});

it('a policy that was not checked is a warning in a pull request, and a skip in a report', async () => {
  const report = async (format) => (await check(byParam(), [pod()], { flags: [...SKIP, '-o', format] })).out;

  expect(await report('github')).toMatch(/^::warning file=.*,line=1,title=p::Pod shop\/web: p: not checked/);
  expect(JSON.parse(await report('codequality'))).toMatchObject([
    { check_name: 'p', severity: 'minor', location: { lines: { begin: 1 } } },
  ]);
  expect(JSON.parse(await report('openreports')).items).toMatchObject([{ summary: { skip: 1, fail: 0 } }]);
});

it.each(['openreports', 'wgpolicy'])('-o %s has the check, severity, category and help link', async (format) => {
  const annotations = '{postern/severity: high, postern/category: Network, postern/help-url: "https://example.com/p"}';
  const spec = `validations: [{expression: "false", message: "one: a"}, {expression: "false", message: "two: b"}]`;
  const policies = validating({ rule: rule.replace('pods', 'pods, configmaps'), spec }).replace(
    '{name: p}',
    `{name: p, annotations: ${annotations}}`,
  );
  const { out } = await check(policies, [pod(), object('ConfigMap', 'web')], { flags: ['-o', format] });
  const [{ results }] = JSON.parse(out).items;

  expect(results[0]).toMatchObject({
    rule: expect.any(String),
    severity: 'high',
    category: 'Network',
    properties: { help: 'https://example.com/p' },
  });
  expect(new Set(results.map(({ properties }) => properties.resultID)).size).toBe(4);
});

it.each([
  [['--values', 'a.yaml'], [], '--values needs --render'],
  [['--render', '--release', '{{ 1 }}'], [], 'is not the name of a Helm release'],
  [[...SKIP, '--outage'], [], '--missing-facts does not go with --outage'],
  [[], ['{"kind": "Namespace", '], '--cluster-objects: '],
])('refuses %j %j', async (flags, ofCluster, text) => {
  expect(await check(byParam(), [pod()], { flags, ofCluster })).toMatchObject(says(2, text));
});
