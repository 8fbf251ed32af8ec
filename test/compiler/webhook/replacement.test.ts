/** Whether an imported policy can take over from its native original. */
import { expect, it } from 'vitest';
import { planRouting, replacementBy } from '#compiler/webhook';
import { compile, policy, rule } from '../prefilter/judge.ts';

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
