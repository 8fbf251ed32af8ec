/** Writes drafted exceptions: to standard output, or into one file for each namespace or owner. */

import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Io } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { groupBy, plural } from '#engine/values';
import { paramAdvice } from './advice.ts';
import type { DraftedException } from './documents.ts';
import { exceptionList } from './list.ts';

export interface DraftFiles {
  readonly folder: string;
  /** Writes one file for each owner, instead of one for each namespace. */
  readonly isByOwner: boolean;
}

/**
 * Writes the drafts into `files`, or to standard output if there are none. It overwrites no file. Rejects with
 * `InputError` if it cannot write one.
 */
export async function writeDrafts(
  drafts: readonly DraftedException[],
  files: DraftFiles | undefined,
  io: Io,
): Promise<void> {
  const advice = [...paramAdvice(drafts)];
  const withAdvice = (group: readonly DraftedException[]): string => {
    const relevant = advice.filter(([, concerned]) => concerned.some((draft) => group.includes(draft)));
    const comments = relevant.map(([line]) => `# ${line}\n`).join('');
    // A file gets one ExceptionList, and standard output a document for each exception.
    return comments + draftsText(files ? [exceptionList(group)] : group);
  };

  if (files) {
    for (const [stem, ofFile] of groupBy(drafts, (draft) => fileStem(draft, files)))
      io.out(`wrote ${await writeNewFile(files.folder, stem, withAdvice(ofFile))}\n`);
  } else {
    io.out(withAdvice(drafts));
  }
  io.err(`drafted ${plural(drafts.length, 'exception')}; read them, and save them among the policies\n`);
}

export function draftsText(drafts: readonly object[]): string {
  return writeYaml(drafts.map((object) => ({ object, comments: [], isCompact: true })));
}

/**
 * Returns the name of a draft's file, without the extension: `team-shop` for the owner `Team/Shop`. An owner is free
 * text and must not name another folder, so only letters and digits are kept.
 */
function fileStem({ spec }: DraftedException, { isByOwner }: DraftFiles): string {
  const name = isByOwner ? spec.owner : (spec.namespaces?.[0] ?? 'cluster-scoped');
  const words = name.toLowerCase().match(/[\p{L}\p{N}]+/gu);
  return words?.join('-') ?? 'exceptions';
}

/**
 * Writes `<stem>.yaml`, or if that exists `<stem>.2.yaml` and so on, and returns the path. A later run drafts only what
 * the earlier exceptions do not cover, so their file must stay.
 */
async function writeNewFile(folder: string, stem: string, text: string): Promise<string> {
  let path = join(folder, `${stem}.yaml`);
  for (let count = 2; existsSync(path); count++) path = join(folder, `${stem}.${count}.yaml`);

  try {
    await mkdir(folder, { recursive: true });
    await writeFile(path, text, { flag: 'wx' });
  } catch (error) {
    throw new InputError(`cannot write ${path}: ${(error as Error).message}`, { cause: error });
  }
  return path;
}
