/** Tells a folder from a bucket in `init --store`, and keeps that folder out of Git. */
import { appendFile, readFile } from 'node:fs/promises';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { InputError } from '#engine/diagnostics';

/** The template of `.gitignore` has it. */
const DEFAULT_FOLDER = 'store';

export interface ChosenStore {
  /** What was given, unless it is a folder. */
  readonly bucket: string | undefined;
  /** For postern.yaml, if there is no bucket: an absolute path, or one from the project's folder. */
  readonly storeFolder: string;
}

/**
 * A folder must look like a path, so that the bare name of a bucket stays an error. A relative one starts at the working
 * directory. Throws `InputError` for a folder that holds the project.
 */
export function chooseStore(project: string, given: string | undefined): ChosenStore {
  const isFolder = given !== undefined && (isAbsolute(given) || /^\.\.?(?:[/\\]|$)/.test(given));
  if (!isFolder) return { bucket: given, storeFolder: DEFAULT_FOLDER };

  if (pathInside(given, project) !== undefined)
    throw new InputError(`--store \`${given}\` holds the project and its keys: give the store a folder of its own`);
  return { bucket: undefined, storeFolder: isAbsolute(given) ? given : withSlashes(relative(project, given)) };
}

/** Adds a store inside the project to its `.gitignore`, because it holds records of requests and cluster data. */
export async function ignoreStoreFolder(project: string, storeFolder: string): Promise<void> {
  const path = pathInside(project, resolve(project, storeFolder));
  if (path === undefined || path === DEFAULT_FOLDER) return;

  const file = join(project, '.gitignore');
  const line = `/${path.replace(/[*?[\\]/g, '\\$&')}/`;
  const lines = (await readFile(file, 'utf8')).split(/\r?\n/);
  if (!lines.includes(line)) await appendFile(file, `${lines.at(-1) === '' ? '' : '\n'}${line}\n`);
}

/** The path from `outer` to `inner`, with slashes. `undefined` if `inner` is outside. */
function pathInside(outer: string, inner: string): string | undefined {
  const path = withSlashes(relative(outer, inner));
  return isAbsolute(path) || path.split('/')[0] === '..' ? undefined : path;
}

function withSlashes(path: string): string {
  return path.replaceAll(sep, '/');
}
