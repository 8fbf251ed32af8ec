import { join } from 'node:path';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type FolderState, readFolderState } from './folder-state.ts';
import { type ImportRecord, NO_RECORD, RECORD_FILE, readImportRecord } from './record.ts';
import { type ImportSource, identityOf } from './source.ts';

export interface ImportFolder {
  readonly path: string;
  readonly isUpdate: boolean;
  readonly record: ImportRecord;
}

/** Opens the folder of an import, and reads its record. Throws `InputError`. */
export async function openFolder(path: string, isUpdate: boolean): Promise<ImportFolder> {
  return { path, isUpdate, record: await readImportRecord(path) };
}

/** Returns the record that a run goes on from. Several imports into one folder count as one source. */
export function earlierImport(folder: ImportFolder | undefined): ImportRecord {
  if (!folder?.isUpdate) return NO_RECORD;

  const distinct = (manifests: readonly Manifest[]): readonly Manifest[] => [
    ...new Map(manifests.map((manifest) => [identityOf(manifest), manifest])).values(),
  ];
  const sources = new Map<string, ImportSource>();
  for (const source of folder.record.sources) {
    const { saved = [], present = [], enforced = [] } = sources.get(source.cluster) ?? {};
    sources.set(source.cluster, {
      ...source,
      enforced: [...enforced, ...source.enforced],
      saved: distinct([...saved, ...source.saved]),
      present: distinct([...present, ...source.present]),
    });
  }
  return { ...folder.record, sources: [...sources.values()] };
}

/** Throws `InputError` unless the folder has all that a translation needs. `what` is what the user must give. */
export function requireCompleteImport({ path, record }: ImportFolder, what: string): void {
  if (!record.isWhole || record.sources.length === 0)
    throw new InputError(`\`${join(path, RECORD_FILE)}\` is missing, so the originals must be read once: give ${what}`);
}

/** Reads the files that a run goes on from, if it is an update. Throws `InputError`. */
export async function readEarlierFiles(folder: ImportFolder | undefined): Promise<FolderState | undefined> {
  return folder?.isUpdate ? readFolderState(folder.path, folder.record.digests) : undefined;
}
