/**
 * Keeps an export from changing what a controller does with other files. Flux applies all manifests below a folder only
 * while that has no kustomization.yaml, and prunes what disappears. So postern's kustomization.yaml in the wrong folder
 * would delete a team's workloads.
 */

import { dirname, join, relative, resolve } from 'node:path';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import type { Disk } from '../fleet.ts';
import { CHART, type Exported, isOwnFile, KUSTOMIZATION } from './folder.ts';

const FIX = 'set `out` in postern.yaml to a folder of its own, such as `postern-clusters`';
/** `flux bootstrap` writes this file into the folder that it applies. */
const FLUX_ROOT_FILE = 'flux-system/gotk-sync.yaml';
const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

/**
 * Checks the folder of an export. Throws `InputError` if a first export to `<out>/<name>` would hide other manifests,
 * or would be applied with them. For a folder that postern has written before, it returns a warning about a hidden
 * manifest instead.
 */
export async function checkExportFolder(
  disk: Disk,
  out: string,
  name: string,
  last: Exported,
): Promise<readonly Diagnostic[]> {
  const folder = join(out, name);
  const known = new Map(Object.entries(last.files).map(([file, text]) => [join(folder, file), text]));
  const readFile: Disk['readFile'] = async (path) => known.get(path) ?? disk.readFile(path);

  // Look for the manifests of others in the cluster's folder. After the first export, they are only a warning.
  const hidden = await foreignManifestBelow({ ...disk, readFile }, folder);
  if (last.files[KUSTOMIZATION] !== undefined) {
    if (hidden === undefined) return [];

    const message = `\`${displayPath(hidden)}\` is not applied, because postern's ${KUSTOMIZATION} lists only postern's files`;
    return [{ severity: 'warning', code: 'hidden-manifest', message, help: `move it, or ${FIX}` }];
  }
  if (hidden !== undefined)
    throw new InputError(
      `\`${displayPath(hidden)}\` is not postern's. A ${KUSTOMIZATION} in \`${displayPath(folder)}\` would hide it, and Flux would delete its objects: ${FIX}`,
    );

  // Before the first export, also refuse a place where something else would apply these files.
  const root = await fluxRootAbove(disk, folder);
  if (root !== undefined)
    throw new InputError(
      `Flux applies everything below \`${displayPath(root)}\`, and would apply these files there without their token: ${FIX}`,
    );

  const neighbour = (await hasKustomization(disk, out)) ? undefined : await foreignManifestIn(disk, out);
  if (neighbour !== undefined && !(await hasExport(disk, out)))
    throw new InputError(
      `\`${displayPath(neighbour)}\` is not postern's, and what applies it would apply the files of all clusters too: ${FIX}`,
    );
  return [];
}

async function foreignManifestBelow(disk: Disk, folder: string): Promise<string | undefined> {
  let found = await foreignManifestIn(disk, folder);
  for (const { name, isFolder } of await disk.listFolder(folder))
    if (isFolder && !name.startsWith('.')) found ??= await foreignManifestBelow(disk, join(folder, name));
  return found;
}

/**
 * Returns the path of the first manifest directly in a folder that postern did not write. A YAML or JSON file counts if
 * it has a `kind`, and a kustomization always does.
 */
async function foreignManifestIn(disk: Disk, folder: string): Promise<string | undefined> {
  for (const { name, isFolder } of await disk.listFolder(folder)) {
    const isKustomization = KUSTOMIZATIONS.includes(name);
    if (isFolder || !(isKustomization || /\.(ya?ml|json)$/i.test(name))) continue;
    const text = await disk.readFile(join(folder, name));
    // A file that cannot be read may be a manifest.
    if (text === undefined) return join(folder, name);

    const isManifest = isKustomization || /\bkind"?\s*:/.test(text);
    if (isManifest && !isOwnFile(text)) return join(folder, name);
  }
  return undefined;
}

/**
 * Returns the nearest parent folder in which Flux applies everything, if there is one. The search ends at a
 * kustomization, because Flux then applies only what that names.
 */
async function fluxRootAbove(disk: Disk, folder: string): Promise<string | undefined> {
  const parent = dirname(resolve(folder));
  if (parent === resolve(folder) || (await hasKustomization(disk, parent))) return undefined;
  return (await disk.readFile(join(parent, FLUX_ROOT_FILE))) === undefined ? fluxRootAbove(disk, parent) : parent;
}

async function hasKustomization(disk: Disk, folder: string): Promise<boolean> {
  const texts = await Promise.all(KUSTOMIZATIONS.map((name) => disk.readFile(join(folder, name))));
  return texts.some((text) => text !== undefined);
}

/** Whether other clusters get their files from this folder already. */
async function hasExport(disk: Disk, out: string): Promise<boolean> {
  for (const { name, isFolder } of await disk.listFolder(out))
    if (isFolder && isOwnFile(await disk.readFile(join(out, name, CHART)))) return true;
  return false;
}

function displayPath(path: string): string {
  return relative('.', path) || '.';
}
