/** The playground without its page: what it answers, and what it saves. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { RequestView } from '#apps/console/answer.ts';
import { decodeFragment, encodeFragment } from '#apps/console/link.ts';
import { bringBack, replaceTexts } from '#apps/console/page/draft.ts';
import { FIRST_SITUATION } from '#apps/console/page/first-situation.ts';
import { answerTitle } from '#apps/console/page/verdicts.ts';
import { createPlayer } from '#apps/console/play.ts';
import type { FleetSituation } from '#apps/console/situation.ts';
import { diffLines } from '#authoring/output/diff-lines.ts';
import { DAY_MS } from '#engine/values';
import { exception } from '../../support/fixtures/manifests.ts';
import {
  jsonPatch,
  mutating,
  neverReinvoked,
  validating,
  validation,
  widgets,
} from '../../support/fixtures/policies.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function play(changes: Partial<FleetSituation>) {
  const player = createPlayer();
  return { player, ...(await player.play({ ...FIRST_SITUATION, ...changes })) };
}

/** The view of the first object's own request. */
async function decided(changes: Partial<FleetSituation>): Promise<RequestView & { allowed: boolean }> {
  const { answer, problems } = await play(changes);
  if (answer.kind !== 'judged') throw new Error(JSON.stringify({ answer, problems }));
  const [{ result, requests }] = answer.objects;
  return { ...requests[0], allowed: result.result !== 'denied' };
}

test('a denial reads as in kubectl, with the warnings before it', async () => {
  const { allowed, client } = await decided({});
  expect(allowed).toBe(false);
  expect(client.map(({ text }) => text)).toEqual([
    'kubectl create -f object.yaml',
    "Warning: Validation failed for ValidatingAdmissionPolicy 'production-replicas' with binding 'production-replicas': run at least two replicas in production",
    'Error from server (Forbidden): error when creating "object.yaml": deployments.apps "web" is forbidden: ValidatingAdmissionPolicy \'image-versions\' with binding \'image-versions\' denied request: choose a version for the image of nginx',
  ]);
});

test.each<[rule: string, changes: Partial<FleetSituation>, last: string]>([
  ['CREATE', {}, 'deployment.apps/web created'],
  ['UPDATE', { operation: 'UPDATE', oldObject: FIRST_SITUATION.object }, 'deployment.apps/web replaced'],
  ['DELETE', { operation: 'DELETE' }, 'deployment.apps "web" deleted from shop namespace'],
])('success reads as in kubectl: %s', async (_, changes, last) => {
  const object = FIRST_SITUATION.object.replace('image: nginx', 'image: nginx:1.29');
  expect((await decided({ object, ...changes })).client.at(-1)?.text).toBe(last);
});

test('each expression has its value, at its place in the document', async () => {
  const { policies } = await decided({});
  const expressions = policies.flatMap(({ evaluations }) => evaluations.flatMap((one) => one.expressions));
  const shown = expressions.map(({ label, place, tone }) => [
    label,
    FIRST_SITUATION.cluster.slice(place?.from, place?.to).slice(0, 20),
    tone,
  ]);
  expect(shown).toEqual([
    ['variables.containers', 'object.spec.template', 'plain'],
    ['variables.loose', 'variables.containers', 'plain'],
    ['validations[0]', 'variables.loose.size', 'bad'],
    ['validations[0].messageExpression', "'choose a version fo", 'plain'],
    ['validations[0]', 'object.spec.replicas', 'bad'],
  ]);
});

test('the parts of an expression have places too', async () => {
  const { player } = await play({});
  const [size] = player.parts(2);
  expect(size).toMatchObject({ text: 'variables.loose.size()', value: '1' });
  expect(FIRST_SITUATION.cluster.slice(size?.place?.from, size?.place?.to)).toBe('variables.loose.size()');
});

test.each<[rule: string, changes: Partial<FleetSituation>, kind: string, problem: string]>([
  [
    'an expression that does not compile',
    { cluster: FIRST_SITUATION.cluster.replace('size()', 'length()') },
    'faulty',
    'unknown function `length`',
  ],
  [
    'an object that is not there',
    { object: '# nothing' },
    'faulty',
    'the manifest is missing. Type or paste a Kubernetes manifest here',
  ],
  [
    'a field that the API server drops',
    { object: `${FIRST_SITUATION.object}  nope: 1\n` },
    'judged',
    'unknown field "spec.nope"',
  ],
])('a problem is reported: %s', async (_, changes, kind, problem) => {
  const { answer, problems } = await play(changes);
  expect(answer.kind).toBe(kind);
  expect(problems.map(({ message }) => message)).toContain(problem);
});

test('an AdmissionReview is sent as it is', async () => {
  const object = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'shop' },
    spec: { replicas: 1, template: { spec: { containers: [{ name: 'app', image: 'app' }] } } },
  };
  const review = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'u',
      kind: { group: 'apps', version: 'v1', kind: 'Deployment' },
      resource: { group: 'apps', version: 'v1', resource: 'deployments' },
      name: 'web',
      namespace: 'shop',
      operation: 'CREATE',
      userInfo: { username: 'ann' },
      object,
    },
  };
  const { allowed, policies } = await decided({ object: JSON.stringify(review) });
  expect([allowed, policies[0]?.reasons]).toEqual([false, ['choose a version for the image of app']]);
});

test('a custom resource is decided without its definition, and has its defaults with it', async () => {
  const cluster = `${widgets('size: {type: integer, default: 3}')}${validating({
    rule: '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}',
    spec: validation('object.spec.size < 3'),
  })}`;
  const object = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: w}\nspec: {}\n';
  expect((await decided({ cluster, object })).policies[0]?.effect).toBe('denies');
  expect((await decided({ object })).allowed).toBe(true);
});

test('access follows from roles and their bindings', async () => {
  const cluster = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: p}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: ["*"], resources: [deployments]}]
  validations: [{expression: authorizer.group('').resource('secrets').namespace('shop').check('get').allowed()}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: p}
spec: {policyName: p, validationActions: [Deny]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader, namespace: shop}
rules: [{apiGroups: [""], resources: [secrets], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: jane, namespace: shop}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: jane}]
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
`;
  expect((await decided({ cluster, user: 'jane' })).allowed).toBe(true);
  expect((await decided({ cluster, user: 'joe' })).allowed).toBe(false);
  await expectPassing({ cluster, user: 'jane' });
});

/** Saves the answer beside the policies, as a user would, and runs `postern test`. `cluster` are the policies by then. */
async function runSaved(changes: Partial<FleetSituation>, cluster = changes.cluster ?? FIRST_SITUATION.cluster) {
  const folder = temporaryFolder('play');
  const { player } = await play(changes);
  const documents = cluster.split(/^---\n/m).filter((text) => !text.includes('kind: ImageAnswers'));
  await writeFile(join(folder, 'cluster.yaml'), documents.join('---\n'));
  await writeFile(join(folder, 'tests.yaml'), (await player.test()).text);
  return runPostern(['test', folder]);
}

async function expectPassing(changes: Partial<FleetSituation>): Promise<void> {
  expect(await runSaved(changes)).toMatchObject({ code: 0, out: expect.stringMatching(/^[12] passed, 0 failed\n$/) });
}

const POD = `apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  nodeSelector: {disk: ssd}
  containers:
  - name: app
    image: app
    workingDir: /app
`;
const PODS = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods]}';
const patching = (operation: string) =>
  mutating({ rule: PODS, spec: neverReinvoked(jsonPatch(`[JSONPatch{${operation}}]`)) });
const denying = (message = 'no', binding = 'validationActions: [Deny]') =>
  validating({
    rule: PODS,
    spec: `validations: [{expression: "false", message: ${JSON.stringify(message)}}]`,
    binding,
  });
const FOR_DEV = denying().replace('{name: b}', '{name: b, annotations: {postern/clusters: env=dev}}');
const REMOVING = patching('op: "remove", path: "/spec/nodeSelector"');

test.each<[rule: string, changes: Partial<FleetSituation>]>([
  ['a removal', { cluster: REMOVING }],
  ['a removal in an update', { cluster: REMOVING, operation: 'UPDATE', oldObject: POD }],
  ['a removal in a list', { cluster: patching('op: "remove", path: "/spec/containers/0/workingDir"') }],
  [
    'an appended sidecar',
    { cluster: patching('op: "add", path: "/spec/containers/-", value: {"name": "b", "image": "b"}') },
  ],
  [
    'a container before the others',
    { cluster: patching('op: "add", path: "/spec/containers/0", value: {"name": "b", "image": "b"}') },
  ],
  ['the removal of a default', { cluster: patching('op: "remove", path: "/spec/tolerations"') }],
  [
    'a removal and a new container',
    {
      cluster: patching(
        'op: "remove", path: "/spec/nodeSelector"}, JSONPatch{op: "add", path: "/spec/containers/-", value: {"name": "b", "image": "b"}',
      ),
    },
  ],
  ['a large integer', { cluster: patching('op: "add", path: "/spec/activeDeadlineSeconds", value: 9007199254740993') }],
  ['a message between slashes', { cluster: denying('/var/(run/') }],
  ['an audit', { cluster: denying('no', 'validationActions: [Audit]') }],
  ['an unknown field', { cluster: denying(), object: `${POD}    imgae: a\n` }],
  ['a binding for some clusters', { cluster: FOR_DEV, view: 'env=dev' }],
  ['the Pods of a workload', { cluster: denying(), object: FIRST_SITUATION.object }],
])('a saved test passes, and fails when the policy does nothing: %s', async (_, changes) => {
  const situation = { object: POD, ...changes };
  await expectPassing(situation);

  const idle = changes.cluster?.replace('resources: [pods]', 'resources: [services]');
  expect(await runSaved(situation, idle)).toMatchObject({ code: 1, out: expect.stringContaining('1 failed') });
});

test('a saved test fails when the patch gains a field', async () => {
  const adding = (more) =>
    patching(`op: "add", path: "/spec/containers/-", value: {"name": dyn("b"), "image": dyn("b")${more}}`);
  const privileged = adding(', "securityContext": dyn({"privileged": true})');
  expect(await runSaved({ cluster: adding(''), object: POD }, privileged)).toMatchObject({ code: 1 });
});

test('an update sends the object as it is written, also if the old one is from a cluster', async () => {
  const cluster = validating({ rule: PODS, spec: validation('has(object.metadata.labels)') });
  const stored = (more) => POD.replace('{name: web}', `{name: web, uid: u${more}}`);
  const update = { operation: 'UPDATE', object: stored(''), oldObject: stored(', labels: {team: a}') };
  expect((await decided({ cluster, ...update })).allowed).toBe(false);
});

test.each([
  ['an empty cluster', { cluster: '' }, 'No policy'],
  [
    'a policy of Kyverno',
    { cluster: '{apiVersion: kyverno.io/v1, kind: ClusterPolicy, metadata: {name: p}}' },
    'No policy',
  ],
  [
    'a Kustomization',
    { object: '{apiVersion: kustomize.config.k8s.io/v1beta1, kind: Kustomization, resources: [a]}' },
    'Skipped',
  ],
  ['an object that no rule covers', { object: POD }, 'No policy applies'],
])('%s is not green', async (_, changes, title) => {
  expect(answerTitle((await play(changes)).answer)).toEqual({ title, tone: 'none' });
});

test('a version before 1.30 has an answer', async () => {
  expect((await decided({ kubernetes: '1.25' })).allowed).toBe(false);
});

test.each([
  ['a colon without a space', 'replicas: 1', 'replicas:1'],
  ['a key without a colon', 'containers:', 'containers'],
  ['an unclosed quote', 'replicas: 1', 'replicas: "1'],
])('%s is within the mark, whose help points above it', async (_, right, wrong) => {
  const object = FIRST_SITUATION.object.replace(right, wrong);
  const [{ from, to, help }] = (await play({ object })).problems;
  expect([object.slice(from, to), help]).toEqual([expect.stringContaining(wrong), expect.stringContaining('above')]);
});

test('each version of own texts comes back in turn', () => {
  const texts = (cluster) => ({ ...FIRST_SITUATION, cluster });
  const chosen = replaceTexts({ situation: texts('mine'), isOwn: true, replaced: [] }, texts('example'));
  const another = replaceTexts({ ...chosen, situation: texts('edited'), isOwn: true }, texts('another'));

  const once = bringBack(another);
  const shown = [once, bringBack(once), bringBack(bringBack(once))].map(({ situation }) => situation.cluster);
  expect(shown).toEqual(['edited', 'mine', 'edited']);
});

test('a saved test passes in a cluster that the binding does not select', async () => {
  expect((await decided({ cluster: FOR_DEV, object: POD, view: 'prod' })).allowed).toBe(true);
  await expectPassing({ cluster: FOR_DEV, object: POD, view: 'prod' });
});

test('a saved test goes on passing after its exception has ended', async () => {
  const ending = exception('e', {
    policies: ['p'],
    expires: new Date(Date.now() + 2 * DAY_MS).toISOString().slice(0, 10),
  });
  const cluster = `${denying()}\n---\n${JSON.stringify(ending)}`;
  const { text } = await (await play({ cluster, object: POD })).player.test();
  const folder = temporaryFolder('play');
  await writeFile(join(folder, 'cluster.yaml'), cluster);
  await writeFile(join(folder, 'tests.yaml'), text);

  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 10 * DAY_MS });
  onTestFinished(() => void vi.useRealTimers());
  expect(text).toContain('allowed: true');
  expect(await runPostern(['test', folder])).toMatchObject({ code: 0 });
});

test('a policy whose bindings are for other clusters says so', async () => {
  const { policies } = await decided({ cluster: FOR_DEV, object: POD, view: 'env=prod' });
  expect(policies[0]?.reasons).toEqual(['it is bound only in other clusters: env=dev']);
});

test('a colon in a value without quotes gets advice, and no warning about the lost policy', async () => {
  const cluster = FIRST_SITUATION.cluster.replace('variables.loose.size() == 0', 'true ? 1 : 2');
  expect((await play({ cluster })).problems).toMatchObject([{ line: 18, help: expect.stringContaining('quotes') }]);
});

test.each<[fault: string, object: string, marked: string]>([
  ['an unknown field of a container', `${POD}    imgae: a\n`, 'imgae'],
  ['an unknown field with a dot', `${POD}  a.b: c\n`, 'a.b'],
  ['a wrong type', `${POD}  hostNetwork: ture\n`, 'ture'],
  ['a wrong type in a list', `${POD}    ports: [{containerPort: 80}, {containerPort: http}]\n`, 'http'],
  ['a wrong quantity', `${POD}    resources: {limits: {cpu: 1, memory: 1GB}}\n`, '1GB'],
  ['one of two wrong quantities', `${POD}  overhead: {cpu: 1x, memory: 2x}\n`, '1x'],
  ['a wrong type in a second object', `${POD}---\n${POD}  hostPID: maybe\n`, 'maybe'],
  ['an unknown kind', POD.replace('Pod', 'Pdo'), 'Pdo'],
])('%s is marked', async (_, object, marked) => {
  const { problems } = await play({ object });
  expect(problems.map(({ from, to }) => object.slice(from, to))).toEqual([marked]);
});

test('a link holds the whole state', async () => {
  const fragment = await encodeFragment(FIRST_SITUATION);
  expect(fragment).toMatch(/^1\.[\w-]+$/);
  expect(await decodeFragment(fragment)).toEqual(FIRST_SITUATION);
  expect(await decodeFragment('1.nope')).toBeUndefined();
  expect(await decodeFragment('')).toBeUndefined();
});

test.each<[rule: string, before: string, after: string, lines: readonly string[]]>([
  ['equal texts have no lines', 'a\nb', 'a\nb', []],
  ['a line is added, removed and replaced', 'a\nb\nc', 'b\nd\ne', ['- a', '  b', '- c', '+ d', '+ e']],
  ['lines far from a change are left out', '1\n2\n3\n4\n5\n6', '1\n2\n3\n4\n5\n7', ['  3', '  4', '  5', '- 6', '+ 7']],
  [
    'a gap stands between two changes',
    'a\n1\n2\n3\n4\n5\n6\n7\nb',
    '1\n2\n3\n4\n5\n6\n7',
    ['- a', '  1', '  2', '  3', '⋯', '  5', '  6', '  7', '- b'],
  ],
])('differences: %s', (_, before, after, lines) => {
  const marks = { added: '+ ', removed: '- ', same: '  ', gap: '⋯' };
  expect(diffLines(before, after).map(({ kind, text }) => marks[kind] + text)).toEqual(lines);
});
