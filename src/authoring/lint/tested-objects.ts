/** The objects of a project's tests, as further trials for patch-evidence.ts. */
import { findTests, readSettingsDocument, readText } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isList, type JsonObject, listAt, objectAt, once } from '#engine/values';

export interface TestedObject {
  readonly manifest: JsonObject;
  /** Such as `tests[2] of policies/team/tests.yaml`. It quotes nothing of the file, because a plan can be public. */
  readonly place: string;
}

/** Gives the objects. The files are parsed at its first call, which most plans never make. */
export type TestedObjects = () => readonly TestedObject[];

/** Reads the test files at some paths. What cannot be read is left out: `postern test` reports that. */
export async function readTestedObjects(paths: readonly string[], io: Io): Promise<TestedObjects> {
  const files: { readonly path: string; readonly text: string }[] = [];
  try {
    for (const path of await findTests(paths)) files.push({ path, text: await readText(path, io) });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
  }
  return once(() => files.flatMap(({ path, text }) => objectsIn(path, text)));
}

function objectsIn(path: string, text: string): readonly TestedObject[] {
  try {
    const document = readSettingsDocument(path, text);
    return (isList(document) ? document : listAt(document, 'tests')).flatMap((test, index) => {
      const manifest = objectAt(test, 'object');
      return manifest ? [{ manifest, place: `tests[${index}] of ${path}` }] : [];
    });
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}
