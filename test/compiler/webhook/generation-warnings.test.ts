import { expect, it } from 'vitest';
import { leftOpen, mixedVersions, refusals, unreachable } from '#compiler/webhook/generation-warnings.ts';
import { PROVIDER_FACTS } from '#compiler/webhook/providers.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { boundOf, is, NAME, rule, where } from './fixtures.ts';

const on = (name, ...rules) => policy(name, 'true', where({ rules }));
const messagesOf = (diagnostics) => diagnostics.map(({ code, message }) => `${code}: ${message}`);
const matching = (...patterns) => patterns.map((pattern) => expect.stringMatching(pattern));
const IN_SYSTEM = [is(NAME, 'kube-system')];

it.each([
  ['gets its requests', {}, []],
  ['shares no rule with its policy', { bindingRules: [rule('pods')] }, [/^matches-nothing.*namespaces$/]],
  [
    'is for Nodes in an excluded namespace',
    { rules: [rule('nodes')], namespaces: IN_SYSTEM },
    [/except for any objects without/],
  ],
  [
    'is also for policies',
    { rules: [rule('pods'), rule('*', { apiGroups: ['admissionregistration.k8s.io'] })] },
    [/^never-called/],
  ],
])('a binding that %s', (_, fields, patterns) => {
  expect(messagesOf(unreachable(boundOf(policy('a', 'true', where(fields)))[0]))).toEqual(matching(...patterns));
});

it.each([
  { ofPolicy: 'Fail', ofEntry: 'Ignore', warnings: 1 },
  { ofPolicy: 'Fail', ofEntry: 'Fail', warnings: 0 },
  { ofPolicy: 'Ignore', ofEntry: 'Ignore', warnings: 0 },
])('a policy with $ofPolicy in an entry with $ofEntry has $warnings warnings', ({ ofPolicy, ofEntry, warnings }) => {
  expect(leftOpen({ policy: { name: 'a', failurePolicy: ofPolicy }, failurePolicy: ofEntry })).toHaveLength(warnings);
});

const inVersions = (resource, group) =>
  ['v1', 'v2'].map((version) => on(version, rule(resource, { apiGroups: [group], apiVersions: [version] })));
const WIDGETS = inVersions('widgets', 'example.com');
const defined = (more) => [
  { group: 'example.com', resource: 'widgets', versions: [{}, {}], convertible: false, ...more },
];

it.each([
  ['a custom resource without a definition', WIDGETS, [], [/`v1` and `v2` .* `widgets.example.com`: v1 and v2/]],
  ['one that only its webhook converts', WIDGETS, defined(), [/widgets/]],
  ['one that the function converts', WIDGETS, defined({ convertible: true }), []],
  ['one that serves one version', WIDGETS, defined({ versions: [{}] }), []],
  ['one whose name another group defines', WIDGETS, defined({ group: 'example.org', convertible: true }), [/widgets/]],
  ['one whose group defines another', WIDGETS, defined({ resource: 'gadgets', convertible: true }), [/widgets/]],
  ['a built-in resource with one version', inVersions('pods', ''), [], []],
  ['one with two', inVersions('horizontalpodautoscalers', 'autoscaling'), [], [/horizontalpod/]],
  ['all resources of all groups', inVersions('*', '*'), [], [/all custom resources/]],
  ['all resources of one group', inVersions('*', 'example.com'), [], []],
  ['one resource of all groups', inVersions('widgets', '*'), [], []],
  [
    'everything, and narrower wildcards',
    [
      inVersions('*', '*')[0],
      inVersions('*', 'example.com')[1],
      on('c', rule('widgets', { apiGroups: ['*'], apiVersions: ['v3'] })),
    ],
    [],
    [],
  ],
  ['two different resources', [WIDGETS[0], inVersions('gadgets', 'example.com')[1]], [], []],
])('two versions of %s', (_, manifests, customResources, patterns) => {
  expect(messagesOf(mixedVersions(boundOf(manifests), { customResources }))).toEqual(matching(...patterns));
});

it.each([
  ['AKS with a URL', 'aks', true, [on('a', rule('nodes'))], [/^url-blocked/]],
  ['AKS with a Service', 'aks', false, [on('a', rule('nodes'))], []],
  [
    'GKE, once for a resource',
    'gke',
    true,
    [on('a', rule('nodes nodes/status pods'))],
    [/^resource-refused.* for nodes, which `a` matches$/],
  ],
  [
    'GKE and a wildcard',
    'gke',
    true,
    [on('a', rule('*'))],
    [/^wildcard-refused.* for nodes, persistentvolumes, which/],
  ],
  ['GKE and the Nodes of another group', 'gke', true, [on('a', rule('nodes', { apiGroups: ['example.com'] }))], []],
])('what is refused on %s', (_, provider, isUrl, manifests, patterns) => {
  expect(messagesOf(refusals(PROVIDER_FACTS[provider], isUrl, boundOf(manifests)))).toEqual(matching(...patterns));
});
