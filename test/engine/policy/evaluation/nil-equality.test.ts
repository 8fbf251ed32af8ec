/** Since Kubernetes 1.37, two structs are compared by `Semantic.DeepEqual` of k8s.io/apimachinery. */
import { expect, it } from 'vitest';
import { loadPolicies, viewOf } from '#engine/policy';
import { compile, policy, requestOf } from '../../../support/fixtures/manifests.ts';
import { decide } from '../../../support/fixtures/policies.ts';

const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['*'] }];
const UNCHANGED = policy('unchanged', 'object.spec == oldObject.spec', {
  spec: { matchConstraints: { resourceRules } },
});
const set = loadPolicies(viewOf(compile([UNCHANGED], { kubernetes: '1.37' }), { now: 0 }));

function areEqual(spec, oldSpec) {
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web', namespace: 'shop' } };
  const request = {
    ...requestOf({ ...deployment, spec }),
    operation: 'UPDATE',
    oldObject: { ...deployment, spec: oldSpec },
  };
  return decide(set, 'validate', request).verdict.allowed;
}

it('a nil pointer does not equal a pointer to an empty struct', () => {
  expect(areEqual({ selector: null }, { selector: null })).toBe(true);
  expect(areEqual({ selector: null }, { selector: {} })).toBe(false);
  expect(areEqual({ selector: {} }, { selector: null })).toBe(false);
});

it('a nil slice equals an empty one', () => {
  const withContainers = (containers) => ({ template: { spec: { containers } } });

  expect(areEqual(withContainers(null), withContainers([]))).toBe(true);
});
