/** Which requests and which fields a policy looks at. */
import { type FieldPath, type MatchResources, type NamedRule, resourceCovers, splitResource } from '#engine/kubernetes';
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
