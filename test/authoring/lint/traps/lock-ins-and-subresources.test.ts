/** Traps that lock objects in, and subresources that get around a policy. */
import { expect, it } from 'vitest';
import { compile } from '#apps/api/policies.ts';
import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import { object, policy } from '../../../support/fixtures/manifests.ts';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  validating,
  validation,
} from '../../../support/fixtures/policies.ts';

const rule = (resources: string, operations = 'CREATE, UPDATE', group = '*'): string =>
  `{apiGroups: ["${group}"], apiVersions: [v1], operations: [${operations}], resources: [${resources}]}`;
const check = (rule: string, expression: string) => validating({ rule, spec: validation(expression) });
const configure = (rule: string, fields: string) =>
  mutating({ rule, spec: neverReinvoked(apply(`Object{spec: Object.spec{${fields}}}`)) });
const patch = (rule: string, path: string, guard = '') =>
  mutating({
    rule,
    spec: neverReinvoked(jsonPatch(`${guard}[JSONPatch{op: "replace", path: "${path}", value: "a"}]`)),
  });

const adding = (path: string, value: string, guard = '') =>
  mutating({
    rule: rule('pods'),
    spec: neverReinvoked(jsonPatch(`${guard}[JSONPatch{op: "add", path: "${path}", value: ${value}}]`)),
  });

function messages(code: string, text: string): string {
  const { documents, diagnostics } = loadManifests([{ name: 'a.yaml', text }]);
  expect(diagnostics).toEqual([]);
  return findTraps(documents)
    .flatMap((found) => (found.code === code ? found.message : []))
    .join('\n');
}
const named = (text: string): string => /`([^`]*)`/.exec(text)?.[1] ?? '';
const APPARMOR = 'container.apparmor.security.beta.kubernetes.io';

it.each([
  ['a field of a Pod', configure(rule('pods'), 'enableServiceLinks: false'), 'spec.enableServiceLinks'],
  ['an empty struct', configure(rule('pods'), 'securityContext: Object.spec.securityContext{}'), ''],
  ['all operations', patch(rule('pods', '"*"'), '/spec/containers/0/workingDir'), 'spec.containers[].workingDir'],
  [
    'a new container',
    configure(rule('pods'), 'containers: [Object.spec.containers{name: "proxy", image: "a"}]'),
    'spec.containers[].name',
  ],
  ['the template of a Job', patch(rule('jobs'), '/spec/template/spec/hostname'), 'spec.template.spec.hostname'],
  ['the class of a claim', configure(rule('persistentvolumeclaims'), 'storageClassName: "a"'), 'spec.storageClassName'],
  ['only CREATE', configure(rule('pods', 'CREATE'), 'enableServiceLinks: false'), ''],
  ['a test of the operation', patch(rule('pods'), '/spec/hostname', 'request.operation == "UPDATE" ? [] : '), ''],
  [
    'images',
    configure(
      rule('pods'),
      'containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, image: "a"})',
    ),
    '',
  ],
  ['a label', patch(rule('pods'), '/metadata/labels/a'), ''],
  ['a field that a Pod lacks', patch(rule('pods'), '/spec/template/metadata/annotations/a'), ''],
  [
    'a test for DELETE',
    patch(rule('pods'), '/spec/hostname', 'request.operation == "DELETE" ? [] : '),
    'spec.hostname',
  ],
  [
    'an AppArmor annotation',
    adding(`/metadata/annotations/${APPARMOR}~1a`, '"b"'),
    `metadata.annotations.${APPARMOR}/a`,
  ],
  [
    'a computed AppArmor annotation',
    adding(`/metadata/annotations/" + jsonpatch.escapeKey("${APPARMOR}/" + object.metadata.name) + "`, '"b"'),
    'metadata.annotations.*',
  ],
  ['another annotation', adding('/metadata/annotations/" + object.metadata.name + "', '"b"'), ''],
  ['all tolerations', adding('/spec/tolerations', '[{"key": "a"}]'), 'spec.tolerations'],
  ['one more toleration', adding('/spec/tolerations/-', '{"key": "a"}'), ''],
  ['the first toleration', adding('/spec/tolerations', '[{"key": "a"}]', 'has(object.spec.tolerations) ? [] : '), ''],
  ['the template of a Deployment', patch(rule('deployments'), '/spec/template/spec/hostname'), ''],
])('immutable-update: %s', (_, text, field) => {
  expect(named(messages('immutable-update', text))).toBe(field);
});

const EITHER = "(object == null ? oldObject : object).metadata.name != 'a'";
it.each([
  ['either object', check(rule('pods', '"*"'), EITHER), true],
  ['a whole kind', check(rule('things', 'CREATE, DELETE', 'example.com'), 'false'), true],
  ['no DELETE', check(rule('pods'), EITHER), false],
  ['a protection', check(rule('pods', 'UPDATE, DELETE'), EITHER), false],
  ['a look at the operation', check(rule('pods', '"*"'), `request.operation == 'DELETE' || ${EITHER}`), false],
  ['a rule about users', check(rule('pods', '"*"'), "request.userInfo.username == 'a'"), false],
  ['a binding that warns', check(rule('pods', '"*"'), EITHER).replace('Deny', 'Warn'), false],
])('blocks-deletion: %s', (_, text, isFound) => {
  expect(messages('blocks-deletion', text) !== '').toBe(isFound);
});

const LABELS = 'has(object.metadata.labels)';
it.each([
  ['Pods', check(rule('pods'), LABELS), true],
  ['everything', check(rule('"*"', '"*"'), LABELS), true],
  ['a custom resource', check(rule('things', 'UPDATE', 'example.com'), LABELS), true],
  ['roles', check(rule('clusterroles'), LABELS), true],
  ['a rule about the namespace', check(rule('pods'), "namespaceObject.metadata.name != 'default'"), true],
  ['a rule about users', check(rule('pods'), "request.userInfo.username != 'a'"), false],
  ['a test for both writes', check(rule('pods'), `!(request.operation in ['CREATE', 'UPDATE']) || ${LABELS}`), true],
  ['a test for one of them', check(rule('pods'), `!(request.operation in ['CREATE']) || ${LABELS}`), false],
  ['only CREATE', check(rule('pods', 'CREATE'), LABELS), false],
  ['a subresource', check(rule('pods/resize'), LABELS), false],
  ['a look at the old object', check(rule('pods'), `oldObject != null || ${LABELS}`), false],
  ['a look at the deletion', check(rule('pods'), `has(object.metadata.deletionTimestamp) || ${LABELS}`), false],
  ['a binding that warns', check(rule('pods'), LABELS).replace('Deny', 'Warn'), false],
])('blocks-finalizers: %s', (_, text, isFound) => {
  expect(messages('blocks-finalizers', text) !== '').toBe(isFound);
});

it.each([
  ["object.metadata.?labels.?team.orValue('') != ''", ' || object.metadata.?labels != oldObject.metadata.?labels'],
  ['object.spec.replicas < 5 || has(object.spec.paused)', ' || object.spec != oldObject.spec'],
  [
    "'a' in object.metadata.annotations || object.spec.replicas < 5",
    ' || object.metadata.?annotations != oldObject.metadata.?annotations || object.spec != oldObject.spec',
  ],
])('blocks-finalizers: the fix for %s compares all that it reads', (expression, comparisons) => {
  const text = check(rule('deployments'), expression);
  const { help } = findTraps(loadManifests([{ name: 'a', text }]).documents).find(
    ({ code }) => code === 'blocks-finalizers',
  );
  expect(help).toContain(`\`oldObject == null${comparisons}\``);
});

const withParam = (rule: string, paramRef: string, kind = 'ConfigMap') =>
  `${check(rule, 'oldObject != null').replace('spec:\n', `spec:\n  paramKind: {apiVersion: v1, kind: ${kind}}\n`).trimEnd()}\n  paramRef: {name: a, ${paramRef}}\n`;
const DENY = 'parameterNotFoundAction: Deny';
it.each([
  ['updates of claims', withParam(rule('persistentvolumeclaims'), DENY), true],
  ['deletions', withParam(rule('secrets', 'DELETE'), DENY), true],
  ['only creations', withParam(rule('pods', 'CREATE'), DENY), false],
  ['a param that may be missing', withParam(rule('pods'), 'parameterNotFoundAction: Allow'), false],
  ['a param of one namespace', withParam(rule('pods'), `namespace: a, ${DENY}`), false],
  ['a param without a namespace', withParam(rule('pods'), DENY, 'Node'), false],
])('param-blocks-deletion: %s', (_, text, isFound) => {
  expect(messages('param-blocks-deletion', text) !== '').toBe(isFound);
});

it.each([
  ['Namespaced', true],
  ['Cluster', false],
])('param-blocks-deletion: a custom param with the scope %s', (scope, isFound) => {
  const definition = JSON.stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'limits.example.com' },
    spec: {
      group: 'example.com',
      scope,
      names: { kind: 'Limit', plural: 'limits' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  });
  const text = withParam(rule('secrets', 'DELETE'), DENY, 'Limit').replace(
    'v1, kind: Limit',
    'example.com/v1, kind: Limit',
  );

  expect(messages('param-blocks-deletion', `${text}---\n${definition}`) !== '').toBe(isFound);
});

const RESOURCES = 'object.spec.containers.all(c, c.?resources.?limits.hasValue())';
it.each([
  ['resources', check(rule('pods'), RESOURCES), 'pods/resize'],
  ['images', check(rule('pods'), 'object.spec.containers.all(c, c.image != "")'), 'pods/ephemeralcontainers'],
  ['the node', check(rule('pods'), '!has(object.spec.nodeName)'), 'pods/binding'],
  ['deletion', check(rule('pods', 'DELETE'), 'false'), 'pods/eviction'],
  ['exec', check(rule('pods/exec', 'CONNECT'), 'false'), 'pods/attach'],
  ['replicas', check(rule('deployments'), 'object.spec.replicas < 5'), 'deployments/scale'],
  ['the wrong operation', check(rule('pods, pods/resize', 'CREATE'), RESOURCES), 'pods/resize'],
  ['covered', check(rule('"pods/*"'), RESOURCES), ''],
  ['covered by a second policy', `${check(rule('pods'), RESOURCES)}---\n${check(rule('pods/resize'), RESOURCES)}`, ''],
  ['another subject', check(rule('pods, deployments'), LABELS), ''],
])('subresource-gap: %s', (_, text, subresource) => {
  expect(named(messages('subresource-gap', text))).toBe(subresource);
});

const LABELLING = neverReinvoked(apply("Object{metadata: Object.metadata{labels: {'a': 'b'}}}"));
const labelling = (resources, more = '') => mutating({ rule: rule(resources), spec: `${more}${LABELLING}` });

const selecting = (selector) => `matchResources: {objectSelector: ${selector}}`;
const OPT_OUT = '{matchExpressions: [{key: skip, operator: DoesNotExist}]}';
const scaling = (binding) => mutating({ rule: rule('deployments/scale'), spec: LABELLING, binding });

it.each([
  ['a binding that needs a label', scaling(selecting('{matchLabels: {a: b}}')), ''],
  ['one that needs a key', scaling(selecting('{matchExpressions: [{key: a, operator: Exists}]}')), ''],
  ['one that a label switches off', scaling(selecting(OPT_OUT)), 'deployments/scale'],
  [
    'a policy that needs a label',
    mutating({ rule: rule('deployments/scale'), spec: LABELLING, match: 'objectSelector: {matchLabels: {a: b}}' }),
    '',
  ],
  ['a Scale', labelling('deployments/scale'), 'deployments/scale'],
  ['an Eviction', labelling('pods, pods/eviction'), 'pods/eviction'],
  ['all subresources of Pods', labelling('"pods/*"'), 'pods/eviction'],
  ['a token', labelling('serviceaccounts/token'), 'serviceaccounts/token'],
  ['a subresource of the same kind', labelling('deployments/status'), ''],
  ['a Binding, which can be merged', labelling('pods/binding'), ''],
  ['a JSON Patch', patch(rule('deployments/scale'), '/metadata/name'), ''],
  ['a policy that fails open', labelling('deployments/scale', 'failurePolicy: Ignore\n'), ''],
  [
    'a condition on the subresource',
    labelling('"pods/*"', `matchConditions: [{name: a, expression: "request.subResource == 'status'"}]\n`),
    '',
  ],
])('unmergeable-subresource: %s', (_, text, subresource) => {
  expect(named(messages('unmergeable-subresource', text))).toBe(subresource);
});

it.each([
  ['CREATE, UPDATE', 'object.spec.hostPID', 'oldObject == null || object.spec != oldObject.spec'],
  ['"*"', 'object.spec.hostPID', "request.operation != 'UPDATE' || object.spec != oldObject.spec"],
  ['CREATE, UPDATE', 'object.spec.hostPID || "ops" in request.userInfo.groups', ''],
  ['CREATE, UPDATE', 'object.spec.hostPID || authorizer.requestResource.check("approve").allowed()', ''],
  ['CREATE, UPDATE', 'object.metadata.namespace != "frozen"', ''],
  ['CREATE, UPDATE', 'object.metadata.name != "a"', ''],
  ['UPDATE', 'object.metadata.labels.locked != "yes"', ''],
])('for %s and `%s`, the advice on finalizers has the condition `%s`', (operations, expression, condition) => {
  const { documents } = loadManifests([{ name: 'a.yaml', text: check(rule('pods', operations), expression) }]);
  const help = findTraps(documents).find(({ code }) => code === 'blocks-finalizers')?.help ?? '';

  expect([named(help), help.startsWith('allow the controller')]).toEqual([condition, condition === '']);
});

/** Compiles a policy with the condition that `blocks-finalizers` advises for it. */
function followAdvice(expression, { resources, binding = {} }) {
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources }];
  const write = (spec) =>
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'List',
      items: policy('p', expression, { binding, spec: { matchConstraints: { resourceRules }, ...spec } }),
    });
  const { documents } = loadManifests([{ name: 'a.json', text: write({}) }]);
  const help = findTraps(documents).find(({ code }) => code === 'blocks-finalizers')?.help ?? '';
  return compile(write({ matchConditions: [{ name: 'changed', expression: named(help) }] }));
}

it('the advice on finalizers admits the update of a matched kind without a spec', async () => {
  const advised = followAdvice("object.kind != 'Pod' || !has(object.spec.hostPID)", { resources: ['pods', 'secrets'] });
  const secret = object('Secret', 'a', 'shop');

  expect(await advised.decide(secret, { oldObject: secret })).toMatchObject({ allowed: true });
});

it('the advice on finalizers does not let a violator get the label that a binding selects', async () => {
  const labels = { tier: 'prod' };
  const binding = { matchResources: { objectSelector: { matchLabels: labels } } };
  const advised = followAdvice("object.type != 'Opaque'", { resources: ['secrets'], binding });
  const oldObject = object('Secret', 'a', 'shop');
  const labelled = { ...oldObject, metadata: { name: 'a', namespace: 'shop', labels } };

  expect(await advised.decide(labelled, { oldObject })).toMatchObject({ allowed: false });
  expect(await advised.decide(labelled, { oldObject: labelled })).toMatchObject({ allowed: true });
});
