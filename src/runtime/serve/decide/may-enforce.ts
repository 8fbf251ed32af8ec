/**
 * Tells from the beginning of a review whether a policy could deny or patch it. `review/shed.ts` asks this
 * for a review that the instance has no memory to read.
 *
 * It compares only the operation and the resource's name. So it can say yes for a request that no policy matches, but
 * never no for one that a policy denies or patches.
 */
import { type MatchResources, splitResource } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, canDeny, type Phase } from '#engine/policy';

/** What the beginning of a review says. A field is `undefined` if it was not found there. */
interface RequestOutline {
  readonly operation: string | undefined;
  readonly resource: string | undefined;
}

/** `policies` are those of the calling webhook. `beginning` has the first characters of the review. */
export function mayEnforce({ validating, mutating }: CompiledPolicies, phase: Phase, beginning: string): boolean {
  // The API server writes these fields before any object. A name cannot imitate them, because its quotes are escaped.
  const [request = ''] = beginning.split('"userInfo":');
  const outline: RequestOutline = {
    operation: /"operation":"(\w+)"/.exec(request)?.[1],
    resource: /"resource":"([^"]+)"/.exec(request)?.[1],
  };

  const denying = validating.map((policy) => ({
    matchConstraints: policy.matchConstraints,
    bindings: policy.bindings.filter((binding) => canDeny(policy, binding) || canFailByParams(policy)),
  }));

  return (phase === 'validate' ? denying : mutating).some(
    ({ matchConstraints, bindings }) =>
      mayMatch(matchConstraints, outline) && bindings.some(({ matchResources }) => mayMatch(matchResources, outline)),
  );
}

/** k8s: a wrong `paramKind` or `paramRef` denies, whatever the binding's actions and its `parameterNotFoundAction` are. */
function canFailByParams({ paramKind, failurePolicy }: CompiledPolicy): boolean {
  return paramKind !== undefined && failurePolicy !== 'Ignore';
}

function mayMatch(match: MatchResources | undefined, { operation, resource }: RequestOutline): boolean {
  const rules = match?.resourceRules ?? [];
  if (rules.length === 0) return true;

  return rules.some(({ operations = [], resources = [] }) => {
    const names = resources.map((entry) => splitResource(entry).resource);
    return mayInclude(operations, operation) && mayInclude(names, resource);
  });
}

function mayInclude(list: readonly string[], value: string | undefined): boolean {
  return value === undefined || list.includes('*') || list.includes(value);
}
