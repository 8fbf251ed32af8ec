/** The forms that count as real are those of kube-apiserver 1.34.3. */
import { expect, it } from 'vitest';
import { simulate } from '#authoring/simulate';
import { readTestCase, readTestFile } from '#authoring/testing/test-file.ts';
import { checkRequestIsReal } from '#authoring/testing/unreal-requests.ts';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { loadEngine } from '#runtime/admission';
import { POD, request, validating, validation } from '../../support/fixtures/policies.ts';

async function warningFor(test, expression = 'true') {
  const text = validating({ spec: validation(expression) });
  const { compiled } = compilePolicies(loadManifests([{ name: 'policy.yaml', text }]).documents);
  const simulation = simulate(compiled, []);
  const file = readTestFile('tests.yaml', [{ name: 'a', ...test, expect: { allowed: true } }]);

  const [warning] = await checkRequestIsReal(loadEngine(compiled), readTestCase(file, 0, simulation), simulation.kinds);
  return warning;
}

const named = (kind, name, apiVersion = 'v1') => ({ apiVersion, kind, metadata: { name } });
const EXEC = named('PodExecOptions', 'web');
const NAMESPACE = named('Namespace', 'shop');

it.each([
  ['a deletion with `object`', { operation: 'DELETE', object: POD }, 'write `oldObject` in place of `object`'],
  ['a deletion with both', { operation: 'DELETE', object: POD, oldObject: POD }, 'DELETE has only `oldObject`'],
  ['a creation with both', { operation: 'CREATE', object: POD, oldObject: POD }, 'CREATE has only `object`'],
  ['an update with one object', { operation: 'UPDATE', object: POD }, 'give both'],
  ['a creation of the status', { subResource: 'status', object: POD }, 'write `operation: UPDATE`; UPDATE has'],
  [
    'a deletion as an eviction',
    { subResource: 'eviction', oldObject: named('Eviction', 'web', 'policy/v1') },
    '`operation: CREATE`',
  ],
  ['a creation as an exec', { subResource: 'exec', operation: 'CREATE', object: EXEC }, '`operation: CONNECT`'],
  ['a connection to a Pod itself', { operation: 'CONNECT', object: POD }, 'only a subresource gets CONNECT'],
  ['an exec without a name', { subResource: 'exec', object: named('PodExecOptions') }, 'give it `metadata.name`'],
  ['a rename', { object: named('ConfigMap', 'a'), oldObject: named('ConfigMap', 'b') }, 'cannot change the name'],
  ['a request for another name', { request: request(POD, { name: 'db' }) }, 'write `name: web`'],
  ['a Node in a namespace', { object: named('Node', 'a'), namespace: 'shop' }, 'remove `namespace`'],
  ['a Namespace in another', { object: NAMESPACE, namespace: 'tools' }, 'write `namespace: shop`'],
  ['a Pod in two namespaces', { request: request(POD, { namespace: 'tools' }) }, 'write `namespace: shop` in each'],
  ['the options of another operation', { object: POD, options: { kind: 'DeleteOptions' } }, '`kind: CreateOptions`'],
  ['options beside an exec', { subResource: 'exec', object: EXEC, options: { tty: true } }, 'remove `options`'],
])('%s gets the correct form', async (_, test, advice) => {
  const warning = await warningFor(test);

  expect(warning).toContain(advice);
  expect(warning).not.toContain('another result');
});

it.each([
  ['a deletion with `object`', { operation: 'DELETE', object: POD }, "object.metadata.name != 'a'"],
  ['an update with one object', { operation: 'UPDATE', object: POD }, 'oldObject == null'],
  ['a creation with `oldObject`', { operation: 'CREATE', oldObject: POD }, 'object == null'],
  ['options without their kind', { object: POD, options: { fieldManager: 'a' } }, "request.options.kind != ''"],
])('%s is told if the real request has another result', async (_, test, expression) => {
  expect(await warningFor(test, expression)).toContain('the real one has another result');
});

it.each([
  ['a creation', { object: POD }],
  ['one with a generated name', { object: { ...POD, metadata: { generateName: 'web-' } } }],
  ['an update of the status', { subResource: 'status', object: POD, oldObject: POD }],
  ['a deletion with options', { oldObject: POD, options: { gracePeriodSeconds: 0 } }],
  ['the deletion of a collection', { request: request(null, { operation: 'DELETE', oldObject: POD, name: '' }) }],
  ['a proxy of a Node', { resource: 'nodes', subResource: 'proxy', object: named('NodeProxyOptions', 'a') }],
  ['an exec', { subResource: 'exec', object: EXEC }],
  ['an eviction', { subResource: 'eviction', object: named('Eviction', 'web', 'policy/v1') }],
  ['a Namespace', { object: NAMESPACE }],
  ['a kind without a definition', { object: named('Widget', 'a', 'example.com/v1'), namespace: 'shop' }],
])('%s is real', async (_, test) => {
  expect(await warningFor(test)).toBeUndefined();
});
