import { expect, test } from 'vitest';
import {
  explainWebhooks,
  mayBeCalled,
  refusingPolicies,
  type Webhook,
  type WebhookConfiguration,
} from '#compiler/webhook';
import type { AdmissionRequest } from '#engine/kubernetes';
import { POD, request } from '../../support/fixtures/policies.ts';

const WEBHOOK: Webhook = {
  name: 'hook.example.com',
  clientConfig: { url: 'https://hook.example.com' },
  rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
};

function configuration(
  name: string,
  kind: 'Validating' | 'Mutating',
  ...webhooks: readonly Webhook[]
): WebhookConfiguration {
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${kind}WebhookConfiguration`,
    metadata: { name },
    webhooks,
  };
}

const SHOP = { metadata: { name: 'shop', labels: { env: 'prod' } } };

function condition(expression: string, failurePolicy: 'Fail' | 'Ignore' = 'Fail'): Partial<Webhook> {
  return {
    failurePolicy,
    matchConditions: [
      { name: 'first', expression: 'true' },
      { name: 'second', expression },
    ],
  };
}

test.each<[string, Partial<Webhook>, Partial<AdmissionRequest>, string, string?]>([
  ['an entry that takes the request', {}, {}, 'called'],
  ['no rules', { rules: [] }, {}, 'skipped', 'rules: a webhook without rules is never called'],
  ['another resource', {}, { subResource: 'status' }, 'skipped', 'rules: no rule covers `pods/status` of `v1`'],
  ['another operation', {}, { operation: 'UPDATE' }, 'skipped', 'operations: no rule covers UPDATE of `pods` of `v1`'],
  [
    'another scope',
    { rules: [{ ...WEBHOOK.rules?.[0], scope: 'Cluster' } as NonNullable<Webhook['rules']>[0]] },
    {},
    'skipped',
    'scope: the rules for `pods` of `v1` have another scope',
  ],
  [
    'another namespace',
    { namespaceSelector: { matchLabels: { env: 'test' } } },
    {},
    'skipped',
    'namespaceSelector: the labels of namespace `shop` do not match',
  ],
  [
    'other labels',
    { objectSelector: { matchLabels: { app: 'db' } } },
    {},
    'skipped',
    'objectSelector: neither the labels of the object nor those of the old object match',
  ],
  [
    'a condition that is false',
    condition("request.userInfo.username == 'joe'"),
    {},
    'skipped',
    'matchConditions[1]: `second` is false',
  ],
  [
    'a condition that fails',
    condition('object.spec.x == 1'),
    {},
    'refused',
    "matchConditions[1]: `second`: expression 'object.spec.x == 1' resulted in error: no such key: x",
  ],
  [
    'a condition that fails, ignored',
    condition('object.spec.x == 1', 'Ignore'),
    {},
    'skipped',
    "matchConditions[1]: `second`: expression 'object.spec.x == 1' resulted in error: no such key: x",
  ],
  [
    'a condition that only the cluster can check',
    condition("authorizer.requestResource.check('use').allowed()"),
    {},
    'unknown',
    'matchConditions[1]: `second`: it depends on who may do what in the cluster',
  ],
  [
    'a webhook configuration',
    { rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }] },
    { kind: { group: 'admissionregistration.k8s.io', version: 'v1', kind: 'ValidatingWebhookConfiguration' } },
    'skipped',
    'rules: webhooks are never called for objects of kind `ValidatingWebhookConfiguration`',
  ],
])('%s', (_, webhook, changes, outcome, reason) => {
  const configurations = [configuration('a', 'Validating', { ...WEBHOOK, ...webhook })];
  const [explained] = explainWebhooks(configurations, request(POD, changes), SHOP);
  const { field, message } = explained?.reason ?? {};
  expect([explained?.outcome, field && `${field}: ${message}`]).toEqual([outcome, reason]);
});

test('entries are in the order in which the API server calls them', () => {
  const named = (name: string): Webhook => ({ ...WEBHOOK, name });
  const configurations = [
    configuration('a', 'Validating', named('5')),
    configuration('c', 'Mutating', named('3'), named('4')),
    configuration('b', 'Mutating', named('2'), named('1')),
  ];
  const explained = explainWebhooks(configurations, request(POD), SHOP);
  expect(explained.map(({ webhook }) => webhook)).toEqual(['2', '1', '3', '4', '5']);
});

test('without the namespace only selectors by its name can be decided', () => {
  const outcomes = ['env', 'kubernetes.io/metadata.name'].map((key) => {
    const webhook = { ...WEBHOOK, namespaceSelector: { matchLabels: { [key]: 'shop' } } };
    return explainWebhooks([configuration('a', 'Validating', webhook)], request(POD))[0]?.outcome;
  });
  expect(outcomes).toEqual(['unknown', 'called']);
});

test.each([
  ['Fail', 'no policy which fails closed'],
  ['Ignore', 'no policy which fails open'],
  [undefined, 'no policy which fails closed'],
])('a prefilter that is false is explained for the failure policy %s', (failurePolicy, text) => {
  const webhook = {
    ...WEBHOOK,
    failurePolicy,
    matchConditions: [{ name: 'postern/prefilter-2', expression: 'false' }],
  };

  expect(explainWebhooks([configuration('a', 'Validating', webhook)], request(POD))[0].reason.message).toContain(text);
});

const ANY = { rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }] };

test.each([
  ['a Pod', ANY, {}, true],
  ['a webhook without rules', {}, {}, false],
  [
    'a label that a new namespace lacks',
    { ...ANY, namespaceSelector: { matchLabels: SHOP.metadata.labels } },
    {},
    false,
  ],
  ['a condition that does not compile', { ...ANY, ...condition('params != null') }, {}, true],
  ['a policy of another group', ANY, { kind: { group: 'example.com', version: 'v1', kind: 'Policy' } }, true],
  [
    'a review of a token',
    ANY,
    { resource: { group: 'authentication.k8s.io', version: 'v1', resource: 'tokenreviews' } },
    false,
  ],
])('whether a webhook may be called for %s', (_, webhook, changes, expected) => {
  expect(mayBeCalled(webhook, request(POD, changes))).toBe(expected);
});

test.each([
  ['mutate', [['mutate-0', ['second']]]],
  [
    'validate',
    [
      ['validate-0', []],
      ['validate-1', []],
    ],
  ],
])('an outage refuses what the closed webhooks of the phase %s get', (phase, expected) => {
  const configurations = [
    configuration('a', 'Validating', WEBHOOK, { ...WEBHOOK, failurePolicy: 'Ignore' }, WEBHOOK),
    configuration('b', 'Mutating', { ...WEBHOOK, matchConditions: [{ name: 'second', expression: 'true' }] }),
    { ...configuration('c', 'Mutating'), webhooks: undefined },
  ];
  const policies = refusingPolicies(configurations, phase);

  expect(policies.map(({ name, matchConditions }) => [name, matchConditions.map((one) => one.name)])).toEqual(expected);
  expect(policies[0].matchConstraints.resourceRules).toEqual(WEBHOOK.rules);
});
