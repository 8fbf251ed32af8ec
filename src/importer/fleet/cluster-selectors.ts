/** Finds the value of `postern/clusters` that selects exactly some of the declared clusters. */

import type { Labels } from '#engine/kubernetes';
import { unique } from '../kinds.ts';

export interface ClusterSelectors {
  /**
   * Returns the selector for exactly these clusters, such as `env=prod`, or `undefined` if they are all that are
   * declared. It prefers the existing label that needs the fewest values, and falls back to `ownKey`.
   */
  of(clusters: readonly string[]): string | undefined;
  /** The key of the label that names a cluster, for a set that no other label selects. */
  readonly ownKey: string;
  /** The clusters that lack the label `ownKey`, although a result of `of` needs it on them. The caller must add it. */
  unlabelled(): readonly string[];
}

const OWN_KEY = 'imported-from';

/**
 * Creates the selectors for a project. `declared` has the labels of each cluster of the project, also of those that are
 * not imported.
 */
export function clusterSelectors(declared: ReadonlyMap<string, Labels>): ClusterSelectors {
  const labelOf = (cluster: string, key: string): string | undefined => {
    const labels = declared.get(cluster) ?? {};
    return Object.hasOwn(labels, key) ? labels[key] : undefined;
  };
  const names = [...declared.keys()];
  const keys = unique([...declared.values()].flatMap(Object.keys));

  // A cluster may have copied the label of another, to get its policies. That key then no longer names one cluster.
  const isUsable = (key: string): boolean => names.every((name) => (labelOf(name, key) ?? name) === name);
  let ownKey = OWN_KEY;
  for (let number = 2; !isUsable(ownKey); number++) ownKey = `${OWN_KEY}-${number}`;

  /** The values of a label that the clusters have, if all of them have one, and no other cluster has any of these. */
  const exactValues = (key: string, clusters: readonly string[]): readonly string[] | undefined => {
    const values = unique(clusters.flatMap((name) => labelOf(name, key) || []));
    const isSelected = (name: string): boolean => values.includes(labelOf(name, key) ?? '');
    return names.every((name) => isSelected(name) === clusters.includes(name)) ? values : undefined;
  };

  const unlabelled = new Set<string>();
  return {
    ownKey,
    unlabelled: () => [...unlabelled],
    of(clusters) {
      if (names.every((name) => clusters.includes(name))) return undefined;

      const [shortest] = keys
        .flatMap((key) => {
          const values = exactValues(key, clusters);
          return values ? { key, values } : [];
        })
        .sort((first, second) => first.values.length - second.values.length);
      if (shortest) return selectorText(shortest.key, shortest.values);

      for (const name of clusters) if (labelOf(name, ownKey) === undefined) unlabelled.add(name);
      return selectorText(ownKey, clusters);
    },
  };
}

function selectorText(key: string, values: readonly string[]): string {
  return values.length === 1 ? `${key}=${values[0]}` : `${key} in (${values.toSorted().join(',')})`;
}
