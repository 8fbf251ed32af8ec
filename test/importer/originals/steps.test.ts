/** The step that an import prints for each original, and the way back that it saves. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { cutOverText, stepText } from '#importer/originals/step-text.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { clusterPolicy, constraint, document, mutator, NEEDS_TEAM, settings, TEMPLATE, yaml } from '../documents.ts';
import { planImport } from '../planned-steps.ts';

function stepsOf(documents, { excluded = undefined, failsOpen = false, ...options } = {}) {
  return planImport(documents, { excludedNamespaces: excluded, failClosed: !failsOpen, ...options }).steps;
}

const rule = (name, fields) => ({ ...clusterPolicy(fields).spec.rules[0], name });
const policy = (rules, spec = {}) => ({
  ...clusterPolicy(NEEDS_TEAM),
  spec: { validationFailureAction: 'Enforce', ...spec, rules },
});
const TEAM = rule('team', NEEDS_TEAM);
const SIDECAR = rule(
  'sidecar',
  'mutate: {patchesJson6902: "- {op: add, path: /spec/containers/-, value: {name: s, image: s}}"}',
);
const ADDS_LABEL = 'mutate: {patchStrategicMerge: {metadata: {labels: {team: a}}}}';
const withAutogen = (kinds, rules = [TEAM]) => ({
  ...policy(rules),
  metadata: { name: 'p', annotations: { 'pod-policies.kyverno.io/autogen-controllers': kinds } },
});
const QUOTA = rule('quota', 'generate: {kind: ConfigMap, name: a, data: {}}');
const SIGNED = rule('signed', 'verifyImages: [{type: Notary, imageReferences: ["registry.example.com/*"]}]');
const config = (namespaces, process) =>
  document(
    'config.gatekeeper.sh/v1alpha1',
    'Config',
    `match: [{excludedNamespaces: [${namespaces}], processes: [${process}]}]`,
    'config',
  );
const EXPANSION = document('expansion.gatekeeper.sh/v1beta1', 'ExpansionTemplate', 'generatedGVK: {kind: Pod}');
const ofKinds = (kinds) => policy([rule('team', `match: {any: [{resources: {kinds: [${kinds}]}}]}, ${NEEDS_TEAM}`)]);
const inNamespaces = (side, more) => policy([rule('team', `${side}: {any: [{resources: {${more}}}]}, ${NEEDS_TEAM}`)]);
const LISTED = rule(
  'listed',
  `context: [{name: n, apiCall: {urlPath: /api/v1/services, jmesPath: "length(items)"}}],
  validate: {deny: {conditions: [{key: "{{n}}", operator: GreaterThan, value: 4}]}}`,
);
const APPROVED = rule(
  'approved',
  `exclude: {resources: {names: [a]}}, context: [{name: c, configMap: {name: c, namespace: ops}}],
  validate: {deny: {conditions: [{key: "{{c.data.name}}", operator: Equals, value: a}]}}`,
);
const PARAM = yaml('apiVersion: v1, kind: ConfigMap, metadata: {name: c, namespace: ops}');
const PREFILTER = { failsOpen: true, prefilter: true };
const SANDBOX = { excluded: ['sandbox-*'] };

it.each([
  ['a translated policy', [policy([TEAM, SIDECAR])], {}, 'delete', 'all of it'],
  ['one that also generates', [policy([TEAM, QUOTA])], {}, 'replace', 'the rule quota must stay'],
  ['one with a signature check', [policy([TEAM, SIGNED])], {}, 'replace', 'the rule signed must stay'],
  [
    'custom controllers of autogen',
    [withAutogen('Deployment, Rollout,CloneSet')],
    {},
    'keep',
    'to Rollout, CloneSet, and',
  ],
  ['only a custom controller', [withAutogen('Rollout', [rule('label', ADDS_LABEL)])], {}, 'keep', 'to Rollout, and'],
  ['built-in controllers', [withAutogen('Deployment,Job')], {}, 'delete', ''],
  ['a custom controller that a JSON Patch turns off', [withAutogen('Rollout', [TEAM, SIDECAR])], {}, 'delete', ''],
  ['only a signature check', [policy([SIGNED])], {}, 'keep', 'signatures'],
  ['a trial', [policy([TEAM, QUOTA])], { warn: true }, 'keep', 'does not deny'],
  [
    'a look-up that the prefilter skips',
    [policy([TEAM, LISTED])],
    PREFILTER,
    'replace',
    'listed must stay: Kyverno fails closed',
  ],
  ['a ConfigMap that is looked up', [policy([APPROVED])], {}, 'delete', ''],
  ['a copy of one that was not read', [policy([APPROVED])], { params: [PARAM] }, 'keep', 'ConfigMap ops/c'],
  ['a copy of one that the cluster has', [policy([APPROVED]), PARAM], { params: [PARAM] }, 'delete', ''],
  [
    'a policy of which Kyverno has made a native one',
    [{ ...policy([TEAM]), status: { validatingadmissionpolicy: { generated: true } } }],
    {},
    'keep',
    'kube-system',
  ],
  [
    'rules that depend on each other',
    [policy([TEAM, rule('odd', 'validate: {assert: {}}')], { applyRules: 'One' })],
    {},
    'keep',
    'applyRules',
  ],
  [
    'such rules beside one that generates',
    [policy([TEAM, rule('odd', 'validate: {assert: {}}'), QUOTA], { applyRules: 'One' })],
    {},
    'keep',
    'applyRules',
  ],
  ['two versions in the files', [policy([TEAM]), policy([SIDECAR])], {}, 'keep', 'twice'],
  ['a cluster that fails open', [policy([TEAM])], { failsOpen: true }, 'keep', 'function is down'],
  [
    'the same for a policy that fails open',
    [policy([TEAM], { failurePolicy: 'Ignore' })],
    { failsOpen: true },
    'delete',
    '',
  ],
  ['the same for an audit', [policy([TEAM], { validationFailureAction: 'Audit' })], { failsOpen: true }, 'delete', ''],
  ['the same for a mutation', [policy([SIDECAR])], { failsOpen: true }, 'delete', ''],
  ['a Kyverno that judges kube-system', [policy([TEAM]), settings()], {}, 'keep', 'kube-system and kube-node-lease'],
  ['one that filters it', [policy([TEAM]), settings('resourceFilters: "[*/*,kube-*,*]"')], {}, 'delete', ''],
  [
    'one that filters only some of it',
    [policy([TEAM]), settings('resourceFilters: "[*/*,kube-*,a]"')],
    {},
    'keep',
    'kube-system',
  ],
  ['an excluded pattern', [policy([TEAM])], SANDBOX, 'keep', 'sandbox-*'],
  ['the same in the original', [inNamespaces('exclude', 'namespaces: [sandbox*]')], SANDBOX, 'delete', ''],
  ['only a part of it', [inNamespaces('exclude', 'namespaces: [sandbox-1]')], SANDBOX, 'keep', 'sandbox-*'],
  [
    'only some names in it',
    [inNamespaces('exclude', 'namespaces: [sandbox*], names: [a]')],
    SANDBOX,
    'keep',
    'sandbox-*',
  ],
  ['a rule for another namespace', [inNamespaces('match', 'kinds: [Pod], namespaces: [shop]')], SANDBOX, 'delete', ''],
  [
    'a rule for such a namespace',
    [inNamespaces('match', 'kinds: [Pod], namespaces: [sandbox-1]')],
    SANDBOX,
    'keep',
    'sandbox-*',
  ],
  ['a kind without namespaces', [ofKinds('ClusterRole')], SANDBOX, 'delete', ''],
  ['Namespaces', [ofKinds('Namespace')], SANDBOX, 'keep', 'sandbox-*'],
  ['all kinds', [ofKinds('"*"')], {}, 'keep', 'wildcard'],
  ['webhook configurations', [ofKinds('ValidatingWebhookConfiguration')], {}, 'keep', 'does not call postern'],
  ['a constraint', [constraint(), TEMPLATE], {}, 'keep', 'kube-system'],
  ['a constraint where nothing is excluded', [constraint(), TEMPLATE], { excluded: [], failsOpen: true }, 'delete', ''],
  ['a constraint that excludes the same', [constraint('excludedNamespaces: [kube-*]'), TEMPLATE], {}, 'delete', ''],
  ['a Config that does', [constraint(), TEMPLATE, config('kube-*', 'webhook')], {}, 'delete', ''],
  [
    'a Config that only spares the audit',
    [constraint(), TEMPLATE, config('kube-*', 'audit')],
    {},
    'keep',
    'kube-system',
  ],
  ['an expanded constraint', [constraint(), TEMPLATE, EXPANSION], { excluded: [] }, 'keep', 'ExpansionTemplate p'],
  ['a mutator', [mutator('AssignMetadata', 'metadata.labels.a', 'assign: {value: b}')], {}, 'keep', 'wildcard'],
  [
    'a template, whose deletion would delete its constraints',
    [TEMPLATE, constraint()],
    { excluded: [] },
    'keep',
    'enforces nothing itself',
  ],
])('%s', (_, documents, options, action, reason) => {
  const step = stepsOf(documents, options).find(({ source }) => source.kind === documents[0].kind);

  expect(step).toMatchObject({ action, reason: expect.stringContaining(reason) });
});

it('a replacement has each rule that postern does not enforce, and does not turn autogen on', () => {
  const [{ reduction }] = stepsOf([policy([SIDECAR, SIGNED, TEAM])]);

  expect(reduction.object.spec.rules).toEqual([SIGNED]);
  expect(reduction.object.metadata.annotations).toEqual({ 'pod-policies.kyverno.io/autogen-controllers': 'none' });
  expect(reduction.patch.map(({ op, path }) => `${op} ${path}`)).toEqual([
    'test /spec/rules/2/name',
    'remove /spec/rules/2',
    'test /spec/rules/0/name',
    'remove /spec/rules/0',
    'add /metadata/annotations',
  ]);
  expect(stepsOf([policy([TEAM, SIGNED])])[0].reduction.object.metadata).toEqual({ name: 'p' });
});

it('a cut-over has one command for the mutations, and one for the rest', () => {
  const named = (name, rules) => ({ ...policy(rules), metadata: { name } });
  const steps = stepsOf([named('a', [TEAM]), named('b', [SIDECAR]), named('c', [TEAM])]);

  expect(cutOverText(steps, {}, ['saved']).match(/kubectl.*/g)).toEqual([
    'kubectl delete clusterpolicy.kyverno.io/b',
    'kubectl delete clusterpolicy.kyverno.io/a clusterpolicy.kyverno.io/c',
    'kubectl apply -f saved',
    'kubectl wait --for=condition=Ready clusterpolicy.kyverno.io --all -A',
  ]);
});

it('exceptions of both API groups can have one name', () => {
  const exceptions = ['kyverno.io/v2', 'policies.kyverno.io/v1'].map((group) => document(group, 'PolicyException', ''));

  expect(stepsOf(exceptions)).toHaveLength(2);
});

it('mutations come first', () => {
  const named = (name, rules) => ({ ...policy(rules), metadata: { name } });

  expect(stepsOf([named('a', [TEAM]), named('b', [SIDECAR])]).map(({ original }) => original.name)).toEqual(['b', 'a']);
});

it.each([
  [
    'labels: {kustomize.toolkit.fluxcd.io/name: rules, kustomize.toolkit.fluxcd.io/namespace: flux}',
    "Flux's Kustomization flux/rules",
  ],
  [
    'labels: {helm.toolkit.fluxcd.io/name: rules}, annotations: {meta.helm.sh/release-name: r}',
    "Flux's HelmRelease rules",
  ],
  [
    'annotations: {argocd.argoproj.io/tracking-id: "rules:kyverno.io/ClusterPolicy:argocd/p"}',
    "Argo CD's Application rules,",
  ],
  [
    'labels: {app.kubernetes.io/instance: rules}, managedFields: [{manager: argocd-controller}]',
    "Argo CD's Application rules,",
  ],
  ['annotations: {meta.helm.sh/release-name: rules, meta.helm.sh/release-namespace: ops}', 'Helm release ops/rules'],
  ['ownerReferences: [{kind: ConfigurationPolicy, name: rules}]', 'ConfigurationPolicy rules'],
])('an original with %s gets no command', (metadata, where) => {
  const [step] = stepsOf([{ ...policy([TEAM]), metadata: yaml(`name: p, ${metadata}`) }]);

  expect(stepText(step, { context: 'prod' })).toEqual({ sentence: expect.stringContaining(where) });
});

it('a command names the context, the group and the namespace', () => {
  const metadata = yaml('name: p, namespace: shop, labels: {app.kubernetes.io/instance: rules}');
  const [step] = stepsOf([{ ...policy([TEAM]), kind: 'Policy', metadata }]);

  expect(stepText(step, { context: 'a b' }).command).toBe("kubectl --context 'a b' delete policy.kyverno.io/p -n shop");
});

it('each import into a folder names and saves its originals, and other commands do not read those', async () => {
  const folder = temporaryFolder('steps');
  const out = join(folder, 'out');
  const importList = async (items) => {
    await writeFile(join(folder, 'in.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    return runPostern(['import', join(folder, 'in.json'), '--out', out]);
  };
  const saved = async (name) =>
    parseAllDocuments(await readFile(join(out, 'originals', name), 'utf8')).map((saved) => saved.toJS());
  const annotations = async (name) =>
    parse(await readFile(join(out, name, 'policy.yaml'), 'utf8')).metadata.annotations;
  const original = {
    ...policy([TEAM]),
    kind: 'Policy',
    metadata: { name: 'p', namespace: 'shop', labels: { a: 'b' } },
  };

  const first = await importList([
    { ...original, metadata: { ...original.metadata, resourceVersion: '7' }, status: { ready: true } },
  ]);
  await importList([constraint(), TEMPLATE]);

  expect(first.err).toContain(`kubectl apply -f ${join(out, 'originals')}\n`);
  expect(await readdir(join(out, 'originals'))).toEqual(['import.lock', 'policies.yaml', 'policies_02.yaml']);
  expect(await saved('policies.yaml')).toEqual([original]);
  expect(await saved('policies_02.yaml')).toEqual([TEMPLATE, constraint()]);
  expect(await annotations('shop-p-team')).toEqual({
    'postern/original-engine': 'Kyverno',
    'postern/original-kind': 'Policy',
    'postern/original-name': 'shop/p',
    'postern/original-rule': 'team',
  });
  expect(await annotations('strict-p')).toEqual({
    'postern/original-engine': 'Gatekeeper',
    'postern/original-kind': 'Strict',
    'postern/original-name': 'p',
  });

  const linted = await runPostern(['lint', out]);
  expect(linted.out + linted.err).not.toContain('original');
  expect((await runPostern(['import', out])).err).not.toContain('Kyverno');
});
