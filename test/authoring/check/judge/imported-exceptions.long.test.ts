/** `check` tells an object that an imported PolicyException exempts from one that complies. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { clusterPolicy, deployment, document, NEEDS_TEAM, pod } from '../../../importer/documents.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const classic = (name, resources, more = '') =>
  document(
    'kyverno.io/v2',
    'PolicyException',
    `exceptions: [{policyName: p, ruleNames: ["*"]}], match: {any: [{resources: {${resources}}}]}, ${more}`,
    name,
  );
const inNamespace = (name, namespace) => classic(name, `kinds: [Pod, Deployment], namespaces: [${namespace}]`);
const inCel = (name, expression, more = '') =>
  document(
    'policies.kyverno.io/v1',
    'PolicyException',
    `policyRefs: [{name: p, kind: ValidatingPolicy}], matchConditions: [{name: a, expression: "${expression}"}], ${more}`,
    name,
  );
const celPolicy = (expression, more = '') =>
  document(
    'policies.kyverno.io/v1',
    'ValidatingPolicy',
    `matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
    validations: [{expression: "${expression}", message: refused}], ${more}`,
  );

const SHOP = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels: { tier: 'system' } } };
const TEAM = clusterPolicy(NEEDS_TEAM);
const BASELINE = clusterPolicy('validate: {podSecurity: {level: baseline, version: latest}}');
const BY_IMAGE = celPolicy('object.spec.containers.all(c, c.image in exceptions.allowedImages)');
const HOST_NAMESPACES = classic('agent', 'kinds: [Pod]', 'podSecurity: [{controlName: Host Namespaces}]');
const many = (count) => Array.from({ length: count }, (_, index) => inNamespace(`t${index}`, `team-${index}`));

/** Imports the documents, and returns a function that checks one object with further flags. */
async function checkerFor(documents) {
  const folder = temporaryFolder('imported-exceptions');
  const write = async (name, items) => {
    await writeFile(join(folder, name), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    return join(folder, name);
  };

  const out = join(folder, 'out');
  const imported = await runPostern(['import', await write('kyverno.json', documents), '--out', out]);
  expect(imported.code, imported.err).toBe(0);
  return async (object, ...flags) =>
    runPostern(['check', await write('objects.json', [object, SHOP]), '-f', out, ...flags]);
}

async function verdictOf(documents, object) {
  const check = await checkerFor(documents);
  const [{ result, excepted = [] }] = JSON.parse((await check(object, '-o', 'json')).out);
  return [result, ...excepted.map(({ message }) => /PolicyException ([^:]+):/.exec(message)[1])].join(' ');
}

it.each([
  ['a violator', [TEAM, inNamespace('ticket', 'shop')], pod(), 'allowed ticket'],
  ['a workload and its Pods', [TEAM, inNamespace('ticket', 'shop')], deployment('a: b'), 'allowed ticket'],
  ['a compliant object', [TEAM, inNamespace('ticket', 'shop')], pod('labels: {team: a}'), 'allowed'],
  ['a violator elsewhere', [TEAM, inNamespace('ticket', 'blog')], pod(), 'denied'],
  [
    'one whose name another namespace has too',
    [
      TEAM,
      ...['blog', 'shop'].map((namespace) => ({ ...inNamespace('e', namespace), metadata: { name: 'e', namespace } })),
    ],
    pod(),
    'allowed shop.e',
  ],
  ['the first of many', [TEAM, ...many(9)], pod('namespace: team-0'), 'allowed t0'],
  ['one among many', [TEAM, ...many(9)], pod('namespace: team-5'), 'allowed t5'],
  ['the last of many', [TEAM, ...many(9)], pod('namespace: team-8'), 'allowed t8'],
  [
    'labels of the namespace',
    [TEAM, classic('by.label', 'kinds: [Pod], namespaceSelector: {matchLabels: {tier: system}}')],
    pod(),
    'allowed by.label',
  ],
  [
    'other labels of the namespace',
    [TEAM, classic('by.label', 'kinds: [Pod], namespaceSelector: {matchLabels: {tier: web}}')],
    pod(),
    'denied',
  ],
  ['a control', [BASELINE, HOST_NAMESPACES], pod('', 'hostPID: true'), 'allowed agent'],
  [
    'a control, beside one that denies',
    [BASELINE, HOST_NAMESPACES],
    pod('', 'hostPID: true, volumes: [{name: a, hostPath: {path: /}}]'),
    'denied agent',
  ],
  ['CEL', [celPolicy('false'), inCel('ticket', "request.namespace == 'shop'")], pod(), 'allowed ticket'],
  [
    'CEL that reads the namespace',
    [celPolicy('false'), inCel('ticket', "namespaceObject.metadata.labels.tier == 'system'")],
    pod(),
    'allowed ticket',
  ],
  ['an image', [BY_IMAGE, inCel('old-image', 'true', 'images: ["a:1"]')], pod(), 'allowed old-image'],
  [
    'two with one name, of which the second does not match',
    [
      BY_IMAGE,
      inCel('e', 'true', 'images: ["b:1"]'),
      { ...inCel('e', 'false', 'images: ["a:1"]'), metadata: { name: 'e', namespace: 'blog' } },
    ],
    pod(),
    'denied',
  ],
  [
    'images that a match condition reads',
    [
      celPolicy('false', `matchConditions: [{name: a, expression: "!('a:1' in exceptions.allowedImages)"}]`),
      inCel('old-image', "request.namespace == 'shop'", 'images: ["a:1"]'),
    ],
    pod('namespace: blog'),
    'denied',
  ],
])('%s', async (_, documents, object, expected) => {
  expect(await verdictOf(documents, object)).toBe(expected);
});

it('beyond 64 conditions, an object that the rule skips is not called excepted', async () => {
  const preconditions =
    'preconditions: {all: [{key: "{{ request.object.metadata.name }}", operator: Equals, value: a}]}';
  const check = await checkerFor([clusterPolicy(`${NEEDS_TEAM}, ${preconditions}`), ...many(70)]);

  expect((await check(pod('namespace: team-69'))).out).toContain('PolicyException all-further-ones');
  expect((await check(pod('namespace: team-69, name: b'))).out).not.toContain('excepted');
});

it('beyond 64 conditions, no exception is lost', async () => {
  const check = await checkerFor([TEAM, ...many(70)]);
  const pods = Array.from({ length: 70 }, (_, index) => pod(`namespace: team-${index}`));

  const { out } = await check({ apiVersion: 'v1', kind: 'List', items: pods });
  expect(out).toContain('71 objects: 71 allowed; 70 excepted');
});

it('the text counts it, a dashboard skips it, and code scanning gets no alert', async () => {
  const check = await checkerFor([TEAM, inNamespace('ticket', 'shop')]);

  const { code, out } = await check(pod());
  expect(out).toMatch(/^allowed +Pod shop\/a .*\n +p-r: excepted by the PolicyException ticket: .*no team/);
  expect(out).toContain('2 objects: 2 allowed; 1 excepted');
  expect(code).toBe(0);

  const [explained] = JSON.parse((await check(pod(), '--explain', '-o', 'json')).out);
  expect(explained.excepted).toMatchObject([{ policy: 'p-r', action: 'Excepted' }]);

  const [{ summary }] = JSON.parse((await check(pod(), '-o', 'openreports')).out).items;
  expect(summary).toMatchObject({ pass: 0, warn: 0, skip: 1 });
  expect(JSON.parse((await check(pod(), '-o', 'sarif')).out).runs[0].results).toEqual([]);
});

it('asks no registry about an exempt image', async () => {
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  const entry = `{keys: {publicKeys: ${JSON.stringify(key)}, rekor: {ignoreTlog: true}, ctlog: {ignoreSCT: true}}}`;
  const signed = clusterPolicy(
    `verifyImages: [{imageReferences: ["127.0.0.1:1/*"], mutateDigest: false, verifyDigest: false, attestors: [{entries: [${entry}]}]}]`,
  );
  const check = await checkerFor([signed, inNamespace('ticket', 'shop')]);
  const { code, out } = await check(pod('', 'containers: [{name: a, image: "127.0.0.1:1/a:1"}]'), '--verify-images');

  expect(out.replace(/\s+/g, ' ')).toContain('ticket: whether it complies was not checked');
  expect(code).toBe(0);
});
