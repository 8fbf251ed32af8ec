/** Faults in the constant parts of mutations. The engine judges each row. */
import { expect, it } from 'vitest';
import { assumedCluster, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { findCertainFailures } from '#compiler/compile/warnings/certain-failures.ts';
import { loadEngine } from '#runtime/admission';
import { add, compilation, patching } from '../../../support/fixtures/manifests.ts';

const POD = '/spec/template/spec';
const DEPLOYMENT = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', labels: { app: 'web' } },
  spec: { template: { spec: { containers: [{ name: 'web', image: 'web:1' }] } } },
};
const operation = (fields) => `[JSONPatch{${fields}}]`;
const inPod = (fields) =>
  `Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{${fields}}}}}`;

function compileFor(expression, { resources = ['deployments'], apiGroups = ['apps', ''], ...spec } = {}) {
  const resourceRules = [{ apiGroups, apiVersions: ['v1'], operations: ['CREATE'], resources }];
  const merged = expression.startsWith('Object') && {
    mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
  };
  const { compiled, diagnostics } = compilation(
    patching('p', expression, { spec: { matchConstraints: { resourceRules }, ...merged, ...spec } }),
  );
  const warnings = diagnostics.map(({ message, help }) => `${message}; ${help}`).join('\n');
  expect(compiled, warnings).toBeDefined();
  return { compiled, warnings, stops: findCertainFailures(compiled).size > 0 };
}

async function isAdmitted(compiled) {
  const { kinds, snapshot } = simulate(compiled, []);
  const { request } = submit({ object: DEPLOYMENT }, kinds);
  return (await decideThroughPhases(loadEngine(compiled), request, assumedCluster(snapshot))).allowed;
}

const BOTH = ['Fail', 'Ignore'];

it.each([
  [add('/spec/nodeSelector', "{'a': 'b'}"), 'did you mean `spec.template.spec.nodeSelector`', BOTH],
  [`${add('/spec/nodeSelector', '{}')} + ${add('/spec/nodeSelector/a', "'b'")}`, 'no field `spec.nodeSelector`', BOTH],
  [add('/spec/nodeSelector/a', "'b'"), 'no field `spec.nodeSelector`', ['Fail']],
  [add('/spec/hostname', 'object.metadata.labels.app'), 'no field `spec.hostname`', ['Fail']],
  [add(`${POD}/tolerations`, "{'key': 'a'}"), 'must be a list, but the mutation writes an object', BOTH],
  [add(`${POD}/tolerations`, "[{'kye': 'a'}]"), 'did you mean `key`', BOTH],
  [add(`${POD}/containers/-`, "[{'name': 'a'}]"), 'write one value', BOTH],
  [add(`${POD}/containers/0/tty`, "'true'"), 'without quotes', BOTH],
  [add(`${POD}/containers/*/tty`, 'true'), 'write an index', ['Fail']],
  [add('/metadata/labels/pci', 'true'), 'put it in quotes', ['Fail']],
  [add(`${POD}/containers/0/resources`, "{'limits': {'memory': '512MB'}}"), 'must be a quantity', BOTH],
  [add(`${POD}/overhead`, "{'cpu': true}"), 'must be a quantity', BOTH],
  [add('/metadata/deletionTimestamp', "'2027-01-31'"), 'must be a time', BOTH],
  [add(`${POD}/containers/0/livenessProbe`, "{'tcpSocket': {'port': 1.5}}"), 'an integer or a string', BOTH],
  [inPod("overhead: {'memory': '1 Gi'}"), 'must be a quantity', ['Fail']],
  [add(`${POD}/containers/-/tty`, 'true'), 'after the last item', ['Fail']],
  [operation(`op: 'remove', path: '${POD}/containers/-'`), 'after the last item', ['Fail']],
  [operation(`op: 'replace', path: '${POD}/containers/-', value: {'name': 'a'}`), 'after the last item', ['Fail']],
  [add('spec/replicas', '2'), 'begin the path with `/`', BOTH],
  [operation("op: 'add', path: 'metadata/labels/' + object.kind, value: 'a'"), 'does not begin with `/`', ['Fail']],
  [add('spec.replicas', '2'), 'write `/spec/replicas`', ['Fail']],
  [operation("op: 'delete', path: '/spec/replicas'"), 'no operation `delete`', ['Fail']],
  [operation("op: 'copy', path: '/spec/replicas'"), 'needs `from`', ['Fail']],
  [operation("op: 'remove', path: '/spec/replica'"), 'did you mean `replicas`', ['Fail']],
  [`has(object.spec.paused) ? [] : ${add('/spec/paused', '1')}`, 'must be a boolean', []],
  [
    `${operation("op: 'test', path: '/spec/replicas', value: 1")} + ${add('/spec/paused', '1')}`,
    'must be a boolean',
    [],
  ],
  [
    `[0].map(i, JSONPatch{op: 'add', path: '${POD}/containers/' + string(i) + '/ty', value: true})`,
    'containers.*.ty',
    [],
  ],
  ["Object{spec: Object.spec{replicas: '2'}}", 'must be an integer', ['Fail']],
  ["Object{spec: Object.spec{replicas: has(object.spec.paused) ? dyn(1) : dyn('2')}}", 'must be an integer', []],
  ['Object{spec: Object.spec{replica: 2}}', 'not declared', ['Fail']],
  ["Object{spec: {'replica': 2}}", 'no field `spec.replica`', ['Fail']],
  ["Object{metadata: Object.metadata{labels: {'pci': true}}}", 'must be a string', ['Fail']],
  [
    inPod("containers: ['web'].map(c, Object.spec.template.spec.containers{name: c, tty: 'yes'})"),
    'must be a boolean',
    [],
  ],
])('%s warns "%s", and stops a sync under %j', async (expression, warning, stopping) => {
  for (const failurePolicy of BOTH) {
    const { compiled, warnings, stops } = compileFor(expression, { failurePolicy });

    expect(warnings).toContain(warning);
    expect(stops, failurePolicy).toBe(stopping.includes(failurePolicy));
    if (stops || failurePolicy === 'Fail') expect(await isAdmitted(compiled), failurePolicy).toBe(false);
  }
});

it.each([
  add(`${POD}/tolerations`, "[{'key': 'a'}]"),
  add(`${POD}/containers/-1/resources/limits`, "{'cpu': 1}"),
  add('/spec/strategy/rollingUpdate/maxSurge', "'10%'"),
  add('/spec/replicas', '2.0'),
  add('/spec/replicas', 'null'),
  add('/metadata/labels/example.com~1a', "'b'"),
  `${add('/scratch', '2')} + ${operation("op: 'move', from: '/scratch', path: '/spec/replicas'")}`,
  operation(`op: 'add', path: (object.kind == 'Pod' ? '' : '/spec/template') + '/spec/hostname', value: 'a'`),
  operation("op: 'test', path: '/', value: null"),
  inPod('hostNetwork: false, volumes: []'),
])('%s is correct', async (expression) => {
  const { compiled, warnings, stops } = compileFor(expression);

  expect([warnings, stops, await isAdmitted(compiled)]).toEqual(['', false, true]);
});

const FOR_PODS = add('/spec/hostname', "'a'");
const when = (expression) => ({ matchConditions: [{ name: 'when', expression }] });

it.each([
  [FOR_PODS, { resources: ['pods', 'deployments'] }, true, false],
  [`object.kind == 'Pod' ? ${FOR_PODS} : []`, { resources: ['pods', 'deployments'] }, false, false],
  [FOR_PODS, { resources: ['pods', 'deployments'], ...when("object.kind == 'Pod'") }, false, false],
  [FOR_PODS, { apiGroups: ['*'] }, true, false],
  [FOR_PODS, when('has(object.spec.hostname)'), true, false],
  [FOR_PODS, when('!has(object.spec.hostname)'), true, true],
  [`${add('/spec/replicas', "'2'")} + ${add('/spec/replicas', '2')}`, {}, true, false],
])('%s with %j warns: %s, and stops: %s', (expression, spec, ...expected) => {
  const { warnings, stops } = compileFor(expression, spec);

  expect([warnings !== '', stops]).toEqual(expected);
});

it.each([
  ['a number', '2'],
  ['a string with spaces around it', "' 500m '"],
  ['a computed value', 'object.metadata.labels.cpu'],
])('%s may be patched into a quantity', (_, value) => {
  expect(compileFor(add(`${POD}/overhead`, `{'cpu': ${value}}`))).toMatchObject({ warnings: '', stops: false });
});
