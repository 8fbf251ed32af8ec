/** Builds what an import writes and prints about the originals of one cluster, or of its files. */

import { join } from 'node:path';
import { oneLine, wrap } from '#authoring/output';
import { needsKyverno, REMAINING_FOLDER, remainingFileName } from '../kyverno/remaining.ts';
import { yamlOf } from '../write.ts';
import { asApplied, ORIGINALS_FOLDER, SAVED_FILE, SAVED_HEADER, savedOriginals } from './saved.ts';
import { kubectlCommand, stepTexts } from './step-text.ts';
import type { Step } from './steps.ts';

export interface HandOver {
  readonly steps: readonly Step[];
  /** The context that the commands name. */
  readonly context: string | undefined;
  /** In an import of several clusters, the name of this one. Its files then get folders of their own. */
  readonly cluster?: string;
}

/**
 * Returns the files with the saved originals and with what stays in Kyverno, by their paths below the folder of the
 * import.
 */
export function handOverFiles({ steps, cluster = '' }: HandOver): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const step of steps) {
    if (step.reduction || step.entries.some(needsKyverno))
      files.set(remainingPath(step, cluster), yamlOf([step.reduction?.object ?? asApplied(step.source)]));
  }

  const saved = savedOriginals(steps.map(({ source }) => source));
  if (saved.length > 0) files.set(join(ORIGINALS_FOLDER, cluster, SAVED_FILE), SAVED_HEADER + yamlOf(saved));
  return files;
}

function remainingPath({ source }: Step, cluster: string): string {
  return join(REMAINING_FOLDER, cluster, remainingFileName(source));
}

const WAIT_FOR_SYNC =
  'Delete or replace none before `postern sync` names that step too: only it knows what a cluster enforces.';

/** Writes the steps with their commands, and how to undo them. `out` is the folder of the import, if it has one. */
export function handOverText({ steps, context, cluster = '' }: HandOver, out: string | undefined): string {
  if (steps.length === 0) return '';

  const place = { context, ...(out && { fileOf: (step: Step) => join(out, remainingPath(step, cluster)) }) };
  const paragraph = (text: string, command?: string): readonly string[] => [
    ...wrap(oneLine(text), 92).map((line) => `  ${line}`),
    ...(command === undefined ? [] : [`    ${command}`]),
  ];
  const lines = stepTexts(steps, place).flatMap(({ sentence, command }) => paragraph(sentence, command));
  const wayBack =
    out === undefined
      ? paragraph('Save the originals before you change them: an import with --out does that.')
      : paragraph('To go back, first:', kubectlCommand(context, ['apply', '-f', join(out, ORIGINALS_FOLDER, cluster)]));

  const removesSome = steps.some(({ action }) => action !== 'keep');
  const body = removesSome ? [...paragraph(WAIT_FOR_SYNC), ...lines, ...wayBack] : lines;
  return `What to do with the originals\n${body.join('\n')}\n`;
}
