/** From violators to the scopes of exceptions. Objects share an exception only if they need exactly the same. */
import type { Allowed } from '#compiler/compile/allowed-values.ts';
import type { NamedObject } from '#engine/policy';
import { type Group, groupBy, order } from '#engine/values';
import { allowedFor } from './draft-values.ts';
import type { Violator } from './results.ts';

export interface DraftScope {
  readonly policy: string;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  /** Absent lists do not restrict. */
  readonly checks?: readonly string[];
  readonly containers?: readonly string[];
  readonly allow?: Allowed;
  /** As in `Violator`. */
  readonly opensAllContainers: boolean;
  readonly objects: readonly NamedObject[];
}

/** In an order that does not depend on that of the violators. */
export function draftScopes(violators: readonly Violator[]): readonly DraftScope[] {
  const ofObjects = grouped(violators, ({ policy, namespace, kind, name }) => [policy, namespace, kind, name]);
  const needs = ofObjects.flatMap(needsOf);
  return grouped(needs, ({ policy, namespace, checks, containers, allow }) => [
    policy,
    namespace,
    checks,
    containers,
    JSON.stringify(allow),
  ]).map((group) => ({ ...group[0], objects: group.flatMap(({ objects }) => objects) }));
}

/** What one object needs of one policy: a scope for each set of containers and values. A workload fails once itself, and again in each of its Pods. */
function needsOf(failures: Group<Violator>): readonly DraftScope[] {
  const { policy, namespace, kind, name } = failures[0];
  const ofChecks = grouped(failures, ({ check }) => [check]).flatMap(needsOfCheck);
  return grouped(ofChecks, ({ containers, allow }) => [containers, JSON.stringify(allow)]).map((group) => {
    const checks = group.flatMap(({ check }) => check ?? []);
    const { containers, allow } = group[0];
    return {
      policy,
      namespace,
      ...(checks.length === group.length ? { checks } : {}),
      ...(containers ? { containers } : {}),
      ...(allow ? { allow } : {}),
      opensAllContainers: failures.some(
        (one) => one.opensAllContainers && group.some(({ check }) => check === one.check),
      ),
      objects: [{ kind, name }],
    };
  });
}

interface Need {
  readonly check: string | undefined;
  readonly containers: readonly string[] | undefined;
  readonly allow?: Allowed;
}

/** Containers share a need only if they have the same values. Otherwise each could take those of the others. */
function needsOfCheck(failures: Group<Violator>): readonly Need[] {
  const { check } = failures[0];
  const names = [...new Set(failures.flatMap(({ containers = [] }) => containers))].sort(order);
  const containers = failures.every((one) => one.containers) ? names : undefined;
  const values = failures.flatMap((one) => one.values ?? []);
  // `allow` reads a Pod's spec, so it would not admit a failing object that has none.
  if (values.length < failures.length) return [{ check, containers }];
  if (!containers) return [{ check, containers, allow: allowedFor(values, undefined) }];
  const each = containers.map((name) => ({ name, allow: allowedFor(values, name) }));
  return grouped(each, ({ allow }) => [JSON.stringify(allow)]).map((group) => ({
    check,
    containers: group.map(({ name }) => name),
    allow: group[0].allow,
  }));
}

/** The items with equal keys, in the order of the keys. */
function grouped<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => readonly (string | readonly string[] | undefined)[],
): readonly Group<Item>[] {
  const groups = groupBy(items, (item) => keyOf(item).join('\0'));
  return [...groups].sort(([a], [b]) => order(a, b)).map(([, group]) => group);
}
