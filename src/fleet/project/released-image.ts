/** The container image of the release that a project holds in `postern/`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText, readBytes } from '#authoring/files';
import { InputError } from '#engine/diagnostics';

/**
 * Holds `<repository>:<version>@<digest>`. A released package has it in `dist/`, and a build from a clone does not. The project has its own
 * copy, so that every command sees the same image, whatever its version, and so that a revert of an upgrade takes the image back.
 */
export const IMAGE_FILE = 'image.txt';

/** Why a project has no image, and what to do about it. */
export const NO_IMAGE =
  'postern.yaml has no `image`, and the folder postern/ is not from a release. Install a release and run `postern init --upgrade .`, or build an image (docs/start/install.md#a-clone)';

/**
 * Reads the image of the project's release. `undefined` when the project was made by a build from a clone. Throws
 * `InputError` for a file that names no image.
 */
export async function releasedImage(folder: string): Promise<string | undefined> {
  const path = join(folder, 'postern', IMAGE_FILE);
  if (!existsSync(path)) return undefined;
  const image = decodeText(await readBytes(path), path).trim();
  if (/^\S+@sha256:[\da-f]{64}$/.test(image)) return image;
  throw new InputError(
    `\`${path}\` must name one image with its digest: delete it, and run \`postern init --upgrade .\``,
  );
}
