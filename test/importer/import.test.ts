import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import type { Json, JsonObject } from '#engine/values';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder = '';
beforeAll(async () => {
  folder = temporaryFolder('migrate');
});

const run = (args: readonly string[], stdin: object | string = '') =>
  runPostern(args, { stdin: typeof stdin === 'string' ? stdin : stringify(stdin) });

function clusterPolicy(rule: object): JsonObject {
  const rules = [{ name: 'r', match: { any: [{ resources: { kinds: ['Pod'] } }] }, ...rule }] as unknown as Json;
  const spec = { validationFailureAction: 'Enforce', rules };
  return { apiVersion: 'kyverno.io/v1', kind: 'ClusterPolicy', metadata: { name: 'p' }, spec };
}

const pod = (spec: object, namespace = 'shop') => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a', namespace },
  spec: { containers: [{ name: 'a', image: 'a:1' }], ...spec },
});

/** Whether an imported policy allows an object to be created. */
async function decides(policy: JsonObject, object: object, warnings: unknown = ''): Promise<boolean> {
  const imported = await run(['import', '-'], policy);
  expect(imported).toMatchObject({ code: 0 });
  const policies = join(folder, 'decides.yaml');
  await writeFile(policies, imported.out);
  const { code, err } = await run(['check', '-f', policies, '-'], object);
  expect({ code: code < 2, err }).toEqual({ code: true, err: warnings });
  return code === 0;
}

describe('a rule with a pattern', () => {
  const container = { name: 'a', image: 'a:1' };
  it.each<[string, object, object, boolean]>([
    ['a wildcard matches', { metadata: { labels: { 'a/b': '?*' } } }, { metadata: { labels: { 'a/b': 'x' } } }, true],
    ['a field must be there', { metadata: { labels: { 'a/b': '?*' } } }, {}, false],
    ['=() allows an absent field', { spec: { '=(hostNetwork)': 'false' } }, {}, true],
    [
      '=() looks at a field that is there',
      { spec: { '=(hostNetwork)': 'false' } },
      { spec: { hostNetwork: true } },
      false,
    ],
    ['X() forbids a field', { spec: { 'X(hostPID)': 'null' } }, { spec: { hostPID: true } }, false],
    [
      'all items of a list must match',
      { spec: { containers: [{ image: '!*:latest' }] } },
      { spec: { containers: [container, { name: 'b', image: 'b:latest' }] } },
      false,
    ],
    [
      '() is a condition for its siblings',
      { spec: { containers: [{ '(image)': '*:latest', imagePullPolicy: 'Always' }] } },
      {},
      true,
    ],
    [
      '* stands for any lines',
      { spec: { containers: [{ args: ['!*--insecure*'] }] } },
      { spec: { containers: [{ ...container, args: ['run\n--insecure\n'] }] } },
      false,
    ],
    ['| is or', { spec: { restartPolicy: 'Never | OnFailure' } }, { spec: { restartPolicy: 'Never' } }, true],
    ['& is and', { spec: { containers: [{ image: '*:* & !*:1' }] } }, {}, false],
    [
      'numbers are compared',
      { spec: { terminationGracePeriodSeconds: '<=30' } },
      { spec: { terminationGracePeriodSeconds: 40 } },
      false,
    ],
    [
      'ranges have both ends',
      { spec: { terminationGracePeriodSeconds: '10-30' } },
      { spec: { terminationGracePeriodSeconds: 30 } },
      true,
    ],
    ['1!-5 is all but a range', { spec: { priority: '1!-5' } }, { spec: { priority: 6 } }, true],
    ['an absent number counts as 0', { spec: { priority: '<5' } }, {}, true],
    ['an absent number can be too small', { spec: { priority: '>5' } }, {}, false],
    [
      'a condition that is not met ends the whole pattern',
      { metadata: { labels: { '(env)': 'prod' } }, spec: { hostNetwork: true } },
      { metadata: { labels: { team: 'a' } } },
      true,
    ],
    [
      'a forbidden field comes before conditions of other fields',
      { spec: { 'X(hostPID)': 'null', containers: [{ '(image)': '*:latest', name: 'x' }] } },
      { spec: { hostPID: true } },
      false,
    ],
    [
      'a list without an item that is concerned ends the pattern',
      { spec: { containers: [{ '(image)': '*:latest', imagePullPolicy: 'Always' }], hostNetwork: true } },
      {},
      true,
    ],
    [
      '<() is a condition for all',
      { spec: { '<(priority)': '>5', hostNetwork: true } },
      { spec: { priority: 1 } },
      true,
    ],
    ['^() wants one item that matches', { spec: { '^(containers)': [{ name: 'main' }] } }, {}, false],
  ])('%s', async (_, pattern, pod, isAllowed) => {
    const imported = await run(['import', '-'], clusterPolicy({ validate: { message: 'refused', pattern } }));
    expect(imported).toMatchObject({ code: 0 });
    const policies = join(folder, 'policies.yaml');
    await writeFile(policies, imported.out);
    const { spec = {}, ...rest } = pod as { readonly spec?: object };
    const object = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'a' },
      ...rest,
      spec: { containers: [container], ...spec },
    };
    const { code, err } = await run(['check', '-f', policies, '--namespace', 'shop', '-'], object);
    expect({ code, err }).toEqual({ code: isAllowed ? 0 : 1, err: '' });
  });
});

it.each<[string, object, string]>([
  ['a rule that generates', { generate: { kind: 'Pod' } }, 'generate: a native policy does not create objects'],
  [
    'a look-up',
    { context: [{ name: 'a', imageRegistry: {} }], validate: { deny: {} } },
    'spec.rules[0].context[0].imageRegistry',
  ],
  ['a variable', { validate: { pattern: { metadata: { name: '{{ request.x }}' } } } }, 'cannot read `request.x`'],
  ['a function', { validate: { pattern: { metadata: { name: '{{ random(@) }}' } } } }, '`random` has no translation'],
  ['broken JMESPath', { validate: { pattern: { metadata: { name: '{{ a[ }}' } } } }, 'cannot parse the JMESPath'],
  ['a directive', { mutate: { patchStrategicMerge: { spec: { $patch: 'replace' } } } }, '`$patch` in a patch'],
  [
    'a patch that reads its own result',
    { mutate: { patchesJson6902: '[{op: add, path: /a, value: {}}, {op: add, path: /a/b/c, value: 1}]' } },
    'depends on the result',
  ],
  [
    'removal from the front',
    {
      mutate: {
        foreach: [
          {
            list: 'request.object.spec.volumes',
            patchesJson6902: '[{op: remove, path: "/spec/volumes/{{elementIndex}}"}]',
          },
        ],
      },
    },
    '`order: Descending`',
  ],
  [
    'an unknown kind',
    { match: { any: [{ resources: { kinds: ['Gadget'] } }] }, validate: { pattern: {} } },
    '`Gadget` is not known',
  ],
  ['a wrong type', { preconditions: 'yes', validate: { pattern: {} } }, 'expected a map'],
])('%s is left out, with the reason', async (_, rule, reason) => {
  const { code, out, err } = await run(['import', '-'], clusterPolicy(rule));
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err.replace(/\s+/g, ' ')).toContain(reason);
  expect(err).toMatch(/\n0 policies taken over, 1 left out\n$/);
});

it.each<[string, readonly object[], object, boolean]>([
  ['one matches', [{ spec: { hostPID: true } }, { spec: { hostNetwork: true } }], { hostPID: true }, true],
  [
    'one that does not apply does not match',
    [{ spec: { '(hostPID)': true, hostIPC: true } }, { spec: { priority: 7 } }],
    {},
    false,
  ],
  ['none applies', [{ spec: { '(hostPID)': true, hostIPC: true } }, { spec: { '(priority)': 7 } }], {}, true],
])('anyPattern: %s', async (_, anyPattern, spec, isAllowed) => {
  expect(await decides(clusterPolicy({ validate: { anyPattern } }), pod(spec))).toBe(isAllowed);
});

describe('match and exclude', () => {
  const pattern = { spec: { 'X(hostNetwork)': 'null' } };
  const any = (resources: object) => ({ any: [{ resources }] });
  it.each<[string, object, object, boolean]>([
    ['an operation can be excluded alone', { exclude: any({ kinds: ['Pod'], operations: ['UPDATE'] }) }, {}, false],
    ['a namespace is excluded', { exclude: any({ namespaces: ['shop'] }) }, {}, true],
    ['a filter that names nothing excludes nothing', { exclude: any({}) }, {}, false],
    [
      'nor does it with others that must match too',
      { exclude: { all: [{ resources: {} }, { resources: { namespaces: ['shop'] } }] } },
      {},
      false,
    ],
    [
      'users are excluded by a pattern',
      { exclude: { any: [{ subjects: [{ kind: 'Group', name: 'system:auth*' }] }] } },
      {},
      true,
    ],
    [
      'an exclusion without `any` counts',
      { exclude: { subjects: [{ kind: 'Group', name: 'system:authenticated' }] } },
      {},
      true,
    ],
    ['an excluded role cannot be seen', { exclude: { clusterRoles: ['cluster-admin'] } }, {}, false],
    ['all kinds', { match: any({ kinds: ['*'] }) }, {}, false],
    [
      'filters with other operations',
      {
        match: {
          any: [
            { resources: { kinds: ['Pod'], operations: ['DELETE'] } },
            { resources: { kinds: ['Service'], operations: ['CREATE'] } },
          ],
        },
      },
      {},
      true,
      expect.stringContaining('Service has no field `spec.hostNetwork`'),
    ],
    [
      'all filters must match',
      { match: { all: [{ resources: { kinds: ['Pod'] } }, { resources: { names: ['b*'] } }] } },
      {},
      true,
    ],
  ])('%s', async (_, rule, spec, isAllowed, warnings = '') => {
    const policy = clusterPolicy({ ...rule, validate: { pattern } });
    expect(await decides(policy, pod({ hostNetwork: true, ...spec }), warnings)).toBe(isAllowed);
  });

  it('objects without a namespace are not in an excluded one', async () => {
    const policy = clusterPolicy({
      match: any({ kinds: ['Role', 'ClusterRole'] }),
      exclude: any({ namespaces: ['kube-system'] }),
      validate: { pattern: { rules: [{ verbs: ['!*'] }] } },
    });
    const role = (verbs: readonly string[]) => ({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: 'a' },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs }],
    });
    expect(await decides(policy, role([]))).toBe(true);
    expect(await decides(policy, role(['get']))).toBe(false);
  });

  it.each<[string, object, string]>([
    [
      'ephemeral containers',
      { kinds: ['Pod'] },
      'operations: [CREATE, UPDATE]\n      resources: [pods, pods/ephemeralcontainers, replicationcontrollers]',
    ],
    [
      'a subresource',
      { kinds: ['Deployment/scale'] },
      'operations: [CREATE, UPDATE]\n      resources: [deployments/scale]',
    ],
    ['options of a connection', { kinds: ['Pod/exec'] }, 'operations: [CONNECT]\n      resources: [pods/exec]'],
  ])('rules for %s', async (_, resources, rule) => {
    const { out } = await run(['import', '-'], clusterPolicy({ match: any(resources), validate: { pattern } }));
    expect(out.replace(/\n {6,8}- /g, (lines) => lines)).toContain(rule);
  });
});

it('other failure actions for some namespaces become bindings', async () => {
  const validationFailureActionOverrides = [{ action: 'Audit', namespaces: ['shop'] }];
  const policy = clusterPolicy({ validate: { pattern: { spec: { 'X(hostNetwork)': 'null' } } } });
  const spec = { ...(policy['spec'] as JsonObject), validationFailureActionOverrides };
  expect(await decides({ ...policy, spec }, pod({ hostNetwork: true }))).toBe(true);
  expect(await decides({ ...policy, spec }, pod({ hostNetwork: true }, 'prod'))).toBe(false);
});

it('match and exclude become conditions', async () => {
  const { out } = await run(
    ['import', '-'],
    clusterPolicy({
      exclude: {
        any: [{ resources: { namespaces: ['kube-system', 'test-*'] } }, { subjects: [{ kind: 'Group', name: 'ops' }] }],
      },
      validate: { pattern: { metadata: { name: '?*' } } },
    }),
  );
  expect(out).toContain('request.namespace != "kube-system"');
  expect(out).toContain('request.namespace.startsWith("test-")');
  expect(out).toContain('"ops" in request.userInfo.?groups.orValue([])');
});

it('a policy that calls functions of Kyverno is left out', async () => {
  const matchConstraints = {
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
  };
  const policy = (name: string, expression: string) => ({
    apiVersion: 'policies.kyverno.io/v1',
    kind: 'ValidatingPolicy',
    metadata: { name },
    spec: { validationActions: ['Audit'], matchConstraints, validations: [{ expression }] },
  });
  const { code, out, err } = await run(['import', '-', '--out', folder], {
    apiVersion: 'v1',
    kind: 'List',
    items: [policy('good', 'object.spec.hostNetwork != true'), policy('web', "http.Get('x').ok")],
  });
  expect({ code, out }).toEqual({
    code: 1,
    out: `wrote ${join(folder, 'good')}\nwrote ${join(folder, 'originals')}\n`,
  });
  expect(err).toContain('left out: look-up: a policy cannot call a service');
  expect(await readFile(join(folder, 'good', 'binding.yaml'), 'utf8')).toContain('validationActions: [Audit]');
});

it('a template of Gatekeeper becomes a policy for each constraint', async () => {
  const validations = [
    { expression: 'variables.params.labels.all(l, l in variables.anyObject.metadata.labels)', message: 'labels' },
  ];
  const template = {
    apiVersion: 'templates.gatekeeper.sh/v1',
    kind: 'ConstraintTemplate',
    metadata: { name: 'labels' },
    spec: {
      crd: { spec: { names: { kind: 'Labels' } } },
      targets: [{ code: [{ engine: 'Rego' }, { engine: 'K8sNativeValidation', source: { validations } }] }],
    },
  };
  const constraint = (name: string, labels: readonly string[]) => ({
    apiVersion: 'constraints.gatekeeper.sh/v1beta1',
    kind: 'Labels',
    metadata: { name },
    spec: { match: { kinds: [{ apiGroups: [''], kinds: ['Pod'] }] }, parameters: { labels } },
  });
  const items = [template, constraint('owner', ['owner']), constraint('team', ['team'])];
  const imported = await run(['import', '-'], { apiVersion: 'v1', kind: 'List', items });
  expect(imported).toMatchObject({ code: 0, err: expect.stringContaining('2 policies taken over, 0 left out\n') });
  const policies = join(folder, 'gatekeeper.yaml');
  await writeFile(policies, imported.out);
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', labels: { owner: 'x' } },
    spec: { containers: [] },
  };
  const { code, out } = await run(['check', '-f', policies, '-'], pod);
  expect(code).toBe(1);
  expect(out).toContain('labels-team: labels');
  expect(out).not.toContain('labels-owner: labels');
});

describe('a constraint of Gatekeeper', () => {
  const template = {
    apiVersion: 'templates.gatekeeper.sh/v1',
    kind: 'ConstraintTemplate',
    metadata: { name: 'never' },
    spec: {
      crd: { spec: { names: { kind: 'Never' } } },
      targets: [{ code: [{ engine: 'K8sNativeValidation', source: { validations: [{ expression: 'false' }] } }] }],
    },
  };
  const constraint = (match: object) => ({
    apiVersion: 'constraints.gatekeeper.sh/v1beta1',
    kind: 'Never',
    metadata: { name: 'one' },
    spec: { match },
  });
  const [anything, pods] = [
    { apiGroups: ['*'], kinds: ['*'] },
    { apiGroups: [''], kinds: ['Pod'] },
  ];

  it.each<[string, object, boolean]>([
    ['for objects without a namespace', { kinds: [anything], scope: 'Cluster' }, true],
    ['for objects in namespaces', { kinds: [anything], scope: 'Namespaced' }, false],
    ['for other names', { kinds: [pods], name: 'team-*' }, true],
    ['for names that begin alike', { kinds: [pods], name: 'a*' }, false],
  ])('%s', async (_, match, isAllowed) => {
    const imported = await run(['import', '-'], {
      apiVersion: 'v1',
      kind: 'List',
      items: [template, constraint(match)],
    });
    expect(imported).toMatchObject({ code: 0 });
    const path = join(folder, 'constraint.yaml');
    await writeFile(path, imported.out);
    expect((await run(['check', '-f', path, '-'], pod({}))).code).toBe(isAllowed ? 0 : 1);
  });

  it.each<[string, readonly object[], string]>([
    [
      'matches what a native policy cannot say',
      [template, constraint({ source: 'Generated' })],
      'Gatekeeper generates',
    ],
    ['has a new member', [template, constraint({ later: 1 })], 'unknown field `later`'],
    ['has no template', [constraint({})], 'its ConstraintTemplate is not among the files'],
  ])('that %s is left out', async (_, items, text) => {
    expect(await run(['import', '-'], { apiVersion: 'v1', kind: 'List', items })).toMatchObject({
      code: 1,
      err: expect.stringContaining(text),
    });
  });
});

it('policies of two namespaces get two names, and one that would replace another is left out', async () => {
  const rule = {
    name: 'r',
    match: { any: [{ resources: { kinds: ['Pod'] } }] },
    validate: { pattern: { metadata: { name: 'a' } } },
  };
  const policy = (namespace: string) => ({
    apiVersion: 'kyverno.io/v1',
    kind: 'Policy',
    metadata: { name: 'labels', namespace },
    spec: { rules: [rule] },
  });
  const items = [policy('a'), policy('b'), policy('b')];
  const { code, out, err } = await run(['import', '-'], { apiVersion: 'v1', kind: 'List', items });
  expect({ code, names: out.match(/^ {2}name: .*/gm) }).toEqual({
    code: 1,
    names: ['a-labels-r', 'a-labels-r', 'b-labels-r', 'b-labels-r'].map((name) => `  name: ${name}`),
  });
  expect(err).toContain('another one gets the same name');
});
