/** The resources for which a policy refuses every request. */
import { expect, it } from 'vitest';
import { findRefusedResources } from '#compiler/compile/warnings/refused-resources.ts';
import { allPolicies } from '#engine/policy';
import { compile, policy } from '../../../support/fixtures/manifests.ts';
import { mergingPools, poolDefinition } from '../../../support/fixtures/pools.ts';

const WEIGHT = 'Object{spec: Object.spec{weight: 10}}';
const PRIORITY = 'object.spec.priority > 1';
const BOTH = { resources: ['pods', 'secrets'] };
const FOR_PODS = { apiGroups: [''], resources: ['pods'] };
const ONLY_PODS = { resourceRules: [{ ...FOR_PODS, apiVersions: ['v1'], operations: ['*'] }] };
const PODS_BY_SCOPE = { resources: ['pods', 'nodes'], scope: 'Namespaced' };

function refusedIn(manifests) {
  const compiled = compile(manifests);
  return allPolicies(compiled).flatMap((one) => findRefusedResources(one, compiled));
}

it.each([
  ['no Secret has', 'secrets', policy('p', PRIORITY, BOTH)],
  ['is not declared', 'pools', [poolDefinition(), mergingPools('Object{spec: Object.spec{wieght: 1}}')]],
  ['takes a numeric value', 'pools', [poolDefinition(), mergingPools("Object{spec: Object.spec{weight: 'a'}}")]],
  ['cannot be map literals', 'pods', mergingPools("Object{spec: Object.spec{containers: [{'name': 'a'}]}}", FOR_PODS)],
])('finds the error: %s', (message, resource, manifests) => {
  expect(refusedIn(manifests)).toMatchObject([
    { resource, isUndecided: false, message: expect.stringContaining(message) },
  ]);
});

it.each([
  ['is missing', mergingPools(WEIGHT)],
  ['has another version', [poolDefinition({ version: 'v2' }), mergingPools(WEIGHT)]],
  ['cannot be read', [poolDefinition({ type: 'whole' }), mergingPools(WEIGHT)]],
])('a merge is undecided if the definition %s', (_, manifests) => {
  expect(refusedIn(manifests)).toMatchObject([{ resource: 'pools', isUndecided: true }]);
});

it.each([
  ['denies on purpose', policy('p', 'false')],
  [
    'has a binding for the kind with the field',
    policy('p', PRIORITY, { ...BOTH, binding: { matchResources: ONLY_PODS } }),
  ],
  [
    'chooses the kind by a condition',
    policy('p', PRIORITY, {
      ...BOTH,
      spec: { matchConditions: [{ name: 'pod', expression: "object.kind == 'Pod'" }] },
    }),
  ],
  [
    'selects objects by a label',
    policy('p', PRIORITY, { ...BOTH, binding: { matchResources: { objectSelector: { matchLabels: { a: 'b' } } } } }),
  ],
  [
    'leaves a resource out by its scope',
    policy('p', PRIORITY, {
      spec: { matchConstraints: { resourceRules: [{ ...ONLY_PODS.resourceRules[0], ...PODS_BY_SCOPE }] } },
    }),
  ],
  ['has its definition', [poolDefinition(), mergingPools(WEIGHT)]],
  ['merges only metadata', mergingPools("Object{metadata: Object.metadata{labels: {'a': 'b'}}}")],
  ['merges only into some objects', mergingPools(`has(object.spec.weight) ? Object{} : ${WEIGHT}`)],
  ['merges an optional field', mergingPools('Object{?spec: optional.none()}')],
  ['ignores failures', mergingPools(WEIGHT, {}, { failurePolicy: 'Ignore' })],
  ['names a resource that no built-in group has', mergingPools(WEIGHT, { apiGroups: ['apps'] })],
])('spares a policy that %s', (_, manifests) => {
  expect(refusedIn(manifests)).toEqual([]);
});
