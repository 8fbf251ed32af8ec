/**
 * Turns violators into the scopes of exceptions. A scope is what one object needs, such as: in `shop`, the check
 * `capabilities` of one policy, for the container `app` of the Deployment `web`, and only for `NET_ADMIN`.
 */
import type { Allowed } from '#compiler/compile/exceptions/allowed-values.ts';
import type { NamedObject } from '#engine/policy';
import { type Group, groupBy, order } from '#engine/values';
import type { Violator } from '../results.ts';
import { allowedFor, sortedDistinct, widenedSubPaths } from './values.ts';

/** What an exception is limited to. An absent list does not restrict it. */
interface ExceptionLimits {
  readonly containers?: readonly string[] | undefined;
  readonly images?: readonly string[] | undefined;
  readonly allow?: Allowed;
  /** The check also fails without the values of `allow`. */
  readonly hasOtherCauses?: boolean;
  /** The host paths of `allow` of which a container mounts only a part. */
  readonly subPaths?: readonly string[];
}

export interface DraftScope extends ExceptionLimits {
  readonly policy: string;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly checks?: readonly string[];
  /** All checks of the policy, if they are known. */
  readonly allChecks: readonly string[] | undefined;
  /** A check fails whatever containers the object has, so its exception cannot be limited to some. */
  readonly opensAllContainers: boolean;
  readonly objects: readonly NamedObject[];
  /** CEL that holds only for the object's real name, if that had to be written as a pattern (see `exactName`). */
  readonly nameCondition?: string;
}

/**
 * Returns the scopes that the violators need. Each is for one object. They are sorted, so their order does not depend
 * on that of the violators.
 */
export function draftScopes(violators: readonly Violator[]): readonly DraftScope[] {
  const ofObjects = sortedGroups(violators, (violator) => [
    violator.policy,
    violator.namespace,
    violator.kind,
    violator.name,
    violator.nameCondition,
  ]);
  const scopes = ofObjects.flatMap(scopesOfObject);

  // Grouping and flattening again only sorts. Scopes are merged later, by `exceptionsOf`.
  return sortedGroups(scopes, (scope) => [scope.policy, scope.namespace, scope.checks, scope.containers]).flat();
}

/**
 * Returns what one object needs from one policy: a scope for each distinct set of limits, with the checks that share
 * it. `failures` can repeat a check, because a workload fails once itself and again in each of its Pods.
 */
function scopesOfObject(failures: Group<Violator>): readonly DraftScope[] {
  const { policy, namespace, kind, name, nameCondition, allChecks } = failures[0];
  const ofChecks = sortedGroups(failures, ({ check }) => [check]).flatMap((ofCheck) =>
    limitsOfCheck(ofCheck).map((limits) => ({ check: ofCheck[0].check, limits })),
  );

  return sortedGroups(ofChecks, ({ limits }) => [JSON.stringify(limits)]).map((group) => {
    const checks = group.flatMap(({ check }) => check ?? []);
    // A failure without the name of a check needs an exception from the whole policy.
    const areAllNamed = checks.length === group.length;
    const failuresOfGroup = failures.filter((failure) => group.some(({ check }) => check === failure.check));

    return {
      policy,
      namespace,
      allChecks,
      ...(areAllNamed && { checks }),
      ...group[0].limits,
      opensAllContainers: failuresOfGroup.some((failure) => failure.opensAllContainers),
      objects: [{ kind, name }],
      ...(nameCondition !== undefined && { nameCondition }),
    };
  });
}

/**
 * Returns the limits for one check of one object. Containers share limits only if they have the same values. Otherwise
 * each container would be allowed the values of the others.
 */
function limitsOfCheck(failures: Group<Violator>): readonly ExceptionLimits[] {
  const containers = unionOfLimits(failures, 'containers');
  const images = unionOfLimits(failures, 'images');

  const values = failures.flatMap((failure) => failure.values ?? []);
  // `allow` reads a Pod's spec, so it would not admit a failing object that has none.
  if (values.length < failures.length) return [{ containers, images }];

  const subPaths = widenedSubPaths(values);
  const hasOtherCauses = values.some(({ areOnlyCause }) => !areOnlyCause);
  const shared = { images, hasOtherCauses, ...(subPaths.length > 0 && { subPaths }) };
  if (!containers) return [{ ...shared, allow: allowedFor(values, undefined) }];

  const byContainer = containers.map((name) => ({ name, allow: allowedFor(values, name) }));
  return sortedGroups(byContainer, ({ allow }) => [JSON.stringify(allow)]).map((group) => ({
    ...shared,
    containers: group.map(({ name }) => name),
    allow: group[0].allow,
  }));
}

/** Unites the containers or images of the failures. Returns `undefined`, for no limit, if one failure has none. */
function unionOfLimits(failures: readonly Violator[], field: 'containers' | 'images'): readonly string[] | undefined {
  if (!failures.every((failure) => failure[field])) return undefined;
  return sortedDistinct(failures.flatMap((failure) => failure[field] ?? []));
}

/** Groups the items that have equal keys, and sorts the groups by key. */
function sortedGroups<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => readonly (string | readonly string[] | undefined)[],
): readonly Group<Item>[] {
  const groups = groupBy(items, (item) => keyOf(item).join('\0'));
  return [...groups].sort(([a], [b]) => order(a, b)).map(([, group]) => group);
}
