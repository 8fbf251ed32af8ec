/** The kinds that mutating policies can change. A bundle contains the merge schemas and Go types of these kinds. */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type ExactVersion,
  type MatchResources,
  type NamedRule,
  type ObjectKind,
  resourceCovers,
} from '#engine/kubernetes';
import { builtinSubresources } from '#engine/kubernetes/types/author.ts';
import { ANY_CUSTOM_RESOURCE } from '#engine/merge';
import type { CompiledCustomResource, CompiledMutatingPolicy } from '#engine/policy';
import { queryExpressions } from '../expressions/queries.ts';

/** A resource with its kind, in one version. */
export interface ServedKind {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
}

/** The subresources with a kind of their own for which the API server has a merge schema. */
const SUBRESOURCE_KINDS: readonly (ServedKind & { readonly subresource: string; readonly of: ObjectKind })[] = [
  {
    group: '',
    version: 'v1',
    resource: 'pods',
    subresource: 'binding',
    kind: 'Pod',
    namespaced: true,
    of: { apiVersion: 'v1', kind: 'Binding' },
  },
];

/**
 * The kinds that the rules of the policies match. An entry with an empty kind says that the group and version are
 * known.
 */
export function mutatedKinds(
  policies: readonly CompiledMutatingPolicy[],
  customResources: readonly CompiledCustomResource[],
): readonly ObjectKind[] {
  const served = servedResources(customResources);
  const kinds = new Map<string, ObjectKind>();
  const want = (kind: ObjectKind): void => {
    kinds.set(`${kind.apiVersion} ${kind.kind}`, kind);
  };
  for (const { matchConstraints } of policies) {
    for (const row of served) {
      if (!reaches(matchConstraints, row)) continue;
      const apiVersion = apiVersionOf(row);
      want({ apiVersion, kind: '' });
      want({ apiVersion, kind: row.kind });
    }
    // Also for built-in groups: other versions of Kubernetes have other kinds in them.
    want(ANY_CUSTOM_RESOURCE);
    for (const row of SUBRESOURCE_KINDS)
      if (rulesOf(matchConstraints).some((rule) => covers(rule, row, row.subresource))) want(row.of);
  }
  return [...kinds.values()];
}

/** The built-in resources, and those of CustomResourceDefinitions. */
export function servedResources(customResources: readonly CompiledCustomResource[]): readonly ServedKind[] {
  return [
    ...BUILTIN_RESOURCES,
    ...customResources.flatMap(({ group, resource, kind, namespaced, versions }) =>
      versions.map(({ name: version }) => ({ group, version, resource, kind, namespaced })),
    ),
  ];
}

/** The kinds of the subresources that the rules match. A JSON Patch can change these objects, whether they have a merge schema or not. */
export function subresourceKinds(
  policies: readonly CompiledMutatingPolicy[],
  version: ExactVersion,
): readonly ObjectKind[] {
  const rules = policies.flatMap(({ matchConstraints }) => rulesOf(matchConstraints));
  return builtinSubresources(version)
    .filter((row) => rules.some((rule) => covers(rule, row, row.subresource)))
    .map(({ kind }) => kind);
}

/** Built-in kinds that a JSON Patch can give an object: the API server then reads the object as this kind. */
export function renamedKinds(policies: readonly CompiledMutatingPolicy[]): readonly ObjectKind[] {
  const renaming = policies
    .flatMap(({ mutations }) => mutations.flatMap(({ expression }) => expression ?? []))
    // This only saves parsing.
    .filter(({ source }) => source.includes('/kind'))
    .map((expression) => queryExpressions([expression]).listStrings())
    .filter((strings) => strings.some((text) => text.includes('/kind')));

  // A patch that copies or computes the kind does not spell it, so it can be any.
  const canBeAny = renaming.some(
    (strings) => strings.includes('/kind') && !BUILTIN_RESOURCES.some(({ kind }) => strings.includes(kind)),
  );
  return BUILTIN_RESOURCES.filter(({ kind }) => canBeAny || renaming.some((strings) => strings.includes(kind))).map(
    (row) => ({ apiVersion: apiVersionOf(row), kind: row.kind }),
  );
}

function reaches(match: MatchResources | undefined, row: ServedKind): boolean {
  return rulesOf(match).some((rule) => covers(rule, row, undefined));
}

function rulesOf(match: MatchResources | undefined): readonly NamedRule[] {
  return match?.resourceRules ?? [];
}

/** Whether a rule matches a subresource; without one, whether it matches the resource or any of its subresources. */
function covers(
  rule: NamedRule,
  { group, version, resource }: Pick<ServedKind, 'group' | 'version' | 'resource'>,
  subresource: string | undefined,
): boolean {
  const has = (list: readonly string[] | undefined, value: string): boolean =>
    list?.some((entry) => entry === '*' || entry === value) ?? false;
  if (!has(rule.apiGroups, group) || !has(rule.apiVersions, version)) return false;
  return (rule.resources ?? []).some((entry) => {
    const [main = ''] = entry.split('/');
    return subresource === undefined ? main === '*' || main === resource : resourceCovers(entry, resource, subresource);
  });
}
