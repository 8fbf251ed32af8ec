/** The shipped files that a copy came from. An update needs them to tell the team's edits from changes of a release. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as v from 'valibot';
import { filesAt, readOptionalText, writeWhole } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { listPolicyChanges } from './changes.ts';
import { type CopyFiles, normalized, POLICY, readCopyFiles } from './copy-files.ts';
import { shippedFolder } from './shipped.ts';

/** It is JSON. With that extension, `kubectl apply -f` would read it. */
const RECORD_FILE = '.origin';

/** A file that could not be merged: the shipped file that it follows, that one's earlier text, and its own text then. */
const CONFLICT = v.object({ name: v.string(), source: v.string(), base: v.string(), yours: v.string() });

const RECORD = v.object({
  format: v.literal(1),
  changes: v.pipe(v.number(), v.integer(), v.minValue(0)),
  files: v.record(v.string(), v.string()),
  conflicts: v.optional(v.array(CONFLICT)),
});

/** These releases kept no record, so the package has their policies: `deploy/upgrade-from/`. */
const UNRECORDED = ['0.5.0', '0.6.0'];

export interface CopyOrigin {
  readonly files: CopyFiles;
  /** How many of the policy's `listPolicyChanges` these files have. */
  readonly changes: number;
  /** Those of an update that is not finished. */
  readonly conflicts?: readonly v.InferOutput<typeof CONFLICT>[] | undefined;
}

export async function shippedOrigin(name: string, io: Io): Promise<CopyOrigin> {
  return {
    files: normalized(await readCopyFiles(join(shippedFolder(io), name))),
    changes: listPolicyChanges(name).length,
  };
}

/** Writes the record of what a copy was made from. Rejects with `InputError`. */
export function writeOrigin(folder: string, { files, changes, conflicts }: CopyOrigin): Promise<void> {
  const record = { format: 1, changes, files: Object.fromEntries(files), conflicts };
  return writeWhole(join(folder, RECORD_FILE), `${JSON.stringify(record, null, 2)}\n`);
}

/** The folders below `to` that have a record. Rejects with `InputError`. */
export async function recordedFolders(to: string): Promise<readonly string[]> {
  const ignores = (path: string): boolean => ['.git', 'node_modules'].includes(basename(path));
  return (await filesAt(to, { names: /^\.origin$/, ignores })).map(dirname);
}

/** Records the origin of a new copy. `folder` has the shipped policy's name. Rejects with `InputError`. */
export async function recordCopy(folder: string, source: string): Promise<void> {
  const changes = listPolicyChanges(basename(folder)).length;
  await writeOrigin(folder, { files: normalized(await readCopyFiles(source)), changes });
}

/**
 * Gives a function that finds the origin of a copy: its record, or else the release that it differs least from. That
 * resolves to `undefined` for a team's own policy that only has the name of a shipped one, and rejects with `InputError`.
 */
export function originFinder(io: Io): (folder: string, copy: CopyFiles) => Promise<CopyOrigin | undefined> {
  let archives: Promise<readonly Archive[]> | undefined;

  return async (folder, copy) => {
    const path = join(folder, RECORD_FILE);
    if (existsSync(path)) return readRecord(path);

    const name = basename(folder);
    archives ??= Promise.all(UNRECORDED.map((release) => readArchive(release, io)));
    const older = (await archives).map(({ release, policies }) => ({
      files: new Map(Object.entries(policies[name] ?? {})),
      changes: listPolicyChanges(name, release).length,
    }));

    const candidates = [...older, await shippedOrigin(name, io)].filter(({ files }) => isCopyOf(files, copy));
    return candidates.sort((a, b) => distance(a.files, copy) - distance(b.files, copy))[0];
  };
}

async function readRecord(path: string): Promise<CopyOrigin> {
  const text = readOptionalText(path) ?? '';
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), RECORD), text);
  if (result.success) return { ...result.output, files: new Map(Object.entries(result.output.files)) };
  throw new InputError(`\`${path}\` is damaged, or from a newer postern: restore it from Git, or delete it`);
}

interface Archive {
  readonly release: string;
  /** By the name of the policy, and the path of the file. */
  readonly policies: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

async function readArchive(release: string, io: Io): Promise<Archive> {
  const bytes = await readFile(join(shippedFolder(io), `../deploy/upgrade-from/policies-${release}.json.gz`));
  return { release, policies: JSON.parse(gunzipSync(bytes).toString()) };
}

/** In characters. Any two policies share shorter lines, such as their kind and their rules. */
const DISTINCTIVE_LENGTH = 60;

function isCopyOf(shipped: CopyFiles, copy: CopyFiles): boolean {
  const own = linesOf(copy, POLICY);
  return [...linesOf(shipped, POLICY)].some((line) => line.length > DISTINCTIVE_LENGTH && own.has(line));
}

/** The number of lines that only one of the two has, in the files of the copy. */
function distance(shipped: CopyFiles, copy: CopyFiles): number {
  let lines = 0;
  for (const name of copy.keys()) {
    const [original, own] = [linesOf(shipped, name), linesOf(copy, name)];
    lines += countMissing(original, own) + countMissing(own, original);
  }
  return lines;
}

/** Without indentation, which a formatter may have changed. */
function linesOf(files: CopyFiles, name: string): ReadonlySet<string> {
  return new Set(
    files
      .get(name)
      ?.split('\n')
      .map((line) => line.trim()),
  );
}

function countMissing(lines: ReadonlySet<string>, from: ReadonlySet<string>): number {
  return [...lines].filter((line) => !from.has(line)).length;
}
