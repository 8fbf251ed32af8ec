/** Changes `postern.yaml` and the files of clusters, and keeps their comments. */

import { readdir } from 'node:fs/promises';
import { dirname, join, parse, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { decodeText, readBytes, writeWhole } from '#authoring/files';
import { type Assignment, assignValues } from '#authoring/files/edit-yaml.ts';
import { readYamlValues } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { isObject, type Json, objectAt, stringAt } from '#engine/values';
import { findProject, PROJECT_FILE, type Project } from './project.ts';
import type { DeclaredCluster } from './schema.ts';

/** Adds clusters to postern.yaml. Throws `InputError` when the file cannot be written. */
export async function declareClusters({ folder }: Project, clusters: Project['clusters']): Promise<void> {
  const assignments = Object.entries(clusters).map(([name, cluster]) => ({
    path: ['clusters', name],
    value: cluster as Json,
    isOnOneLine: true,
  }));
  const file = await openProjectFile(join(folder, PROJECT_FILE));
  await file.save(assignments);
}

/**
 * Sets fields of a cluster where it is declared. A new cluster gets a file in `clusterFolder`, or without one an entry in `postern.yaml`.
 * Throws `InputError` when the file cannot be written.
 */
export async function declareFields(
  project: Project,
  name: string,
  fields: DeclaredCluster,
): Promise<{ readonly path: string; readonly isChanged: boolean }> {
  const declared: Readonly<Record<string, unknown>> = Object.hasOwn(project.clusters, name)
    ? (project.clusters[name] ?? {})
    : {};
  const changes = Object.entries(fields).filter(([field, value]) => !isDeepStrictEqual(declared[field], value));
  const { path, place, exists } = await placeOf(project, name);
  if (changes.length === 0) return { path, isChanged: false };

  const file = await openProjectFile(path, exists);
  await file.save(changes.map(([field, value]) => ({ path: [...place, field], value: value as Json })));
  return { path, isChanged: true };
}

/**
 * Adds one label to a declared cluster. Its other labels stay where they are, also those of `clusterDefaults`. Throws
 * `InputError` when the file cannot be written.
 */
export async function declareLabel(project: Project, name: string, key: string, value: string): Promise<void> {
  const { path, place, exists } = await placeOf(project, name);
  const file = await openProjectFile(path, exists);

  const labels = { ...objectAt(file.value, ...place, 'labels'), [key]: value };
  await file.save([{ path: [...place, 'labels'], value: labels, isOnOneLine: true }]);
}

/** The file that declares a cluster, and the keys that lead to its fields there. */
async function placeOf(
  { folder, clusterFolder, clusters }: Project,
  name: string,
): Promise<{ readonly path: string; readonly place: readonly string[]; readonly exists: boolean }> {
  const inProject = { path: join(folder, PROJECT_FILE), place: ['clusters', name], exists: true };
  if (clusterFolder === undefined) return inProject;
  const file = (await readdir(clusterFolder)).find((one) => parse(one).name === name && /\.(ya?ml|json)$/i.test(one));
  if (file === undefined && Object.hasOwn(clusters, name)) return inProject;
  return { path: join(clusterFolder, file ?? `${name}.yaml`), place: [], exists: file !== undefined };
}

/**
 * Sets `timeoutSeconds` in the project of the working folder, if `policies` is a folder in it. A value that is there stays. Resolves to
 * the value that the file then has; `undefined` without such a project, or if its file has errors. Throws `InputError`.
 */
export async function declareTimeout(policies: string, seconds: number, comment: string): Promise<unknown> {
  const path = await findProject(undefined);
  if (path === undefined || !resolve(policies).startsWith(dirname(path) + sep)) return undefined;

  const file = await openProjectFile(path);
  if (!isObject(file.value)) return undefined;
  if (Object.hasOwn(file.value, 'timeoutSeconds')) return file.value['timeoutSeconds'];

  await file.save([{ path: ['timeoutSeconds'], value: seconds, comment }]);
  return seconds;
}

/** Sets `url` in postern.yaml. Throws `InputError`, also if the file has got another one since it was loaded. */
export async function declareUrl({ folder }: Project, url: string): Promise<void> {
  const file = await openProjectFile(join(folder, PROJECT_FILE));
  const present = stringAt(file.value, 'url');
  if (present !== '' && present !== url)
    throw new InputError(`${PROJECT_FILE} has got the \`url\` ${present} meanwhile: check it, and run this again`);

  await file.save([{ path: ['url'], value: url }]);
}

async function openProjectFile(
  path: string,
  exists = true,
): Promise<{ readonly value: Json | undefined; save(assignments: readonly Assignment[]): Promise<void> }> {
  const before = exists ? decodeText(await readBytes(path), path) : '';
  return {
    value: readYamlValues(before)[0],
    save: (assignments) => writeWhole(path, assignValues(path, before, assignments)),
  };
}
