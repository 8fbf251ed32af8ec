/**
 * Keeps the way back whole after somebody has edited the saved originals, as to end one. `--update` leaves that file
 * alone, so new and changed originals go into a further one, which kubectl applies after it.
 */

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '#authoring/files';
import type { Io } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { canonicalJson } from '#runtime/bundle';
import { asApplied, ORIGINALS_FOLDER, SAVED_FILE, SAVED_HEADER, savedOriginals } from '../originals/saved.ts';
import { originalsAmong } from '../originals/steps.ts';
import { besideEarlierOriginals, formatImportedYaml } from '../write.ts';
import { type ImportRecord, readOriginals } from './record.ts';
import type { ImportSource } from './source.ts';

/** Saves each original of a source that neither the `earlier` record nor the files have so. Throws `InputError`. */
export async function saveFurtherOriginals(
  root: string,
  earlier: ImportRecord,
  source: ImportSource,
  io: Io,
): Promise<void> {
  const folder = join(root, ORIGINALS_FOLDER, source.cluster);
  const contentOf = (manifest: Manifest): string => canonicalJson(asApplied(manifest));
  const recorded = earlier.sources.filter(({ cluster }) => cluster === source.cluster).flatMap(({ saved }) => saved);
  const known = new Set([...recorded, ...(await readOriginals(folder)).manifests].map(contentOf));

  const originals = originalsAmong(source.saved).map(([first]) => first.source);
  const lacking = originals.filter((original) => !known.has(contentOf(original)));
  if (lacking.length === 0) return;

  const file = join(folder, besideEarlierOriginals(folder, SAVED_FILE));
  await mkdir(folder, { recursive: true });
  await writeWhole(file, SAVED_HEADER + formatImportedYaml(savedOriginals(lacking)));
  io.out(`wrote ${file}\n`);
}
