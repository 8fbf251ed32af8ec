/** Changes `postern.yaml`, and keeps its comments. */
import { dirname, join, resolve, sep } from 'node:path';
import { type Document, isMap, parseDocument } from 'yaml';
import { decodeText, readBytes, writeWhole } from '#authoring/files';
import { findProject, PROJECT_FILE, type Project } from './project.ts';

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

async function openProjectFile(path: string): Promise<{ readonly document: Document; save(): Promise<void> }> {
  const before = decodeText(await readBytes(path), path);
  const document = parseDocument(before, { compat: 'yaml-1.1' });
  const save = async (): Promise<void> => {
    const text = document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false });
    await writeWhole(path, before.includes('\r\n') ? text.replace(/\r?\n/g, '\r\n') : text);
  };
  return { document, save };
}
