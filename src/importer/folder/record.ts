/**
 * Reads and writes the *record* of an import's folder, `originals/import.lock`, from which `import --update` goes on.
 *
 * Each line is JSON. The first has the `Header`. Each further one has an object that was read, under a digest by which
 * the sources name it, so that what many clusters share is stored once. kubectl ignores a file with this extension.
 */

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { decodeText, readBytes } from '#authoring/files';
import { loadManifests, type Manifest, manifestOf } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import {
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
  parseJson,
  stringAt,
  stringifyJson,
  stringsAt,
  valueAt,
} from '#engine/values';
import { unique } from '../kinds.ts';
import { ORIGINALS_FOLDER } from '../originals/saved.ts';
import { entriesPastTrial, entryKey, type ImportTranslation } from '../plan-import.ts';
import { type Digests, digestOfText } from './digests.ts';
import type { Placement } from './placements.ts';
import { firstImportSource, type ImportSource, mergeSources } from './source.ts';
import { objectsToSave } from './worth-saving.ts';

export const RECORD_FILE = `${ORIGINALS_FOLDER}/import.lock`;
/** Format 1 has no placements, and only digests of texts. */
const FORMAT = 2;

interface Header {
  readonly digests: Digests;
  /** Absent until an update has derived them, if a part of the folder is from before format 2. */
  readonly placements: readonly Placement[] | undefined;
  /** The `--selector` within which the policies are bound. Empty for all clusters. */
  readonly selector: string;
  /** The names that the versions of documents have got (../fleet/version-names.ts). */
  readonly names: ReadonlyMap<string, readonly string[]>;
}

export interface ImportRecord extends Header {
  readonly sources: readonly ImportSource[];
  /** Whether the folder has the file. Without it, its sources have the saved originals, and no settings. */
  readonly isWhole: boolean;
}

export const NO_RECORD: ImportRecord = {
  digests: new Map(),
  placements: [],
  selector: '',
  names: new Map(),
  sources: [],
  isWhole: true,
};

export function formatRecord(
  { digests, placements, selector, names }: Header,
  translations: readonly ImportTranslation[],
  now: number,
): string {
  const lines = new Map<string, string>();
  const store = (object: JsonObject): string => {
    const digest = digestOfText(stringifyJson(object));
    lines.set(digest, stringifyJson({ digest, object }));
    return digest;
  };

  const sources = translations.map((translation) => {
    const { cluster, context = '', isCluster, joinedLater, isFounder } = translation.source;
    // A rule that is left out in this run has kept its files, so its trial stays over.
    const enforced = unique([...entriesPastTrial(translation).map(entryKey), ...translation.source.enforced]);
    const { saved, present } = objectsToSave(translation, now);
    return {
      cluster,
      context,
      isCluster,
      joinedLater,
      isFounder,
      enforced,
      saved: saved.map(store),
      present: present.map(store),
    };
  });
  const files = Object.fromEntries([...digests].sort());
  const header = { format: FORMAT, selector, names: Object.fromEntries(names), files, placements, sources };
  return `${[JSON.stringify(header), ...lines.values()].join('\n')}\n`;
}

/** Reads what earlier imports have left in a folder, which may be nothing. Throws `InputError`. */
export async function readImportRecord(folder: string): Promise<ImportRecord> {
  const path = join(folder, RECORD_FILE);
  if (!existsSync(path)) return recordOfOriginals(folder);

  const text = decodeText(await readBytes(path), path);
  try {
    return parseRecord(text, path);
  } catch (error) {
    const advice = 'Restore it from Git, or remove it and import the clusters with --update';
    throw new InputError(`\`${path}\` cannot be read: ${(error as Error).message}. ${advice}`, { cause: error });
  }
}

function parseRecord(text: string, path: string): ImportRecord {
  const [header, ...rest] = text
    .trim()
    .split('\n')
    .map((line): Json => parseJson(line));
  const format = valueAt(header, 'format');
  if (format !== 1 && format !== FORMAT) throw new Error('this release does not know its format');

  const objects = new Map(rest.map((line) => [stringAt(line, 'digest'), objectAt(line, 'object')]));
  const load = (digest: string): Manifest => {
    const [manifest] = manifestOf(objects.get(digest) ?? {}, path).documents;
    if (!manifest) throw new Error(`it lacks the object ${digest}`);
    return manifest;
  };
  const sources = objectsAt(header, 'sources').map((source) => ({
    cluster: stringAt(source, 'cluster'),
    context: stringAt(source, 'context') || undefined,
    isCluster: source['isCluster'] === true,
    joinedLater: source['joinedLater'] === true,
    isFounder: source['isFounder'] === true,
    enforced: stringsAt(source, 'enforced'),
    saved: stringsAt(source, 'saved').map(load),
    present: stringsAt(source, 'present').map(load),
  }));

  const listsAt = (field: string): ReadonlyMap<string, readonly string[]> =>
    new Map(Object.keys(objectAt(header, field) ?? {}).map((key) => [key, stringsAt(header, field, key)]));
  const digests = listsAt('files');
  const paths = [...digests.keys(), ...sources.map(({ cluster }) => cluster)];
  if (paths.some((file) => isAbsolute(file) || file.split(/[\\/]/).includes('..')))
    throw new Error('it names a file outside of its folder');

  const selector = stringAt(header, 'selector');
  return { digests, placements: parsePlacements(header), selector, names: listsAt('names'), sources, isWhole: true };
}

function parsePlacements(header: Json | undefined): Header['placements'] {
  if (!valueAt(header, 'placements')) return undefined;
  return objectsAt(header, 'placements').map((placement) => ({
    folder: stringAt(placement, 'folder'),
    origin: stringAt(placement, 'origin'),
    clusters: stringsAt(placement, 'clusters'),
  }));
}

/** Makes a record of the saved originals alone. All that their files have is read, so those may be written anew. */
async function recordOfOriginals(folder: string): Promise<ImportRecord> {
  const root = join(folder, ORIGINALS_FOLDER);
  if (!existsSync(root)) return NO_RECORD;

  const folders = (await readdir(root, { withFileTypes: true })).filter((entry) => entry.isDirectory());
  const digests = new Map<string, readonly string[]>();
  const sources: ImportSource[] = [];
  for (const cluster of ['', ...folders.map(({ name }) => name)]) {
    const { texts, manifests } = await readOriginals(join(root, cluster));
    for (const [name, text] of texts)
      digests.set([ORIGINALS_FOLDER, cluster, name].filter(Boolean).join('/'), [digestOfText(text)]);
    if (manifests.length > 0)
      sources.push(firstImportSource({ cluster, context: undefined, isCluster: cluster !== '' }, manifests));
  }
  return { ...NO_RECORD, digests, placements: undefined, sources, isWhole: false };
}

interface OriginalFiles {
  /** By the name of the file. */
  readonly texts: ReadonlyMap<string, string>;
  readonly manifests: readonly Manifest[];
}

/** Reads the saved originals of one cluster. Of two versions, that in the later file counts. Throws `InputError`. */
export async function readOriginals(folder: string): Promise<OriginalFiles> {
  const names = existsSync(folder) ? await readdir(folder) : [];
  const texts = new Map<string, string>();
  let all: ImportSource | undefined;

  for (const name of names.filter((file) => /^policies(?:_\d+)?\.yaml$/.test(file)).sort()) {
    const path = join(folder, name);
    const text = decodeText(await readBytes(path), path);
    const { documents, diagnostics } = loadManifests([{ name: path, text }]);
    const fault = diagnostics.find(({ severity }) => severity === 'error');
    if (fault) throw new InputError(`\`${path}\` cannot be read: ${fault.message}`, { cause: fault });

    texts.set(name, text);
    all = mergeSources(all, firstImportSource({ cluster: '', context: undefined, isCluster: false }, documents));
  }
  return { texts, manifests: all?.saved ?? [] };
}
