import { expect, it } from 'vitest';
import { excludedNamespacesOf, planRouting } from '#compiler/webhook/routing.ts';
import { add, compile, patching, policy } from '../../support/fixtures/manifests.ts';
import { entry, mayDo, rule, where } from './fixtures.ts';

const plan = (options, manifests = [policy('a')]) => planRouting([compile(manifests)], options);
const SERVICE = { namespace: 'postern' };
const OWN = { ownObjects: [{ apiGroups: [''], resources: ['configmaps'], names: ['postern'] }] };
const UPDATES = [policy('a', undefined, where({ rules: [rule('configmaps', { operations: ['UPDATE'] })] }))];

it.each([
  ['no option', {}, {}],
  ['`failClosed`', { failClosed: true }, { failClosed: true }],
  ['a prefilter', { prefilter: true }, { prefilter: true }],
  ['a prefilter that is skipped', { prefilter: true, skipsFilters: true }, {}],
  ['`mutateFirst`', { mutateFirst: true }, { mutateFirst: true, keepsOrder: true }],
  ['Kubernetes 1.28', { kubernetes: '1.28' }, { lacks: 'conditions' }],
  ['Kubernetes 1.30', { kubernetes: '1.30' }, { lacks: 'selectors' }],
  ['Kubernetes 1.34', { kubernetes: '1.34' }, {}],
])('with %s, a routing stores only the flags that are on', (_, options, fields) => {
  const { entries: __, ...stored } = plan(options).routing;

  expect(stored).toStrictEqual({ excluded: ['kube-system', 'kube-node-lease'], failClosed: false, ...fields });
});

it.each([
  ['by default', {}, { filter: false, webhooks: undefined }],
  ['with `failClosed`', { failClosed: true }, { filter: false, webhooks: 2 }],
  ['the same without match conditions', { failClosed: true, kubernetes: '1.28' }, { filter: false, webhooks: 2 }],
  [
    "the same if postern's namespace is excluded",
    { failClosed: true, kubernetes: '1.28', excludedNamespaces: ['postern'] },
    { filter: false, webhooks: 1 },
  ],
  ['with a prefilter in 1.30', { prefilter: true, kubernetes: '1.30' }, { filter: true, webhooks: 2 }],
  ['with one in 1.29', { prefilter: true, kubernetes: '1.29' }, { filter: false, webhooks: undefined }],
  ['with one that is skipped', { prefilter: true, skipsFilters: true }, { filter: false, webhooks: undefined }],
])('the parts of an entry %s', (_, options, expected) => {
  const [{ prefilter, parts }] = plan(options).routing.entries;

  expect({ filter: prefilter !== undefined, webhooks: parts?.length }).toEqual(expected);
});

it('known entries are taken as they are', () => {
  expect(plan({ knownEntries: [entry()] }).routing.entries).toEqual([entry()]);
});

it("webhooks skip postern's own objects", () => {
  expect(plan(OWN, UPDATES).routing.entries[0].webhook.matchConditions).toMatchObject([
    { name: 'postern/not-its-own-object' },
  ]);
});

it('the order is not kept if one of the revisions runs against it', () => {
  const writing = (name, failurePolicy) => patching(name, add('/data/pool', "'a'"), where({ failurePolicy }));
  // The names of ranges that tell such long names apart do not fit into the name of a webhook.
  const keepsOrder = (prefix) => {
    const [a, b, c] = ['Fail', 'Ignore', 'Fail'].map((mode, index) => writing(`${prefix}${index}`, mode));
    const revisions = [[a], [a, b, c]].map((manifests) => compile(manifests));
    return planRouting(revisions, { mutateFirst: true, failClosed: true }).routing.keepsOrder;
  };

  expect([keepsOrder('p'), keepsOrder('p'.repeat(240))]).toEqual([true, undefined]);
});

const inVersion = (version) =>
  policy(version, 'true', where({ rules: [rule('widgets', { apiGroups: ['example.com'], apiVersions: [version] })] }));
const VERSIONS = [inVersion('v1'), inVersion('v2')];
const EVERYTHING = [policy('a', 'true', where({ rules: [rule('*', { apiGroups: ['*'], operations: ['*'] })] }))];

it.each([
  ['versions', VERSIONS, 'splitsVersions'],
  ['access checks', [policy('a'), policy('b', mayDo('get'))], 'carriesAccess'],
])('%s divide entries only on request', (_, manifests, option) => {
  expect([{}, { [option]: true }].map((options) => plan(options, manifests).routing.entries.length)).toEqual([1, 2]);
});

it.each([
  ['a usual policy', { prefilter: true, failClosed: true }, undefined, []],
  ['a cluster that is too old for its prefilter', { prefilter: true, kubernetes: '1.29' }, undefined, ['no-prefilter']],
  ['a wildcard that cannot fail closed', { failClosed: true, kubernetes: '1.28' }, EVERYTHING, ['fails-open']],
  ['one that need not', { kubernetes: '1.28' }, EVERYTHING, []],
  ['own objects that no condition can skip', { ...OWN, kubernetes: '1.28' }, UPDATES, []],
  [
    'own objects that are not skipped',
    { ...OWN, knownEntries: [entry({ webhook: { rules: [rule('configmaps', { operations: ['UPDATE'] })] } })] },
    UPDATES,
    ['own-objects-not-skipped'],
  ],
  ['two versions in one entry', {}, VERSIONS, ['mixed-versions']],
  ['a URL on AKS', { provider: 'aks' }, undefined, ['url-blocked']],
  ['a Service on AKS', { provider: 'aks', service: SERVICE }, undefined, []],
])('the warnings for %s', (_, options, manifests, codes) => {
  expect(plan(options, manifests).diagnostics.map(({ code }) => code)).toEqual(codes);
});

it("the namespace of postern's Service is always excluded", () => {
  expect(excludedNamespacesOf({ excludedNamespaces: ['tools'], service: SERVICE })).toEqual(['tools', 'postern']);
});

it('a pattern of excluded namespaces needs match conditions', () => {
  expect(() => plan({ excludedNamespaces: ['tools', 'team-*'], kubernetes: '1.28' })).toThrow('the pattern `team-*`');
});
