/** Brings this version of postern into a project. It replaces the files in `postern/`, and changes no others. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { loadUsableProject, NO_IMAGE, PROJECT_FILE, portablePath, releasedImage } from '#fleet/project';
import { copyBuilt, copyOf, renderTemplates } from './files.ts';
import { PLATFORMS, platformOf } from './platforms.ts';
import { subfolderOf, targetOf } from './values.ts';

export interface Upgraded {
  /**
   * A unified diff from the project's files to the templates of this version; empty when they are equal. Its paths are from the folder
   * that has the workflow's `.github`.
   */
  readonly patch: string;
  /** Present when the Pods in the clusters do not get this version by themselves. */
  readonly warning: string | undefined;
}

/** `source` is the folder of the package. Throws `InputError`. */
export async function upgradeProject(folder: string, source: string, defaultBranch: string): Promise<Upgraded> {
  const { name, store, url, publicKeys, out, branch, sealingKey, image } = await loadUsableProject(folder);
  const target = targetOf(store, url);
  const present = PLATFORMS.filter(({ copies }) => existsSync(copyOf(folder, copies[0])));
  const platform = present.find((one) => one.suits(target)) ?? platformOf(target);

  const read = (name: string): Promise<string | undefined> =>
    readFile(join(folder, name), 'utf8').then(
      (text) => text.replaceAll('\r\n', '\n'),
      () => undefined,
    );
  // postern.yaml does not have these two values.
  const settings = (await Promise.all(Object.keys(platform.files).map(read))).join('\n');
  const statusDigests =
    /POSTERN_STATUS_TOKENS.*/
      .exec(settings)?.[0]
      .match(/sha256-\w+/g)
      ?.join(',') ?? '';
  const region = /^ *(?:AWS_REGION|region):.*?([a-z]+(?:-[a-z]+)+-\d+)/m.exec(settings)?.[1];
  const values = {
    ...target,
    publicKeys: publicKeys.join(','),
    statusDigests,
    region,
    branch,
    name,
    defaultBranch,
    subfolder: branch && subfolderOf(folder),
    unseals: sealingKey !== undefined,
    out: out && portablePath(folder, out),
  };
  for (const one of new Set([platform, ...present])) await copyBuilt(source, folder, one, values, true);
  let patch = '';
  for (const [name, text] of Object.entries(await renderTemplates(source, platform, values))) {
    const before = await read(name);
    if (before === text) continue;
    const path = posix.join(values.subfolder ?? '', name);
    const from = before === undefined ? '/dev/null' : `a/${path}`;
    patch += createTwoFilesPatch(from, `b/${path}`, before ?? '', text, undefined, undefined, {
      headerOptions: FILE_HEADERS_ONLY,
    });
  }
  return { patch, warning: await imageWarning(folder, image) };
}

/** `before` is the image that the project had before the upgrade. */
async function imageWarning(folder: string, before: string | undefined): Promise<string | undefined> {
  if (before === undefined) return undefined;
  const [{ image }, released] = await Promise.all([loadUsableProject(folder), releasedImage(folder)]);
  if (image === undefined) return `the clusters will lose their senders: ${NO_IMAGE}`;
  const stays = `\`image\` in ${PROJECT_FILE} is still ${image}`;
  if (released === undefined) return `${stays}: build one of this version (docs/start/install.md#a-clone)`;
  // A mirror has the same digest.
  if (image.split('@')[1] === released.split('@')[1]) return undefined;
  return `${stays}: remove it, or set it to your mirror of ${released}`;
}
