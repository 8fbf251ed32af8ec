/** The reserve of a server whose image cannot hold one, such as a local copy. */
import { readFile } from 'node:fs/promises';
import * as v from 'valibot';
import { bundleKey, digestOf, FOLDERS, fromBase64 } from '#runtime/bundle';
import type { Reserve } from '#runtime/store/reserve.ts';
import { readVariableText } from './variables.ts';

const RESERVE = v.object({
  time: v.pipe(v.string(), v.isoTimestamp()),
  objects: v.record(v.string(), v.pipe(v.string(), v.base64())),
});

/** Reads the file `POSTERN_RESERVE`. Never rejects: the server must start without a reserve, because its store may well answer. */
export async function readReserveFile(
  variables: object,
  warn: (message: string) => void,
): Promise<Reserve | undefined> {
  const path = readVariableText(variables, 'POSTERN_RESERVE');
  if (path === '') return undefined;
  try {
    const reserve = v.parse(RESERVE, JSON.parse(await readFile(path, 'utf8')));
    // Bundles are taken from the reserve even while the store answers, so a damaged one would keep the server from starting.
    for (const [key, text] of Object.entries(reserve.objects))
      if (key.startsWith(FOLDERS.bundles) && key !== bundleKey(await digestOf(fromBase64(text))))
        throw new Error(`${key} is damaged`);
    return reserve;
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'is missing' : 'cannot be read';
    warn(`the reserve ${path} (POSTERN_RESERVE) ${why}, so this start needs the store. \`postern sync\` writes it`);
    return undefined;
  }
}
