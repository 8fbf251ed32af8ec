/** What the import adds to mutating policies: the promise for the prefilter, and a filter for patches without effect. */
import { expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { compile, judgeOf } from '../../compiler/prefilter/judge.ts';
import { clusterPolicy, deployment, document, mutator, pod } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';

const entryOf = (one) => translate(manifestOf(one).documents)[0];
const merge = (patch) => clusterPolicy(`mutate: {patchStrategicMerge: {${patch}}}`);
const rule = (group, resource) => ({
  apiGroups: [group],
  apiVersions: ['v1'],
  operations: ['CREATE'],
  resources: [resource],
});
const inCel = (expression, resourceRules = [rule('', 'pods')]) => ({
  ...document('policies.kyverno.io/v1', 'MutatingPolicy', ''),
  spec: {
    matchConstraints: { resourceRules },
    autogen: { podControllers: { controllers: [] } },
    mutations: [
      expression.includes('JSONPatch')
        ? { patchType: 'JSONPatch', jsonPatch: { expression } }
        : { patchType: 'ApplyConfiguration', applyConfiguration: { expression } },
    ],
  },
});
const add = (path, value) => `JSONPatch{op: 'add', path: ${path}, value: ${value}}`;
const containers = (...fields) =>
  pod('', `containers: [${fields.map((one, at) => `{name: c${at}, image: a, ${one}}`)}]`);

it.each([
  [
    'a label that is missing',
    merge('metadata: {labels: {+(team): a}}'),
    pod('labels: {team: b}'),
    pod('labels: {a: b}'),
  ],
  ['a label that differs', merge('metadata: {labels: {a/b: c}}'), pod('labels: {a/b: c}'), pod('labels: {a/b: d}')],
  ['the template of a workload', merge('metadata: {labels: {a: b}}'), deployment('a: b'), deployment('a: c')],
  [
    'each container',
    merge('spec: {containers: [{(name): "*", tty: true}]}'),
    containers('tty: true', 'tty: true'),
    containers('tty: true', ''),
  ],
  ['a mutator', mutator('AssignMetadata', 'metadata.labels.a', 'assign: {value: b}'), pod('labels: {a: c}'), pod()],
  [
    'a mutator of a whole entry of a list',
    mutator('Assign', 'spec.containers[name:*].env[name:REGION]', 'assign: {value: {name: REGION, value: north}}'),
    containers('env: [{name: REGION, value: north}]'),
    containers('env: [{name: REGION, value: south}]'),
  ],
  [
    'CEL with a test',
    inCel(`has(object.spec.hostname) ? [] : [${add("'/spec/hostname'", 'object.metadata.name')}]`),
    pod('', 'hostname: b'),
    pod(),
  ],
  [
    'CEL with a loop',
    inCel(
      `object.spec.containers.map(c, !has(c.tty), ${add("'/spec/containers/' + c.name.substring(1) + '/tty'", 'true')})`,
    ),
    containers('tty: true'),
    containers('tty: true', ''),
  ],
  [
    'an apply configuration',
    inCel("has(object.spec.hostname) ? Object{} : Object{spec: Object.spec{hostname: 'a'}}"),
    pod('', 'hostname: b'),
    pod(),
  ],
  [
    'a computed value',
    inCel(`[${add("'/spec/hostname'", 'object.metadata.name')}]`),
    pod('', 'hostname: a'),
    pod('', 'hostname: b'),
  ],
  [
    'a test that fails',
    inCel(`object.metadata.labels.a == 'b' ? [${add("'/spec/hostname'", "'a'")}] : []`),
    pod('labels: {a: b}', 'hostname: a'),
    pod('', 'hostname: a'),
  ],
])('the prefilter sends only what needs the mutation: %s', (_, source, finished, unfinished) => {
  const judge = judgeOf(compile(entryOf(source).policies.flatMap(({ policy, bindings }) => [policy, ...bindings])));
  const seen = [finished, unfinished].map((object) => {
    const request = buildRequest({ object }, clusterKindsFor({}));
    return [judge.decided(request, 'mutate').isNeeded, judge.sent(request, 'mutate')];
  });
  expect(seen).toEqual([
    [false, { calls: [], errors: [] }],
    [true, { calls: ['ignore'], errors: [] }],
  ]);
});

it.each([
  ['an insertion', `[${add("'/spec/containers/0'", "{'name': 'a', 'image': 'a'}")}]`],
  [
    'an insertion at a computed index',
    `object.spec.containers.map(c, ${add("'/metadata/finalizers/' + string(0)", "'a/b'")}) + [${add("'/metadata/finalizers/-'", "'a/b'")}]`,
  ],
  ['a struct', `[${add("'/spec/os'", 'Object.spec.os{name: object.metadata.name}')}]`],
  ['a removal', "[JSONPatch{op: 'remove', path: '/spec/hostname'}]"],
  [
    'a loop variable that hides another',
    `[[1]].map(c, c.map(c, ${add("'/spec/hostname'", "'a'")})).flatten() + [${add("'/spec/subdomain'", 'null')}]`,
  ],
])('%s gets no promise', (_, expression) => {
  expect(entryOf(inCel(expression)).policies[0].policy.spec.variables).toBeUndefined();
});

it('a patch of a field that one of the kinds lacks is skipped for that kind, as the API server drops it from a webhook', () => {
  const patches = [
    add("'/spec/nodeSelector'", "dyn({'a': 'b'})"),
    add("'/spec/nodeSelector/c'", "'d'"),
    add("'/metadata/labels'", "dyn({'e': 'f'})"),
  ];
  const source = inCel(`[${patches}] // all workloads`, [rule('', 'pods'), rule('apps', 'deployments')]);
  const [ofPod, ofDeployment] = [pod(), deployment('a: b')].map((object) => engineFor([source])('mutate', { object }));
  expect(ofPod.object.spec.nodeSelector).toEqual({ a: 'b', c: 'd' });
  expect([ofDeployment.verdict.allowed, ofDeployment.object.metadata.labels]).toEqual([true, { e: 'f' }]);
  expect(entryOf(source).notes).toContainEqual(expect.stringContaining('Deployment has no field /spec/nodeSelector:'));
});
