/** Names files as GitHub's annotations need them: from the root of the repository, not from the working directory. */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';

interface Place {
  readonly file: string;
  readonly line: number;
}

/**
 * Returns `place` with its path from the root of the repository that has `folder`, such as `admission/policies/a.yaml`
 * for `policies/a.yaml`. Any other place, such as a file outside that repository, is not changed.
 */
export function fromRepositoryRoot(place: Place | undefined, folder = process.cwd()): Place | undefined {
  const root = place && findRepositoryRoot(folder);
  if (!place || !root) return place;

  const path = resolve(folder, place.file);
  const fromRoot = relative(root, path);
  const isOutside = fromRoot.split(sep)[0] === '..' || isAbsolute(fromRoot);
  return isOutside || !existsSync(path) ? place : { file: fromRoot.replaceAll(sep, '/'), line: place.line };
}

function findRepositoryRoot(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  return dirname(folder) === folder ? undefined : findRepositoryRoot(dirname(folder));
}
