/** Builds what an import writes and prints about the originals of one cluster, or of its files. */

import { join, posix } from 'node:path';
import { oneLine, wrap } from '#authoring/output';
import type { ImportSource } from '../folder/source.ts';
import { needsKyverno, REMAINING_FOLDER, remainingFileName } from '../kyverno/remaining.ts';
import { formatImportedYaml } from '../write.ts';
import { asApplied, ORIGINALS_FOLDER, SAVED_FILE, SAVED_HEADER, savedOriginals } from './saved.ts';
import { cutOverText, stepTexts } from './step-text.ts';
import { type OriginalStep, originalsAmong } from './steps.ts';

export interface HandOver {
  readonly steps: readonly OriginalStep[];
  /** The commands name its context. In an import of several clusters, its files get folders of their own. */
  readonly source: ImportSource;
}

/**
 * Returns the files with the saved originals and with what stays in Kyverno, by their paths below the folder of the
 * import.
 */
export function handOverFiles({ steps, source }: HandOver): ReadonlyMap<string, string> {
  const { cluster } = source;
  const files = new Map<string, string>();
  for (const step of steps) {
    if (step.reduction || step.entries.some(needsKyverno))
      files.set(remainingPath(step, cluster), formatImportedYaml([step.reduction?.object ?? asApplied(step.source)]));
  }

  const saved = savedOriginals(originalsAmong(source.saved).map(([first]) => first.source));
  if (saved.length > 0)
    files.set(posix.join(ORIGINALS_FOLDER, cluster, SAVED_FILE), SAVED_HEADER + formatImportedYaml(saved));
  return files;
}

function remainingPath({ source }: OriginalStep, cluster: string): string {
  return posix.join(REMAINING_FOLDER, cluster, remainingFileName(source));
}

const WAIT_FOR_SYNC = 'These steps hold once `postern sync` confirms them: only it knows what a cluster enforces.';

/** Writes the steps with their commands, and how to undo them. `out` is the folder of the import, if it has one. */
export function handOverText({ steps, source: { context, cluster } }: HandOver, out: string | undefined): string {
  if (steps.length === 0) return '';

  const place = { context, ...(out && { fileOf: (step: OriginalStep) => join(out, remainingPath(step, cluster)) }) };
  const removesSome = steps.some(({ action }) => action !== 'keep');
  const sentences = [
    ...(removesSome ? [WAIT_FOR_SYNC] : []),
    ...stepTexts(steps, place).map(({ sentence }) => sentence),
  ];
  const lines = sentences.flatMap((sentence) => wrap(oneLine(sentence), 92)).map((line) => `  ${line}\n`);

  const saved = out === undefined ? [] : [join(out, ORIGINALS_FOLDER, cluster)];
  return `What to do with the originals\n${lines.join('')}${cutOverText(steps, place, saved)}`;
}
