/** What an outage does with the shipped policies, under the default settings. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { REQUEST_SECONDS } from '#compiler/webhook';
import { NO_FACTS } from '#engine/policy';
import { SYNC_DEFAULTS } from '#fleet/project';
import { judgeOf } from '../compiler/prefilter/judge.ts';
import { namespace } from '../support/fixtures/manifests.ts';
import { documentsOf, readmeOf, VALIDATING, withSettings } from './all-denying.ts';

function judgeOfAll(names) {
  return judgeOf(compilePolicies(names.flatMap(documentsOf).map(withSettings)).compiled, SYNC_DEFAULTS);
}

it.for(SHIPPED_NAMES)(
  'the README of %s describes an outage if that can refuse a compliant request, or skips it',
  (name) => {
    const { refusesAll, skips } = judgeOfAll([name]).outage;
    const { failurePolicy } = parse(readFileSync(`policies/${name}/policy.yaml`, 'utf8')).spec;
    const isAffected = refusesAll.length + skips.length > 0 || !VALIDATING.includes(name);

    expect(readmeOf(name).includes('**While the function is down:**')).toBe(isAffected);
    expect(readmeOf(name).includes('`failurePolicy: Ignore`, so')).toBe(failurePolicy === 'Ignore');
  },
);

const HARDENED = {
  automountServiceAccountToken: false,
  securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'app',
      image: 'app:1',
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  ],
};

it('with all shipped mutations, a function that hangs refuses a plain Pod, and only delays a hardened one', () => {
  const judge = judgeOfAll(SHIPPED_NAMES.filter((name) => !VALIDATING.includes(name)));
  const facts = { ...NO_FACTS, namespaces: new Map([['shop', { kind: 'found', value: namespace('shop') }]]) };
  const callsFor = (spec) => {
    const object = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace: 'shop' }, spec };
    const request = buildRequest({ object }, clusterKindsFor({}));
    return ['mutate', 'late'].flatMap((phase) => judge.sent(request, phase, facts).calls);
  };
  const { timeoutSeconds } = judge.webhooks.mutate[0];

  expect(callsFor({ containers: [{ name: 'app', image: 'app:1' }] })).toContain('fail');
  expect(callsFor(HARDENED)).not.toContain('fail');
  expect(callsFor(HARDENED).length * timeoutSeconds).toBeLessThan(REQUEST_SECONDS);
});

const NAMED = { name: 'web', namespace: 'shop' };
const ingress = (host, annotations = {}) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { ...NAMED, annotations },
  spec: { rules: [{ host }] },
});
const route = (host) => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  metadata: NAMED,
  spec: { hostnames: [host], parentRefs: [{ name: 'public' }] },
});
const ALIAS = { 'nginx.ingress.kubernetes.io/server-alias': 'b.example.com' };
const PLAIN_POD = { apiVersion: 'v1', kind: 'Pod', metadata: NAMED, spec: HARDENED };

// Flux tries each object again, and applies none if one is refused.
it.each([
  ['unique-ingress-hosts', 'an unchanged Ingress', ingress('a.example.com'), ingress('a.example.com'), []],
  ['unique-ingress-hosts', 'a new host', ingress('b.example.com'), ingress('a.example.com'), ['fail']],
  ['unique-ingress-hosts', 'a new alias', ingress('a.example.com', ALIAS), ingress('a.example.com'), ['fail']],
  ['unique-route-hosts', 'an unchanged route', route('a.example.com'), route('a.example.com'), []],
  ['unique-route-hosts', 'a new host', route('b.example.com'), route('a.example.com'), ['fail']],
  ['image-signatures', 'a Pod that the Attestor does not cover', PLAIN_POD, undefined, []],
  ['image-provenance', 'a Pod that the Attestor does not cover', PLAIN_POD, undefined, []],
])('with %s on Deny, the closed webhook gets %s only if it must', (name, _, object, oldObject, expected) => {
  const request = buildRequest({ operation: oldObject ? 'UPDATE' : 'CREATE', object, oldObject }, clusterKindsFor({}));

  const { calls } = judgeOfAll([name]).sent(request);

  expect(calls.filter((call) => call === 'fail')).toEqual(expected);
});
