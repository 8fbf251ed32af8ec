/**
 * Expressions that do not see some containers. CEL cannot make a changed copy of `object`, so each read of a list of containers gets a
 * filter instead: `spec.containers` becomes `dyn(spec.containers.filter(c, …))`. A variable that depends on one gets a filtered copy.
 */
import { type ContainerRead, containerReader } from '#compiler/compile/container-reads.ts';
import type { CompiledValidatingPolicy } from '#engine/policy';

export interface Rewriter {
  rewrite(source: string): string;
  /** The copies of variables that the rewritten expressions read, in the order in which to declare them. */
  variables(): readonly { readonly name: string; readonly source: string }[];
}

/** `isLeftOut` gives the condition for the CEL of a container that has a name. The names of the copies end in `suffix`. */
export function withoutContainers(
  policy: CompiledValidatingPolicy,
  isLeftOut: (container: string) => string,
  suffix: string,
): Rewriter {
  const readsOf = containerReader(policy);
  const filter = `.filter(c, !has(c.name) || !${isLeftOut('c')})`;
  const needed = new Set<string>();
  const insertionsFor = ({ kind, name, start, end }: ContainerRead): readonly (readonly [number, string])[] => {
    if (kind === 'optional') return [[end, `.optMap(l, dyn(l${filter}))`]];
    if (kind === 'list')
      return [
        [start, 'dyn('],
        [end, `${filter})`],
      ];
    needed.add(name);
    return [[end, suffix]];
  };
  const rewrite = (source: string): string =>
    readsOf(source)
      .flatMap(insertionsFor)
      .sort(([a], [b]) => b - a)
      .reduce((text, [offset, inserted]) => text.slice(0, offset) + inserted + text.slice(offset), source);
  return {
    rewrite,
    // From the last to the first, because a variable reads only earlier ones.
    variables: () =>
      [...policy.variables]
        .reverse()
        .flatMap(({ name, expression }) =>
          needed.has(name) ? [{ name: `${name}${suffix}`, source: rewrite(expression.source) }] : [],
        )
        .reverse(),
  };
}
