/**
 * k8s: the deletion of a collection makes a request for each of its objects, with `oldObject` but without a name. The
 * namespace controller empties a deleted namespace in that way.
 */
import type { NamedRule } from '#engine/kubernetes';
import { covering, listNamedResources } from './coverage.ts';
import { isTestedBefore } from './field-presence.ts';
import { followOperation } from './operation-guards.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

export const namelessDeletion: Trap = {
  code: 'nameless-deletion',
  find: (policy) => {
    if (policy.document.kind !== 'ValidatingAdmissionPolicy') return [];

    // Namespaces themselves cannot be deleted as a collection.
    const deleted = listNamedResources(policy).filter(
      (one) => !['namespaces', 'namespaces.*'].includes(one) && covering(policy, one, 'DELETE'),
    );
    if (deleted.length === 0) return [];

    const nameless = withoutNamedRules(policy);
    const seen = deleted.find((resource) => covering(nameless, resource, 'DELETE'));
    const missed = deleted.find((resource) => !covering(nameless, resource, 'DELETE'));
    return [
      ...(seen ? [...findNameRead(policy), ...findNamedExclusion(policy, seen)] : []),
      ...(missed ? findNamedRule(policy, missed) : []),
    ];
  },
};

/** Returns the policy with only the rules that match a request without a name. */
function withoutNamedRules(policy: TrapPolicy): TrapPolicy {
  // A rule that matches nothing keeps its place: without any rule, a binding would match everything.
  const strip = <Match extends { readonly resourceRules?: readonly NamedRule[] | undefined }>(
    match: Match | undefined,
  ) => ({
    ...match,
    resourceRules: (match?.resourceRules ?? []).map((rule) => (rule.resourceNames?.length ? {} : rule)),
  });
  return {
    ...policy,
    spec: { ...policy.spec, matchConstraints: strip(policy.spec.matchConstraints) },
    bindings: policy.bindings.map((binding) => ({ ...binding, matchResources: strip(binding.matchResources) })),
  };
}

function findNameRead(policy: TrapPolicy): readonly TrapFinding[] {
  const { reaches } = followOperation(policy, 'DELETE');
  const read = policy.reads.find(
    ({ path, expression, node }) =>
      path === 'request.name' &&
      expression.use !== 'message' &&
      reaches(node) &&
      !isTestedBefore([path], policy, expression),
  );
  if (!read) return [];

  return [
    {
      place: { expression: read.expression, node: read.node },
      message: 'the deletion of a collection, as in a deleted namespace, has no `request.name`: the expression fails',
      help: 'on DELETE, read `oldObject.metadata.name`',
    },
  ];
}

function findNamedRule(policy: TrapPolicy, resource: string): readonly TrapFinding[] {
  const rule = covering(policy, resource, 'DELETE');
  if (!rule || followOperation(policy, 'DELETE').passesAll) return [];

  return [
    {
      place: [...rule, 'resourceNames'],
      message:
        'the deletion of a collection, as in a deleted namespace, has no name: `resourceNames` does not match it, so it passes',
      help: 'remove `resourceNames`, and test `oldObject.metadata.name` in a match condition',
    },
  ];
}

function findNamedExclusion(policy: TrapPolicy, resource: string): readonly TrapFinding[] {
  const excluded = policy.spec.matchConstraints?.excludeResourceRules ?? [];
  const asRules = { ...policy, bindings: [], spec: { matchConstraints: { resourceRules: excluded } } };
  const index = covering(asRules, resource, 'DELETE')?.at(-1);
  if (index === undefined || followOperation(policy, 'DELETE').passesAll) return [];

  return [
    {
      place: ['spec', 'matchConstraints', 'excludeResourceRules', index, 'resourceNames'],
      message:
        'the deletion of a collection, as in a deleted namespace, has no name: `resourceNames` does not exclude it',
      help: 'remove this rule, and test `oldObject.metadata.name` in a match condition',
    },
  ];
}
