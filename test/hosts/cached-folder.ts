/** Folders that take long to make, and that several test processes may want at once. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Resolves to `path`. If it is missing, `fill` gets an empty folder, which has that name only once it is complete. */
export async function cachedFolder(path: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
  if (existsSync(path)) return path;

  await mkdir(dirname(path), { recursive: true });
  const draft = await mkdtemp(`${path}.`);
  try {
    await fill(draft);
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    if (!existsSync(path)) throw error;
  }
  return path;
}
