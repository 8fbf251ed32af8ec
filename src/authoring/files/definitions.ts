/** Shares the CustomResourceDefinitions of a project with the commands that read only one of its folders. */
import type { Io } from '#authoring/output';
import { isDefinition } from '#compiler/compile';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import { readManifests } from './input.ts';

/** Reads the definitions at some paths. It is silent about all that it cannot read, which `postern lint` reports. */
export async function readDefinitionFiles(
  paths: readonly string[],
  io: Io,
  exclude: readonly string[] = [],
): Promise<readonly Manifest[]> {
  try {
    const files = await readManifests(paths, { ...io, err: () => {} }, exclude);
    const candidates = files.filter(({ text }) => text.includes('CustomResourceDefinition'));
    return loadManifests(candidates).documents.filter(isDefinition);
  } catch (error) {
    if (error instanceof InputError) return [];
    throw error;
  }
}

/** Picks the definitions whose group one of the `texts` mentions, each once, unless the `own` documents have them. */
export function pickDefinitions(
  definitions: readonly Manifest[],
  own: readonly Manifest[],
  texts: readonly string[],
): readonly Manifest[] {
  const names = new Set(own.filter(isDefinition).map(({ name }) => name));

  return definitions.filter(({ name, object }) => {
    const group = stringAt(object, 'spec', 'group');
    const isWanted = !names.has(name) && texts.some((text) => text.includes(group));
    names.add(name);
    return isWanted;
  });
}
