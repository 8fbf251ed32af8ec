/**
 * Caches each cluster's view, for `engines.ts`. A view is a bundle with only those bindings, params and exceptions that
 * apply to one cluster. It is made again only when the cluster's labels change or one of its exceptions ends.
 */
import { type CompiledPolicies, hasGroups, type Viewpoint, viewExpiresAt, viewOf } from '#engine/policy';

export interface ClusterView {
  readonly view: CompiledPolicies;
  /** Equal only for equal views. */
  readonly id: number;
  /** Equal only for views with the same policies and bindings. Their params and exceptions can differ. */
  readonly policiesId: string;
  /** When the first of its exceptions ends, in milliseconds since the epoch; infinite without any. */
  readonly until: number;
}

/** Returns a function that gives a cluster's view of `compiled` at the time `now`, in milliseconds since the epoch. */
export function clusterViews(
  compiled: CompiledPolicies,
): (viewpoint: Viewpoint & { readonly now: number }) => ClusterView {
  const forAll = { view: compiled, id: 0, policiesId: '', until: Number.POSITIVE_INFINITY };
  if (!hasGroups(compiled) && !compiled.exceptions) return () => forAll;

  const views = new Map<string, ClusterView>();
  const ids = new WeakMap<object, number>();
  let count = 0;
  /** Numbers objects by identity. So clusters share engines only where `viewOf` returns the same objects for them. */
  const idOf = (object: object): number => {
    const id = ids.get(object) ?? ++count;
    ids.set(object, id);
    return id;
  };

  return (viewpoint) => {
    const key = `${viewpoint.cluster} ${JSON.stringify(viewpoint.labels)}`;
    const known = views.get(key);
    if (known && viewpoint.now < known.until) return known;

    const view = viewOf(compiled, viewpoint);
    const until = viewExpiresAt(view);
    const made = { view, id: idOf(view), policiesId: `${idOf(view.validating)} ${idOf(view.mutating)}`, until };
    views.set(key, made);
    return made;
  };
}
