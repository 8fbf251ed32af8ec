/**
 * Tracks which folder has the policy of a rule for which clusters. That changes when a cluster gets a version of its
 * own, when two versions become one, and when mutations are renumbered. An edit would not come along.
 */

import { groupBy, type JsonObject, stringAt } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { LATER_CLUSTER } from '../fleet/cluster-selectors.ts';
import { unique } from '../kinds.ts';
import type { NativePolicy } from '../native.ts';
import { importedPolicies, originalOf, originalTitle } from '../originals/original.ts';
import { folderAmong } from '../write.ts';
import { topFolderOf } from './folder-state.ts';
import type { ImportSource } from './source.ts';

export interface Placement {
  readonly folder: string;
  /** The result of `originKeyOf`. */
  readonly origin: string;
  /** An import of one cluster, or of files, binds to all, and has only `LATER_CLUSTER`. */
  readonly clusters: readonly string[];
}

export const MUTATION_OF = 'the mutation of ';

/** Names what a policy was made of. A native one has no original, but its versions share a name. */
export function ruleOf(policy: JsonObject): string {
  const [imported] = importedPolicies([policy]);
  if (imported) return originalTitle(imported.original);
  return `${stringAt(policy, 'kind')} ${stringAt(policy, 'metadata', 'name').replace(/--\d+$/, '')}`;
}

/** Like `ruleOf`, but tells apart the validation and the mutation of a rule that verifies images. */
export function originKeyOf(policy: JsonObject): string {
  return (policy['kind'] === 'MutatingAdmissionPolicy' ? MUTATION_OF : '') + ruleOf(policy);
}

/** Whether a placement has a policy of an entry's rule. The entry may be left out by now. */
export function isMadeOf({ origin }: Placement, { source: { manifest }, rule }: ImportEntry): boolean {
  const original = originalOf(manifest, rule);
  const title = original ? originalTitle(original) : ruleOf(manifest.object);
  return origin === title || origin === MUTATION_OF + title;
}

export function placementsOf(
  versions: readonly { readonly value: NativePolicy; readonly clusters?: readonly string[] }[],
): readonly Placement[] {
  const all = versions.map(({ value }) => value);
  return versions.map(({ value, clusters = [LATER_CLUSTER] }) => ({
    folder: folderAmong(all, value),
    origin: originKeyOf(value.policy),
    clusters,
  }));
}

/** A cluster gets the policies of a rule from other folders than before. */
export interface PathChange {
  readonly origin: string;
  readonly cluster: string;
  readonly from: readonly string[];
  readonly to: readonly string[];
}

export function findPathChanges(
  before: readonly Placement[],
  after: readonly Placement[],
  sources: readonly ImportSource[],
): readonly PathChange[] {
  const earlier = groupBy(before, ({ origin }) => origin);
  // These were outside of the import's selector, so they never had the policies of a later cluster.
  const outsiders = sources.filter((source) => !source.isFounder && !source.joinedLater).map(({ cluster }) => cluster);

  return [...groupBy(after, ({ origin }) => origin)].flatMap(([origin, placements]) =>
    unique(placements.flatMap(({ clusters }) => clusters)).flatMap((cluster) => {
      const own = foldersFor(cluster, earlier.get(origin));
      const from = own.length > 0 || outsiders.includes(cluster) ? own : foldersFor(LATER_CLUSTER, earlier.get(origin));
      const to = foldersFor(cluster, placements);
      return from.length === 0 || from.join() === to.join() ? [] : { origin, cluster, from, to };
    }),
  );
}

function foldersFor(cluster: string, placements: readonly Placement[] = []): readonly string[] {
  return placements.flatMap(({ folder, clusters }) => (clusters.includes(cluster) ? folder : [])).sort();
}

/** Whether a file belongs to one of these policies. */
export function isWithin(placements: readonly Placement[], path: string): boolean {
  const top = topFolderOf(path);
  return placements.some(({ folder }) => folder === top);
}
