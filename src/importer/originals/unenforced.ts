/** Finds the saved originals that neither the old engine nor postern enforces, as after a rollback. */

import type { Manifest } from '#compiler/manifest';
import type { ImportEntry } from '../entry.ts';
import { collectInventory, translate } from '../translate.ts';
import { shortfallOf, strictness } from './coverage.ts';
import { type Enforcement, servedChoices, whyNotEnforced } from './enforced.ts';
import { isSupporting, type Original, originalKey, originalOf } from './original.ts';

/** What an import has saved for one cluster. */
export interface SavedOriginals {
  /** The folder to give to `kubectl apply`. */
  readonly folder: string;
  /** The originals, with the settings and definitions that their translation needs. */
  readonly manifests: readonly Manifest[];
  /** Whether they are surely this cluster's. If not, a rule that only the old engine can run is not missed. */
  readonly isOwn: boolean;
}

export interface Unenforced {
  readonly original: Original;
  /** Why postern does not stand in for it. */
  readonly reason: string;
}

/**
 * Returns each saved rule that postern falls short of, and that the old engine has lost, or has with a weaker action.
 * `present` is the translation of what that engine has now.
 */
export function findUnenforced(
  { manifests, isOwn }: SavedOriginals,
  present: readonly ImportEntry[],
  enforcement: Enforcement,
  now: number,
): readonly Unenforced[] {
  const inventory = collectInventory(manifests, true, now);
  return translate(manifests, true, now, servedChoices(enforcement)).flatMap((entry) => {
    const original = originalOf(entry.source.manifest, entry.rule);
    if (!original || isSupporting(entry.source.manifest) || (entry.refusal && !isOwn)) return [];
    if (present.some((other) => stillEnforces(other, original, entry))) return [];

    const reason = whyNotEnforced(entry, inventory, enforcement, shortfallOf);
    return reason === undefined ? [] : { original, reason };
  });
}

function stillEnforces(present: ImportEntry, original: Original, saved: ImportEntry): boolean {
  const other = originalOf(present.source.manifest, present.rule);
  return other !== undefined && originalKey(other) === originalKey(original) && strictest(present) >= strictest(saved);
}

/** Ranks the strictest action of an entry. One that is left out ranks lowest, because nothing is known of it. */
function strictest({ compiled }: ImportEntry): number {
  const policies = [...(compiled?.validating ?? []), ...(compiled?.mutating ?? [])];
  return Math.max(-1, ...policies.flatMap(({ bindings }) => bindings.map(strictness)));
}
