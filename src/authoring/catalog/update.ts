/**
 * Brings the changes of a release into a team's copies. A copy gets all of them or none, since its tests and bindings
 * must fit its policy. A run that was killed can be repeated.
 */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type MergedText, withLineEndsOf, writeWhole } from '#authoring/files';
import { type Io, oneLine, shellCommand } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { requireShipped } from './add.ts';
import { formatPolicyChanges, listPolicyChanges } from './changes.ts';
import { declinedFiles, withoutOutdatedConflicts } from './conflicts.ts';
import {
  BINDING,
  type CopyFiles,
  copyManifests,
  DENY_OFF,
  FILES,
  normalized,
  OLD_DENY,
  POLICY,
  readCopyFiles,
} from './copy-files.ts';
import { mergeFile, type OutdatedFile, outdatedFiles, type Versions } from './merge-copy.ts';
import { type CopyOrigin, originFinder, recordedFolders, shippedOrigin, writeOrigin } from './origin.ts';
import { copyError, type ProjectEffects, projectEffects } from './project-effects.ts';
import { errorsOf, errorText, newError, type ProjectFiles, readPolicyFolders, withEdits } from './project-files.ts';
import { readShippedPolicies } from './shipped.ts';

export interface Updated {
  readonly folder: string;
  /** Somebody must act after `stopped`, where the copy is unchanged, and after `unfinished`, where the project does not compile with it. */
  readonly state: 'updated' | 'current' | 'foreign' | 'declined' | 'stopped' | 'unfinished';
  /** What happened, for the user. It completes a sentence that begins with the folder. */
  readonly outcome: string;
  /** A line for each thing that the update has changed in this project. */
  readonly effects?: readonly string[];
}

interface Copy {
  readonly name: string;
  readonly folder: string;
  /** As they are on the disk. */
  readonly files: CopyFiles;
  /** `undefined` for a team's own policy. */
  readonly origin: CopyOrigin | undefined;
  readonly shipped: CopyOrigin;
}

/** The names of the shipped policies that have a folder in `to`. Rejects with `InputError`. */
export async function copiedPolicies(to: string, io: Io): Promise<readonly string[]> {
  return (await readShippedPolicies(io)).map(({ name }) => name).filter((name) => existsSync(join(to, name, POLICY)));
}

/** A line for each copy below `to` that `copiedPolicies` lacks, because it was moved or renamed. Rejects with `InputError`. */
export async function misplacedCopies(to: string, io: Io): Promise<readonly string[]> {
  const names = (await readShippedPolicies(io)).map(({ name }) => name);
  // A folder that cannot be read must not stop the update of the others.
  const folders = await recordedFolders(to).catch((error: unknown) => {
    if (error instanceof InputError) return [];
    throw error;
  });

  return folders.flatMap((folder) => {
    if (!names.includes(basename(folder)) || !existsSync(join(folder, POLICY)))
      return `${folder} is skipped: an update needs the shipped names of the folder and of its ${POLICY}`;
    if (folder === join(to, basename(folder))) return [];

    const command = shellCommand(['postern', 'add', '--update', '--to', dirname(folder)]);
    return `${folder} is skipped: \`${command}\` updates it`;
  });
}

/** Those of `copiedPolicies` that `updatePolicies` would change. Rejects with `InputError`. */
export async function outdatedPolicies(to: string, io: Io): Promise<readonly string[]> {
  const copies = await readCopies(await copiedPolicies(to, io), to, io);
  const isOutdated = (copy: Copy): boolean =>
    copy.origin !== undefined &&
    !isNewer(copy) &&
    (conflictsIn(copy.folder).length > 0 || hasUpdate(copy, copy.origin));
  return copies.filter(isOutdated).map(({ name }) => name);
}

function hasUpdate(copy: Copy, origin: CopyOrigin): boolean {
  const versions = versionsOf(copy, origin);
  return declinedFiles(origin, versions.copy).length === 0 && outdatedFiles(copy.name, versions).length > 0;
}

/**
 * Gives the outcome of each policy as soon as it has one, and a second for one that does not compile in the end.
 * `projectPaths` have the team's own bindings and exceptions.
 * Throws `InputError`; for a wrong name, before it changes a file.
 */
export async function* updatePolicies(
  names: readonly string[],
  to: string,
  projectPaths: readonly string[],
  io: Io,
): AsyncGenerator<Updated> {
  await requireShipped(names, io);
  const missing = names.find((name) => !existsSync(join(to, name, POLICY)));
  if (missing !== undefined)
    throw new InputError(`${join(to, missing, POLICY)} does not exist; \`postern add ${missing}\` copies the policy`);

  const project = await readPolicyFolders(projectPaths, io);
  const outcomes: Updated[] = [];
  for (const copy of await readCopies([...new Set(names)], to, io)) {
    const outcome = { folder: copy.folder, ...(await update(copy, project, io)) };
    outcomes.push(outcome);
    yield outcome;
  }

  if (!outcomes.some(({ state }) => state === 'stopped' || state === 'unfinished'))
    yield* remainingErrors(outcomes, project, await readPolicyFolders(projectPaths, io));
}

/**
 * Names each copy with which the project does not compile. That can be left from an earlier run, or from a conflict
 * that was resolved wrongly. An older error in another part of the project is not the update's.
 */
async function* remainingErrors(
  outcomes: readonly Updated[],
  before: ProjectFiles,
  after: ProjectFiles,
): AsyncGenerator<Updated> {
  if (errorsOf(after).length === 0) return;

  for (const { folder, state } of outcomes.filter((outcome) => outcome.state !== 'foreign')) {
    const files = await readCopyFiles(folder);
    const added = state === 'updated' && newError(before, withEdits(before, copyManifests(folder, files)));
    const error = added ? errorText(added) : copyError(after, folder, files);
    if (error !== undefined)
      yield { folder, state: 'unfinished', outcome: `does not compile in your project: ${oneLine(error)}` };
  }
}

async function readCopies(names: readonly string[], to: string, io: Io): Promise<readonly Copy[]> {
  const originOf = originFinder(io);
  const copies: Copy[] = [];
  for (const name of names) {
    const folder = join(to, name);
    const files = await readCopyFiles(folder);
    const [recorded, shipped] = [await originOf(folder, normalized(files)), await shippedOrigin(name, io)];
    const origin = recorded && withoutOutdatedConflicts(recorded, normalized(files), shipped.files);
    copies.push({ name, folder, files, origin, shipped });
  }
  return copies;
}

async function update(copy: Copy, project: ProjectFiles, io: Io): Promise<Omit<Updated, 'folder'>> {
  const { name, folder, files, origin, shipped } = copy;
  if (origin === undefined) return { state: 'foreign', outcome: 'is skipped: it is not a copy of the shipped policy' };
  const obstacle = obstacleOf(copy);
  if (obstacle !== undefined) return { state: 'stopped', outcome: `is unchanged: ${obstacle}` };

  const versions = versionsOf(copy, origin);
  const declined = declinedFiles(origin, versions.copy);
  if (declined.length > 0) {
    const outcome = `is unchanged: you have kept your ${declined.join(' and ')}, so it gets none of this release. \`postern add ${name}\` prints what it lacks`;
    return { state: 'declined', outcome };
  }

  // Merge in memory.
  const merges: Merge[] = [];
  for (const file of outdatedFiles(name, versions))
    merges.push({ ...file, ...(await mergeFile(name, file, versions, io)) });

  const conflicts = merges.filter(({ hasConflict }) => hasConflict);
  if (conflicts.length > 0) {
    await writeConflicts(copy, origin, conflicts);
    return { state: 'stopped', outcome: `is unchanged: ${obstacleOf(copy)}` };
  }

  const { lines, error, breaksException } = effectsOf(copy, origin, merges, project);
  if (error !== undefined)
    return { state: 'stopped', outcome: `is unchanged: with the update, your project would not compile: ${error}` };

  // Once a file is replaced, only the record tells a repeated run where the copy came from.
  if (merges.length > 0) await writeOrigin(folder, origin);
  for (const { name: file, text } of merges) await write(folder, file, text, files.get(file));
  await writeOrigin(folder, shipped);

  const changes = listPolicyChanges(name).slice(origin.changes);
  if (merges.length + changes.length === 0) return { state: 'current', outcome: 'is up to date' };
  return {
    state: breaksException ? 'unfinished' : 'updated',
    outcome: `is updated, ${formatPolicyChanges(changes)}`,
    effects: lines,
  };
}

type Merge = OutdatedFile & MergedText;

/** The markers go into a file of their own, so that the project works until somebody has time for them. */
async function writeConflicts(
  { folder, files, shipped }: Copy,
  origin: CopyOrigin,
  merges: readonly Merge[],
): Promise<void> {
  for (const { name, text } of merges) await write(folder, `${name}.conflict`, text, files.get(name));

  const conflicts = merges.map(({ name, source }) => ({
    name,
    source,
    base: origin.files.get(source) ?? '',
    yours: normalized(files).get(name) ?? '',
  }));
  // Whoever resolves a conflict has seen the new file, so the next merge starts from that.
  const seen = merges.map(({ source }) => [source, shipped.files.get(source) ?? ''] as const);
  await writeOrigin(folder, { ...origin, files: new Map([...origin.files, ...seen]), conflicts });
}

/** What the team has resolved by hand is a part of the update, so the comparison begins before that. */
function effectsOf(
  { folder, files, shipped }: Copy,
  origin: CopyOrigin,
  merges: readonly Merge[],
  project: ProjectFiles,
): ProjectEffects {
  const resolved = (origin.conflicts ?? []).filter(({ name }) => DECIDING.includes(name));
  const changesDenial = withoutComments(origin.files.get(DENY_OFF)) !== withoutComments(shipped.files.get(DENY_OFF));
  if (resolved.length === 0 && !changesDenial && !merges.some(({ name }) => DECIDING.includes(name)))
    return { lines: [] };

  const before = new Map([...files, ...resolved.map(({ name, yours }) => [name, yours] as const)]);
  const after = new Map([...files, ...merges.map(({ name, text }) => [name, text] as const)]);
  const { lines, keptDenials = [], ...rest } = projectEffects(project, folder, before, after);

  const caveats = [
    ...resolved.map(({ name }) => `you have resolved ${name} by hand, so it has only those changes that you took`),
    ...(changesDenial ? keptDenials : []).map(
      (binding) => `the binding ${binding} is unchanged, so it may deny what the shipped bindings now only warn about`,
    ),
  ];
  return { ...rest, lines: [...lines, ...caveats] };
}

function withoutComments(yaml = ''): string {
  return yaml.replace(/^\s*#.*\n/gm, '');
}

/** The files that decide verdicts, and that an update can change. */
const DECIDING: readonly string[] = [POLICY, BINDING];

function obstacleOf(copy: Copy): string | undefined {
  const { name, folder, files } = copy;
  if (isNewer(copy)) return 'it is from a newer postern, so upgrade this command';
  if (files.has(OLD_DENY))
    return `it is older than 0.5.0. \`postern add ${name}\` prints a diff for \`git apply -p0\`; then delete the binding \`${name}-deny\` from your clusters`;

  const conflicts = conflictsIn(folder);
  if (conflicts.length === 0) return undefined;
  return `your edits conflict with this release. Resolve ${conflicts.join(' and ')}, move that over its file, and run this again`;
}

function isNewer({ origin, shipped }: Copy): boolean {
  return origin !== undefined && origin.changes > shipped.changes;
}

function versionsOf({ files, shipped }: Copy, origin: CopyOrigin): Versions {
  return { copy: normalized(files), origin: origin.files, shipped: shipped.files };
}

function conflictsIn(folder: string): readonly string[] {
  return FILES.map((name) => join(folder, `${name}.conflict`)).filter(existsSync);
}

/** With the line ends of `before`. */
async function write(folder: string, name: string, text: string, before = ''): Promise<void> {
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await writeWhole(path, withLineEndsOf(before, text));
}
