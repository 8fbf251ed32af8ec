/** What `check` shows of mutations, and of policies that do nothing. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { COMPARISON_REPORTS, comparePolicySets } from '#authoring/check';
import { reportCopy } from '#authoring/check/results.ts';
import { add, compile, inEnv, patching } from '../../../support/fixtures/manifests.ts';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  validating,
  validation,
} from '../../../support/fixtures/policies.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const PODS = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';
const APP = { name: 'app', image: 'app:1', resources: { limits: { cpu: 0.5 } } };
const POD = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers: [APP] } };
const JOB = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'job' }, spec: { template: { spec: POD.spec } } };
const IMAGE = `registry.example.com/${'long/'.repeat(30)}logs:1`;

const mutation = (text) => mutating({ rule: PODS, spec: neverReinvoked(text) });
const adding = (path, value) => mutation(jsonPatch(`[JSONPatch{op: "add", path: "${path}", value: ${value}}]`));
const SIDECAR = mutation(
  apply(`Object{spec: Object.spec{containers: [Object.spec.containers{name: "logs", image: "${IMAGE}"}]}}`),
);

async function check(policies, objects, ...flags) {
  const folder = temporaryFolder('mutations');
  await writeFile(join(folder, 'policies.yaml'), policies);

  return runPostern(['check', '-', '-f', folder, ...flags], {
    stdin: objects.map((object) => JSON.stringify(object)).join('\n'),
  });
}

it('the summary counts changed objects, and workloads whose Pods change', async () => {
  expect((await check(SIDECAR, [POD, JOB])).out).toMatch(
    /^changed +Pod web .*\n +\+ \/spec\/containers\/1 .*logs:1.*\nchanged +Job job .*\n +its Pods:\n +\+ .*\n2 objects: 2 allowed; 1 changed; 1 with changed Pods\n$/,
  );
});

it.each([POD, JOB])('--explain shows a long change for a $kind uncut', async (object) => {
  const [, changes] = (await check(SIDECAR, [object], '--explain')).out.split('All changes:');
  expect(changes).toMatch(new RegExp(`^ {2}\\+ .*image: ${IMAGE}$`, 'm'));
});

it('--explain begins with the patches, gives each other policy a line, and traces only the rest', async () => {
  const policies = [
    patching('host', add('/spec/hostname', "'a'"), { resources: ['pods'] }),
    patching('idle', add('/spec/dnsPolicy', 'object.spec.dnsPolicy'), { resources: ['pods'] }),
    patching('maps', add('/immutable', 'true')),
  ];
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policies.flat() });
  const [answer, trace] = (await check(list, [JOB], '--explain')).out.split(
    '\n\n── The Pods that it would create ──\n',
  );

  expect(answer.split('\n').slice(1)).toEqual([
    '           its Pods: host patches:',
    '             + /spec/hostname "a"',
    '',
    'Without an objection or a patch (-v shows their expressions):',
    '  idle has no objection',
    '  maps does not apply: no rule covers `jobs` of `batch/v1`; no rule covers `pods` of `v1`',
  ]);
  expect(trace.match(/^\w+ (changes|has|does) .*/gm)).toEqual(['host changes the object']);
});

it('--explain does not say that a selector misses labels which no file has', async () => {
  const items = patching('host', add('/spec/dnsPolicy', 'object.spec.dnsPolicy'), {
    resources: ['pods'],
    ...inEnv('prod'),
  });
  const { out } = await check(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }), [POD], '--explain');

  expect(out).toContain('no policy is known to apply to it');
  expect(out).toContain('host may apply: the label `env` of the namespace is unknown, because no file has');
});

it('diff shows one row for the objects with the same change, without the patches that stay', async () => {
  const folder = temporaryFolder('mutations');
  const [old, current] = [join(folder, 'old.json'), join(folder, 'new.json')];
  const setting = (name, value) => patching(name, add(`/spec/${name}`, `'${value}'`), { resources: ['pods'] });
  for (const [file, hostname] of [
    [old, 'a'],
    [current, 'b'],
  ]) {
    const items = [...setting('hostname', hostname), ...setting('subdomain', 'stays')];
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  const stdin = [POD, JOB].map((object) => JSON.stringify(object)).join('\n');
  expect((await runPostern(['diff', old, current, '--over', '-'], { stdin })).out).toMatch(
    /^2 objects: Pod web .*, Job job .*\n~ hostname: Pod \/spec\/hostname: "a" → "b"\n2 of 2 objects change\n$/,
  );
});

it.each([
  ['a', 0, []],
  ['b', 1, [{ before: ['allowed', 'Pod: + /spec/hostname "a"'], after: ['allowed', 'Pod: + /spec/hostname "b"'] }]],
])("diff compares the patches of a workload's Pods: a and %s", async (hostname, exitCode, changes) => {
  const folder = temporaryFolder('mutations');
  const [old, current] = [join(folder, 'old.yaml'), join(folder, 'new.yaml')];
  await writeFile(old, adding('/spec/hostname', '"a"'));
  await writeFile(current, adding('/spec/hostname', `"${hostname}"`));

  const { code, out } = await runPostern(['diff', old, current, '--over', '-', '-o', 'json'], {
    stdin: JSON.stringify(JOB),
  });
  expect(JSON.parse(out).changes).toMatchObject(changes);
  expect(code).toBe(exitCode);
});

it("diff finds a changed value for the Pods of a cluster's workload, but does not publish free text", async () => {
  const targets = { subjects: () => [{ object: JOB }], surroundings: async () => ({ objects: [] }) };
  const io = { err: () => undefined, progress: () => undefined };
  const setting = (text) => ({
    compiled: compile([patching('host', add('/spec/containers/0/workingDir', `'${text}'`), { resources: ['pods'] })]),
    withoutDetails: true,
  });

  const report = COMPARISON_REPORTS.json(
    await comparePolicySets(targets, setting('secret-a'), setting('secret-b'), io),
  );
  expect(report).toContain('Pod: + /spec/containers/0/workingDir null');
  expect(report).not.toContain('secret');
});

describe('-o json', () => {
  it("has the patch of an object, and that of a workload's Pods", async () => {
    const [pod, job] = JSON.parse((await check(adding('/spec/hostname', '"a"'), [POD, JOB], '-o', 'json')).out);
    const patch = [{ op: 'add', path: '/spec/hostname', value: 'a' }];

    expect(pod.patch).toEqual(patch);
    expect(job.dependentPatches).toEqual([{ dependent: 'Pod', patch }]);
  });

  it('keeps a 64-bit integer exact', async () => {
    const policy = mutation(apply('Object{spec: Object.spec{activeDeadlineSeconds: 9007199254740993}}'));
    expect((await check(policy, [POD], '-o', 'json')).out).toContain('"value": 9007199254740993\n');
  });

  it("leaves out the values for a cluster's objects, because CI publishes the report", () => {
    const patch = [{ op: 'add', path: '/data/copy', value: 'secret' }];
    const copy = reportCopy({ patch, dependentPatches: [{ dependent: 'Pod', patch }] }, { withoutDetails: true });
    expect(JSON.stringify(copy)).not.toContain('secret');
  });
});

describe('-o yaml', () => {
  const notReady = { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' };

  it.each([
    ['a sidecar', SIDECAR, { containers: [APP, { name: 'logs', image: IMAGE }] }],
    [
      'an item behind simulated ones',
      adding('/spec/tolerations/-', '{"key": "gpu"}'),
      { tolerations: [{ key: 'gpu' }] },
    ],
    [
      'a changed simulated item',
      adding('/spec/tolerations/0/tolerationSeconds', '5'),
      { tolerations: [{ ...notReady, tolerationSeconds: 5 }] },
    ],
    ['a changed default', adding('/spec/dnsPolicy', '"Default"'), { dnsPolicy: 'Default' }],
    ['a changed image', adding('/spec/containers/0/image', '"app:2"'), { containers: [{ ...APP, image: 'app:2' }] }],
    [
      'a default that the policy names',
      adding('/spec/volumes/-', '{"name": dyn("a"), "emptyDir": dyn({})}'),
      { volumes: [{ name: 'a', emptyDir: {} }] },
    ],
    [
      'a removal',
      mutation(jsonPatch('[JSONPatch{op: "remove", path: "/spec/containers/0/resources/limits"}]')),
      { containers: [{ ...APP, resources: {} }] },
    ],
  ])('prints %s, and no default', async (_, policy, spec) => {
    const { out, err } = await check(policy, [POD], '-o', 'yaml');
    expect(parse(out), err).toEqual({ ...POD, spec: { ...POD.spec, ...spec } });
  });

  it('keeps the token volume when a policy changes its mount', async () => {
    const policy = adding('/spec/containers/0/volumeMounts/0/mountPropagation', '"None"');
    const { spec } = parse((await check(policy, [POD], '-o', 'yaml')).out);
    expect(spec.volumes.map(({ name }) => name)).toEqual([spec.containers[0].volumeMounts[0].name]);
  });

  it('prints unchanged objects too, in the namespace in which they were judged', async () => {
    const job = {
      ...JOB,
      metadata: {
        name: 'job',
        annotations: { colour: '\u001b[1m\u0085\u202e', script: 'echo\n##[group]\n', answer: 'a\r\nb' },
      },
    };
    const { out } = await check(SIDECAR, [POD, job], '-o', 'yaml', '-n', 'shop');
    expect(parseAllDocuments(out)[1].toJS()).toEqual({ ...job, metadata: { ...job.metadata, namespace: 'shop' } });
  });

  it('prints nothing when one object is denied', async () => {
    const policy = validating({ rule: PODS, spec: validation('object.metadata.name != "web"') });
    expect(await check(policy, [JOB, POD], '-o', 'yaml')).toEqual({
      code: 1,
      out: '',
      err: expect.stringMatching(/denied +Pod web/),
    });
  });

  it('is refused together with --explain', async () => {
    expect((await check(SIDECAR, [POD], '-o', 'yaml', '--explain')).code).toBe(2);
  });
});

it.each([
  ['names a kind', { rule: PODS.replace('pods', 'Pod'), spec: validation('false') }, 'write `pods`'],
  ['has a wrong group', { rule: PODS.replace('""', 'core'), spec: validation('false') }, 'not an API group'],
  ['has a wrong operation', { rule: PODS.replace('pods', 'pods/exec'), spec: validation('false') }, 'CONNECT'],
  ['tests a misspelt field', { rule: PODS, spec: validation('!has(object.spec.hostNetwrok)') }, 'hostNetwork'],
  ['is always true', { rule: PODS, spec: validation('true') }, 'never objects'],
  [
    'has a false condition',
    { spec: `matchConditions: [{name: a, expression: "false"}]\n${validation('false')}` },
    'never matches',
  ],
])('when a policy %s, the object is allowed with a warning', async (_, policy, warning) => {
  expect(await check(validating(policy), [POD])).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
});
