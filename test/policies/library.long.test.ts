/** Every policy that ships: its files, its tests with either binding, and what the catalog says of it. */

import { appendFileSync, cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { readShippedPolicies } from '#authoring/catalog/shipped.ts';
import { parseCheckControls, parseControls } from '#authoring/catalog/standards.ts';
import { admitAndCheckPatch } from '#authoring/check/judge/checked-admission.ts';
import { readDocument } from '#authoring/files/read-document.ts';
import { assumedCluster, simulate } from '#authoring/simulate';
import { readTestCase, type TestCase } from '#authoring/testing/test-file.ts';
import { runTest } from '#authoring/testing/test-run.ts';
import type { TestResult } from '#authoring/testing/test-suite.ts';
import type { Outcome } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import { testIo } from '../support/fake-io.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { load } from './load.ts';

const root = fileURLToPath(new URL('../../policies', import.meta.url));
const library = await readShippedPolicies(testIo());

describe.each(library)('policies/$name', ({ name, kind, readme, ...facts }) => {
  const folder = join(root, name);
  const isMutating = kind === 'MutatingAdmissionPolicy';

  it('has its files, and nothing that `kubectl apply -f` cannot take', () => {
    const optional = ['params.yaml', 'attestor.yaml'].filter((file) => existsSync(join(folder, file)));
    const deny = isMutating ? [] : ['deny.yaml.off'];
    expect(readdirSync(folder).sort()).toEqual(
      ['README.md', 'binding.yaml', 'policy.yaml', 'test', ...optional, ...deny].sort(),
    );
  });

  it('says what it does, why, and for whom', () => {
    expect(Object.entries({ ...readme, ...facts }).filter(([, text]) => text === '')).toEqual([]);
    expect(facts.severity).toMatch(/^(low|medium|high|critical)$/);
    expect(facts.kubernetes).toMatch(/^1\.\d\d$/);
    expect(readme.Why).toMatch(/\]\(https:/);
    expect(readFileSync(join(folder, 'README.md'), 'utf8').match(/^- /gm)).toHaveLength(5);
  });

  it('says so if kube-system is exempt', () => {
    const isExempt = readFileSync(join(folder, 'policy.yaml'), 'utf8').includes("request.namespace in ['kube-system']");
    expect(!isExempt || /amespaces in the (first )?condition/.test(readme.Exceptions)).toBe(true);
  });

  it('carries only controls that exist', () => {
    const { annotations } = readDocument('policy.yaml', readFileSync(join(folder, 'policy.yaml'), 'utf8')).metadata;
    const { controls, unknown } = parseControls(annotations['postern/controls'] ?? '');
    expect(unknown).toEqual([]);
    for (const [check, own] of parseCheckControls(annotations['postern/check-controls'] ?? '')) {
      expect(readFileSync(`policies/${name}/policy.yaml`, 'utf8')).toMatch(new RegExp(`// check: ${check}\\b(?!-)`));
      expect(own.unknown).toEqual([]);
      for (const [standard, ids] of Object.entries(own.controls))
        expect(controls[standard]).toEqual(expect.arrayContaining(ids));
    }
  });

  it('denies with 403, because a forced apply deletes the object after 422', () => {
    const { spec } = readDocument('policy.yaml', readFileSync(join(folder, 'policy.yaml'), 'utf8'));
    expect((spec.validations ?? []).filter(({ reason }) => reason !== 'Forbidden')).toEqual([]);
  });

  it('compiles without a warning', async () => {
    const { code, err } = await runPostern(['compile', folder]);
    expect(code).toBe(0);
    expect(err).toBe('');
  });

  it('passes its own tests, at least four', async () => {
    const { out } = await runPostern(['test', folder, '--output', 'json']);
    const { results } = JSON.parse(out) as { readonly results: readonly TestResult[] };
    expect(results.filter(({ differences }) => differences.length > 0)).toEqual([]);
    expect(results.length).toBeGreaterThanOrEqual(4);
  });

  it('has tests that reach every branch', async () => {
    const { code, out } = await runPostern(['test', withTestsForAddedKinds(name, folder), '--coverage']);
    expect(code, out).toBe(0);
    expect(out).toMatch(/coverage: 100%, (\d+) of \1 branches/);
  });

  if (!isMutating)
    it('denies with its second binding, or warns about a workload, and never does both', async () => {
      const { engine, file } = await load(folder, ['policy.yaml', 'deny.yaml.off']);
      let denied = 0;
      for (const index of file.tests.keys()) {
        const test = readTestCase(file, index, simulate({}, []));
        const [message] = test.expect.violations ?? [];
        const suffix = warningBinding(folder, test);
        const isDenied = message !== undefined && suffix === undefined;
        const warnings = isDenied ? [] : (test.expect.violations ?? []).map(() => `${name}-${suffix}`);
        const effect = { allowed: !isDenied, warnings };
        expect([test.name, await runTest(engine, { ...test, expect: { ...test.expect, ...effect } })]).toEqual([
          test.name,
          [],
        ]);
        if (isDenied) denied++;
      }
      expect(denied).toBeGreaterThan(0);
    });
});

describe.each(library.filter(({ kind }) => kind === 'MutatingAdmissionPolicy'))('policies/$name', ({ name }) => {
  it('has nothing to change in what it has changed', async () => {
    const { engine, file } = await load(join(root, name), ['policy.yaml', 'binding.yaml']);
    const cases = file.tests.map((_, index) => readTestCase(file, index, simulate({}, [])));
    expect(cases.length).toBeGreaterThan(0);
    for (const test of cases) {
      const first = await mutated(engine, test);
      const second = await mutated(engine, { ...test, request: { ...test.request, object: first.object ?? null } });
      expect([test.name, second.patch]).toEqual([test.name, []]);
    }
  });
});

it('docs/reference/policies.md is what `npm run docs` makes of the folders', async () => {
  const { out } = await runPostern(['catalog', '--output', 'markdown']);
  expect(readFileSync(join(root, '../docs/reference/policies.md'), 'utf8')).toBe(out);
});

async function mutated(engine: Engine, { request, cluster }: TestCase): Promise<Outcome> {
  const result = await admitAndCheckPatch(engine, request, assumedCluster(cluster), { phases: ['mutate'] });
  if (result.kind === 'undecided') throw new Error(result.message);
  return result.outcome;
}

/** The suffix of the binding that only warns about such a request, if the README says that one does. */
function warningBinding(folder: string, { request: { resource, operation, object } }: TestCase): string | undefined {
  const says = (words: string): boolean => readFileSync(join(folder, 'README.md'), 'utf8').includes(words);
  const isOfHelm = object?.metadata?.labels?.['app.kubernetes.io/managed-by'] === 'Helm';
  if (operation === 'UPDATE' && isOfHelm && says("Updates of Helm's objects")) return 'helm';

  const isWarned =
    says('Workloads are still') ||
    (operation === 'UPDATE' && says('Updates of workloads')) ||
    (resource.resource === 'statefulsets' && says('New StatefulSets are still'));
  return resource.resource !== 'pods' && isWarned ? 'workloads' : undefined;
}

/** Only a custom workload reaches some branches. Such a policy is copied, and gets a rule and tests for Rollouts. */
function withTestsForAddedKinds(name: string, folder: string): string {
  const tests = new URL(`added-kinds/${name}.yaml`, import.meta.url);
  if (!existsSync(tests)) return folder;

  const copy = temporaryFolder(name);
  cpSync(folder, copy, { recursive: true });
  appendFileSync(join(copy, 'test/tests.yaml'), readFileSync(tests, 'utf8'));

  const rule = '    - {apiGroups: [argoproj.io], apiVersions: ["*"], operations: [CREATE], resources: [rollouts]}\n';
  const policy = readFileSync(join(folder, 'policy.yaml'), 'utf8');
  writeFileSync(join(copy, 'policy.yaml'), policy.replace('    resourceRules:\n', `$&${rule}`));
  return copy;
}
