/**
 * Finds the rules that postern denies or mutates by, and whose new version has no translation. Their files must stay:
 * in a fleet, new bindings would no longer select the cluster, whose old engine may have been turned down.
 */

import { join } from 'node:path';
import { someOf } from '#authoring/output';
import { groupsOf } from '#engine/values';
import { LATER_CLUSTER } from '../fleet/cluster-selectors.ts';
import { entryKey, type ImportTranslation } from '../plan-import.ts';
import { enforcingBindingsIn, type FolderState } from './folder-state.ts';
import { isMadeOf, type Placement } from './placements.ts';

interface LeftOutRule extends Pick<Placement, 'origin' | 'folder'> {
  /** Empty in an import of one cluster, or of files. */
  readonly cluster: string;
}

export function findLeftOutRules(
  before: readonly Placement[],
  translations: readonly ImportTranslation[],
  state: FolderState,
): readonly LeftOutRule[] {
  const wasBoundToAll = before.every(({ clusters }) => clusters.every((name) => name === LATER_CLUSTER));

  return translations.flatMap(({ whole, source: { cluster, enforced } }) => {
    // A MutatingPolicy has a second entry, which is left out, for its work on existing objects.
    const translated = new Set(whole.filter(({ refusal }) => !refusal).map(entryKey));
    const leftOut = whole.filter((entry) => !translated.has(entryKey(entry)) && enforced.includes(entryKey(entry)));

    return before
      .filter(({ clusters }) => wasBoundToAll || clusters.includes(cluster))
      .filter((placement) => leftOut.some((entry) => isMadeOf(placement, entry)))
      .filter(({ folder }) => enforcingBindingsIn(state, `${folder}/binding.yaml`).length > 0)
      .map(({ origin, folder }) => ({ origin, folder, cluster }));
  });
}

/** Returns a warning for each folder below `root`. */
export function describeLeftOutRules(rules: readonly LeftOutRule[], root: string): readonly string[] {
  return groupsOf(rules, ({ folder }) => folder).map((group) => {
    const [{ origin, folder }] = group;
    const clusters = group.map(({ cluster }) => cluster).filter(Boolean);
    const where = clusters.length === 0 ? '' : ` in ${someOf(clusters, 'clusters')}`;

    return [
      `${origin} is now left out${where}, so it is not updated in any cluster`,
      `Its earlier version stays in force: correct the original, or edit ${join(root, folder)} by hand`,
    ].join('. ');
  });
}
