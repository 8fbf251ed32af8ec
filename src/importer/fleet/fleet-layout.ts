/** Translates the sources of several clusters, and lays them out as one set of files. It does no I/O. */

import type { Manifest } from '#compiler/manifest';
import type { Labels } from '#engine/kubernetes';
import { groupBy, groupsOf, listAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import type { ImportEntry } from '../entry.ts';
import { earlierImport } from '../folder/import-folder.ts';
import { placementsOf } from '../folder/placements.ts';
import type { PolicyFiles } from '../folder/plan-folder.ts';
import type { ImportSource } from '../folder/source.ts';
import { entryKey, type ImportTranslation } from '../plan-import.ts';
import { definitionsFor } from '../verify.ts';
import { policyFiles } from '../write.ts';
import { type ClusterSelectors, clusterSelectors, LATER_CLUSTER } from './cluster-selectors.ts';
import type { FleetInput } from './fleet-sources.ts';
import { entriesForLaterCluster } from './later-cluster.ts';
import { type ClusterPolicies, type MergedClusters, mergeClusters } from './merge-clusters.ts';

export interface FleetLayout extends PolicyFiles, MergedClusters {
  /** The translation of each cluster that the folder has originals of, also of one that is no longer declared. */
  readonly allTranslations: readonly ImportTranslation[];
  /** The translations of the clusters that postern.yaml still declares. Only these get policies. */
  readonly translations: readonly ImportTranslation[];
  /** The labels of each declared cluster, by its name. */
  readonly labels: ReadonlyMap<string, Labels>;
  readonly selectors: ClusterSelectors;
  /** A sentence for each CustomResourceDefinition that differs between clusters. */
  readonly definitionNotes: readonly string[];
}

/**
 * Translates each source, and merges the policies of all clusters into one set of files. `scope` is the selector within
 * which the policies are bound. Throws `InputError`.
 */
export function layOutFleet(
  sources: readonly ImportSource[],
  scope: string,
  translate: (source: ImportSource) => ImportTranslation,
  { folder, declared }: FleetInput,
): FleetLayout {
  const allTranslations = sources.map(translate);
  const translations = allTranslations.filter(({ source }) => declared.has(source.cluster));
  const clusters = translations.map(({ source }) => source.cluster);

  const labels = new Map([...declared].map(([name, { target }]) => [name, target.labels ?? {}]));
  const selectors = clusterSelectors(labels, clusters, scope);
  const clusterPolicies = policiesByCluster(translations, entriesForLaterCluster(allTranslations, translate));
  const { versions, names } = mergeClusters(clusterPolicies, selectors.of, earlierImport(folder).names);

  const policies = versions.flat().map(({ value }) => value);
  const { chosen, notes } = chooseDefinitions(allTranslations);
  const layout = { files: policyFiles(policies, chosen), placements: placementsOf(versions.flat()) };
  return { ...layout, allTranslations, translations, labels, selectors, versions, names, definitionNotes: notes };
}

/**
 * Lists the policies of each imported cluster, and those for any that joins after the import (`LATER_CLUSTER`). A
 * cluster that has joined later keeps what it got then, for each rule of which it has no version of its own.
 */
function policiesByCluster(
  translations: readonly ImportTranslation[],
  laterClusterEntries: readonly ImportEntry[],
): readonly ClusterPolicies[] {
  const policiesOf = (entries: readonly ImportEntry[]) => entries.flatMap(({ policies }) => policies);
  const imported = translations.map(({ source, entries }) => {
    const own = new Set(entries.map(entryKey));
    const inherited = source.joinedLater ? laterClusterEntries.filter((entry) => !own.has(entryKey(entry))) : [];
    return { cluster: source.cluster, policies: policiesOf([...entries, ...inherited]) };
  });
  return [...imported, { cluster: LATER_CLUSTER, policies: policiesOf(laterClusterEntries) }];
}

/**
 * Takes the most common version of each CustomResourceDefinition, and notes the others. A project has one for all its
 * clusters.
 */
function chooseDefinitions(translations: readonly ImportTranslation[]): {
  chosen: readonly Manifest[];
  notes: readonly string[];
} {
  const copies = translations.flatMap(({ source: { cluster, saved }, entries }) => {
    const policies = entries.flatMap((entry) => entry.policies);
    return definitionsFor(policies, saved).map((manifest) => ({ cluster, manifest }));
  });
  const chosen: Manifest[] = [];
  const notes: string[] = [];

  for (const [name, namesakes] of groupBy(copies, ({ manifest }) => manifest.name)) {
    const versions = groupsOf(namesakes, ({ manifest }) => canonicalJson(listAt(manifest.object, 'spec', 'versions')));
    const [usual = namesakes, ...others] = versions.toSorted((first, second) => second.length - first.length);
    chosen.push(usual[0].manifest);

    const differing = others.flat().map(({ cluster }) => cluster);
    if (differing.length > 0)
      notes.push(`The definition ${name} is that of ${usual[0].cluster}. It differs in ${differing.join(', ')}`);
  }
  return { chosen, notes };
}
