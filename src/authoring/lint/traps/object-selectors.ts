/**
 * An `objectSelector` gets the object of the request. For some subresources, that is not the labelled Pod or workload.
 */
import { type MatchResources, splitResource } from '#engine/kubernetes';
import { covering } from './coverage.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

type Request = readonly [operation: string, target: string];

/** The requests whose object is one of its own, such as PodExecOptions, an Eviction or a Scale. */
const UNLABELLED: readonly Request[] = [
  ['CONNECT', 'pods/exec'],
  ['CONNECT', 'pods/attach'],
  ['CONNECT', 'pods/portforward'],
  ['CONNECT', 'pods/proxy'],
  ['CONNECT', 'services/proxy'],
  ['CONNECT', 'nodes/proxy'],
  ['CREATE', 'pods/eviction'],
  ['CREATE', 'pods/binding'],
  ['CREATE', 'serviceaccounts/token'],
  ['UPDATE', 'deployments.apps/scale'],
  ['UPDATE', 'statefulsets.apps/scale'],
  ['UPDATE', 'replicasets.apps/scale'],
  ['UPDATE', 'replicationcontrollers/scale'],
];

export const selectorWithoutLabels: Trap = {
  code: 'selector-without-labels',
  // One warning is enough: exec and attach mostly stand in one rule.
  find: (policy) => UNLABELLED.flatMap((request) => missedRequest(policy, request) ?? []).slice(0, 1),
};

function missedRequest(policy: TrapPolicy, request: Request): TrapFinding | undefined {
  const [operation, target] = request;
  if (!isNamedBy(policy, request)) return undefined;

  const isInPolicy = neverSelects(policy.spec.matchConstraints, operation);
  const bindings = policy.bindings.filter(
    ({ matchResources }) => isInPolicy || neverSelects(matchResources, operation),
  );
  if (!isInPolicy && bindings.length === 0) return undefined;

  const rule = covering({ ...policy, bindings }, target, operation);
  if (!rule) return undefined;

  const name = target.replace('.apps', '');
  return {
    place: [...rule, 'resources'],
    message: `the object of \`${name}\` has no labels, so the \`objectSelector\` of ${isInPolicy ? 'the policy' : 'a binding'} never matches it`,
    help: 'select by `namespaceSelector`, or by `request.name` in a match condition',
  };
}

/** A rule of wildcards matches these requests too, but its author does not rely on that. */
function isNamedBy({ spec }: TrapPolicy, [operation, target]: Request): boolean {
  const { subresource } = splitResource(target);
  return (spec.matchConstraints?.resourceRules ?? []).some(
    ({ operations = [], resources = [] }) =>
      resources.some((entry) => entry.endsWith(`/${subresource}`)) ||
      (operation === 'CONNECT' && operations.includes(operation)),
  );
}

/** k8s: the options of CONNECT have no metadata at all, so not even `DoesNotExist` or `NotIn` selects them. */
function neverSelects(match: MatchResources | undefined, operation: string): boolean {
  const { matchLabels = {}, matchExpressions = [] } = match?.objectSelector ?? {};
  if (Object.keys(matchLabels).length > 0) return true;
  return matchExpressions.some(({ operator }) => operation === 'CONNECT' || ['In', 'Exists'].includes(operator));
}
