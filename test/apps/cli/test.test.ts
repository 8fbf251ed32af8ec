/** `postern test`: coverage, expectations that it writes, drafts, and reports for other tools. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const POLICY = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: small}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]
  matchConditions:
  - name: not-system
    expression: object.metadata.namespace != 'kube-system'
  validations:
  - expression: >-
      object.spec.replicas <= 5 ||
      object.metadata.name == 'big'
    message: at most five replicas
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: small}
spec: {policyName: small, validationActions: [Deny]}
`;
const deployment = (replicas: number, name = 'web'): string =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}, namespace: shop}, spec: {replicas: ${replicas}, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: app, image: "app:1"}]}}}}`;

let folder = '';
const at = (name: string): string => join(folder, name);
const run = (...args: readonly string[]) => runPostern(['test', ...args]);

beforeAll(async () => {
  folder = temporaryFolder('testing');
  await writeFile(at('policy.yaml'), POLICY);
});

describe('--coverage', () => {
  beforeEach(() =>
    writeFile(at('tests.yaml'), `tests:\n- {name: few, object: ${deployment(3)}, expect: {allowed: true}}\n`),
  );

  it('names the validation that never failed, and the condition that never excluded a request', async () => {
    const { code, out } = await run(folder, '--coverage');
    expect(code).toBe(0);
    expect(out).toMatch(
      /policy\.yaml {2}37%\n {4}9 {2}matchCondition not-system never excluded a request\n {3}12 {2}validations\[0\] never failed\n/,
    );
    expect(out).toMatch(/^coverage: 37%, 3 of 8 branches$/m);
  });

  it('names the branches that are left when the whole is tested', async () => {
    const tests = [
      `{name: few, object: ${deployment(3)}, expect: {allowed: true}}`,
      `{name: many, object: ${deployment(6)}, expect: {allowed: false}}`,
    ];
    await writeFile(at('tests.yaml'), tests.map((one) => `- ${one}\n`).join(''));
    const { out } = await run(folder, '--coverage');
    expect(out).toMatch(/^ {3}13 {2}never true: object\.metadata\.name == 'big'$/m);
    expect(out).not.toContain('validations[0]');
  });

  it('writes lcov and a page', async () => {
    await run(folder, '--coverage-file', at('c.info'), '--coverage-file', at('c.html'));
    const lcov = await readFile(at('c.info'), 'utf8');
    expect(lcov).toMatch(/^SF:.*policy\.yaml\nDA:9,1\nDA:12,1\nDA:13,1\nLF:3\nLH:3\nBRDA:9,0,0,1\nBRDA:9,0,1,0\n/m);
    expect(lcov).toMatch(/\nBRF:8\nBRH:3\nend_of_record\n$/);
    const page = await readFile(at('c.html'), 'utf8');
    expect(page).toContain("<mark>object.metadata.name == 'big'</mark>");
    expect(page).toContain('← validations[0] never failed');
    expect(page).not.toMatch(/<script|src=|href=/);
  });
});

describe('--update', () => {
  const updated = async (tests: string) => {
    await writeFile(at('tests.yaml'), tests);
    const { code, err } = await run(folder, '--update');
    return { code, err, text: await readFile(at('tests.yaml'), 'utf8') };
  };

  it.each<[what: string, before: string, after: string]>([
    [
      'adds an expectation',
      `- name: a\n  object: ${deployment(6)}\n\n# end\n`,
      `- name: a\n  object: ${deployment(6)}\n  expect: {allowed: false, message: at most five replicas}\n\n# end\n`,
    ],
    [
      'adds one to a test on one line',
      `- {name: a, object: ${deployment(1)}}\n`,
      `- {name: a, object: ${deployment(1)}, expect: {allowed: true, warnings: []}}\n`,
    ],
    [
      'changes only what is wrong',
      `- name: a\n  object: ${deployment(6)}\n  expect:\n    # why\n    allowed: false # yes\n    message: at most four # no\n`,
      `- name: a\n  object: ${deployment(6)}\n  expect:\n    # why\n    allowed: false # yes\n    message: at most five replicas # no\n`,
    ],
    [
      'replaces what comes from a merge key',
      `- name: a\n  object: ${deployment(1)}\n  expect: {<<: {allowed: false}}\n`,
      `- name: a\n  object: ${deployment(1)}\n  expect: {allowed: true}\n`,
    ],
    [
      'removes what makes no sense any more',
      `- name: a\n  expect: {allowed: false, message: none} # x\n  object: ${deployment(1)}\n`,
      `- name: a\n  expect: {allowed: true} # x\n  object: ${deployment(1)}\n`,
    ],
    [
      'says why an object is denied now',
      `- name: a\n  expect: {allowed: true}\n  object: ${deployment(9)}\n`,
      `- name: a\n  expect: {allowed: false, message: at most five replicas}\n  object: ${deployment(9)}\n`,
    ],
    [
      'leaves a test that passes as it is',
      `- name: a\n  expect: {message: /five|six/}\n  object: ${deployment(9)}\n`,
      `- name: a\n  expect: {message: /five|six/}\n  object: ${deployment(9)}\n`,
    ],
    [
      'fills an empty expectation',
      `- {name: a, expect: {}, object: ${deployment(1)}}\n- name: b\n  object: ${deployment(1)}\n  expect:\n`,
      `- {name: a, expect: {allowed: true, warnings: []}, object: ${deployment(1)}}\n- name: b\n  object: ${deployment(1)}\n  expect: {allowed: true, warnings: []}\n`,
    ],
    [
      'replaces the expectation of another test only in this one',
      `- {name: a, expect: &ok {allowed: true}, object: ${deployment(1)}}\n- {name: b, expect: *ok, object: ${deployment(9)}}\n`,
      `- {name: a, expect: &ok {allowed: true}, object: ${deployment(1)}}\n- {name: b, expect: {allowed: false, message: at most five replicas}, object: ${deployment(9)}}\n`,
    ],
  ])('%s', async (_what, before, after) => {
    expect(await updated(before)).toMatchObject({ code: 0, text: after });
  });

  it('does not accept a mutation that is not idempotent', async () => {
    const mutating = POLICY.replaceAll('Validating', 'Mutating')
      .replace(
        / {2}validations:[\s\S]*?---/,
        `  failurePolicy: Fail\n  reinvocationPolicy: Never\n  mutations:\n  - patchType: JSONPatch\n    jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/replicas', value: object.spec.replicas + 1}]"}\n---`,
      )
      .replace(', validationActions: [Deny]', '');
    await writeFile(at('grow.yaml.off'), mutating);
    const { code, text } = await updated(`policies: [grow.yaml.off]\ntests:\n- name: a\n  object: ${deployment(1)}\n`);
    expect(code).toBe(1);
    expect(text).toContain('expect: {allowed: true, warnings: [], patched: {spec: {replicas: 2}}}');
  });

  it('writes nothing if a test that passes shares the expectation', async () => {
    const text = `tests:
- {name: a, object: ${deployment(9)}, expect: &same {allowed: true}}
- {name: b, object: ${deployment(1)}, expect: {<<: *same}}
`;
    expect(await updated(text)).toMatchObject({ text, err: expect.stringContaining('would change other values') });
  });
});

describe('--from', () => {
  it('drafts tests of the manifests that reach something new', async () => {
    const manifests = [deployment(1, 'one'), deployment(2, 'two'), deployment(9, 'nine'), deployment(9, 'big')];
    await writeFile(at('deploy.yaml.off'), manifests.join('\n---\n'));
    const { code, out, err } = await run('--from', at('deploy.yaml.off'), at('policy.yaml'));
    expect(code).toBe(0);
    expect([...out.matchAll(/^- name: (.*)$/gm)].map(([, name]) => name)).toEqual([
      'Deployment one is allowed',
      'Deployment nine is denied',
      'Deployment big is allowed',
    ]);
    expect(err).toBe('3 tests, from the manifests that reach something new in the policies\n');
    await writeFile(at('tests.yaml'), out);
    expect(await run(folder)).toMatchObject({ code: 0, out: '3 passed, 0 failed\n' });
  });

  it('says when the policies have nothing to do with the manifests', async () => {
    await writeFile(at('pod.yaml.off'), '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}');
    expect(await run('--from', at('pod.yaml.off'), at('policy.yaml'))).toMatchObject({ code: 2 });
  });
});

it.each([
  [
    'junit',
    /<testcase classname="\S+tests\.yaml" name="many" file="\S+tests\.yaml" line="2">\n {4}<failure message="expected the request to be allowed[^>]*>\S+tests\.yaml:2: /,
  ],
  ['github', /^::error file=\S+tests\.yaml,line=2,title=many::expected the request to be allowed, /],
])('reports a failure as %s, with its line', async (format, expected) => {
  await writeFile(at('tests.yaml'), `tests:\n- {name: many, object: ${deployment(9)}, expect: {allowed: true}}\n`);
  const { code, out } = await run(folder, '-o', format);
  expect(code).toBe(1);
  expect(out).toMatch(expected);
});
