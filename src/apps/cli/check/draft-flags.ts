/** The flags of `check` that say where drafted exceptions go. */
import type { DraftFiles } from '#authoring/check';
import { InputError } from '#engine/diagnostics';
import type { Arguments, Flag } from '../arguments.ts';

export const DRAFT_FILE_FLAGS = {
  out: { value: 'folder', help: 'with --draft-exceptions: write one file for each namespace into this folder' },
  'by-owner': { help: 'with --out: one file for each owner instead' },
} satisfies Readonly<Record<string, Flag>>;

/** Reads the flags for the files of a draft. `undefined` for standard output. Throws `InputError`. */
export function draftFiles(
  args: Arguments<keyof typeof DRAFT_FILE_FLAGS | 'draft-exceptions'>,
): DraftFiles | undefined {
  const folder = args.text('out');
  const isByOwner = args.given('by-owner');
  if (isByOwner && folder === undefined) throw new InputError('--by-owner needs --out, the folder for the files');
  if (folder === undefined) return undefined;

  if (!args.given('draft-exceptions'))
    throw new InputError('--out needs --draft-exceptions; the format of a report is --output');
  return { folder, isByOwner };
}
