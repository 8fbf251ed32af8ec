/** `postern lint --fix`, and the files that verbs read. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { partMatcher, pathMatcher } from '#authoring/files/glob.ts';
import { readYamlValues } from '#compiler/manifest';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder = '';
beforeAll(async () => {
  folder = temporaryFolder('lint');
});

async function write(name: string, text: string): Promise<string> {
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text);
  return path;
}

interface Parts {
  readonly rule?: string;
  readonly validation?: string;
  readonly condition?: string;
}

const RULE = 'apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]';
const policy = ({ rule = RULE, validation = 'expression: "true"', condition = '"true"' }: Parts = {}): string => `
# a policy
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: a}   # its name
spec:
  matchConstraints:
    resourceRules: [{${rule}}]
  matchConditions:
  - name: a
    expression: ${condition}
  validations:
  - ${validation}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: a}
spec: {policyName: a, validationActions: [Deny]}
`;

describe('--fix changes', () => {
  it.each<readonly [string, Parts, Parts]>([
    ['a value into a list', { rule: RULE.replace('[CREATE]', 'CREATE') }, { rule: RULE }],
    [
      'a policy with a repeated key',
      { rule: `${RULE.replace('pods', 'Pod')}, scope: Namespaced, scope: Namespaced` },
      { rule: `${RULE}, scope: Namespaced, scope: Namespaced` },
    ],
    ['a kind into its resource', { rule: RULE.replace('pods', 'Pod') }, { rule: RULE }],
    ['the name of the core group', { rule: RULE.replace('""', 'core') }, { rule: RULE }],
    [
      'a group with its version',
      { rule: RULE.replace('""', 'apps/v1').replace('pods', 'deployments') },
      { rule: RULE.replace('""', 'apps').replace('pods', 'deployments') },
    ],
    [
      'has() on a key, in single quotes',
      { validation: `expression: '!has(object.metadata.labels["it''s"])'` },
      { validation: `expression: '!("it''s" in object.metadata.labels)'` },
    ],
    [
      'has() on a key, in double quotes',
      { validation: 'expression: "has(object.metadata.labels[\\"a\\"]) && true"' },
      { validation: 'expression: "\\"a\\" in object.metadata.labels && true"' },
    ],
    [
      'has() on a key, in a plain string that then needs quotes',
      { validation: 'expression: has(object.metadata.labels["a"]) # why' },
      { validation: 'expression: "\\"a\\" in object.metadata.labels" # why' },
    ],
    [
      'a value that two rules share by an anchor',
      { rule: `${RULE.replace('pods', '&kind Pod')}}, {${RULE.replace('pods', '*kind')}` },
      { rule: `${RULE.replace('pods', '&kind pods')}}, {${RULE.replace('pods', '*kind')}` },
    ],
    [
      'a check into its answer, over two lines',
      { validation: `expression: >-\n      authorizer.group("")\n      .resource("pods").check("get")` },
      { validation: `expression: >-\n      authorizer.group("")\n      .resource("pods").check("get").allowed()` },
    ],
    [
      'the field of a message that is an expression',
      { validation: `{expression: "false", message: "'no ' + object.metadata.name"}` },
      { validation: `{expression: "false", messageExpression: "'no ' + object.metadata.name"}` },
    ],
    [
      'the namespace in a condition',
      { condition: 'namespaceObject.metadata.name != "a"' },
      { condition: 'request.namespace != "a"' },
    ],
  ])('%s', async (_, before, after) => {
    const path = await write('fix.yaml', policy(before));
    const { out } = await runPostern(['lint', path, '--fix']);
    expect(await readFile(path, 'utf8')).toBe(policy(after));
    expect(out).toContain('corrected 1 mistake\n');
  });

  it('several mistakes in a file, also those that only show when others are gone', async () => {
    const rule = 'apiGroups: [core], apiVersions: [v1], operations: CREATE, resources: [Pod]';
    const path = await write('fix.yaml', policy({ rule }));
    const { code, out } = await runPostern(['lint', path, '--fix']);
    expect(code).toBe(0);
    expect(await readFile(path, 'utf8')).toBe(policy());
    expect(out).toBe(`corrected 3 mistakes\n2 objects in 1 file: nothing to report\n`);
  });

  it('no value that another field shares by an anchor, and does not offer that', async () => {
    const shared = { rule: RULE.replace('pods', '&kind Pod'), validation: '{expression: "true", message: *kind}' };
    const path = await write('fix.yaml', policy({ ...shared, condition: 'namespaceObject.metadata.name != "a"' }));
    const { out, err } = await runPostern(['lint', path, '--fix']);
    expect(await readFile(path, 'utf8')).toBe(policy({ ...shared, condition: 'request.namespace != "a"' }));
    expect(out).toBe('corrected 1 mistake\n');
    expect(err).toContain('warning[unknown-resource]: ');
  });

  it('a list in JSON, which stays JSON', async () => {
    const listOf = (parts) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: readYamlValues(policy(parts)) });
    const validation = `{expression: "false", message: "'no ' + object.metadata.name"}`;
    const path = await write('fix.json', listOf({ rule: RULE.replace('pods', 'Pod'), validation }));
    await runPostern(['lint', path, '--fix']);
    expect(await readFile(path, 'utf8')).toBe(listOf({ validation: validation.replace('message', '$&Expression') }));
  });

  it('nothing without the flag, and says what it would correct', async () => {
    const text = policy({ rule: RULE.replace('pods', 'Pod') });
    const path = await write('fix.yaml', text);
    const { out, err } = await runPostern(['lint', path]);
    expect(await readFile(path, 'utf8')).toBe(text);
    expect(out).toBe('--fix corrects 1 of them\n');
    expect(err).toContain('warning[unknown-resource]: ');
  });
});

it('the policies of postern get a warning only for the params that a user must fill in', async () => {
  const { code, err } = await runPostern(['lint', 'policies']);
  const warned = [...err.matchAll(/^policies\/([\w-]+)\/params\.yaml:\d+:\d+: warning\[empty-param\]/gm)];

  expect(code).toBe(0);
  expect(warned.map(([, policy]) => policy)).toEqual([
    'certificate-issuers',
    'external-secret-keys',
    'image-mirror',
    'ingress-classes',
    'ingress-hosts',
    'pull-secrets',
  ]);
  expect(err.match(/^policies\/image-\w+\/attestor\.yaml:.*empty-param/gm)).toHaveLength(2);
  expect(err).toMatch(/\n0 errors, 8 warnings\n$/);
});

it('an annotation of GitHub Actions has the place, the code and the help', async () => {
  const path = await write('fix.yaml', policy({ rule: RULE.replace('pods', 'Pod') }));
  const { out } = await runPostern(['lint', path, '-o', 'github']);
  expect(out).toBe(
    `::warning file=${path},line=8,title=unknown-resource::rules name resources, not kinds: \`Pod\` never matches%0Awrite \`pods\`\n`,
  );
});

describe('files', () => {
  beforeAll(async () => {
    await write('all/a.yaml', policy());
    await write('all/values.yaml', 'replicas: 1\n');
    await write(
      'all/old/b.yaml',
      policy().replaceAll('name: a}', 'name: b}').replace('policyName: a', 'policyName: b'),
    );
  });
  const run = (...args: readonly string[]) => runPostern(args);

  it('a folder: what is not a Kubernetes object is left out, with a note', async () => {
    const { out, err } = await run('lint', join(folder, 'all'));
    expect(out).toBe('4 objects in 2 files: nothing to report\n');
    expect(err).toBe(`skipped ${join(folder, 'all/values.yaml')}: no Kubernetes object\n`);
  });

  it('--exclude leaves out a folder', async () => {
    const { out } = await run('compile', join(folder, 'all'), '--exclude', 'old');
    expect(out).toMatch(/^1 policy, 1 binding/);
  });

  it('--exclude leaves out tests', async () => {
    const { code, err } = await run('test', 'policies/latest-tag', '--exclude', 'latest-tag');
    expect([code, err]).toEqual([2, expect.stringContaining('found no Kubernetes object')]);
  });

  it('a pattern', async () => {
    expect((await run('lint', join(folder, 'all/**/b.yaml'))).out).toBe('2 objects in 1 file: nothing to report\n');
    expect(await run('lint', join(folder, 'all/*.json'))).toMatchObject({ code: 2, err: /no file matches/ });
  });

  it('a folder without Kubernetes objects', async () => {
    const { code, err } = await run('lint', join(folder, 'all'), '--exclude', 'a.yaml', '--exclude', 'old');
    expect(code).toBe(2);
    expect(err).toContain('found no Kubernetes object in');
  });

  it('a bundle for `compile`', async () => {
    const bundle = join(folder, 'a.json.gz');
    await run('compile', join(folder, 'all/a.yaml'), '--out', bundle);
    const { code, err } = await run('compile', bundle);
    expect([code, err]).toEqual([
      2,
      `postern: \`${bundle}\` is a compiled bundle: give the YAML files that it was made from. Publishing compiles those into the same bundle\n`,
    ]);
  });

  it('a manifest for `eval`', async () => {
    const pod = await write('pod.yaml', 'apiVersion: v1\nkind: Pod\n');
    const { code, err } = await run('eval', '-f', join(folder, 'all/a.yaml'), pod);
    expect(code).toBe(2);
    expect(err).toMatch(/for manifests use `postern check \S+pod\.yaml -f \S+a\.yaml`/);
  });
});

describe('patterns', () => {
  it.each([
    ['a/*.yaml', 'a/b.yaml', true],
    ['a/*.yaml', 'a/b/c.yaml', false],
    ['a/**/*.yaml', 'a/b/c.yaml', true],
    ['a/**/*.yaml', 'a/c.yaml', true],
    ['./a/?.yaml', 'a/b.yaml', true],
    ['a/{b,c}.yaml', 'a/c.yaml', true],
    ['a/b.yaml', 'a/bxyaml', false],
  ])('%s matches the whole path %s: %s', (glob, path, matches) => {
    expect(pathMatcher(glob)(path)).toBe(matches);
  });

  it.each([
    ['vendor', 'a/vendor/b.yaml', true],
    ['vendor', 'a/vendors/b.yaml', false],
    ['*.tmp.yaml', 'a/b.tmp.yaml', true],
    ['a/old/', 'x/a/old/b.yaml', true],
  ])('%s matches a part of %s: %s', (glob, path, matches) => {
    expect(partMatcher(glob)(path)).toBe(matches);
  });
});

it.each([
  ['14d', 'lint', 'write its end: `expires: 2027-01-15`'],
  ['2 weeks', 'compile', 'write its end: `expires: 2027-01-15`'],
  ['36h', 'lint', 'write its end: `expires: 2027-01-02T22:00:00Z`'],
  ['soon', 'lint', 'must be a date like'],
])('an exception with `expires: %s` gets from `%s` what to write', async (expires, command, advice) => {
  const spec = `{policies: [a], namespaces: [shop], reason: old, owner: shop, expires: ${expires}}`;
  const exception = `{apiVersion: postern.dev/v1, kind: Exception, metadata: {name: e}, spec: ${spec}}`;
  const path = await write('duration/policy.yaml', `${policy()}---\n${exception}\n`);

  const { code, err } = await runPostern([command, path], { now: () => Date.parse('2027-01-01T10:00:00Z') });

  expect([code, err]).toEqual([1, expect.stringContaining(advice)]);
});
