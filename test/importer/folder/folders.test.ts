import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { postern } from '#apps/cli/postern.ts';
import { writeImportFiles } from '#importer/write.ts';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { clusterPolicy, constraint, mutator, NEEDS_TEAM, pod, TEMPLATE, yaml } from '../documents.ts';

const run = (...args: readonly string[]) => runPostern(args);

async function folderWith(files: Readonly<Record<string, readonly object[]>>) {
  const folder = temporaryFolder('import');
  for (const [name, objects] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, `${name}.yaml`), objects.map((one) => stringify(one)).join('---\n'));
  }
  return folder;
}

const kyvernoTest = (results: string) =>
  yaml(
    `apiVersion: cli.kyverno.io/v1alpha1, kind: Test, metadata: {name: t}, resources: [pods.yaml], results: [${results}]`,
  );
const result = (name: string, outcome: string) =>
  `{policy: p, rule: r, kind: Pod, resources: [${name}], result: ${outcome}}`;

it.each<[string, Record<string, readonly object[]>, number]>([
  [
    'an audited rule',
    {
      policy: [clusterPolicy(NEEDS_TEAM, 'validationFailureAction: Audit')],
      pods: [pod(), pod('name: b, labels: {team: a}')],
      'kyverno-test': [kyvernoTest(`${result('a', 'fail')}, ${result('shop/b', 'pass')}`)],
    },
    2,
  ],
  [
    'a mutation',
    {
      policy: [clusterPolicy('mutate: {patchStrategicMerge: {metadata: {labels: {a: b}}}}')],
      pods: [pod()],
      after: [pod('labels: {a: b}')],
      'kyverno-test': [kyvernoTest(result('a', 'pass, patchedResources: after.yaml'))],
    },
    1,
  ],
  [
    'a gator suite',
    {
      template: [TEMPLATE],
      constraint: [constraint()],
      pod: [pod()],
      suite: [
        yaml(
          'apiVersion: test.gatekeeper.sh/v1alpha1, kind: Suite, tests: [{name: t, constraint: constraint.yaml, cases: [{name: c, object: pod.yaml, assertions: [{violations: yes}]}]}]',
        ),
      ],
    },
    1,
  ],
])('the tests of %s come along and pass', async (_, files, count) => {
  const out = await folderWith({});
  expect(await run('import', await folderWith(files), '--out', out)).toMatchObject({ code: 0 });
  const { results } = JSON.parse((await run('test', out, '-o', 'json')).out);
  expect(results).toMatchObject(Array(count).fill({ differences: [] }));
  expect(await run('lint', out)).toMatchObject({ code: 0 });
});

it('a folder without policies is bad input', async () => {
  const folder = await folderWith({ shop: [yaml('apiVersion: v1, kind: Namespace, metadata: {name: shop}')] });
  expect(await run('import', folder)).toMatchObject({ code: 2, err: expect.stringContaining('found no policy') });
});

it('--warn neither denies nor mutates', async () => {
  const { out } = await run(
    'import',
    '--warn',
    await folderWith({ all: [clusterPolicy(NEEDS_TEAM), mutator('Assign', 'spec.priority', 'assign: {value: 1}')] }),
  );
  expect(out).toContain('validationActions: [Warn, Audit]');
  expect(out).not.toMatch(/Deny|Mutating/);
});

it('a second import writes nothing if it would replace a file', async () => {
  const out = await folderWith({});
  await run('import', await folderWith({ a: [clusterPolicy(NEEDS_TEAM)] }), '--out', out);
  expect(
    await run('import', await folderWith({ a: [TEMPLATE, constraint(), clusterPolicy(NEEDS_TEAM)] }), '--out', out),
  ).toMatchObject({ code: 2 });
  expect(await readdir(out)).toEqual(['originals', 'p-r']);
  expect(await readFile(join(out, 'p-r/policy.yaml'), 'utf8')).toContain(
    'pod.metadata.?labels.?team.orValue("") != ""',
  );
});

it('a new folder does not appear if the import fails while it writes', async () => {
  const out = join(await folderWith({}), 'imported');
  const files = new Map([
    ['a/policy.yaml', ''],
    ['a/policy.yaml/binding.yaml', ''],
  ]);
  await expect(writeImportFiles(out, files, testIo())).rejects.toThrow();
  expect(existsSync(out)).toBe(false);
});

const patching = (base: string) => yaml(`resources: [../${base}], patches: [{target: {kind: Strict}, patch: '[]'}]`);
const chartWith = (name: string) => ({
  'chart/Chart': [{ name: 'a' }],
  'chart/templates/a': [{ ...constraint(), metadata: { name } }],
});

it.each<[string, Record<string, readonly object[]>, string | undefined]>([
  ['an overlay', { 'prod/kustomization': [patching('base')] }, 'kubectl kustomize'],
  [
    'an overlay of a plain one',
    { 'prod/kustomization': [patching('all')], 'all/kustomization': [{ resources: ['../base'] }] },
    'kubectl kustomize',
  ],
  ['an overlay of other objects', { 'prod/kustomization': [patching('app')], 'app/pod': [pod()] }, undefined],
  ['a chart', chartWith('{{ .Values.name }}'), 'helm template'],
  ['a chart without placeholders', chartWith('a'), undefined],
])('what only a tool can render counts as left out: %s', async (_, files, command) => {
  const base = { 'base/all': [TEMPLATE, constraint()], 'base/kustomization': [{ resources: ['all.yaml'] }] };
  const { code, err } = await run('import', await folderWith({ ...base, ...files }));
  expect(/(\w+ \w+) \S+ \| postern import -/.exec(err)?.[1]).toBe(command);
  expect(code).toBe(command ? 1 : 0);
});

it('lint warnings of the result are shown', async () => {
  const folder = await folderWith({
    a: [
      clusterPolicy(
        'validate: {cel: {expressions: [{expression: "object.metadata.labels.a == \'b\'"}]}}, match: {resources: {kinds: [Secret]}}',
      ),
    ],
  });
  expect((await run('import', folder)).err).toContain('warning[');
});

it('the tests of an exception that ends still pass after that day', async () => {
  const exception =
    yaml(`apiVersion: kyverno.io/v2, kind: PolicyException, metadata: {name: e, labels: {cleanup.kyverno.io/ttl: 1d}},
    spec: {exceptions: [{policyName: p, ruleNames: [r]}], match: {any: [{resources: {names: [a]}}]}}`);
  const suite = { ...kyvernoTest(`${result('a', 'skip')}, ${result('b', 'fail')}`), exceptions: ['exception.yaml'] };
  const folder = await folderWith({
    policy: [clusterPolicy(NEEDS_TEAM)],
    exception: [exception],
    pods: [pod(), pod('name: b')],
    'kyverno-test': [suite],
  });

  const imported = await run('import', folder, '--out', join(folder, 'out'));
  const later = { ...testIo(), now: () => Date.parse('2099-01-01') };

  expect(imported).toMatchObject({ code: 0, err: expect.not.stringContaining('the case') });
  expect([await postern(['test', join(folder, 'out')], later), later.output()]).toEqual([0, '2 passed, 0 failed\n']);
});
