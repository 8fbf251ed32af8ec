/**
 * How Kyverno pairs the items of a list in `patchStrategicMerge`. It goes by the schema that its library kyaml has
 * compiled in, which is that of Kubernetes 1.21. So it replaces the lists of custom resources, of newer kinds and of
 * newer fields, whatever their own schema says. `npm run data -- --merge-keys` writes the table.
 */

import { apiVersionOf, BUILTIN_RESOURCES, hasGoTypes } from '#engine/kubernetes';
import { literal, TRUE } from '../../ir/expr.ts';
import { concat, isIn } from '../../ir/logic.ts';
import { globMatches } from '../../ir/strings.ts';
import type { IrExpr, Type } from '../../ir/types.ts';
import { type Resource, unique } from '../../kinds.ts';
import { requestString } from '../../request.ts';
import type { RuleView } from '../autogen.ts';
import table from './merge-keys.json' with { type: 'json' };

/** The fields by which items are paired, such as `port` and `protocol`. A list of strings has none. */
export type MergeKeys = readonly string[];

/** apiVersion → kind → path → keys. */
const MERGED_LISTS: Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, MergeKeys>>>>>> = table;

/**
 * `path` has the names of the fields, without the indexes: `spec.containers.env`. `undefined` for a list that is
 * replaced.
 */
export function mergeKeysOf(apiVersion: string, kind: string, path: string): MergeKeys | undefined {
  const lists = MERGED_LISTS[apiVersion]?.[kind] ?? {};
  return Object.hasOwn(lists, path) ? lists[path] : undefined;
}

export interface ListMerge {
  readonly keys: MergeKeys;
  /** Whether the request is for a kind in which the list is merged. In the rule's other kinds it is replaced. */
  readonly applies: IrExpr;
}

/** How a rule merges the list at a path; `undefined` if it replaces that list in all its kinds. */
export function listMergeOf(path: readonly string[], { resources, pod, object }: RuleView): ListMerge | undefined {
  // A rule that is extended to workloads patches their templates as it does a Pod.
  if (pod !== object) {
    const keys = mergeKeysOf('v1', 'Pod', path.join('.'));
    return keys && { keys, applies: TRUE };
  }

  const kinds = resources.filter(({ type }) => hasField(type, path)).flatMap(kindsMatchedBy);
  const keysIn = (kind: Kind): MergeKeys | undefined => mergeKeysOf(apiVersionOf(kind), kind.kind, path.join('.'));
  const merging = kinds.filter(keysIn);
  const keys = merging[0] && keysIn(merging[0]);
  if (!keys) return undefined;
  if (merging.length === kinds.length) return { keys, applies: TRUE };

  const part = (name: keyof Kind): IrExpr => requestString('kind', name);
  const names = unique(merging.map(({ group, version, kind }) => `${group}/${version}/${kind}`));
  return { keys, applies: isIn(concat(part('group'), '/', part('version'), '/', part('kind')), literal(names)) };
}

type Kind = Pick<Resource, 'group' | 'version' | 'kind'>;

/** The built-in kinds of a resource in each version, and the resource itself if it can also be a custom one. */
function kindsMatchedBy(resource: Resource): readonly Kind[] {
  const builtin = BUILTIN_RESOURCES.filter((candidate) =>
    (['group', 'version', 'kind'] as const).every((part) => globMatches(resource[part], candidate[part])),
  );
  return builtin.length === 0 || resource.kind === '*' ? [...builtin, resource] : builtin;
}

/** Whether a resource is, or can also be, a custom one. */
export function isCustom(resource: Resource): boolean {
  return kindsMatchedBy(resource).includes(resource) && !hasGoTypes(resource.group);
}

function hasField(type: Type | undefined, [name, ...rest]: readonly string[]): boolean {
  if (!type || name === undefined) return type !== undefined;
  const parent = type.kind === 'list' ? type.item : type;
  return !parent?.field || hasField(parent.field(name), rest);
}
