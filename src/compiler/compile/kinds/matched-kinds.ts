/** The kinds of the objects that a policy gets, as far as its rules name them. */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type MatchResources,
  type ObjectKind,
  splitResource,
} from '#engine/kubernetes';
import type { ServedKind } from './mutated-kinds.ts';

export interface MatchedKinds {
  readonly kinds: readonly ObjectKind[];
  /** Whether the rules match no other kind. */
  readonly complete: boolean;
}

/** The API groups that Kubernetes itself has. */
export const BUILTIN_GROUPS: ReadonlySet<string> = new Set(BUILTIN_RESOURCES.map(({ group }) => group));

/** Subresources whose objects have the kind of the resource itself. */
export const OWN_KIND: ReadonlySet<string> = new Set([
  '',
  '*',
  'approval',
  'ephemeralcontainers',
  'finalize',
  'resize',
  'status',
]);

export function matchedKinds(match: MatchResources | undefined, served: readonly ServedKind[]): MatchedKinds {
  const kinds = new Map<string, ObjectKind>();
  let complete = true;
  for (const { apiGroups = [], apiVersions = [], resources = [] } of match?.resourceRules ?? []) {
    for (const entry of resources) {
      const { resource, subresource } = splitResource(entry);
      const rows = served.filter(
        (row) => row.resource === resource && includes(apiGroups, row.group) && includes(apiVersions, row.version),
      );
      // what no built-in group has is a mistake, not another kind
      const isElsewhere =
        resource === '*' || (rows.length === 0 && apiGroups.some((group) => !BUILTIN_GROUPS.has(group)));
      if (isElsewhere || !OWN_KIND.has(subresource)) complete = false;
      if (!OWN_KIND.has(subresource)) continue;
      for (const row of rows) {
        const apiVersion = apiVersionOf(row);
        kinds.set(`${apiVersion} ${row.kind}`, { apiVersion, kind: row.kind });
      }
    }
  }
  return { kinds: [...kinds.values()], complete };
}

/** Whether a list of a rule has a value, or `*`. */
export function includes(list: readonly string[], value: string): boolean {
  return list.includes('*') || list.includes(value);
}
