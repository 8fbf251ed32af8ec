/** Which policies get entries of their own. A real API server judges the result in test/cluster/sharing/shared-webhooks.cluster.ts. */
import { expect, it } from 'vitest';
import { planRouting, uncoveredBindings } from '#compiler/webhook';
import { inPolicyOrder, needOtherConversions } from '#compiler/webhook/conversions.ts';
import { admit, loadPolicies, NO_FACTS } from '#engine/policy';
import { Work } from '#engine/values';
import { compile, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { rule, term } from './fixtures.ts';

/** `apps v1 deployments` is a rule, `core` is the core group, and `+` joins the rules of one policy. */
function policiesFor(texts) {
  const ruleOf = (text) => {
    const [group, version, resource] = text.trim().split(' ');
    const apiGroups = group.replace('core', '').split(',');
    return { operations: ['CREATE'], apiGroups, apiVersions: [version], resources: [resource] };
  };
  const specOf = (text) => ({ matchConstraints: { resourceRules: text.split('+').map(ruleOf) } });
  return compile(texts.map((text, index) => policy(`p${index}`, 'false', { spec: specOf(text) })));
}
const routingFor = (texts) => planRouting([policiesFor(texts)], { splitsVersions: true }).routing;

const CLAIMS = 'resource.k8s.io v1 resourceclaims';
const HPAS = (version) => `autoscaling ${version} horizontalpodautoscalers`;

it.each([
  [['core v1 pods', '* * *'], ['']],
  [['apps v1 *', '* * *'], ['']],
  [['core v1 *', '* v1 *'], ['']],
  [['* v1 deployments', '* * *'], ['']],
  [[CLAIMS, '* v1 *'], ['']],
  [[CLAIMS, 'apps * *'], ['']],
  [['core v1 events', 'core v1 pods'], ['']],
  [
    [CLAIMS, '* * *'],
    ['versions', 'versions'],
  ],
  [
    ['networking.k8s.io v1 *', '* * *'],
    ['versions', 'versions'],
  ],
  [
    ['example.com v1 *', '* * *'],
    ['versions', 'versions'],
  ],
  [
    [`${HPAS('v2')}/status`, '* * */status'],
    ['versions', 'versions'],
  ],
  [
    ['core v1 events', 'events.k8s.io v1 events'],
    ['events', 'events'],
  ],
  [
    ['core v1 events', '* v1 *', 'apps v1 deployments'],
    ['events', 'events', 'events'],
  ],
  [
    [`${HPAS('v2')} + core v1 pods`, `${HPAS('v1')} + example.com v2 widgets`],
    ['versions.rules', 'versions.rules'],
  ],
])('%j get the entries %j', (texts, names) => {
  const routing = routingFor(texts);

  expect(routing.entries.map(({ name }) => name.replace(/-[\da-f]{8}/g, ''))).toEqual(names);
  expect(uncoveredBindings(routing, policiesFor(texts))).toEqual([]);
});

it('a webhook that sends Events of both groups does not cover a new policy for one of them', () => {
  const both = 'core,events.k8s.io v1 events';
  const routing = routingFor([both]);

  expect(uncoveredBindings(routing, policiesFor([both, 'core v1 events']))).toEqual(['p1']);
});

it.each([
  ['1.33', 'outcome'],
  ['1.34', 'undecided'],
])('in Kubernetes %s, a beta claim that was not converted for a policy of v1 gives an %s', (kubernetes, kind) => {
  const set = loadPolicies(policiesFor([CLAIMS]), { version: { kubernetes } });
  const claim = {
    apiVersion: 'resource.k8s.io/v1beta1',
    kind: 'ResourceClaim',
    metadata: { name: 'a', namespace: 'b' },
  };

  expect(admit(set, 'validate', requestOf(claim), NO_FACTS, new Work(1e6)).kind).toBe(kind);
});

const inVersion = (version, resources, ...apiGroups) => rule(resources, { apiGroups, apiVersions: version.split(' ') });
const inBoth = (resources, ...groups) => ['v1', 'v2'].map((version) => inVersion(version, resources, ...groups));
const widgets = (more) => [
  { group: 'example.com', resource: 'widgets', versions: [{}, {}], convertible: false, ...more },
];
const WIDGETS = inBoth('widgets', 'example.com');

it.each([
  [
    'the same versions in another order',
    ['v1 v2', 'v2 v1'].map((versions) => inVersion(versions, 'widgets', 'example.com')),
    [],
    false,
  ],
  ['a custom resource without a definition', WIDGETS, [], true],
  ['one that only its webhook converts', WIDGETS, widgets(), true],
  ['one that the function converts', WIDGETS, widgets({ convertible: true }), false],
  ['one with a single version', WIDGETS, widgets({ versions: [{}] }), false],
  ['one whose name another group defines', WIDGETS, widgets({ group: 'example.org', convertible: true }), true],
  ['one whose group defines another', WIDGETS, widgets({ resource: 'gadgets', convertible: true }), true],
  ['an unknown name in all groups', inBoth('widgets', '*'), widgets({ convertible: true }), true],
  [
    'autoscalers among other groups and resources',
    inBoth('horizontalpodautoscalers pods', 'autoscaling', ''),
    [],
    true,
  ],
  ['the same version of Pods in other groups', [inVersion('v1', 'pods', ''), inVersion('v1', 'pods', '*')], [], false],
  ['two versions of the Events of one group', inBoth('events', ''), [], false],
  [
    'custom events beside a wildcard',
    [inVersion('v1', 'events', 'example.com'), inVersion('v1', 'events', '*')],
    [],
    false,
  ],
])('whether rules for %s need other conversions', (_, [first, other], customResources, expected) => {
  expect(needOtherConversions(first, other, customResources)).toBe(expected);
});

const [V1, V2] = WIDGETS;
const [PODS, BOTH] = [rule('pods'), inVersion('v1 v2', 'widgets', 'example.com')];

it.each([
  ['that the merged rules keep', [V1, V2], [PODS, V1, V2], [PODS, V1, V2]],
  ['that they keep from their start', [V1, V2], [V1, PODS, V2], [V1, PODS, V2]],
  ['that they reverse', [V2, V1], [PODS, V1, V2], [V2, V1, PODS]],
  ['that they lose in a wider rule', [V2, BOTH], [BOTH], [V2, BOTH]],
  ['that does not matter', [V1, PODS], [PODS, V1], [PODS, V1]],
  [
    'that only some later rules reverse',
    [V2, inVersion('v3', 'widgets', 'example.com'), V1],
    [V1, V2],
    [V2, inVersion('v3', 'widgets', 'example.com'), V1],
  ],
])("a webhook's rules, for an order of versions %s", (_, ofPolicy, merged, expected) => {
  expect(inPolicyOrder(merged, [{ terms: ofPolicy.map((one) => term(one)) }], [])).toEqual(expected);
});
