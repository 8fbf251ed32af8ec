/** The first message about a newcomer's mistake has its fix. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publishLive } from '#apps/cli/serve/live-policies.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { testIo } from '../support/fake-io.ts';
import {
  add,
  compile,
  exception,
  mutation,
  object,
  patching,
  policy,
  withParam,
} from '../support/fixtures/manifests.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const POD = { ...object('Pod', 'web'), spec: { containers: [{ name: 'app', image: 'app:1' }] } };
const PODS = { resources: ['pods'] };
const listOf = (items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: items.flat() }, null, 1);

function save(manifests) {
  const file = join(temporaryFolder('first'), 'policy.json');
  writeFileSync(file, listOf(manifests));
  return file;
}

const check = (manifests, flags = [], objects = [POD]) =>
  runPostern(['check', '-', '-f', save(manifests), ...flags], { stdin: listOf(objects) });
const firstHelp = ({ err }) => /help: (.*)/.exec(err)?.[1];

it.each([
  ["object.metadata.name.includes('x')", 'text.contains(part)'],
  ["object.metadata?.name == 'a'", 'a.?b.orValue'],
  ["(object.spec.hostname ?? 'a') == 'a'", 'a.?b.orValue'],
  ['object.spec.containers.length > 0', 'size('],
  ['request.name.length > 0', 'size('],
  ['dyn(object).spec.containers.length > 0', 'size('],
  ["object.kind === 'Pod'", 'write `==`'],
  ["object.kind !== 'Pod'", 'write `!=`'],
  ["object.spec.containers.some(c => c.name === 'a')", 'list.exists('],
  ["object.spec.containers.some(c, c.name == 'a')", 'list.exists('],
  ['object.spec.containers.every((c, i) => i < 3)', 'write `list.all('],
  ['size(object.spec.containers.filter(c => c.tty)) == 0', 'first argument'],
  ['/^web/.test(object.metadata.name)', 'matches('],
  ['size(Object.keys(object.spec)) > 0', 'gets its keys'],
  ['object.spec.hostname != undefined', 'has(a.b)'],
  ["object.kind.toLowerCase() == 'pod'", 'lowerAscii'],
  ["typeof object.kind == 'string'", 'type(a)'],
  ['const a = 1; a == 1', 'spec.variables'],
  ["(object.kind == 'a === b' // c => d", 'expected `)`'],
  ['self.spec.priority > 1', 'write `object`'],
  ['spec.priority > 1', '`object.spec`'],
  ['size(object.containers) > 0', '`spec.containers`'],
  ["object.spec.metadata.name == 'a'", '`metadata`'],
  ['size(object.spec.containers)', 'compare the value'],
  ["quantity('1Gi').isLessThan('2Gi')", 'quantity("1Gi")'],
  ["authorizer.resource('pods').check('get').allowed()", '.group('],
  ["object.kind.findAll('[0-9]*').all(n, int(n) < 9)", 'write `+`'],
  ['object.spec.initContainers.all(c, c.name != "")', 'has(object.spec.initContainers)'],
])('%s: %s', async (expression, help) => {
  expect(firstHelp(await check(policy('p', expression, PODS)))).toContain(help);
});

it.each([
  ["object.metadata.name.includes('we')", 1, true],
  ["variables.names.exists(name, name.includes('ap'))", 1, true],
  ["variables.names.includes('app')", 0, false],
  ["object.metadata.?finalizers.orValue(['a']).includes('a')", 0, false],
])('in Kubernetes 1.37, %s keeps its verdict', async (expression, code, isWarned) => {
  const spec = { variables: [{ name: 'names', expression: 'object.spec.containers.map(c, c.name)' }] };
  const result = await check(policy('p', expression, { ...PODS, spec }), ['--kubernetes', '1.37']);

  expect([result.code, result.err.includes('text.contains(part)')]).toEqual([code, isWarned]);
});

it.each([
  ['a patch without its parent', patching('p', add('/metadata/labels/a', "'b'"), PODS), 'add the parent first'],
  [
    'a quoted field',
    patching('p', add('/metadata/labels', "Object.metadata.labels{'a': 'b'}"), PODS),
    'a map without a type',
  ],
  [
    'a custom param',
    policy('p', 'params.on == true', { ...PODS, ...withParam({ name: 'a' }, 'Allowance') }),
    'kubectl get crd',
  ],
  [
    'a short paramRef',
    policy('p', 'params != null', withParam({ name: 'a', parameterNotFoundAction: undefined })),
    '`Allow`',
  ],
])('%s', async (_, manifests, help) => {
  expect(firstHelp(await check(manifests))).toContain(help);
});

it.each([[[]], [['--explain']], [['-o', 'yaml']], [['-o', 'json']]])(
  'with %j, only a failed expression gets its hint, once',
  async (flags) => {
    const validations = ["object.kind == 'Pod' || object.spec.hostname == 'a'", "variables.team == 'a'"].map(
      (expression) => ({ expression }),
    );
    const spec = { validations, variables: [{ name: 'team', expression: 'object.metadata.labels.team' }] };
    const { err } = await check(policy('p', '', { ...PODS, spec, binding: { validationActions: ['Warn'] } }), flags, [
      POD,
      POD,
    ]);

    expect(err.match(/warning: .*/g)).toEqual([expect.stringContaining('`metadata.labels`')]);
  },
);

it('says how to give the authorizer its roles', async () => {
  const { err } = await check(policy('p', "authorizer.path('/livez').check('get').allowed()", PODS));
  expect(err).toContain('kubectl get clusterroles,');
});

it('names the flag for the patches of many objects', async () => {
  const { out } = await check(mutation('mark', "'x'", PODS), [], Array(6).fill(POD));
  expect(out).toBe('--explain shows what the mutations change\n6 objects: 6 allowed; 6 changed\n');
});

it('only `lint` repeats a warning that many policies share', async () => {
  const unbound = ['a', 'b', 'c', 'd', 'e'].map((name) => policy(name)[0]);
  const { err } = await check(unbound);

  expect(err.match(/has no binding/g)).toHaveLength(1);
  expect(err).toContain('5 places have such a warning');
  expect((await runPostern(['lint', save(unbound)])).err.match(/has no binding/g)).toHaveLength(5);
});

it('a served access check says where its answers come from, until the files have a role', async () => {
  const asking = policy('p', "authorizer.path('/healthz').check('get').allowed()");
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'reader' } };
  const serve = async (manifests) => {
    const io = testIo();
    await publishLive(
      { paths: [save(manifests)], store: memoryStore(), cluster: 'dev', token: 't', isForCluster: false },
      io,
    );
    return io.errors();
  };

  expect(await serve([asking])).toContain('add the roles');
  expect(await serve([asking, role])).not.toContain('add the roles');
});

it('an exception for a container fits a check that calls a function of the newest Kubernetes', () => {
  const masks = policy('masks', 'object.spec.containers.all(c, cidr(c.args[0]).isMask())', PODS);
  const agent = exception('agent', {
    policies: ['masks'],
    namespaces: ['shop'],
    containers: ['agent'],
    expires: '2099-01-01',
  });

  expect(compile([masks, agent], { kubernetes: '1.38' }).exceptions).toHaveLength(1);
});
