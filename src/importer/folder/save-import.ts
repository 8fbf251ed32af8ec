/** Writes what an import has planned into its folder. */

import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { writeWhole } from '#authoring/files';
import { type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type ImportTranslation, translateSource } from '../plan-import.ts';
import { besideEarlierOriginals, writeImportFiles } from '../write.ts';
import { digestOfContent } from './digests.ts';
import { saveFurtherOriginals } from './further-originals.ts';
import type { ImportFolder } from './import-folder.ts';
import { describeMove } from './moved-policies.ts';
import type { FolderPlan } from './plan-folder.ts';
import { formatRecord, type ImportRecord, RECORD_FILE, readImportRecord } from './record.ts';
import { updateFiles } from './update-files.ts';
import { printEndedExemptions, printRestorableExemptions, printTurnDowns } from './update-report.ts';

/** Writes the files and the record. Throws `InputError`. */
export async function saveImport(
  folder: ImportFolder,
  plan: FolderPlan,
  translations: readonly ImportTranslation[],
  binding: Pick<ImportRecord, 'selector' | 'names'>,
  io: Io,
): Promise<void> {
  const { path, isUpdate, record } = folder;
  const placements = isUpdate ? plan.placements : record.placements?.concat(plan.placements);
  const writeRecord = async (digests: ImportRecord['digests'], all: readonly ImportTranslation[]): Promise<void> => {
    await mkdir(dirname(join(path, RECORD_FILE)), { recursive: true });
    await writeWhole(join(path, RECORD_FILE), formatRecord({ ...binding, digests, placements }, all, io.now()));
  };

  // Reading clusters can take minutes. This run's record would lack what another run has added in that time.
  if (!isDeepStrictEqual((await readImportRecord(path)).digests, record.digests))
    throw new InputError(`nothing was written, because another import has changed \`${path}\`: run this one again`);

  // The record comes last. After a kill, the next run finds the files equal to what it wants to write.
  if (isUpdate) {
    for (const translation of translations) printEndedExemptions(folder, translation, plan, io);
    const translated = translations.flatMap(({ whole }) => whole.flatMap(({ policies }) => policies));
    const policies = translated.map(({ policy }) => policy);
    const digests = await updateFiles(path, plan, policies, io);
    for (const translation of translations) {
      await saveFurtherOriginals(path, record, translation.source, io);
      await printRestorableExemptions(folder, translation, io);
    }

    for (const policy of plan.moved)
      io.err(`${policy.missed.length > 0 ? 'warning: ' : ''}${oneLine(describeMove(policy, path))}\n`);
    for (const warning of plan.warnings) io.err(`warning: ${oneLine(warning)}\n`);
    printTurnDowns(translations, io);
    return writeRecord(digests, translations);
  }

  const placed = new Map([...plan.files].map(([file, text]) => [besideEarlierOriginals(path, file), text]));
  await writeImportFiles(path, placed, io);
  // A record of only the last import would hide that the settings of the earlier ones are not known.
  if (!record.isWhole) return;

  const added = [...placed].map(([file, text]) => [file, [digestOfContent(file, text)]] as const);
  const earlier = record.sources.map((source) => translateSource(source, true, io.now()));
  return writeRecord(new Map([...added, ...record.digests]), [...earlier, ...translations]);
}
