/**
 * The requests by which a stored object is judged: its creation, and for a workload also a restart. Other requests
 * cannot be predicted.
 */
import { boundRules, couldMatch, withAddedMetadata } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { editAt, valueAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';

/** The resources that `kubectl rollout restart` accepts. All are in the group `apps`. */
const RESTARTABLE: readonly string[] = ['daemonsets', 'deployments', 'statefulsets'];
const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
/** The annotation that a restart adds. A fixed time stands in for the real one. */
const RESTARTED = { [RESTARTED_AT]: '2026-01-01T00:00:00Z' };

function isFor({ operations = [] }: NamedRule, operation: string): boolean {
  return operations.includes(operation) || operations.includes('*');
}

/** Returns the rules that a creation or a restart can match. A rule for updates only is narrowed to `RESTARTABLE`. */
export function storedRules(compiled: Partial<CompiledPolicies>): readonly NamedRule[] {
  return boundRules(compiled).flatMap((rule) => {
    if (isFor(rule, 'CREATE')) return rule;
    const resources = RESTARTABLE.filter((resource) => couldMatch([rule], 'apps', resource));
    return isFor(rule, 'UPDATE') && resources.length > 0 ? { ...rule, apiGroups: ['apps'], resources } : [];
  });
}

/** The update that `kubectl rollout restart` sends for a stored workload; `undefined` for any other object. */
export function restartOf(subject: ObjectToJudge): ObjectToJudge | undefined {
  const { object, oldObject, isDeleted, resource = '' } = subject;
  if (oldObject || isDeleted || object['apiVersion'] !== 'apps/v1' || !RESTARTABLE.includes(resource)) return undefined;

  const restarted = editAt(object, ['spec', 'template'], (template) =>
    withAddedMetadata(template, 'annotations', RESTARTED),
  );

  // Simulate a first restart. The two templates then differ in a key, which a policy can see even if an inventory has
  // left out the values.
  const path = ['spec', 'template', 'metadata', 'annotations'];
  const wasRestarted = valueAt(object, ...path, RESTARTED_AT) !== undefined;
  const before = wasRestarted ? editAt(object, path, ({ [RESTARTED_AT]: _, ...others }) => others) : object;
  return { ...subject, object: restarted, oldObject: before };
}

/** Whether one of the rules could match the restart of a workload of this resource. */
export function matchesRestart(rules: readonly NamedRule[], resource: string): boolean {
  return rules.some((rule) => isFor(rule, 'UPDATE') && couldMatch([rule], 'apps', resource));
}

/**
 * Lists the requests that a policy's rules match but that judging stored objects does not cover, such as
 * `DELETE namespaces` or `pods/exec`. A creation counts as covering the updates of its resource, and that of a Pod as
 * covering its debug containers.
 */
export function unjudgedRequests(rules: readonly NamedRule[]): readonly string[] {
  const created = rules.filter((rule) => isFor(rule, 'CREATE')).flatMap(({ resources = [] }) => resources);
  const requests = rules.flatMap((rule) =>
    (rule.resources ?? []).flatMap((resource) => unjudgedOfResource(rule, resource, created)),
  );
  return [...new Set(requests)];
}

/** Like `unjudgedRequests`, for one resource of a rule. `created` has the resources whose creation is matched. */
function unjudgedOfResource(rule: NamedRule, resource: string, created: readonly string[]): readonly string[] {
  if (resource === 'pods/ephemeralcontainers' && created.includes('pods')) return [];
  if (resource.includes('/')) return [resource];

  const isRestarted = RESTARTABLE.includes(resource) && couldMatch([rule], 'apps', resource);
  const operations = isRestarted || created.includes(resource) ? ['DELETE'] : ['UPDATE', 'DELETE'];
  return operations.filter((operation) => isFor(rule, operation)).map((operation) => `${operation} ${resource}`);
}
