/**
 * Traces an object of a rendered kustomization back to its file and line.
 *
 * kustomize tells that only with `buildMetadata`, so a temporary kustomization with that setting includes the user's.
 * Its output has extra annotations and can have another order. So it supplies only the places, and is never judged.
 */

import { mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { openText, type Package } from '#authoring/files';
import type { Io } from '#authoring/output';
import { readYaml } from '#compiler/manifest';
import { apiGroupOf } from '#engine/kubernetes';
import { groupBy, type Json, stringAt } from '#engine/values';
import { type FileLine, isSkipped, type ObjectToJudge } from '../results.ts';
import { type PlaceFinder, readManifestDocuments, type TextInput } from './documents.ts';
import { renderPackage } from './render.ts';

/**
 * Creates a function that finds where an object of a kustomization is written. Generated and remote objects have no
 * place. It never rejects: after an error, no object has a place. `file` is the kustomization, as the report names it.
 */
export async function originPlaces(kustomization: Package, file: string, io: Io): Promise<PlaceFinder> {
  const places = await readPlaces(kustomization, file, io).catch(() => undefined);
  return (_document, object) => places?.get(manifestIdentity(object));
}

/** Renders the kustomization with origin annotations, and maps each object's `manifestIdentity` to its place. */
async function readPlaces(kustomization: Package, file: string, io: Io): Promise<ReadonlyMap<string, FileLine>> {
  const folder = await realpath(kustomization.folder);
  const wrapper = await realpath(await mkdtemp(join(tmpdir(), 'postern-origins-')));
  try {
    const settings = { resources: [relative(wrapper, folder)], buildMetadata: ['originAnnotations'] };
    await writeFile(join(wrapper, 'kustomization.yaml'), JSON.stringify(settings));
    const chunks = await renderPackage({ ...kustomization, folder: wrapper }, {}, io);

    const places = new Map<string, FileLine>();
    for (const [path, rendered] of groupBy(objectHeadsIn({ file, chunks, origin: 'rendered' }), localOrigin)) {
      if (path === '') continue;

      // `path` is relative to the wrapper. The report needs it in the same form as `file`.
      const source = join(dirname(file), relative(folder, resolve(wrapper, path)));
      const written = [...objectHeadsIn({ file: source, chunks: await openText(source, io), origin: 'named' })];
      const lines = new Map(written.map(({ object, place }) => [manifestIdentity(object), place?.line]));
      for (const { object } of rendered) {
        const line = lines.get(manifestIdentity(object)) ?? lineOfRenamed(object, written);
        places.set(manifestIdentity(object), { file: source, line, kustomization: file });
      }
    }
    return places;
  } finally {
    await rm(wrapper, { recursive: true, force: true });
  }
}

/** Yields the objects of a text, each reduced to its API version, kind and metadata. */
function* objectHeadsIn(input: TextInput): Generator<ObjectToJudge> {
  for (const document of readManifestDocuments(input)) {
    if (isSkipped(document)) continue;
    const { apiVersion = null, kind = null, metadata = null } = document.object;
    yield { ...document, object: { apiVersion, kind, metadata } };
  }
}

/** Returns the path in an object's origin annotation. Empty unless the object comes from a file on this machine. */
function localOrigin({ object }: ObjectToJudge): string {
  const text = stringAt(object, 'metadata', 'annotations', 'config.kubernetes.io/origin');
  const origin = readYaml({ name: '', text }).documents[0]?.value;
  return stringAt(origin, 'repo') === '' ? stringAt(origin, 'path') : '';
}

/**
 * Finds the line of an object whose name or namespace an overlay has changed. An overlay can add a prefix and a suffix,
 * so it takes the object of the same kind with the longest name that the rendered name contains. Falls back to 1.
 */
function lineOfRenamed(rendered: Json, written: readonly ObjectToJudge[]): number {
  const nameOf = (object: Json): string => stringAt(object, 'metadata', 'name');
  const name = nameOf(rendered);
  const candidates = written.filter(
    ({ object }) => kindOf(object) === kindOf(rendered) && name.includes(nameOf(object)),
  );
  const [longest] = candidates.sort((left, right) => nameOf(right.object).length - nameOf(left.object).length);
  return longest?.place?.line ?? 1;
}

function manifestIdentity(object: Json): string {
  return `${kindOf(object)} ${stringAt(object, 'metadata', 'namespace')} ${stringAt(object, 'metadata', 'name')}`;
}

function kindOf(object: Json): string {
  return `${apiGroupOf(stringAt(object, 'apiVersion'))}/${stringAt(object, 'kind')}`;
}
