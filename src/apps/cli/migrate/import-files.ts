/** Finds what imports have written into a project, without loading the importer. */

import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { findManifests, isHidden, type ManifestFile, readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Project } from '#fleet/project';
import { ORIGINAL_ANNOTATION } from '#importer/originals/original.ts';

export interface ImportFiles {
  /** The files with a policy that names an original. */
  readonly policies: readonly ManifestFile[];
  readonly definitions: readonly ManifestFile[];
  /** The folders of the imports that still have their saved originals, even if their policies are gone. */
  readonly folders: readonly string[];
}

/** Matches the path of saved originals. Its group is the folder of the import. */
const SAVED_PATH = /^(.*)[\\/]originals(?:[\\/][^\\/]+)?[\\/]policies\.yaml$/;

/** Reads the project's policy files in silence. Each caller also works without them, so a fault gives none. */
export function readProjectFiles({ policies }: Project, io: Io): Promise<readonly ManifestFile[]> {
  return readManifests(policies, { ...io, err: () => undefined }).catch(noneIfUnreadable);
}

/** Resolves to `undefined` for a project without an import. */
export async function findImportFiles(project: Project, io: Io): Promise<ImportFiles | undefined> {
  const files = await readProjectFiles(project, io);
  const policies = files.filter(({ text }) => text.includes(ORIGINAL_ANNOTATION));

  const paths = await findManifests(project.policies, [], isHidden).catch(noneIfUnreadable);
  const folders = [
    ...paths.flatMap(({ path }) => SAVED_PATH.exec(path)?.[1] ?? []),
    ...policies.map(({ name }) => dirname(dirname(name))).filter((folder) => existsSync(join(folder, 'originals'))),
  ].map((folder) => (isAbsolute(folder) ? relative('.', folder) || '.' : folder));
  if (policies.length + folders.length === 0) return undefined;

  const definitions = files.filter(({ text }) => text.includes('CustomResourceDefinition'));
  return { policies, definitions, folders: [...new Set(folders)] };
}

function noneIfUnreadable(error: unknown): readonly never[] {
  if (error instanceof InputError) return [];
  throw error;
}
