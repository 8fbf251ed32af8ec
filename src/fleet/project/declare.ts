/** Changes `postern.yaml` and the files of clusters, and keeps their comments. */
import { readdir } from 'node:fs/promises';
import { dirname, join, parse, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Document, isMap, parseDocument, visit } from 'yaml';
import { decodeText, readBytes, withLineEndsOf, writeWhole } from '#authoring/files';
import { SAFE_STRINGS } from '#compiler/manifest';
import { objectAt } from '#engine/values';
import { findProject, PROJECT_FILE, type Project } from './project.ts';
import type { DeclaredCluster } from './schema.ts';

/** Throws `InputError` when the file cannot be written. */
export async function declareClusters({ folder }: Project, clusters: Project['clusters']): Promise<void> {
  const { document, save } = await openProjectFile(join(folder, PROJECT_FILE));
  const declared = document.get('clusters');
  if (isMap(declared)) declared.flow = false;
  else document.set('clusters', document.createNode({}));
  for (const [name, cluster] of Object.entries(clusters))
    document.addIn(['clusters'], document.createPair(name, cluster, { flow: true }));
  await save();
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
  const { document, save } = await openProjectFile(path, exists);
  openMaps(document, place);
  for (const [field, value] of changes) document.setIn([...place, field], document.createNode(value));
  await save();
  return { path, isChanged: true };
}

/**
 * Adds one label to a declared cluster. Its other labels stay where they are, also those of `clusterDefaults`. Throws
 * `InputError` when the file cannot be written.
 */
export async function declareLabel(project: Project, name: string, key: string, value: string): Promise<void> {
  const { path, place, exists } = await placeOf(project, name);
  const { document, save } = await openProjectFile(path, exists);

  // Other clusters can share the node of this one, or that of its labels, by an alias. They must not get the label.
  const written = document.toJS();
  visit(document, {
    Alias: (_, alias) => {
      const target = alias.resolve(document);
      const isShared = [place, [...place, 'labels']].some((at) =>
        [alias, target].some((node) => node === document.getIn(at, true)),
      );
      return isShared ? document.createNode(target?.toJS(document)) : undefined;
    },
  });

  openMaps(document, place);
  const labels = { ...objectAt(written, ...place, 'labels'), [key]: value };
  document.setIn([...place, 'labels'], document.createNode(labels, { flow: true }));
  await save();
}

/** Makes each node on the way to `place` a map in block style. */
function openMaps(document: Document, place: readonly string[]): void {
  for (let depth = 0; depth <= place.length; depth++) {
    const [at, node] = [place.slice(0, depth), document.getIn(place.slice(0, depth))];
    if (isMap(node)) node.flow = false;
    else document.setIn(at, document.createNode({}));
  }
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
  const { document, save } = await openProjectFile(path);
  if (document.errors.length > 0 || !isMap(document.contents)) return undefined;
  if (document.has('timeoutSeconds')) return document.get('timeoutSeconds');
  const key = Object.assign(document.createNode('timeoutSeconds'), { spaceBefore: true, commentBefore: ` ${comment}` });
  document.add(document.createPair(key, seconds));
  await save();
  return seconds;
}

async function openProjectFile(
  path: string,
  exists = true,
): Promise<{ readonly document: Document; save(): Promise<void> }> {
  const before = exists ? decodeText(await readBytes(path), path) : '';
  const document = parseDocument(before, SAFE_STRINGS);
  const save = async (): Promise<void> => {
    const text = /\.json$/i.test(path)
      ? `${JSON.stringify(document, null, 2)}\n`
      : document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false });
    await writeWhole(path, withLineEndsOf(before, text));
  };
  return { document, save };
}
