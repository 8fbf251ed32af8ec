/** Reads and writes the text files of a project. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { decodeText, readOptionalText, reasonOf, writeWhole } from '#authoring/files';
import { InputError } from '#engine/diagnostics';
import { SECRETS } from '#fleet/project';

export const HOOK = '.githooks/pre-commit';

/** Reads a text file, with Unix line ends. `undefined` if it cannot be read. */
export async function readTextIfPresent(path: string): Promise<string | undefined> {
  return readOptionalText(path)?.replaceAll('\r\n', '\n');
}

/** A file of the package. With Unix line ends, also if the package is a clone that has those of Windows. */
export async function readPackaged(path: string): Promise<string> {
  return (await readFile(path, 'utf8')).replaceAll('\r\n', '\n');
}

/** Writes a file unless it is there, and returns what it then holds. Throws `InputError`. */
export async function writeNew(folder: string, name: string, text: string): Promise<string> {
  const path = join(folder, name);
  const publicMode = name === HOOK ? 0o755 : 0o644;
  try {
    if (existsSync(path)) return decodeText(await readFile(path), path);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text, { flag: 'wx', mode: dirname(name) === SECRETS ? 0o600 : publicMode });
    return text;
  } catch (error) {
    throw new InputError(`cannot write \`${path}\`: ${reasonOf(error)}`, { cause: error });
  }
}

/** A run that is killed leaves the old text or the new one. The mode and a link stay. Throws `InputError`. */
export async function replaceText(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true }).catch((error: unknown) => {
    throw new InputError(`cannot write \`${path}\`: ${reasonOf(error)}`, { cause: error });
  });
  await writeWhole(path, text);
}
