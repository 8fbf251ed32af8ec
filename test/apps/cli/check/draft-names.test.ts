/** Users choose the names in a draft. Whatever they are, it compiles, and no other object passes by it. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeEach, expect, it } from 'vitest';
import { draftsOfViolators } from '#authoring/check';
import { goneViolators } from '#authoring/check/drafts/recorded-violators.ts';
import { compile, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const rule = { apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] };
const COMPLIES =
  '!has(object.spec) ? false : object.spec.containers.all(c, c.?ports.orValue([]).all(p, !has(p.hostPort)))';
const POLICY = policy('p'.repeat(250), COMPLIES, { spec: { matchConstraints: { resourceRules: [rule] } } });

let folder = '';
beforeEach(async () => {
  folder = temporaryFolder('exact');
  await mkdir(join(folder, 'policies'));
  await writeFile(join(folder, 'policies/all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: POLICY }));
});

const check = (items, ...flags) =>
  runPostern(['check', '-', '-f', join(folder, 'policies'), ...flags], {
    stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });

/** Saves the draft for `seen`, and gives the objects of `asked` that pass then. */
async function passingAfterDraft(seen, asked) {
  const draft = await check(seen, '--draft-exceptions', '2099-01-01');
  await writeFile(join(folder, 'policies/draft.yaml'), draft.out);
  const { code, out, err } = await check(asked, '-o', 'json');
  expect(code, err).toBeLessThan(2);

  const results = JSON.parse(out);
  expect(results).toHaveLength(asked.length);
  return { passing: asked.filter((_, index) => results[index].result !== 'denied'), notes: draft.err };
}

const role = (metadata) => ({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata });
const withPort = (name, hostPort = 80) => ({
  containers: [{ name, image: 'a:1', ports: [{ containerPort: 80, hostPort }] }],
});
const pod = (metadata) => ({ apiVersion: 'v1', kind: 'Pod', metadata, spec: withPort('app') });
const widget = (metadata, spec) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata, spec });

const odd = fc.string({ unit: fc.constantFrom(...'aaab**?. -\t\'"\\[$\u2028é'), minLength: 1, maxLength: 5 });
const roleName = odd.filter((name) => !/^\.\.?$/.test(name));
const sample = (arbitrary, count) => fc.sample(arbitrary, { seed: Number(process.env['SEED'] ?? 1), numRuns: count });
const SHORT_NAMES = ['a', 'b', 'aa', 'ab', 'a-a', 'a.b'];

it('a draft for Roles covers exactly their names', async () => {
  const names = [...new Set([...sample(roleName, 150), ...SHORT_NAMES])];
  const roles = names.map((name, index) => role({ name, namespace: 'shop', generateName: names[index + 1] }));
  const seen = roles.filter((_, index) => index % 2 === 0);

  expect((await passingAfterDraft(seen, roles)).passing).toEqual(seen);
});

it('a draft for Pods with made-up owners covers no Pod of another owner', async () => {
  const owned = (name, kind, owner) =>
    pod({
      name,
      namespace: 'shop',
      ownerReferences: [{ apiVersion: 'a/v1', kind, name: owner, uid: '1', controller: true }],
    });
  const owners = sample(fc.tuple(fc.constantFrom('Job', 'Widget', 'a kind'), odd), 60);
  const seen = owners.map(([kind, name], index) => owned(`seen${index}`, kind, name));
  const others = ['Job', 'Widget'].flatMap((kind) => ['abc', 'bcd', 'a-c'].map((name) => owned('other', kind, name)));

  expect((await passingAfterDraft(seen, [...seen, ...others])).passing).toEqual(seen);
});

it('a generateName stays a prefix of characters, and a pattern gets a note', async () => {
  const roles = ['a*bcdfg', 'a-bcdfg', 'run-bcdfg'].map((name) => role({ name, namespace: 'shop' }));
  const seen = ['a*', 'run-'].map((generateName) => role({ generateName, namespace: 'shop' }));

  const { passing, notes } = await passingAfterDraft(seen, roles);

  expect(passing).toEqual([roles[0], roles[2]]);
  expect(notes).toMatch(/has a pattern.*Role shop\/run-\*/);
});

it.each([
  ['no container can be named `*`', { namespace: 'shop' }, withPort('*')],
  ['no container can be named `a b`', { namespace: 'shop' }, withPort('a b')],
  ['no host port can be 70000', { namespace: 'shop' }, withPort('app', 70_000)],
  ['no namespace can be named `sh*`', { namespace: 'sh*' }, withPort('app')],
])('%s, so there is no draft', async (note, metadata, spec) => {
  const { out, err } = await check([widget({ name: 'a', ...metadata }, spec)], '--draft-exceptions', '2099-01-01');

  expect([out, err]).toEqual(['', expect.stringContaining(note)]);
});

it.each([
  ['configmaps', 'shop', 'hook', true],
  ['configmaps', undefined, 'hook', false],
  ['configmaps', '*', 'hook', false],
  ['configmaps', 'shop', 'h*', false],
  ['namespaces', 'shop', 'shop', true],
  ['namespaces', 'shop', 'blog', false],
  ['nodes', undefined, 'a', true],
  ['nodes', 'shop', 'a', false],
])('a record of %s in %s named %s is drafted: %s', (resource, namespace, name, isDrafted) => {
  const record = { policy: 'p', action: 'Warn', operation: 'CREATE', message: '', resource, namespace, name };
  const notes = [];

  const found = goneViolators([record], new Map(), compile([policy('p')]), (line) => notes.push(line));

  expect([found.length, notes.length]).toEqual(isDrafted ? [1, 0] : [0, 1]);
});

it('a recorded Role, and a finding of an audit, keep their names too', () => {
  const resource = 'roles.rbac.authorization.k8s.io';
  const record = {
    policy: 'p',
    action: 'Warn',
    operation: 'CREATE',
    message: '',
    resource,
    namespace: 'a',
    name: 'a*',
  };
  const findings = ['Job', 'PodDisruptionBudget'].map((kind) => ({ policy: 'p', namespace: 'a', kind, name: 'a*' }));
  const expression = expect.stringMatching(/^object.metadata.name == .a\*.$/);

  expect(goneViolators([record], new Map(), compile([policy('p')]), () => {})).toMatchObject([
    { nameCondition: expression },
  ]);
  expect(draftsOfViolators(findings, { expires: '2099-01-01', view: { now: 0 }, taken: [] })).toMatchObject([
    { spec: { objects: [{ kind: 'PodDisruptionBudget' }], matchConditions: [{ expression }] } },
  ]);
});
