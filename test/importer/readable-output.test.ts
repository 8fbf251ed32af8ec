/** What a team reads after an import: the policies, their tests and the report. */
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { clusterPolicy, constraint, document, NEEDS_TEAM, pod, TEMPLATE, yaml } from './documents.ts';
import { engineFor } from './imported-engine.ts';
import { imported, messagesOf, regoDocuments } from './rego-documents.ts';

const denying = (body) => `violation[{"msg": "no"}] { ${body} }`;
const variablesOf = (documents) =>
  Object.fromEntries(imported(documents).spec.variables.map(({ name, expression }) => [name, expression]));

const run = (args, input = '') => runPostern(args, { stdin: input });
const importOf = (items) => run(['import', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

it('the example of the guide prints what the guide shows', async () => {
  const guide = await readFile('docs/guides/migration.md', 'utf8');
  const [input, report, policy] = Array.from(guide.matchAll(/^```(?:yaml|text)\n(.*?)^```/gms), ([, text]) => text);
  const { out, err } = await run(['import', '-'], input);
  expect(`wrote policies/imported/trustedimages-pods\nwrote policies/imported/originals\n${err}`).toBe(report);
  expect(out.split('---\n')[0]).toBe(policy);
});

describe('the words of the author', () => {
  it('stay as annotations and comments', async () => {
    const [template, rules] = regoDocuments(`
      # Sidecars too.
      containers[c] { c := input.review.object.spec.containers[_] }
      containers[c] { c := input.review.object.spec.initContainers[_] }
      # Never used.
      unused { true }
      # A tag can move.
      violation[{"msg": c.name}] {
        c := containers[_] # regal ignore:some-rule
        moves(c.image) # not "#1"
      }
      # Also by default.
      moves(image) { endswith(image, "#latest") }`);
    const target = template.spec.targets[0];
    target.rego = `# METADATA\n# title: Tags\n# description: Of the Rego\n${target.rego}`;
    template.metadata.annotations = { description: 'Of the template' };
    const { out } = await importOf([template, rules]);
    expect(out).toContain('metadata.gatekeeper.sh/title: Tags\n    description: Of the template\n');
    expect(out).toContain('  # Sidecars too.\n  - name: containers\n');
    expect(out).toContain('  # A tag can move.\n  # not "#1"\n  # moves: Also by default.\n  - expression:');
    expect(out).not.toMatch(/Never used|regal|METADATA|# latest/);
  });

  it('cannot end a comment, and so become YAML', async () => {
    const { out } = await importOf(regoDocuments(`# a\u0085b\u2028c\rfailurePolicy: Ignore\n${denying('true')}`));
    expect(out).toContain('# a b c failurePolicy: Ignore\n');
    expect(parseAllDocuments(out)[0].toJS().spec.failurePolicy).toBeUndefined();
  });
});

describe('a parameter', () => {
  const rules = `violation[{"msg": sprintf("use %v, at most %v", [input.parameters.repos, input.parameters.limits.count])}] {
      count([c | c := input.review.object.spec.containers[_]; not trusted(c)]) > input.parameters.limits.count
    }
    trusted(c) { startswith(c.image, input.parameters.repos[_]) }
    trusted(c) { regex.match(input.parameters.pattern, c.image) }
    trusted(c) { glob.match(input.parameters.glob, [], c.image) }`;
  const documents = regoDocuments(rules, {
    parameters: { repos: ['x.io/'], limits: { count: 77 }, pattern: '^y', glob: 'z*' },
  });

  it('stands once, under its name', () => {
    expect(variablesOf(documents)).toMatchObject({ repos: '["x.io/"]', limits_count: '77' });
    expect(JSON.stringify(imported(documents).spec).match(/x\.io|77/g)).toHaveLength(2);
  });

  it('is defined wherever it is used', () => {
    const bodies = [
      'input.review.object.metadata.name == input.review.object.metadata.namespace',
      'not startswith(input.parameters.text, input.review.object.metadata.name)',
    ];
    const documents = regoDocuments(bodies.map(denying).join('\n'), { parameters: { text: 'b' } });
    expect(variablesOf(documents)).toEqual({ text: '"b"' });
  });

  it('that must be a constant is named in a comment', async () => {
    expect((await importOf(documents)).out).toContain('import again: pattern, glob\n');
  });

  it('that is a pattern outside of loops is a variable', () => {
    const rules = denying('not regex.match(input.parameters.pattern, input.review.object.metadata.name)');
    const documents = regoDocuments(rules, { parameters: { pattern: '^a' } });
    expect(variablesOf(documents)).toEqual({ pattern: '"^a"' });
    const messages = (name) => messagesOf(engineFor(documents)('validate', { object: pod(`name: ${name}`) }));
    expect(['a', 'b'].map(messages)).toEqual([[], ['no']]);
  });

  it('that is an invalid pattern matches nothing, and gets a note', () => {
    const body = 'regex.match(input.parameters.pattern, input.review.object.metadata.name)';
    const documents = regoDocuments(`${denying(body)}\n${denying('input.review.object.spec.hostPID')}`, {
      parameters: { pattern: 'a(' },
    });
    expect(imported(documents).notes.join()).toContain('is not valid, so no text matches it, as in Gatekeeper: `a(`');
    expect(messagesOf(engineFor(documents)('validate', { object: pod() }))).toEqual([]);
  });
});

describe("the request's own Namespace", () => {
  const stored = (key) => `data.inventory.cluster.v1.Namespace[${key}]`;

  it.each(['input.review.namespace', 'input.review.object.metadata.namespace'])('is `namespaceObject`: %s', (key) => {
    const documents = regoDocuments(denying(`own := ${stored(key)}; not own.metadata.labels.trusted`));
    expect(JSON.stringify(imported(documents).spec)).not.toContain('resource.Find');
    const messages = (namespaceLabels) =>
      messagesOf(engineFor(documents)('validate', { object: pod(), namespaceLabels }));
    expect([{}, { trusted: 'yes' }].map(messages)).toEqual([['no'], []]);
  });

  it.each([
    `${stored('input.review.name')}.metadata.labels.a`,
    `${stored('input.review.namespace')}.metadata.ownerReferences`,
  ])('does not stand for %s', (body) => {
    expect(JSON.stringify(imported(regoDocuments(denying(body))).spec)).not.toContain('namespaceObject');
  });
});

it('a library for many kinds keeps its types and its names', () => {
  const libs = [
    `package lib.pods
    default pod := false
    pod := input.review.object { input.review.kind.kind == "Pod" }
    pod := input.review.object.spec.template { input.review.kind.kind == "Deployment" }
    pod := input.review.object.spec.jobTemplate.spec.template { input.review.kind.kind == "CronJob" }`,
    `package lib.openshift
    pod := data.lib.pods.pod { data.lib.pods.pod }
    pod := input.review.object.spec.template { input.review.kind.kind == "DeploymentConfig" }`,
  ];
  const kinds = ['/Pod', 'apps/Deployment', 'apps/Job', 'apps.openshift.io/DeploymentConfig'];
  const documents = regoDocuments(denying('data.lib.openshift.pod.spec.containers[_].tty'), { libs, kinds });
  const { spec, notes } = imported(documents);
  expect(JSON.stringify(spec)).not.toMatch(/type\(|jobTemplate|matchConditions|pod2/);
  expect(variablesOf(documents)).toHaveProperty('openshift_pod');
  expect(notes.join()).toContain('the group `apps` has no Job');
});

it('the condition for an unknown kind names only its group', () => {
  const { spec } = imported(regoDocuments(denying('true'), { kinds: ['/Pod', 'apps/Deployment', 'a.io/Gadget'] }));
  expect(spec.matchConditions[0].expression).toBe('request.resource.group != "a.io" || request.kind.kind == "Gadget"');
});

describe('the report', () => {
  it('has a shared note once', async () => {
    const [template, rules] = regoDocuments(denying('input.review.object.spec.hostPID'));
    const many = Array.from({ length: 12 }, (_, index) => ({ ...rules, metadata: { name: `c${index}` } }));
    const { err } = await importOf([template, ...many]);
    expect(err.match(/blocks-finalizers/g)).toHaveLength(1);
    const steps = /^What to do with the originals\n(?: .*\n)+/m;
    expect(err.replace(steps, '').split('\n').length).toBeLessThan(15);
    expect(err.match(/keep Rules/g)).toHaveLength(1);
  });

  it.each([
    ['', /requests in kube-system and kube-node-lease:.*periodic audit/s],
    ['excludedNamespaces: [kube-system]', /requests in kube-node-lease:/],
    ['namespaces: [shop]', /does not\n {2}the periodic audit/],
    ['kinds: [{kinds: ["*"]}]', /under a wildcard for kinds: Leases/],
  ])('names what only Gatekeeper covers for {%s}', async (match, text) => {
    const given = constraint();
    Object.assign(given.spec.match, yaml(match));
    expect((await importOf([TEMPLATE, given])).err).toMatch(text);
  });

  it('names a placeholder of Helm', async () => {
    const documents = regoDocuments(denying('input.review.object.metadata.labels[input.parameters.key]'), {
      parameters: { key: '{{ .Values.key }}' },
    });
    expect((await importOf(documents)).err).toContain('`{{ .Values.key }}` is imported as a plain string');
  });

  it('counts a document that a missing `---` hides as left out', async () => {
    const [template, first, second] = [TEMPLATE, constraint(), constraint('namespaces: [shop]')].map((one) =>
      stringify(one),
    );
    const { code, err } = await run(['import', '-'], `${template}---\n${first}${second}`);
    expect(err).toMatch(/put `---` between the two.*1 policy taken over, 1 left out/s);
    expect(code).toBe(1);
  });

  it.each([
    ['c.env[i].name == c.env[j].name; i != j', true],
    ['c.env[_].name == c.name', false],
  ])('warns of the cost limit if a large Pod exceeds it: %s', (test, isCostly) => {
    const documents = regoDocuments(denying(`c := input.review.object.spec.containers[_]; ${test}`));
    const env = Array.from({ length: 200 }, (_, index) => ({ name: `V${index}` }));
    const object = { ...pod(), spec: { containers: Array(10).fill({ name: 'a', image: 'a', env }) } };
    expect(imported(documents).notes.join().includes('cost limit')).toBe(isCostly);
    expect(messagesOf(engineFor(documents)('validate', { object })).join().includes('cost')).toBe(isCostly);
  });

  const OTHER_PODS = 'data.inventory.namespace[_].v1.Pod[_]';

  it.each([
    [
      'in a search of a long list',
      'c := input.review.object.spec.containers[_]; c.env[_].name == input.parameters.names[_]',
    ],
    [
      'in a variable',
      'names := [c.name | c := input.review.object.spec.containers[_]; c.env[i].name == c.env[j].name; i != j]; count(names) > 1',
    ],
    ['among the stored objects', `other := ${OTHER_PODS}; other.spec.containers[_].env[_].name > input.review.name`],
  ])('warns of the cost limit %s', (_, body) => {
    const parameters = { names: Array.from({ length: 600 }, (_, index) => `V${index}`) };
    expect(imported(regoDocuments(denying(body), { parameters })).notes.join()).toContain('cost limit');
  });
});

describe('a converted suite', () => {
  async function converted(files) {
    const folder = temporaryFolder('suite');
    for (const [name, content] of Object.entries(files)) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
    }
    const out = join(folder, 'out');
    const { err } = await run(['import', folder, '--out', out]);
    return { err, out, tested: await run(['test', out]) };
  }

  const [template, rules] = regoDocuments(
    `${denying('true')}
    violation[{"msg": sprintf("<%v> is {bad}", [c.name])}] { c := input.review.object.spec.containers[_] }`,
    { kinds: ['/Pod', 'batch/CronJob'] },
  );
  const gator = (...cases) => ({
    'template.yaml': template,
    'constraint.yaml': rules,
    'pod.yaml': pod('', 'containers: [{name: a, image: a}, {name: b, image: b}]'),
    'old.yaml': yaml('apiVersion: batch/v1beta1, kind: CronJob, metadata: {name: a}'),
    'suite.yaml': `{apiVersion: test.gatekeeper.sh/v1alpha1, kind: Suite, tests: [{name: t, constraint: constraint.yaml, cases: [${cases}]}]}`,
  });

  it.each([
    [String.raw`{message: '^\<b\> is {bad}$'}, {message: '^no', violations: yes}`, true],
    ['{message: "<c>"}', false],
    ['{message: "<c>", violations: no}', true],
    ['{violations: 3}, {message: "<b>", violations: 0}', false],
  ])('keeps the assertions %s', async (assertions, passes) => {
    const { err, tested } = await converted(gator(`{name: c, object: pod.yaml, assertions: [${assertions}]}`));
    expect(tested.out + tested.err).toContain(passes ? '1 passed, 0 failed' : '0 passed, 1 failed');
    expect(err.includes('the case c fails')).toBe(!passes);
    expect(err).not.toContain('kubectl reads');
    expect(err.includes('tested as "at least one"')).toBe(assertions.includes('violations: 3'));
  });

  it('leaves out a case that no API server would take', async () => {
    const cases = ['old', 'pod'].map((name) => `{name: ${name}, object: ${name}.yaml, assertions: [{violations: 1}]}`);
    const { err, tested } = await converted(gator(...cases));
    expect(err).toContain('the case old is not converted: the API server has no CronJob');
    expect(tested.code).toBe(0);
  });

  it('passes where it depends on the absence of defaults', async () => {
    const { tested } = await converted({
      'policy.yaml': clusterPolicy('validate: {pattern: {spec: {dnsPolicy: ClusterFirst}}}'),
      'pod.yaml': pod(),
      'kyverno-test.yaml': yaml(`apiVersion: cli.kyverno.io/v1alpha1, kind: Test, resources: [pod.yaml],
        results: [{policy: p, rule: r, kind: Pod, resources: [a], result: fail}]`),
    });
    expect(tested.out + tested.err).toContain('1 passed, 0 failed');
  });

  const kyverno = (policy, outcome, more = '', object = pod()) => ({
    'policy.yaml': policy,
    '.kyverno-test/pod.yaml': object,
    '.kyverno-test/kyverno-test.yaml': yaml(`apiVersion: cli.kyverno.io/v1alpha1, kind: Test, resources: [pod.yaml],
      results: [{policy: p, rule: r, kind: Pod, resources: [a], result: ${outcome}}], ${more}`),
  });
  const appending = clusterPolicy(
    `mutate: {patchesJson6902: '[{op: add, path: /spec/tolerations/-, value: {key: a, operator: Exists}}]'}`,
  );

  it.each([
    ['a', '1 passed, 0 failed'],
    ['b', '0 passed, 1 failed'],
  ])('compares the whole patched object, whatever admission plugins add to its list: %s', async (key, result) => {
    const { tested } = await converted({
      ...kyverno(appending, 'pass, patchedResources: after.yaml'),
      '.kyverno-test/after.yaml': pod('', `tolerations: [{key: ${key}, operator: Exists}]`),
    });
    expect(tested.out + tested.err).toContain(result);
  });

  it('still runs after its folder is renamed', async () => {
    const { out } = await converted({
      ...kyverno(appending, 'pass, patchedResources: after.yaml'),
      '.kyverno-test/after.yaml': pod('', 'tolerations: [{key: a, operator: Exists}]'),
    });
    await rename(join(out, 'p-r'), join(out, 'tolerations'));
    expect((await run(['test', out])).code).toBe(0);
  });

  it('names a case that a cluster would deny because of its defaults', async () => {
    const { err, tested } = await converted(
      kyverno(clusterPolicy('validate: {pattern: {spec: {X(volumes): "null"}}}'), 'pass'),
    );
    expect(err).toMatch(/has `raw: true`. With the API server's defaults it is denied/);
    expect(tested.code).toBe(0);
  });

  it('finds the objects of its context, and the annotations of its Namespaces', async () => {
    const policy = document(
      'policies.kyverno.io/v1alpha1',
      'ValidatingPolicy',
      `validationActions: [Deny],
      matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
      validations: [{expression: 'size(resource.List("v1", "services", "shop").items) > 0'}, {expression: 'has(namespaceObject.metadata.annotations.a)'}]`,
    );
    const { tested } = await converted({
      ...kyverno(
        policy,
        'pass',
        'context: context.yaml, values: {namespaces: [{metadata: {name: shop, annotations: {a: b}}}]}',
      ),
      '.kyverno-test/context.yaml': document(
        'cli.kyverno.io/v1alpha1',
        'Context',
        'resources: [{apiVersion: v1, kind: Service, metadata: {name: a, namespace: shop}}]',
      ),
    });
    expect(tested.out + tested.err).toContain('1 passed, 0 failed');
  });

  const labelling = (name) => ({
    ...clusterPolicy(`mutate: {patchStrategicMerge: {metadata: {labels: {${name}: a}}}}`),
    metadata: { name },
  });
  const exception = document(
    'kyverno.io/v2',
    'PolicyException',
    'exceptions: [{policyName: p, ruleNames: [r]}], match: {any: [{resources: {kinds: [Pod]}}]}',
  );

  it.each([
    ['`resourceFilters` skip', kyverno(clusterPolicy(NEEDS_TEAM), 'fail', '', pod('namespace: kube-public'))],
    [
      'it names no user',
      kyverno(
        clusterPolicy(`${NEEDS_TEAM}, match: {any: [{resources: {kinds: [Pod]}, subjects: [{kind: User, name: u}]}]}`),
        'fail',
      ),
    ],
    [
      'other PolicyExceptions',
      { ...kyverno(clusterPolicy(NEEDS_TEAM), 'skip', 'exceptions: [e.yaml]'), '.kyverno-test/e.yaml': exception },
    ],
    ['other PolicyExceptions', { ...kyverno(clusterPolicy(NEEDS_TEAM), 'fail'), 'e.yaml': exception }],
    [
      'patches of another policy',
      {
        ...kyverno(
          labelling('p'),
          'pass, patchedResources: after.yaml}, {policy: q, rule: r, result: pass, patchedResources: after.yaml',
        ),
        'other.yaml': labelling('q'),
        '.kyverno-test/after.yaml': pod('labels: {p: a, q: a}'),
      },
    ],
  ])('leaves out a case that is not like a request to a cluster: %s', async (reason, files) => {
    const { err, out } = await converted(files);
    expect(err.replace(/\s+/g, ' ')).toMatch(new RegExp(`is not converted: [^:]*${reason}`));
    expect(await readdir(join(out, 'p-r'))).not.toContain('tests.yaml');
  });

  it('keeps a case that fails for no known reason, and names `checks`', async () => {
    const { err, tested } = await converted(
      kyverno(clusterPolicy(NEEDS_TEAM), 'pass', 'checks: [{assert: {status: pass}}]'),
    );
    expect(err).toMatch(/its `checks` are not converted.*the case Pod shop\/a fails/s);
    expect(tested.code).toBe(1);
  });

  it('is found in the hidden folder beside a policy of Kyverno', async () => {
    const { out } = await converted({
      'policy.yaml': clusterPolicy(NEEDS_TEAM),
      '.kyverno-test/pod.yaml': pod(),
      '.kyverno-test/kyverno-test.yaml': yaml(`apiVersion: cli.kyverno.io/v1alpha1, kind: Test, resources: [pod.yaml],
        results: [{policy: p, rule: r, kind: Pod, resources: [a], result: fail}]`),
    });
    expect(await readFile(join(out, 'p-r/tests.yaml'), 'utf8')).toContain('allowed: false');
  });
});
