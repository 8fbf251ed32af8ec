/** Whether `dist/` was built from the present sources. It compares content: Git and copies do not keep modification times. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Holds the `sourceDigest` from the start of the build. It is written last, so a killed build is stale. */
export const STAMP = 'dist/meta/sources.sha256';
/** Holds the same digest, but is written first. It says which sources the files of a partial or running build come from. */
export const START_STAMP = 'dist/meta/started.sha256';

const FOLDERS = ['src', 'functions', 'scripts', 'policies'];
const FILES = ['package.json', 'package-lock.json', 'tsconfig.json'];

export function sourceDigest(root: string): string {
  const inFolders = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  );
  const hash = createHash('sha256');
  for (const path of [...FILES, ...inFolders.sort()])
    if (statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
      hash.update(`\0${path}\0`).update(readFileSync(join(root, path)));
  return hash.digest('hex');
}

export function isFresh(root: string): boolean {
  return hasPresentDigest(root, STAMP);
}

/** Removes `dist/` if it was built from other sources. A test that needs it then fails, and cannot pass on old code. */
export function removeStaleBuild(root: string): void {
  if (!hasPresentDigest(root, START_STAMP)) rmSync(join(root, 'dist'), { recursive: true, force: true });
}

function hasPresentDigest(root: string, stamp: string): boolean {
  return existsSync(join(root, stamp)) && readFileSync(join(root, stamp), 'utf8') === sourceDigest(root);
}
