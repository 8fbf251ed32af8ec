/** `lint` warns of a policy that denies what Kubernetes does by itself. */
import { expect, it } from 'vitest';
import { lintAll } from '#authoring/lint';
import { OWN_REQUESTS } from '#authoring/lint/own-requests.ts';
import { policy, rule } from '../../compiler/prefilter/judge.ts';
import { exception } from '../../support/fixtures/manifests.ts';

const on = (resources, group = '', operation = 'CREATE') => ({
  matchConstraints: { resourceRules: [rule(resources, [group], [operation], ['*'])] },
});
const NO_AUTOMOUNT = '!object.?automountServiceAccountToken.orValue(true)';
const HAS_TEAM = "'team' in object.metadata.?labels.orValue({})";
const noAutomount = (spec = {}, binding = {}) =>
  policy('p', NO_AUTOMOUNT, { ...on('serviceaccounts'), ...spec }, binding);

function warningsFor(...objects) {
  const text = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects.flat() });
  const { found } = lintAll([{ name: 'all.json', text }], undefined);

  expect(found.filter(({ severity }) => severity === 'error')).toEqual([]);
  return found.filter(({ code }) => code === 'stops-kubernetes');
}

it.each([
  ['the ServiceAccount `default` of a new namespace, so no Pod that uses it can start', noAutomount()],
  [
    'the ServiceAccount `default`',
    noAutomount({}, { matchResources: { namespaceSelector: { matchLabels: { env: 'prod' } } } }),
  ],
  ['the ConfigMap `kube-root-ca.crt` of', policy('p', HAS_TEAM, on('configmaps'))],
  ['the ConfigMap `kube-root-ca.crt` of', policy('p', "object.metadata.labels.team != ''", on('configmaps'))],
  ['the deletion of the ConfigMap', policy('p', 'false', on('configmaps', '', 'DELETE'))],
  ['the deletion of a Pod', policy('p', "'admins' in request.userInfo.groups", on('pods', '', 'DELETE'))],
  ["the scheduler's binding", policy('p', 'size(dyn(object).spec.containers) < 9', on('pods/*'))],
  ['the token that a kubelet', policy('p', 'object.spec.expirationSeconds <= 3600', on('serviceaccounts/token'))],
  ['the EndpointSlices', policy('p', 'false', on('endpointslices', 'discovery.k8s.io'))],
])('a policy that denies %s', (what, objects) => {
  expect(warningsFor(objects)).toMatchObject([{ message: expect.stringContaining(`this denies ${what}`) }]);
});

const repairing = [
  {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: 'm' },
    spec: {
      ...on('serviceaccounts'),
      reinvocationPolicy: 'Never',
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/automountServiceAccountToken', value: false}]" },
        },
      ],
    },
  },
  {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingAdmissionPolicyBinding',
    metadata: { name: 'm' },
    spec: { policyName: 'm' },
  },
];
const paramRef = { name: 'absent', namespace: 'kube-system', parameterNotFoundAction: 'Deny' };

it.each([
  ['exempts that account', policy('p', `object.metadata.name == 'default' || ${NO_AUTOMOUNT}`, on('serviceaccounts'))],
  ['only warns', noAutomount({}, { validationActions: ['Warn'] })],
  ['selects objects by label', noAutomount({}, { matchResources: { objectSelector: { matchLabels: { a: 'b' } } } })],
  [
    'has an exception',
    [
      ...noAutomount(),
      exception('e', {
        policies: ['p'],
        expires: '2099-01-01',
        namespaces: ['*'],
        objects: [{ kind: 'ServiceAccount', name: 'default' }],
      }),
    ],
  ],
  ['has a mutation beside it', [...noAutomount(), ...repairing]],
  ['has its param in the cluster', noAutomount({ paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } }, { paramRef })],
  ['wants a label that a Service passes on', policy('p', HAS_TEAM, on('endpointslices', 'discovery.k8s.io'))],
])('no warning for a policy that %s', (_, objects) => {
  expect(warningsFor(objects)).toEqual([]);
});

it('one warning names all that a policy denies, and its help silences it', () => {
  const everything = { matchConstraints: { resourceRules: [rule('*/*', ['*'], ['*'], ['*'])] } };
  const [{ message, help }, ...more] = warningsFor(policy('p', 'false', everything));
  const matchConditions = [{ name: 'not-by-kubernetes', expression: /`(.*)`/.exec(help)[1] }];

  expect([OWN_REQUESTS.filter(({ what }) => !message.includes(what)), more]).toEqual([[], []]);
  expect(warningsFor(policy('p', 'false', { ...everything, matchConditions }))).toEqual([]);
});
