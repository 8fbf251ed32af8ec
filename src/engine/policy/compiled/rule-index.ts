/**
 * An index that finds the policies whose rules can match a request, without testing the others. It is by operation, group and
 * resource. The policies that it finds must still be matched completely.
 */
import { type GroupVersionResource, type MatchResources, splitResource } from '#engine/kubernetes';
import { once, orNew } from '#engine/values';

export interface RuleIndex<Loaded> {
  /** The policies that can match, in order. `resources` are the names of the request's resource. */
  candidates(operation: string, resources: readonly GroupVersionResource[]): readonly Loaded[];
  /** Loads the policies that no request has needed yet. */
  loadAll(): void;
}

/** The index of some policies. `load` is called when a policy can match for the first time. */
export function ruleIndex<Policy extends { readonly matchConstraints?: MatchResources }, Loaded>(
  policies: readonly Policy[],
  load: (policy: Policy) => Loaded,
): RuleIndex<Loaded> {
  const indexed = once(() => indexRules(policies));
  const loaded = policies.map((policy) => once(() => load(policy)));
  return {
    candidates: (operation, resources) => {
      const { always, index } = indexed();
      const hits: (readonly number[])[] = always.length > 0 ? [always] : [];
      for (const groups of [index.get(operation), index.get('*')]) {
        if (!groups) continue;
        for (const { group, resource } of resources) {
          for (const names of [groups.get(group), groups.get('*')]) {
            const named = names?.get(resource);
            const any = names?.get('*');
            if (named) hits.push(named);
            if (any) hits.push(any);
          }
        }
      }
      const found: Loaded[] = [];
      for (const position of inOrder(hits)) {
        const policy = loaded[position]?.();
        if (policy !== undefined) found.push(policy);
      }
      return found;
    },
    loadAll: () => {
      for (const policy of loaded) policy();
    },
  };
}

/** `always` has the positions of the policies that are candidates for every request. */
function indexRules(policies: readonly { readonly matchConstraints?: MatchResources }[]): {
  always: number[];
  index: Buckets;
} {
  const always: number[] = [];
  const index: Buckets = new Map();
  policies.forEach((policy, position) => {
    const rules = policy.matchConstraints?.resourceRules ?? [];
    // A policy without rules matches everything, or has a configuration error to report.
    if (rules.length === 0) always.push(position);
    for (const rule of rules) {
      for (const operation of rule.operations ?? []) {
        for (const group of rule.apiGroups ?? []) {
          for (const entry of rule.resources ?? []) {
            add(index, operation, group, splitResource(entry).resource, position);
          }
        }
      }
    }
  });
  return { always, index };
}

/** Operation → group → resource → positions, ascending. */
type Buckets = Map<string, Map<string, Map<string, number[]>>>;

function inOrder(hits: readonly (readonly number[])[]): readonly number[] {
  const [only] = hits;
  if (hits.length <= 1) return only ?? [];
  return [...new Set(hits.flat())].sort((a, b) => a - b);
}

function add(index: Buckets, operation: string, group: string, resource: string, position: number): void {
  const groups = orNew(index, operation, () => new Map<string, Map<string, number[]>>());
  const names = orNew(groups, group, () => new Map<string, number[]>());
  const positions = orNew(names, resource, () => []);
  if (positions.at(-1) !== position) positions.push(position);
}
