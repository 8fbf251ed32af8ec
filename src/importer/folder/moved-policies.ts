/** Finds the imported policies that were moved within the project. An update leaves them alone, but they still count. */

import { join } from 'node:path';
import type { ManifestFile } from '#authoring/files';
import { spanToFilePosition } from '#authoring/output';
import { exceptionOfCondition, isPolicyDocument } from '#compiler/compile';
import type { Manifest } from '#compiler/manifest';
import { objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { unique } from '../kinds.ts';
import { IMPORTED_REASON } from '../timed-exceptions.ts';
import { documentsInFiles, type FolderState, type FolderTexts, topFolderOf } from './folder-state.ts';
import { originKeyOf, type Placement } from './placements.ts';
import { identityOf } from './source.ts';

export interface MovedPolicy {
  /** The folder that the import has written it into. */
  readonly folder: string;
  /** The file that has the policy now. */
  readonly file: string;
  /** The policy, with its bindings, imported exceptions, params and attestors. */
  readonly documents: readonly Manifest[];
  /** The changes of its original that it lacks, in words for the user. */
  readonly missed: readonly string[];
}

/** What the import's folder has and is to have. */
interface Layouts {
  readonly state: FolderState;
  readonly wanted: FolderTexts;
  /** The files as they will be. A policy that is among them was not moved. */
  readonly result: FolderTexts;
}

/** Searches the project's files and the import's own folder for the policies of the placements that are `gone`. */
export function findMovedPolicies(
  gone: readonly Placement[],
  { state, wanted, result }: Layouts,
  projectFiles: readonly ManifestFile[],
): readonly MovedPolicy[] {
  if (gone.length === 0) return [];

  const inPlace = new Set(
    documentsInFiles([...result].filter(([path]) => path.endsWith('/policy.yaml'))).map(identityOf),
  );
  const all = documentsInFiles([
    ...projectFiles.map(({ name, text }) => [name, text] as const),
    ...[...state.texts].map(([path, text]) => [join(state.path, path), text] as const),
  ]);
  const strays = all.filter((document) => isPolicyDocument(document) && !inPlace.has(identityOf(document)));

  return gone.flatMap(({ folder, origin }) => {
    const expected = documentsInFiles([...wanted].filter(([path]) => topFolderOf(path) === folder));
    const identities = expected.map(identityOf);
    // The versions of a fleet share their origin, and a renumbered mutation has another name by now.
    const candidates = strays.filter(({ object }) => originKeyOf(object) === origin);
    const policy = candidates.find((one) => identities.includes(identityOf(one))) ?? candidates[0];
    if (!policy) return [];

    const related = all.filter(
      (one) => belongsTo(one, policy) || (!isPolicyDocument(one) && identities.includes(identityOf(one))),
    );
    const documents = [...new Map([policy, ...related].map((one) => [identityOf(one), one])).values()];
    return {
      folder,
      file: spanToFilePosition(policy.span([])).file,
      documents,
      missed: expected.length > 0 ? listMissedChanges(documents, expected) : [],
    };
  });
}

function belongsTo({ kind, object }: Manifest, policy: Manifest): boolean {
  if (kind === `${policy.kind}Binding`) return stringAt(object, 'spec', 'policyName') === policy.name;

  const excepted = ['policies', 'mutations'].flatMap((field) => stringsAt(object, 'spec', field));
  return stringAt(object, 'spec', 'reason').startsWith(IMPORTED_REASON) && excepted.includes(policy.name);
}

/** Lists the PolicyExceptions that some documents stand for: as match conditions, or as Exceptions that end. */
function listExceptions(documents: readonly Manifest[]): readonly string[] {
  return documents.flatMap(({ object }) => {
    const reason = stringAt(object, 'spec', 'reason');
    if (reason.startsWith(IMPORTED_REASON)) return reason.slice(IMPORTED_REASON.length + 1, -1);
    return objectsAt(object, 'spec', 'matchConditions').flatMap(
      (one) => exceptionOfCondition(stringAt(one, 'name')) ?? [],
    );
  });
}

function listMissedChanges(present: readonly Manifest[], expected: readonly Manifest[]): readonly string[] {
  const [had, has] = [unique(listExceptions(present)), unique(listExceptions(expected))];
  const ofExceptions = [
    ...had.filter((name) => !has.includes(name)).map((name) => `the end of the PolicyException ${name}`),
    ...has.filter((name) => !had.includes(name)).map((name) => `the new PolicyException ${name}`),
  ];

  const ofFields = expected.flatMap((document) => {
    const own = present.find((one) => identityOf(one) === identityOf(document));
    if (!own) return document.kind === 'Exception' ? [] : `the ${document.kind} ${document.name}`;

    const [before, after] = [own, document].map(
      ({ object }) => objectAt(object, 'spec') ?? { data: object['data'] ?? null },
    );
    return Object.keys({ ...before, ...after })
      .filter((field) => canonicalJson(before?.[field] ?? null) !== canonicalJson(after?.[field] ?? null))
      .map((field) => `\`${field}\` of the ${document.kind}`);
  });
  return [...ofExceptions, ...ofFields];
}

/** Returns the line for a moved policy. `root` is the folder of the import. */
export function describeMove({ folder, file, missed }: MovedPolicy, root: string): string {
  const moved = `${join(root, folder)} was moved to ${file}, which no import updates`;
  if (missed.length === 0) return moved;
  return `${moved}. It differs from a new import in ${missed.join(', ')}. To update it, move its files back, and import again`;
}
