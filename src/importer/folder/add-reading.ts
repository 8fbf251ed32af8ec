/** Adds a new reading of a cluster, or of files, to what a folder has saved, without lowering what it enforces. */

import type { Manifest } from '#compiler/manifest';
import { excludedNamespacesOf } from '#compiler/webhook';
import { memoFor, stringAt } from '#engine/values';
import { importedPolicies, originalKey, originalOf } from '../originals/original.ts';
import type { TargetCluster } from '../plan-import.ts';
import { findTurnDowns, undoTurnDowns } from '../turn-down/undo-turn-down.ts';
import { enforcingBindingsIn, type FolderState, isChanged, policiesInFolder } from './folder-state.ts';
import { type ImportSource, identityOf, mergeSources } from './source.ts';

/** `targets` are the clusters that will run the policies. Throws `InputError`. */
export function addReading(
  earlier: ImportSource | undefined,
  read: ImportSource,
  folder: FolderState | undefined,
  targets: readonly TargetCluster[],
): ImportSource {
  if (!earlier || !folder) return read;

  const raised = enforcedByEdits(folder);
  const isPastTrial = (manifest: Manifest, rule: string): boolean => {
    const original = originalOf(manifest, rule);
    if (original && raised.has(originalKey(original))) return true;
    return earlier.enforced.includes(`${identityOf(policyOf(manifest))} ${rule}`);
  };

  const excluded = targets.map(excludedNamespacesOf);
  const unsent = excluded.flat().filter((name) => excluded.every((names) => names.includes(name)));
  // A folder without a record has no context, and no Namespaces.
  const isComplete = earlier.isCluster && earlier.context !== undefined;
  const turnDowns = findTurnDowns({ saved: earlier.saved, isComplete, unsent, isPastTrial }, read.present);

  const merged = mergeSources(earlier, { ...read, present: undoTurnDowns(read.present, turnDowns) });
  return { ...merged, present: read.present };
}

/** A native binding has the action, and the record names its policy. */
function policyOf(manifest: Manifest): Manifest {
  if (manifest.kind !== 'ValidatingAdmissionPolicyBinding') return manifest;
  return { ...manifest, kind: 'ValidatingAdmissionPolicy', name: stringAt(manifest.object, 'spec', 'policyName') };
}

const enforcingEdits = memoFor<ReadonlySet<string>>();

/** Returns the `originalKey` for each binding that denies or mutates in a file which the record does not know so. */
function enforcedByEdits(folder: FolderState): ReadonlySet<string> {
  return enforcingEdits(folder, '', () => {
    const edited = [...folder.texts.keys()].filter((path) => path.endsWith('/binding.yaml') && isChanged(folder, path));
    const names = edited
      .flatMap((path) => enforcingBindingsIn(folder, path))
      .map(({ object }) => stringAt(object, 'spec', 'policyName'));

    const enforcing = importedPolicies(policiesInFolder(folder)).filter(({ name }) => names.includes(name));
    return new Set(enforcing.map(({ original }) => originalKey(original)));
  });
}
