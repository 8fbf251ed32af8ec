/** Reads the files of an import's folder, and tells which of them somebody has changed. */

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText, readBytes } from '#authoring/files';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { type JsonObject, stringsAt } from '#engine/values';
import { type ParamChoices, paramChoicesOf } from '../errors/param-or-look-up.ts';
import { ORIGINALS_FOLDER } from '../originals/saved.ts';
import { type Digests, digestOfContent, digestOfText } from './digests.ts';

/** Texts by their paths below the folder. */
export type FolderTexts = ReadonlyMap<string, string>;

export interface FolderState {
  readonly path: string;
  readonly digests: Digests;
  /** The files that were there when it was read. */
  readonly texts: FolderTexts;
}

/** Reads the recorded files, each policy and binding, and those at the `further` paths. Throws `InputError`. */
export async function readFolderState(
  path: string,
  digests: Digests,
  further: Iterable<string> = [],
): Promise<FolderState> {
  const names = existsSync(path) ? await readdir(path) : [];
  const ofPolicies = names.flatMap((name) => [`${name}/policy.yaml`, `${name}/binding.yaml`]);

  const texts = new Map<string, string>();
  for (const file of new Set([...digests.keys(), ...ofPolicies, ...further]))
    if (existsSync(join(path, file))) texts.set(file, decodeText(await readBytes(join(path, file)), file));
  return { path, digests, texts };
}

/** Returns the first part of a path, which for a policy's file is the folder of that policy. */
export function topFolderOf(path: string): string {
  return path.split('/')[0] ?? '';
}

/** Whether a file was edited, moved or removed. A lost file of originals does not count: the way back needs it. */
export function isChanged({ digests, texts }: FolderState, path: string): boolean {
  const text = texts.get(path);
  if (text === undefined) return digests.has(path) && topFolderOf(path) !== ORIGINALS_FOLDER;

  const recorded = digests.get(path) ?? [];
  return !recorded.includes(digestOfText(text)) && !recorded.includes(digestOfContent(path, text));
}

/** Says what has happened to a changed file, such as `out/a/policy.yaml was edited`. */
export function describeChange({ path: root, texts }: FolderState, path: string): string {
  return `${join(root, path)} was ${texts.has(path) ? 'edited' : 'removed or moved'}`;
}

export function documentsInFiles(files: Iterable<readonly [string, string]>): readonly Manifest[] {
  return loadManifests(Array.from(files, ([name, text]) => ({ name, text }))).documents;
}

/** Returns the bindings in a file that deny or mutate. */
export function enforcingBindingsIn({ texts }: FolderState, path: string): readonly Manifest[] {
  return documentsInFiles([[path, texts.get(path) ?? '']]).filter(
    ({ kind, object }) =>
      kind === 'MutatingAdmissionPolicyBinding' || stringsAt(object, 'spec', 'validationActions').includes('Deny'),
  );
}

export function policiesInFolder({ texts }: FolderState): readonly JsonObject[] {
  return documentsInFiles([...texts].filter(([path]) => path.endsWith('/policy.yaml'))).map(({ object }) => object);
}

/** `folder` is absent for a first import. `params` are the ConfigMaps among the project's policies. */
export function paramChoicesIn(folder: FolderState | undefined, params: readonly Manifest[]): ParamChoices {
  const copies = params.map(({ object }) => object);
  return paramChoicesOf(folder ? policiesInFolder(folder) : [], copies);
}
