import { realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { reasonOf } from './file-fault.ts';

export interface WriteOptions {
  /** Permissions of the file, like 0o600 for a secret. */
  readonly mode?: number;
}

/**
 * Replaces a file in one step, so that a reader never sees half of it. It keeps its permissions, and links to it stay links. Pipes and
 * devices are written to directly. Throws `InputError`.
 */
export async function writeWhole(
  path: string,
  content: string | Uint8Array,
  options: WriteOptions = {},
): Promise<void> {
  const there = await stat(path).catch(() => undefined);
  const target = await realpath(path).catch(() => path);
  const draft = join(dirname(target), `.${basename(target)}.${crypto.randomUUID()}`);
  const mode = options.mode ?? (there && there.mode & 0o777);
  try {
    if (there && !there.isFile()) return await writeFile(path, content);
    await writeFile(draft, content, mode === undefined ? {} : { mode });
    await rename(draft, target);
  } catch (error) {
    await rm(draft, { force: true });
    throw new InputError(`cannot write \`${path}\`: ${reasonOf(error) ?? String(error)}`, { cause: error });
  }
}
