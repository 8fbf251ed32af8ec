/** Decides which policies an import writes, and says what the folder will then have. It writes nothing. */

import { basename } from 'node:path';
import type { ManifestFile } from '#authoring/files';
import { someOf } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { type Group, groupsOf } from '#engine/values';
import { LATER_CLUSTER } from '../fleet/cluster-selectors.ts';
import { unique } from '../kinds.ts';
import { handOverFiles } from '../originals/hand-over.ts';
import type { ImportTranslation } from '../plan-import.ts';
import { type Digests, digestOfContent, withContentDigests } from './digests.ts';
import {
  describeChange,
  documentsInFiles,
  type FolderState,
  type FolderTexts,
  isChanged,
  readFolderState,
  topFolderOf,
} from './folder-state.ts';
import { earlierImport, type ImportFolder } from './import-folder.ts';
import { describeLeftOutRules, findLeftOutRules } from './left-out-rules.ts';
import { findMovedPolicies, type MovedPolicy } from './moved-policies.ts';
import { findPathChanges, isWithin, MUTATION_OF, type PathChange, type Placement } from './placements.ts';
import { type ImportSource, identityOf } from './source.ts';

/** The files of some policies. */
export interface PolicyFiles {
  readonly files: FolderTexts;
  readonly placements: readonly Placement[];
}

export interface FolderPlan extends PolicyFiles {
  /** Those of the record, in its newest format. */
  readonly digests: Digests;
  /** The policies that stay as they are, because a new path would lose an edit, or their rule is now left out. */
  readonly frozen: readonly Placement[];
  /** The policies whose files will differ from their translation: the frozen, edited, moved and removed ones. */
  readonly differing: readonly Placement[];
  /** Those of them that can differ in their exceptions. An edited binding has none. */
  readonly withOwnExceptions: readonly Placement[];
  /** Those of them that are elsewhere in the project. */
  readonly moved: readonly MovedPolicy[];
  /** The policies' files as they will be. */
  readonly result: FolderTexts;
  readonly warnings: readonly string[];
}

/** Translates sources, with or without `--warn`. */
type LayOut = (sources: readonly ImportSource[], warn: boolean) => PolicyFiles;

const isTest = (path: string): boolean => basename(path).startsWith('tests.');

/**
 * Plans to write the `wanted` layout of the `translations`. `layOutSaved` translates what the record has saved, and is
 * called only for a record without placements. Throws `InputError`.
 */
export async function planFolder(
  folder: ImportFolder | undefined,
  wanted: PolicyFiles,
  translations: readonly ImportTranslation[],
  projectFiles: readonly ManifestFile[],
  layOutSaved: LayOut,
): Promise<FolderPlan> {
  if (!folder?.isUpdate)
    return {
      ...wanted,
      digests: new Map(),
      frozen: [],
      differing: [],
      withOwnExceptions: [],
      moved: [],
      result: wanted.files,
      warnings: [],
    };

  const earlier = upgradeRecord(folder, layOutSaved);
  const state = await readFolderState(folder.path, earlier.digests, wanted.files.keys());
  const paths = unique([...state.digests.keys(), ...state.texts.keys()]);
  const changed = paths.filter((path) => isChanged(state, path));

  // The folder that a cluster would move to counts too: an edited binding there would not begin to select it.
  const edits = changed.filter((path) => !hasWantedContent(state, wanted.files, path));
  const sources = translations.map(({ source }) => source);
  const blocked = findPathChanges(earlier.placements, wanted.placements, sources).flatMap((change) => {
    // A killed run has made this change already, and its `.old` files are no removal by the user.
    if (change.to.every((name) => isWrittenAhead(state, wanted.files, `${name}/binding.yaml`))) return [];

    const edit = edits.find((path) => [...change.from, ...change.to].includes(topFolderOf(path)));
    return edit === undefined ? [] : { ...change, cause: describeChange(state, edit) };
  });

  const leftOut = findLeftOutRules(earlier.placements, translations, state);
  const isBlocked = ({ origin }: Placement): boolean => [...blocked, ...leftOut].some((rule) => rule.origin === origin);
  const frozen = earlier.placements.filter(isBlocked);
  const updated = wanted.placements.filter((placement) => !isBlocked(placement));

  // A new file for a policy that is gone, such as an Exception, would name an unknown policy.
  const gone = updated.filter(({ folder: name }) => isGone(state, `${name}/policy.yaml`));
  const skipped = wanted.placements.filter(isBlocked);
  const files = new Map(
    [...wanted.files].filter(([path]) => !isWithin(skipped, path) && (paths.includes(path) || !isWithin(gone, path))),
  );

  const staying = [
    ...paths.filter((path) => isWithin(frozen, path)),
    ...edits.filter((path) => files.has(path) || isWithin(updated, path)),
  ];
  const differingIn = (...names: readonly string[]): readonly Placement[] => [
    ...frozen,
    ...updated.filter((placement) => names.some((name) => edits.includes(`${placement.folder}/${name}.yaml`))),
  ];
  // A rule that gives no policy in this run keeps its files.
  const idle = earlier.placements.filter(({ origin }) => wanted.placements.every((other) => other.origin !== origin));
  const result = new Map([...files, ...staying.map((path) => [path, state.texts.get(path) ?? ''] as const)]);
  const lost = [...gone, ...frozen.filter(({ folder: name }) => isGone(state, `${name}/policy.yaml`))];
  return {
    files,
    placements: unique([...updated, ...frozen, ...idle]),
    digests: earlier.digests,
    frozen,
    differing: differingIn('policy', 'exceptions', 'binding', 'params', 'attestor'),
    withOwnExceptions: differingIn('policy', 'exceptions'),
    moved: findMovedPolicies(lost, { state, wanted: wanted.files, result }, projectFiles),
    result,
    warnings: [
      ...groupsOf(blocked, ({ origin, cause }) => origin + cause).map(describeBlocked),
      ...describeLeftOutRules(leftOut, folder.path),
    ],
  };
}

function isGone({ digests, texts }: FolderState, path: string): boolean {
  return digests.has(path) && !texts.has(path);
}

function isWrittenAhead(state: FolderState, files: FolderTexts, path: string): boolean {
  return isChanged(state, path) && hasWantedContent(state, files, path);
}

function hasWantedContent({ texts }: FolderState, files: FolderTexts, path: string): boolean {
  const [text, wanted] = [texts.get(path), files.get(path)];
  return text !== undefined && wanted !== undefined && digestOfContent(path, text) === digestOfContent(path, wanted);
}

/** Derives what a record of format 1 lacks. A file that the translation does not explain keeps the digest of its text. */
function upgradeRecord(folder: ImportFolder, layOutSaved: LayOut): Pick<FolderPlan, 'digests' | 'placements'> {
  const { record } = folder;
  if (record.placements) return { digests: record.digests, placements: record.placements };

  // A whole record knows which rules are past their trial, so `--warn` gives what its last run wrote.
  const { files, placements } = layOutSaved(earlierImport(folder).sources, record.isWhole);
  const originals = record.sources.flatMap((source) => [...handOverFiles({ source, steps: [] })]);
  return { digests: withContentDigests(record.digests, [...files, ...originals]), placements };
}

function describeBlocked(changes: Group<PathChange & { readonly cause: string }>): string {
  const [{ origin, cause }] = changes;
  const clusters = changes.map(({ cluster }) => cluster).filter((cluster) => cluster !== LATER_CLUSTER);
  const where = clusters.length === 0 ? '' : ` in ${someOf(clusters, 'clusters')}`;
  const folders = unique(changes.flatMap(({ to }) => to)).join(' and ');

  return [
    `${cause}, and the policy${where} would now be ${folders}. So ${origin} is not updated`,
    'To update it, undo your change, import again, and repeat the change',
    ...(origin.startsWith(MUTATION_OF) ? ['Until then, check the order: mutations run in that of their names'] : []),
  ].join('. ');
}

/** Returns the documents that the policies' files will have, with those that were moved, and the `params` that they lack. */
export function documentsAfter({ result, moved }: FolderPlan, params: readonly Manifest[]): readonly Manifest[] {
  const documents = documentsInFiles([...result].filter(([path]) => !isTest(path)));

  const own = new Set(documents.map(identityOf));
  const others = [...moved.flatMap((policy) => policy.documents), ...params].filter((one) => !own.has(identityOf(one)));
  return [...documents, ...new Map(others.map((one) => [identityOf(one), one])).values()];
}
