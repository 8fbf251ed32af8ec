/**
 * Chooses the exceptions that a filter leaves out when not all of them fit. The closed webhook then gets the requests
 * of their workloads, so the function still exempts those, but an outage refuses them.
 */
import { type CompiledException, scopeOfException } from '#engine/policy';
import { goJson } from '#engine/values';

/** The exceptions that a filter should hold. */
export interface WantedExceptions {
  readonly all: readonly CompiledException[];
  /** The names of those that another revision lacks. */
  readonly added: readonly string[];
}

/**
 * Returns as many of the exceptions as `fits` accepts, in their original order. Returns `undefined` if it does not even
 * accept none.
 */
export function exceptionsThatFit(
  wanted: WantedExceptions,
  fits: (exceptions: readonly CompiledException[]) => boolean,
): readonly CompiledException[] | undefined {
  if (!fits([])) return undefined;

  let kept: readonly CompiledException[] = [];
  for (const tier of tiersOf(wanted)) {
    const withFirst = (count: number): readonly CompiledException[] => {
      const chosen = new Set([...kept, ...tier.slice(0, count)]);
      return wanted.all.filter((exception) => chosen.has(exception));
    };
    kept = withFirst(largestCount(tier.length, (count) => fits(withFirst(count))));
  }
  return kept;
}

/** Finds the largest number up to `most` that `fits` accepts, by binary search. It takes 0 for granted. */
export function largestCount(most: number, fits: (count: number) => boolean): number {
  let low = 0;
  let high = most;
  while (low < high) {
    const count = (low + high + 1) >> 1;
    if (fits(count)) low = count;
    else high = count - 1;
  }
  return low;
}

/**
 * Groups the exceptions in the order in which they get room, each group with its shortest first. A new exception may be
 * urgent, and a node may not become ready without its DaemonSets. Of those two groups the smaller comes first, so that
 * neither crowds out the other.
 */
function tiersOf({ all, added }: WantedExceptions): readonly (readonly CompiledException[])[] {
  const newNames = new Set(added);
  const shortestFirst = all
    .map((exception) => ({ exception, length: goJson(scopeOfException(exception)).length }))
    .sort((a, b) => a.length - b.length)
    .map(({ exception }) => exception);
  const tierOf = (isNew: boolean, isForNodes: boolean): readonly CompiledException[] =>
    shortestFirst.filter(
      (exception) => newNames.has(exception.name) === isNew && namesDaemonSet(exception) === isForNodes,
    );

  const either = [tierOf(true, false), tierOf(false, true)].sort((a, b) => a.length - b.length);
  return [tierOf(true, true), ...either, tierOf(false, false)];
}

function namesDaemonSet({ objects = [] }: CompiledException): boolean {
  return objects.some(({ kind }) => kind === 'DaemonSet');
}
