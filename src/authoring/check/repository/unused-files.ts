/**
 * Finds the files in the folder of a *package* (a chart or a kustomization) that the package does not use. Only what
 * it renders is deployed, so their documents get the *role* `unused`, or `unused-part` if they look like a patch.
 * ../judge/by-role.ts then reports them as skipped, and at most warns of a violation.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { type Package, withParents } from '#authoring/files';
import { isSkipped, type ObjectToJudge, type SkippedInput, type UndeployedRole } from '../results.ts';
import { isWholeObject } from './whole-objects.ts';

/** The role of a document; `undefined` for a manifest in its own right. */
export type RoleFinder = (document: ObjectToJudge | SkippedInput) => UndeployedRole | undefined;

/** `host_patch.yaml` and `valuesProd.yaml`, but not `dispatcher.yaml`. */
const PART_FILE = /(?<![a-z])(?:patch|values)/i;
/** `patches` and `helm-values`, but not `os-patching`. */
const PART_FOLDER = /(?<![a-z])(?:patch(?:es)?|values)(?![a-z])/i;

/**
 * Creates the function that gives the documents of `file` their roles, for a file that no rendered package includes.
 * Returns `undefined` if the file counts by itself: no package is above it, or the user has named it or a folder
 * between it and the package.
 *
 * `packages` are by folder, and `named` are the absolute paths of the command line.
 */
export function unusedRoles(
  file: string,
  packages: ReadonlyMap<string, Package>,
  named: ReadonlySet<string>,
): RoleFinder | undefined {
  const path = resolve(file);
  const nearest = withParents(path).find((above) => packages.has(above) || named.has(above));
  const { kind, folder } = packages.get(nearest ?? '') ?? {};
  if (folder === undefined) return undefined;

  const inner = relative(folder, path);
  // Helm installs these without rendering them.
  if (kind === 'chart' && inner.startsWith(`crds${sep}`)) return undefined;

  // A package in the root of a repository does not own all its folders.
  const isInRoot = folder === resolve() || existsSync(join(folder, '.git'));
  const isInSubfolder = dirname(path) !== folder;
  const roleByLocation = isInRoot && isInSubfolder ? undefined : 'unused';

  // A name like `patch.yaml` gives the role `unused-part` only to a document that could not be applied by itself. A
  // whole object in such a file is treated like any other.
  const isNamedLikePart = PART_FILE.test(basename(inner)) || PART_FOLDER.test(dirname(inner));
  if (!isNamedLikePart) return () => roleByLocation;
  return (document) => (isSkipped(document) || !isWholeObject(document.object) ? 'unused-part' : roleByLocation);
}
