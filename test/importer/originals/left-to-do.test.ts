/** What `sync` and `doctor` say of the originals, given what postern enforces in the cluster. */
import { expect, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { importedPolicies, leftToDo } from '#importer';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { clusterPolicy, NEEDS_TEAM, settings } from '../documents.ts';

const manifestsOf = (objects) => objects.flatMap((object) => manifestOf(object).documents);
const named = (name, rule, spec) => ({ ...clusterPolicy(rule, spec), metadata: { name } });
const TEAM = named('team', NEEDS_TEAM);
const LABEL = named('z-label', 'mutate: {patchStrategicMerge: {metadata: {labels: {a: b}}}}');
const withRules = (...policies) => ({
  ...TEAM,
  spec: {
    ...TEAM.spec,
    rules: policies.map(({ spec }, index) => ({ ...spec.rules[0], name: index ? `r${index}` : 'r' })),
  },
});
const QUOTA = named('quota', 'generate: {kind: ConfigMap, name: a, data: {}}');
const signedBy = (key) =>
  named(
    'team',
    `verifyImages: [{imageReferences: ["registry.example.com/*"], attestors: [{entries: [{keyless: {issuer: "https://a.example.com", subject: ${key}}}]}]}]`,
  );

/** postern has the import of `before`, changed by `edit`. The cluster has `now`. */
function warnings({
  before = [TEAM],
  now = before,
  edit = (text) => text,
  isPlanned = false,
  isProved = true,
  ...enforcement
}) {
  const documents = translate(manifestsOf(before)).flatMap(({ policies }) => policies.flatMap(policyDocumentsOf));
  const objects = JSON.parse(edit(JSON.stringify(documents)));
  const { compiled: view, diagnostics } = compilePolicies(manifestsOf(objects));
  expect(diagnostics.filter(({ severity }) => severity === 'error')).toEqual([]);

  const served = {
    view,
    excluded: ['kube-system'],
    obstacleTo: () => undefined,
    failsOpen: () => false,
    ...enforcement,
  };
  return leftToDo({
    context: 'prod',
    engines: ['Kyverno'],
    manifests: manifestsOf(now),
    imported: importedPolicies(objects),
    ...(isPlanned ? { enforcement: undefined, planned: view } : { enforcement: served }),
    saved: [],
    isProved,
    now: 0,
  }).warnings.map(({ message, command }) => (command ? `${message}. Run \`${command}\`` : message));
}

const replacing = (from, to) => (text) => {
  expect(text).toContain(from);
  return text.replaceAll(from, to);
};
const inBinding = (fields) => replacing('"validationActions"', `${fields},"validationActions"`);
const inPolicy = (fields) => replacing('"matchConstraints":{', `"matchConstraints":{${fields},`);

it('mutations that run twice come first, and the uninstall last', () => {
  expect(warnings({ before: [TEAM, LABEL] })).toEqual([
    expect.stringMatching(
      /^postern and Kyverno both run the mutation of ClusterPolicy z-label.*delete clusterpolicy.kyverno.io\/z-label`$/,
    ),
    'delete ClusterPolicy team: postern takes over all of it. Run `kubectl --context prod delete clusterpolicy.kyverno.io/team`',
    'after these steps, Kyverno can be uninstalled',
  ]);
  expect(warnings({ now: [] })).toEqual([
    expect.stringContaining('Kyverno has no policy left, and can be uninstalled'),
  ]);
  expect(warnings({ now: [QUOTA] })).toEqual(['keep ClusterPolicy quota: the import leaves it out (generate)']);
});

it.each([[['Service']], [['Service', 'ConfigMap']], [['NetworkPolicy']]])(
  'an import of %j from files covers its original, although it matches all groups',
  (kinds) => {
    const before = [named('team', `${NEEDS_TEAM}, match: {any: [{resources: {kinds: [${kinds}]}}]}`)];

    expect(warnings({ before })[0]).toContain('postern takes over all of it');
    expect(warnings({ before, edit: replacing('"apiGroups":["*"]', '"apiGroups":["apps"]') })[0]).toContain(
      '`matchConstraints`',
    );
  },
);

it('a plan warns of a mutation that will run twice, and removes nothing yet', () => {
  expect(warnings({ before: [TEAM, LABEL], isPlanned: true })).toEqual([
    expect.stringMatching(/^after this sync, postern and Kyverno both run the mutation of ClusterPolicy z-label/),
    'keep ClusterPolicy team: postern does not enforce it in this cluster',
  ]);
});

it('a mutation runs twice also if its original must stay', () => {
  expect(warnings({ before: [LABEL], excluded: ['shop'] })).toEqual([
    expect.stringMatching(/both run.*keep .*also holds in shop/),
  ]);
});

it.each([
  ['only warns', { edit: replacing('["Deny"]', '["Warn"]') }, 'does not deny'],
  ['is suspended', { obstacleTo: () => 'is suspended' }, 'is suspended'],
  ['is not proved to run', { isProved: false }, 'not proved'],
  ['fails open', { failsOpen: () => true }, 'function is down'],
  ['leaves out a namespace', { excluded: ['shop'] }, 'also holds in shop'],
  ['is not bound', { edit: (text) => JSON.stringify(JSON.parse(text).slice(0, 1)) }, 'does not enforce it'],
  ['ignores errors', { edit: replacing('"Fail"', '"Ignore"') }, '`failurePolicy`'],
  ['lacks an operation', { edit: replacing('"CREATE","UPDATE"', '"CREATE"') }, '`matchConstraints`'],
  ['selects objects', { edit: inPolicy('"objectSelector":{"matchLabels":{"a":"b"}}') }, '`matchConstraints`'],
  [
    'excludes a rule',
    {
      edit: inPolicy(
        '"excludeResourceRules":[{"apiGroups":[""],"apiVersions":["*"],"operations":["*"],"resources":["pods"]}]',
      ),
    },
    '`matchConstraints`',
  ],
  ['excludes one more namespace', { edit: replacing('"kube-public"', '"kube-public","shop"') }, '`matchConstraints`'],
  [
    'is bound to fewer namespaces',
    { edit: inBinding('"matchResources":{"namespaceSelector":{"matchLabels":{"a":"b"}}}') },
    '`bindings`',
  ],
  ['exempts another group', { edit: replacing('system:nodes', 'developers') }, '`matchConditions`'],
  ['is older than the original', { now: [named('team', NEEDS_TEAM.replace('{team:', '{owner:'))] }, '`variables`'],
  [
    'has lost a validation',
    { edit: (text) => text.replace(/("validations":\[\{"expression":")/, '$1true || ') },
    '`validations`',
  ],
  [
    'audits what is enforced by now',
    { before: [named('team', NEEDS_TEAM, 'validationFailureAction: Audit')], now: [TEAM] },
    "postern's policy",
  ],
  ['assumed filters that the cluster lacks', { now: [TEAM, settings()], excluded: [] }, 'import again with --context'],
  ['trusts another signer', { before: [signedBy('a')], now: [signedBy('b')] }, 'differs'],
])('an original stays if the import %s', (_, situation, reason) => {
  const [first, ...others] = warnings(situation);

  expect([first, others]).toEqual([expect.stringMatching(/^keep ClusterPolicy team: /), []]);
  expect(first).toContain(reason);
});

it.each([
  ['has another name', { edit: replacing('team-r', 'team-r--2') }],
  ['has another message', { edit: replacing('no team', 'name the team') }],
  ['excludes fewer namespaces', { edit: replacing('"kube-public",', '') }],
  [
    'denies what is audited',
    { before: [named('team', NEEDS_TEAM, 'validationFailureAction: Audit')], edit: replacing('["Audit"]', '["Deny"]') },
  ],
  ['has renamed its attestor', { before: [signedBy('a')], edit: replacing('-key-1', '-key-1--2') }],
])('an original can go if the import %s', (_, situation) => {
  expect(warnings(situation)[0]).toMatch(/^delete ClusterPolicy team/);
});

it('a rule that was added since the import stays', () => {
  const [step, ...others] = warnings({ now: [withRules(TEAM, TEAM)] });

  expect(step).toContain('the rule r1 must stay: postern does not enforce it in this cluster');
  expect(step).toContain(
    '[{"op":"test","path":"/spec/rules/0/name","value":"r"},{"op":"remove","path":"/spec/rules/0"}]',
  );
  expect(others).toEqual([]);
});

it.each([
  ['kyverno', /^keep Kyverno for now: .*ConfigMap kyverno\/c/],
  ['ops', /can be uninstalled.*Not checked: .*ConfigMap ops\/c/],
])('the advice to uninstall names a param in %s', (namespace, advice) => {
  const rule = `context: [{name: c, configMap: {name: c, namespace: ${namespace}}}], validate: {deny: {conditions: [{key: "{{c.data.name}}", operator: Equals, value: a}]}}`;

  expect(warnings({ before: [named('team', rule)], now: [] })).toEqual([expect.stringMatching(advice)]);
});
