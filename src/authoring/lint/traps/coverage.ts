/** Which requests and which fields a policy looks at. */
import type { ServedKind } from '#compiler/compile';
import {
  excludedFromPolicies,
  type FieldPath,
  groupResourceText,
  type MatchResources,
  type NamedRule,
  resourceCovers,
  splitResource,
} from '#engine/kubernetes';
import type { TrapPolicy } from './trap.ts';

/** The path of the first rule for an operation on `<resource>[.<group>][/<subresource>]`, unless all bindings leave that out. */
export function covering({ spec, bindings }: TrapPolicy, target: string, operation: string): FieldPath | undefined {
  const { resource: qualified, subresource } = splitResource(target);
  const [resource = '', ...group] = qualified.split('.');
  const has = (list: readonly string[], value: string): boolean => list.includes('*') || list.includes(value);
  const covers = ({ apiGroups = [], operations = [], resources = [] }: NamedRule): boolean =>
    has(apiGroups, group.join('.')) &&
    has(operations, operation) &&
    resources.some((entry) => resourceCovers(entry, resource, subresource));
  const admits = ({ resourceRules = [], excludeResourceRules = [] }: MatchResources = {}): boolean =>
    (resourceRules.length === 0 || resourceRules.some(covers)) &&
    !excludeResourceRules.some((rule) => covers(rule) && !rule.resourceNames?.length);
  const index = spec.matchConstraints?.resourceRules?.findIndex(covers) ?? -1;
  const isBound = bindings.length === 0 || bindings.some(({ matchResources }) => admits(matchResources));
  return index >= 0 && isBound && admits(spec.matchConstraints)
    ? ['spec', 'matchConstraints', 'resourceRules', index]
    : undefined;
}

/** The fields of `object` that it reads or tests: `spec.containers[].image`. */
export function fieldsRead({ reads, tests }: TrapPolicy): readonly string[] {
  const paths = [...reads.map(({ path }) => path), ...tests.keys()];
  return paths.flatMap((path) => (path.startsWith('object.') ? path.slice('object.'.length) : []));
}

/** Lists the resources that the rules name, as `covering` takes them, without subresources. They can have a `*`. */
export function listNamedResources({ spec }: TrapPolicy): readonly string[] {
  const named = (spec.matchConstraints?.resourceRules ?? []).flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.flatMap((group) => resources.map((entry) => ({ group, resource: entry.replace(/\/\*$/, '') }))),
  );
  return named.filter(({ resource }) => !resource.includes('/')).map(groupResourceText);
}

/** Lists the known resources that the rules of a policy and of its bindings match, by name or by `*`, within their `scope`. */
export function listMatchedResources({ spec, bindings, served }: TrapPolicy): readonly ServedKind[] {
  const matches = (row: ServedKind, { resourceRules = [] }: MatchResources = {}): boolean =>
    resourceRules.length === 0 ||
    resourceRules.some(
      ({ apiGroups = [], resources = [], scope = '*' }) =>
        apiGroups.some((group) => group === '*' || group === row.group) &&
        resources.some((entry) => resourceCovers(entry, row.resource, '')) &&
        scope !== (row.namespaced ? 'Cluster' : 'Namespaced'),
    );
  const isBound = (row: ServedKind): boolean =>
    bindings.length === 0 || bindings.some(({ matchResources }) => matches(row, matchResources));

  return served.filter(
    (row) =>
      matches(row, spec.matchConstraints) &&
      isBound(row) &&
      !excludedFromPolicies(row.group, row.resource) &&
      // Nobody can write a ComponentStatus.
      row.resource !== 'componentstatuses',
  );
}
