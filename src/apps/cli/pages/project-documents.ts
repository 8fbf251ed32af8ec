/** The documents of the project's policy files, for answers that mainly come from the store. */
import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { Fleet } from '#fleet/operations';

/** Returns none if the files cannot be read. */
export async function projectDocuments({ project }: Fleet, io: Io): Promise<readonly Manifest[]> {
  try {
    return loadManifests(await readManifests(project.policies, { ...io, err: () => undefined })).documents;
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}
