/**
 * Rewrites expressions so that they do not see the containers and values that exceptions cover. with-exceptions.ts runs
 * a validation a second time in this form.
 *
 * CEL cannot make a changed copy of `object`, so each read of such a list gets a filter instead: `spec.containers`
 * becomes `dyn(spec.containers.filter(c, …))`. A variable that depends on such a read gets a filtered copy.
 */
import { type ContainerRead, containerReader } from '#compiler/compile/exceptions/container-reads.ts';
import { CONTAINER_LISTS, type CompiledValidatingPolicy } from '#engine/policy';
import { type Allowance, containersWithoutValues, isLeftOutOfPod } from './without-values.ts';

export interface Rewriter {
  /** Returns the CEL with its filters. It is unchanged if it reads none of the lists. */
  rewrite(source: string): string;
  /**
   * Returns the copies of variables that the rewritten expressions read, in the order in which to declare them. Call it
   * after the last `rewrite`.
   */
  variables(): readonly { readonly name: string; readonly source: string }[];
}

/**
 * Returns a rewriter for the expressions of a policy. `isLeftOut` is the CEL condition for a container `c` that has a
 * name, and empty if none is left out. The names of the copies end in `suffix`.
 */
export function rewriterWithoutParts(
  policy: CompiledValidatingPolicy,
  isLeftOut: string,
  allowances: readonly Allowance[],
  suffix: string,
): Rewriter {
  const containerFilter =
    (isLeftOut && `.filter(c, !has(c.name) || !${isLeftOut})`) + containersWithoutValues(allowances);
  const losesVolume = isLeftOutOfPod('hostPaths', allowances);
  const losesSysctls = isLeftOutOfPod('sysctls', allowances);
  // By the name of a list: the CEL to append to a read of it, or an empty string.
  const filters: Readonly<Record<string, string>> = {
    ...Object.fromEntries(CONTAINER_LISTS.map((list) => [list, containerFilter])),
    volumes: losesVolume && `.filter(v, !has(v.hostPath) || !${losesVolume})`,
    sysctls: losesSysctls && `.filter(s, !${losesSysctls})`,
  };

  const readsOf = containerReader(
    policy,
    Object.keys(filters).filter((list) => filters[list]),
  );
  const neededVariables = new Set<string>();

  /** Returns the texts to insert around a read, each with its offset in the source. */
  const insertionsFor = ({ kind, name, start, end }: ContainerRead): readonly (readonly [number, string])[] => {
    const filter = filters[name];
    // The only such read is `has(….sysctls)`. That list is removed as a whole, where the others become shorter.
    if (kind === 'test')
      return [
        [start, '('],
        [end, ` && !${losesSysctls})`],
      ];
    if (kind === 'optional' && name === 'sysctls')
      return [[end, `.optFlatMap(l, ${losesSysctls} ? optional.none() : optional.of(l))`]];
    if (kind === 'optional') return [[end, `.optMap(l, dyn(l${filter}))`]];
    if (kind === 'list')
      return [
        [start, 'dyn('],
        [end, `${filter})`],
      ];

    // The read is `variables.<name>`, and becomes one of the filtered copy.
    neededVariables.add(name);
    return [[end, suffix]];
  };

  // From the end of the source to its start, so that an insertion does not shift the offsets of the others.
  const rewrite = (source: string): string =>
    readsOf(source)
      .flatMap(insertionsFor)
      .sort(([a], [b]) => b - a)
      .reduce((text, [offset, inserted]) => text.slice(0, offset) + inserted + text.slice(offset), source);
  return {
    rewrite,
    // From the last to the first: rewriting a variable can make earlier ones needed, but never later ones.
    variables: () =>
      [...policy.variables]
        .reverse()
        .flatMap(({ name, expression }) =>
          neededVariables.has(name) ? [{ name: `${name}${suffix}`, source: rewrite(expression.source) }] : [],
        )
        .reverse(),
  };
}
