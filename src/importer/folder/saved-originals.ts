/** Reads the saved originals of a cluster for `sync` and `doctor`. */

import { join } from 'node:path';
import type { Manifest } from '#compiler/manifest';
import { isController } from '../kyverno/exceptions/exception-flags.ts';
import { isSettings } from '../kyverno/settings.ts';
import { engineOf } from '../originals/original.ts';
import { ORIGINALS_FOLDER } from '../originals/saved.ts';
import type { SavedOriginals } from '../originals/unenforced.ts';
import type { ImportFolder } from './import-folder.ts';
import { readOriginals } from './record.ts';

/**
 * Reads what an import has saved for this cluster, or for any. The originals come from the files for kubectl, which the
 * user can edit. Their settings and definitions come from the record, or without one from `known`. Throws `InputError`.
 */
export async function readSavedOriginals(
  { path, record }: ImportFolder,
  { name, context }: { readonly name: string; readonly context: string },
  known: readonly Manifest[],
): Promise<readonly SavedOriginals[]> {
  const found: SavedOriginals[] = [];
  for (const cluster of ['', name]) {
    const folder = join(path, ORIGINALS_FOLDER, cluster);
    const { manifests } = await readOriginals(folder);
    if (manifests.length === 0) continue;

    const sources = record.sources.filter((source) => source.cluster === cluster);
    const read = record.isWhole ? sources.flatMap(({ saved }) => saved) : known;
    const surroundings = [
      ...read.filter(({ kind }) => ['CustomResourceDefinition', 'Namespace', 'SyncSet'].includes(kind)),
      ...read.filter(isSettings).slice(-1),
      ...read.filter(isController).slice(-1),
    ];
    const hasEngine = known.some(
      ({ kind, name: resource }) => kind === 'CustomResourceDefinition' && engineOf(resource),
    );
    const isOwn =
      cluster !== '' || sources.some((source) => (source.isCluster ? source.context === context : hasEngine));
    found.push({ folder, manifests: [...manifests, ...surroundings], isOwn });
  }
  return found;
}
