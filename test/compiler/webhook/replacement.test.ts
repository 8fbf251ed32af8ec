/** Whether an imported policy can take over from its native original. */
import { expect, it } from 'vitest';
import { planRouting, replacementBy } from '#compiler/webhook';
import * as manifests from '../../support/fixtures/manifests.ts';
import { compile, policy, rule } from '../prefilter/judge.ts';
import { is, NAME, where, withBinding } from './fixtures.ts';

it('an outage that skips a mutation does not skip a denial whose binding has the same name', () => {
  const head = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'team' } };
  const expression = "Object{metadata: Object.metadata{labels: {'team': 'a'}}}";
  const spec = {
    reinvocationPolicy: 'Never',
    matchConstraints: { resourceRules: [rule('pods')] },
    mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
  };
  const compiled = compile([
    ...policy('team', 'has(object.metadata.labels)'),
    { ...head, kind: 'MutatingAdmissionPolicy', spec },
    { ...head, kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: 'team' } },
  ]);
  const { routing } = planRouting([compiled], { prefilter: true, kubernetes: '1.36' });

  expect(replacementBy('team', 'mutate', compiled, routing).isSkippedInOutage).toBe(true);
  expect(replacementBy('team', 'validate', compiled, routing).isSkippedInOutage).toBe(false);
});

const copy = (fields) => manifests.policy('team', undefined, where(fields));

it.each([
  ['denies', copy(), undefined, true],
  ['only warns', copy({ actions: ['Warn'] }), /no binding that denies/, false],
  ['is only for an excluded namespace', copy({ namespaces: [is(NAME, 'kube-system')] }), /matches no request/, false],
  [
    'has such a binding beside another',
    withBinding(copy(), 'system', where({ namespaces: [is(NAME, 'kube-system')] })),
    /`system` matches no request/,
    true,
  ],
])('a copy that %s', (_, ofCopy, obstacle, isSkippedInOutage) => {
  const compiled = manifests.compile([ofCopy, manifests.policy('other')]);

  expect(replacementBy('team', 'validate', compiled, planRouting([compiled], {}).routing)).toEqual({
    obstacle: obstacle && expect.stringMatching(obstacle),
    isSkippedInOutage,
  });
});
