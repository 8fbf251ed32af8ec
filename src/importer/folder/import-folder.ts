/** The folder of an import, as a first run and one with `--update` use it. */

import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { writeWhole } from '#authoring/files';
import { type Io, oneLine } from '#authoring/output';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type Translation, translateSource } from '../plan-import.ts';
import { besideEarlierOriginals, writeFiles } from '../write.ts';
import { saveFurtherOriginals } from './further-originals.ts';
import { digestOfText, formatRecord, type ImportRecord, NO_RECORD, RECORD_FILE, readRecord } from './record.ts';
import { identityOf, isExemption, type Source } from './source.ts';
import { type Files, updateFiles, withEdits } from './update-files.ts';

export interface ImportFolder {
  readonly path: string;
  readonly isUpdate: boolean;
  readonly record: ImportRecord;
}

/** Throws `InputError`. */
export async function openFolder(path: string, isUpdate: boolean): Promise<ImportFolder> {
  return { path, isUpdate, record: await readRecord(path) };
}

/** Returns the record that a run goes on from. Several imports into one folder count as one source. */
export function earlierImport(folder: ImportFolder | undefined): ImportRecord {
  if (!folder?.isUpdate) return NO_RECORD;

  const distinct = (manifests: readonly Manifest[]): readonly Manifest[] => [
    ...new Map(manifests.map((manifest) => [identityOf(manifest), manifest])).values(),
  ];
  const sources = new Map<string, Source>();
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
export function requireWholeRecord({ path, record }: ImportFolder, what: string): void {
  if (!record.isWhole || record.sources.length === 0)
    throw new InputError(`\`${join(path, RECORD_FILE)}\` is missing, so the originals must be read once: give ${what}`);
}

/** Returns the documents that the policies' files will have, with the `params` that those do not have themselves. */
export async function documentsAfter(
  folder: ImportFolder | undefined,
  files: Files,
  params: readonly Manifest[],
): Promise<readonly Manifest[]> {
  const result = folder?.isUpdate ? await withEdits({ ...folder, ...folder.record }, files) : files;
  const texts = [...result].filter(([name]) => !basename(name).startsWith('tests.'));
  const { documents } = loadManifests(texts.map(([name, text]) => ({ name, text })));

  const own = new Set(documents.map(identityOf));
  return [...documents, ...params.filter((param) => !own.has(identityOf(param)))];
}

/** Writes the files and the record. Throws `InputError`. */
export async function saveImport(
  { path, isUpdate, record }: ImportFolder,
  files: Files,
  translations: readonly Translation[],
  binding: Pick<ImportRecord, 'selector' | 'names'>,
  io: Io,
): Promise<void> {
  const writeRecord = async (digests: ImportRecord['digests'], all: readonly Translation[]): Promise<void> => {
    await mkdir(dirname(join(path, RECORD_FILE)), { recursive: true });
    await writeWhole(join(path, RECORD_FILE), formatRecord({ ...binding, digests }, all, io.now()));
  };

  // Reading clusters can take minutes. This run's record would lack what another run has added in that time.
  if (!isDeepStrictEqual((await readRecord(path)).digests, record.digests))
    throw new InputError(`nothing was written, because another import has changed \`${path}\`: run this one again`);

  // The record comes last. After a kill, the next run finds the files equal to what it wants to write.
  if (isUpdate) {
    printEndedExemptions(record, translations, io);
    const translated = translations.flatMap(({ whole }) => whole.flatMap(({ policies }) => policies));
    const policies = translated.map(({ policy }) => policy);
    const digests = await updateFiles({ path, digests: record.digests }, files, policies, io);
    for (const { source } of translations) await saveFurtherOriginals(path, record, source, io);
    return writeRecord(digests, translations);
  }

  const placed = new Map([...files].map(([file, text]) => [besideEarlierOriginals(path, file), text]));
  await writeFiles(path, placed, io);
  // A record of only the last import would hide that the settings of the earlier ones are not known.
  if (!record.isWhole) return;

  const added = [...placed].map(([file, text]) => [file, [digestOfText(text)]] as const);
  const earlier = record.sources.map((source) => translateSource(source, true, io.now()));
  return writeRecord(new Map([...added, ...record.digests]), [...earlier, ...translations]);
}

/** Names each saved exception that goes. The user may just have left its file out. */
function printEndedExemptions({ sources }: ImportRecord, translations: readonly Translation[], io: Io): void {
  for (const { source } of translations) {
    const remaining = new Set(source.saved.map(identityOf));
    const earlier = sources.filter(({ cluster }) => cluster === source.cluster).flatMap(({ saved }) => saved);
    const ended = earlier.filter((manifest) => isExemption(manifest) && !remaining.has(identityOf(manifest)));

    for (const { kind, namespace, name } of ended) {
      const title = oneLine(`${kind} ${namespace ? `${namespace}/` : ''}${name}`);
      io.err(
        `warning: ${title} no longer exempts anything: ${source.cluster || 'the source'} has its policy without it\n`,
      );
    }
  }
}
