/**
 * Which lists the `allow` of a compiled exception has. A bundle holds them as `containerValues`, and as a generated
 * match condition (`#compiler/compile/exceptions/allowed-values.ts`) that is true if a Pod has only listed values.
 *
 * The index of this folder does not export it, so that the playground loads it only with exceptions.
 *
 * INVARIANT: published bundles have these texts in that condition, so they must always be recognised.
 */
import type { CompiledException } from '../compiled/format.ts';

export type AllowedList = 'capabilities' | 'hostPaths' | 'hostPorts' | 'sysctls';

export const ALLOW_CONDITION = 'allow';

/** The spec of a Pod, of a workload's template, or of a PodTemplate. */
export const POD_SPEC =
  'object.?template.or(object.spec.?template).or(object.spec.?jobTemplate.spec.template).orValue(object).spec';

const ALLOW_PREFIX = `[${POD_SPEC}].all(spec,\n  has(spec.containers)`;

const READS: readonly (readonly [AllowedList, string])[] = [
  ['capabilities', '.?capabilities.?add.orValue('],
  ['hostPaths', 'has(v.hostPath)'],
  ['hostPorts', 'port.?hostPort.orValue('],
  ['sysctls', '.?sysctls.orValue('],
];

/**
 * Whether an exception that holds for the new object of an update thereby holds for the old one. Not so with `allow`:
 * its condition tests the values of one object, and says nothing about the other.
 */
export function extendsToOldObject(exception: CompiledException): boolean {
  return allowedLists(exception).length === 0;
}

/** Returns the lists in which an exception allows values. Empty for an exception without `allow`. */
export function allowedLists({ matchConditions, containerValues = {} }: CompiledException): readonly AllowedList[] {
  const last = matchConditions?.at(-1);
  const isGenerated = last?.name === ALLOW_CONDITION && last.expression.source.startsWith(ALLOW_PREFIX);
  const source = isGenerated ? last.expression.source : '';

  return READS.filter(([list, read]) => list in containerValues || source.includes(read)).map(([list]) => list);
}

/** Whether an exception excuses only what some containers or values cause. Any other excuses its checks as a whole. */
export function isForParts(exception: CompiledException): boolean {
  return (exception.containers ?? exception.images) !== undefined || allowedLists(exception).length > 0;
}
