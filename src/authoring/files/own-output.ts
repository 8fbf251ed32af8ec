/** The folders that `postern sync --out` writes. They hold copies of policies, and a chart that needs a secret to render. */
import { open } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import type { FoundFile } from './find-files.ts';

/** Begins each exported file. Users' files have this text, so with another an export would refuse them as foreign. */
export const EXPORT_MARK = '# Made by `postern sync --out`';
export const OWN_OUTPUT = 'written by `postern sync --out`';

/** The paths of such files among those found in folders. None if there is nothing else: then they are what the user asks about. */
export async function ownOutputAmong(files: readonly FoundFile[]): Promise<ReadonlySet<string>> {
  const paths = files.flatMap(({ path, isDiscovered }) => (isDiscovered ? [path] : []));
  const found = new Set<string>();
  for (const chart of paths.filter((path) => basename(path) === 'Chart.yaml')) {
    if (!(await isOwnOutput(chart))) continue;
    const folder = join(dirname(chart), sep);
    for (const path of paths) if (path.startsWith(folder) && (await isOwnOutput(path))) found.add(path);
  }
  return found.size === files.length ? new Set() : found;
}

/** Whether `postern sync --out` wrote a file. False if it cannot be opened. */
export async function isOwnOutput(path: string): Promise<boolean> {
  const file = await open(path).catch(() => undefined);
  const read = await file?.read(Buffer.alloc(2 * EXPORT_MARK.length)).finally(() => file.close());
  return read?.buffer.includes(EXPORT_MARK) ?? false;
}
