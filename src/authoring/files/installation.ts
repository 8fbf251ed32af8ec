/** The files that come with the command. The copy of the command in a project or an image lacks them. */
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { type Io, version } from '#authoring/output';
import { InputError } from '#engine/diagnostics';

/** Whether this is the command of the installed package, and not a copy of it. */
export async function hasPackage({ built }: Pick<Io, 'built'>): Promise<boolean> {
  const manifest = await readFile(new URL('../package.json', built), 'utf8').catch(() => '');
  return manifest.includes('"dist/postern.mjs"');
}

/** The folder of the installed package. `needed` names what the caller wants there. Throws `InputError` in a copy. */
export async function packageFolder({ built }: Pick<Io, 'built'>, needed: string): Promise<string> {
  if (await hasPackage({ built })) return fileURLToPath(new URL('..', built));
  throw new InputError(
    `this copy of the command comes without ${needed}: install the whole package (postern ${version}, as its README says), and run \`postern\` instead of this file`,
  );
}
