/** The clusters of a project: those in `postern.yaml`, and one for each file of `clusterFolder`, which a program such as Terraform can write. */
import type { Dirent } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, parse } from 'node:path';
import { decodeText, readBytes, readSettingsDocument, reasonOf } from '#authoring/files';
import { InputError } from '#engine/diagnostics';
import { readBy } from '#engine/schema';
import { isObject } from '#engine/values';
import { isName } from '#runtime/bundle';
import { publicKeyOf } from './credentials.ts';
import { keepingSystemNamespaces } from './excluded-namespaces.ts';
import { DECLARED_CLUSTER, type DeclaredCluster } from './schema.ts';

type Clusters = Readonly<Record<string, DeclaredCluster>>;

/** Hears of a file that cannot be used. `name` is that of the file without its extension. */
type SkipFile = (name: string, message: string) => void;

const EXTENSIONS = ['.yaml', '.yml', '.json'];
/** Files that belong in any folder of a repository. */
const DOCUMENTATION = /^(?:README|OWNERS|CODEOWNERS|LICENSE)(?:\.txt)?$|\.md$/i;

/**
 * Adds the clusters of a folder to those that are `declared`. A cluster that is overlooked counts as removed, so anything in doubt is an
 * error: a missing folder, a subfolder, an empty file, an unknown extension. Hidden files, documentation and backups of a cluster's file
 * are skipped. `skip` gets the error of each file. Throws `InputError` for the folder.
 */
export async function withClusterFiles(declared: Clusters, folder: string, skip: SkipFile): Promise<Clusters> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
    throw new InputError(
      `cannot read \`${folder}\`, the \`clusterFolder\` of postern.yaml: ${reasonOf(error)}. Git keeps no empty folder, so give it a README`,
      { cause: error },
    );
  });
  const clusters = new Map(Object.entries(declared));
  for (const entry of entries.filter(({ name }) => !name.startsWith('.')).sort((a, b) => (a.name < b.name ? -1 : 1))) {
    if (!entry.isDirectory() && (DOCUMENTATION.test(entry.name) || isBackup(entry.name, entries))) continue;
    const path = join(folder, entry.name);
    const { name } = parse(entry.name);
    try {
      requireClusterFile(entry, path);
      if (clusters.has(name))
        throw new InputError(`\`${path}\`: the cluster \`${name}\` is declared twice: remove one of them`);
      clusters.set(name, await readClusterFile(path));
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      skip(name, error.message);
    }
  }
  return Object.fromEntries(clusters);
}

/** Throws `InputError`. */
function requireClusterFile(entry: Dirent, path: string): void {
  const { name, ext } = parse(entry.name);
  if (entry.isDirectory())
    throw new InputError(`\`${path}\` is a folder, and \`clusterFolder\` takes only files: move it`);
  if (!EXTENSIONS.includes(ext.toLowerCase()))
    throw new InputError(
      `\`${path}\`: the file of a cluster ends with ${EXTENSIONS.join(', ')}: rename it, or move it out of \`clusterFolder\``,
    );
  if (!isName(name))
    throw new InputError(
      `\`${path}\`: the file name is that of the cluster, so use lower-case letters, digits, dots and dashes`,
    );
}

/** As editors, sed and Git leave them beside the original: `prod.yaml~`, `prod.yaml.bak`, `prod.yaml.orig`. */
function isBackup(file: string, entries: readonly { readonly name: string }[]): boolean {
  const [, original] = /^(.+)(?:~|\.bak|\.orig)$/.exec(file) ?? [];
  return entries.some(({ name }) => name === original);
}

async function readClusterFile(path: string): Promise<DeclaredCluster> {
  const document = readSettingsDocument(path, decodeText(await readBytes(path), path));
  if (!isObject(document))
    throw new InputError(`\`${path}\` must hold the fields of a cluster; write \`{}\` for one with only the defaults`);
  // Terraform writes null for an optional variable that is not set.
  const read = readBy(
    DECLARED_CLUSTER,
    Object.fromEntries(Object.entries(document).filter(([, value]) => value !== null)),
  );
  if ('value' in read) return read.value;
  const faults = read.faults.map(({ message }) => message).join('; ');
  throw new InputError(`\`${path}\`: ${faults}. docs/reference/settings.md lists the fields`);
}

/** A cluster's own field wins over the default. Labels are merged one by one. */
export function withDefaultSettings(clusters: Clusters, defaults: DeclaredCluster = {}): Clusters {
  return Object.fromEntries(
    Object.entries(clusters).map(([name, own]) => [
      name,
      withCredentials({
        ...defaults,
        ...keepingSystemNamespaces(own, defaults.excludedNamespaces),
        ...(defaults.labels && { labels: { ...defaults.labels, ...own.labels } }),
      }),
    ]),
  );
}

/** A joined cluster has a sender, unless it says otherwise. Its keys get the form that the store has. */
function withCredentials(cluster: DeclaredCluster): DeclaredCluster {
  if (!cluster.credentials?.length) return cluster;
  const credentials = cluster.credentials.map((one) => ({ ...one, key: publicKeyOf(one.key) }));
  return { sender: true, ...cluster, credentials };
}
