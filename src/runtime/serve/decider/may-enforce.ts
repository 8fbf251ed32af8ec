/**
 * Tells from the beginning of a review whether a policy could deny or patch it. `steps/shed.ts` asks this
 * for a review that the instance has no memory to read.
 *
 * It compares only the operation, the API group and the resource's name. So it can say yes for a request that no policy
 * matches, but never no for one that a policy denies or patches.
 */
import { type MatchResources, splitResource } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, canDeny, type Phase } from '#engine/policy';
import { EVENT_GROUPS } from '#engine/webhook';

/** What the beginning of a review says. A field is `undefined` if it was not found there. */
interface RequestOutline {
  readonly operation: string | undefined;
  readonly resource: string | undefined;
  /** Also `undefined` if the resource is served in several groups. The core group is the empty string. */
  readonly group: string | undefined;
}

/** `policies` are those of the calling webhook. `beginning` has the first characters of the review. */
export function mayEnforce({ validating, mutating }: CompiledPolicies, phase: Phase, beginning: string): boolean {
  const outline = readOutline(beginning);

  const denying = validating.map((policy) => ({
    matchConstraints: policy.matchConstraints,
    bindings: policy.bindings.filter((binding) => canDeny(policy, binding) || canFailByParams(policy)),
  }));

  return (phase === 'validate' ? denying : mutating).some(
    ({ matchConstraints, bindings }) =>
      mayMatch(matchConstraints, outline) && bindings.some(({ matchResources }) => mayMatch(matchResources, outline)),
  );
}

function readOutline(beginning: string): RequestOutline {
  // The API server writes these fields before any object. A name cannot imitate them, because its quotes are escaped.
  const [request = ''] = beginning.split('"userInfo":');
  const operation = /"operation":"(\w+)"/.exec(request)?.[1];
  const resource = /"resource":"([^"]+)"/.exec(request)?.[1];

  // The operation comes after `resource` and `requestResource`. Without it, the second of them may have been cut off.
  const isWhole = operation !== undefined && resource !== undefined;
  return { operation, resource, group: isWhole ? readSoleGroup(request, resource) : undefined };
}

/**
 * Returns the API group of a request's resource, or `undefined` if it may have another one too.
 *
 * k8s: with `matchPolicy: Equivalent`, a rule for one group of a resource matches the requests for its others. Events
 * are the only such resource in Kubernetes itself. Any other shows when the API server has converted the request:
 * `resource` and `requestResource` then differ.
 */
function readSoleGroup(request: string, resource: string): string | undefined {
  const group = /"resource":\{"group":"([\w.-]*)"/.exec(request)?.[1];
  const requestedGroup = /"requestResource":\{"group":"([\w.-]*)"/.exec(request)?.[1];

  const isEvent = resource === 'events' && EVENT_GROUPS.some((eventGroup) => eventGroup === group);
  const mayBeConverted = request.includes('"requestResource":') && requestedGroup !== group;
  return isEvent || mayBeConverted ? undefined : group;
}

/** k8s: a wrong `paramKind` or `paramRef` denies, whatever the binding's actions and its `parameterNotFoundAction` are. */
function canFailByParams({ paramKind, failurePolicy }: CompiledPolicy): boolean {
  return paramKind !== undefined && failurePolicy !== 'Ignore';
}

function mayMatch(match: MatchResources | undefined, { operation, resource, group }: RequestOutline): boolean {
  const rules = match?.resourceRules ?? [];
  if (rules.length === 0) return true;

  return rules.some(({ operations = [], apiGroups = ['*'], resources = [] }) => {
    const names = resources.map((entry) => splitResource(entry).resource);
    return mayInclude(operations, operation) && mayInclude(apiGroups, group) && mayInclude(names, resource);
  });
}

function mayInclude(list: readonly string[], value: string | undefined): boolean {
  return value === undefined || list.includes('*') || list.includes(value);
}
