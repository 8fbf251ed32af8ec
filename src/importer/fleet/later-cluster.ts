/** Chooses what a cluster gets that joins after an import: each rule that all imported clusters had. */

import type { Manifest } from '#compiler/manifest';
import { groupsOf, stringifyJson } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import type { ImportEntry } from '../entry.ts';
import { type ImportSource, identityOf, isExemption } from '../folder/source.ts';
import { policyDocumentsOf } from '../native.ts';
import { entryKey, type ImportTranslation } from '../plan-import.ts';

/**
 * Returns the most common version of each rule that all clusters have, with only the exceptions that all have too. Of
 * equally common versions, one that denies wins. A cluster that a later run has added has no say.
 */
export function entriesForLaterCluster(
  translations: readonly ImportTranslation[],
  translate: (source: ImportSource) => ImportTranslation,
): readonly ImportEntry[] {
  const founders = translations.filter(({ source }) => source.isFounder);
  const exemptions = founders.map(({ source }) => new Set(source.saved.filter(isExemption).map(exemptionKey)));
  const isShared = (manifest: Manifest): boolean =>
    !isExemption(manifest) || exemptions.every((keys) => keys.has(exemptionKey(manifest)));

  const entries = founders.flatMap(({ source, entries: own }) => {
    if (source.saved.every(isShared)) return own;
    return translate({ ...source, saved: source.saved.filter(isShared) }).entries;
  });

  // A version that the import leaves out still shows that its cluster has the rule.
  const isEverywhere = (key: string): boolean =>
    founders.every(({ whole }) => whole.some((entry) => entryKey(entry) === key));
  return groupsOf(
    entries.filter(({ policies }) => policies.length > 0),
    entryKey,
  )
    .filter(([first]) => isEverywhere(entryKey(first)))
    .flatMap(mostCommonVersion);
}

function exemptionKey(manifest: Manifest): string {
  return `${identityOf(manifest)} ${canonicalJson(manifest.object['spec'] ?? null)}`;
}

function mostCommonVersion(copies: readonly ImportEntry[]): readonly ImportEntry[] {
  const contentOf = ({ policies }: ImportEntry): string =>
    canonicalJson(policies.flatMap(policyDocumentsOf).map(({ metadata: _, ...content }) => content));
  const denies = ({ policies }: ImportEntry): number =>
    Number(policies.some(({ bindings }) => stringifyJson(bindings).includes('["Deny"')));

  const [usual = []] = groupsOf(copies, contentOf).toSorted(
    (first, second) => second.length - first.length || denies(second[0]) - denies(first[0]),
  );
  return usual.slice(0, 1);
}
