/**
 * Writes the values of `postern/clusters`. They select by the import's `--selector`, and by a label that names a cluster.
 * Any other label would only happen to fit today's clusters.
 */

import { InputError } from '#engine/diagnostics';
import { type Labels, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { unique } from '../kinds.ts';

/** Stands for each cluster that no import has read. No cluster can have this name. */
export const LATER_CLUSTER = 'a later cluster';

export interface ClusterSelectors {
  /** Returns the selector for these clusters, which may include `LATER_CLUSTER`, or `undefined` for all clusters. */
  of(clusters: readonly string[]): string | undefined;
  /** The key of the label that names a cluster. */
  readonly ownKey: string;
  /** The clusters that a result of `of` names. The caller must give them the label. */
  named(): readonly string[];
}

const OWN_KEY = 'imported-from';

/**
 * Creates the selectors for the `imported` clusters, within the selector `scope`, which may be empty. `declared` has the
 * labels of each cluster of the project.
 */
export function clusterSelectors(
  declared: ReadonlyMap<string, Labels>,
  imported: readonly string[],
  scope: string,
): ClusterSelectors {
  // A cluster that is not imported may copy the label of another, to get its policies. An imported one needs its own.
  const isUsable = (key: string): boolean => imported.every((name) => (declared.get(name)?.[key] ?? name) === name);
  let ownKey = OWN_KEY;
  for (let number = 2; !isUsable(ownKey); number++) ownKey = `${OWN_KEY}-${number}`;

  const named = new Set<string>();
  const listOf = (clusters: readonly string[]): string => {
    for (const name of clusters) named.add(name);
    return clusters.toSorted().join(',');
  };

  return {
    ownKey,
    named: () => [...named],
    of(clusters) {
      if (!clusters.includes(LATER_CLUSTER))
        return clusters.length === 1 ? `${ownKey}=${listOf(clusters)}` : `${ownKey} in (${listOf(clusters)})`;

      const others = imported.filter((name) => !clusters.includes(name));
      const requirements = [scope, others.length > 0 ? `${ownKey} notin (${listOf(others)})` : ''];
      return requirements.filter(Boolean).join(',') || undefined;
    },
  };
}

export function scopeSelectsLabels(scope: string, labels: Labels = {}): boolean {
  const selector = parseSelectorText(scope);
  return scope === '' || (!('error' in selector) && selectorMatches(selector, labels));
}

/**
 * Returns the scope for a run with the selector `given` into a folder with the scope `earlier`. It must have all
 * imported clusters, whose labels are in `clusters`: `env=dev` and then `env=prod` give `env in (dev,prod)`. Throws
 * `InputError` if no selector says that.
 */
export function widenScope(earlier: string, given: string, clusters: readonly Labels[]): string {
  if (given === '') return given;

  const requirements = [earlier, given].flatMap((text) => {
    const selector = parseSelectorText(text);
    return 'error' in selector ? [] : selector.requirements;
  });
  const [first] = requirements;
  const isOneKey =
    requirements.length === 2 && requirements.every(({ key, operator }) => key === first?.key && operator === 'In');
  const values = unique(requirements.flatMap((requirement) => requirement.values));
  const candidates = [earlier, ...(isOneKey ? [`${first?.key} in (${values.toSorted()})`] : []), given];

  const scope = candidates.find((candidate) => clusters.every((labels) => scopeSelectsLabels(candidate, labels)));
  if (scope !== undefined) return scope;
  throw new InputError(
    `the folder was imported for \`${earlier}\`: give --all, or a selector for its clusters and the new ones`,
  );
}
