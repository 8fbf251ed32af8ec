/** Says where the folder differs from the old engine after an import, so that the report is true of the files. */

import { join } from 'node:path';
import { type Io, oneLine, someOf } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { groupBy } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { LATER_CLUSTER } from '../fleet/cluster-selectors.ts';
import { Input } from '../input.ts';
import { exceptedPolicies } from '../kyverno/exceptions/exceptions.ts';
import { originalOf } from '../originals/original.ts';
import { ORIGINALS_FOLDER } from '../originals/saved.ts';
import type { ImportTranslation } from '../plan-import.ts';
import { findTurnDowns, wholeBaseline } from '../turn-down/undo-turn-down.ts';
import type { ImportFolder } from './import-folder.ts';
import { isMadeOf, originKeyOf, type Placement } from './placements.ts';
import type { FolderPlan } from './plan-folder.ts';
import { readOriginals } from './record.ts';
import { identityOf, isExemption } from './source.ts';

function titleOf({ kind, namespace, name }: Manifest): string {
  return oneLine(`${kind} ${namespace ? `${namespace}/` : ''}${name}`);
}

const ALSO_STRICTER = ', also where that change is stricter. Add that part by hand';

/** Names each lower action and new exclusion that the old engine has, and the folder has not. */
export function printTurnDowns(translations: readonly ImportTranslation[], io: Io): void {
  const rows = translations.flatMap(({ source: { cluster, saved, present } }) =>
    findTurnDowns(wholeBaseline(saved), present).map(({ found, undone, losesDenials }) => ({
      cluster,
      text: oneLine(`${titleOf(found)}: ${undone.join('; ')}${losesDenials ? ALSO_STRICTER : ''}`),
    })),
  );
  if (rows.length === 0) return;

  io.err('Not taken, because postern would enforce less. If you want that, edit the imported files\n');
  for (const [text, group] of groupBy(rows, (row) => row.text)) {
    const clusters = group.map(({ cluster }) => cluster).filter(Boolean);
    io.err(`  ${text}${clusters.length > 0 ? ` (in ${someOf(clusters, 'clusters')})` : ''}\n`);
  }
}

/** Picks the placements that give a cluster the policies of these entries. */
function placementsFor(
  entries: readonly ImportEntry[],
  cluster: string,
  all: readonly Placement[],
): readonly Placement[] {
  return all
    .filter(({ clusters }) => clusters.includes(cluster || LATER_CLUSTER))
    .filter((placement) => entries.some((entry) => isMadeOf(placement, entry)));
}

/** Names the folders of the policies that an exemption is for, and that differ from their translation. */
function differingFolders(exemption: Manifest, { whole, source }: ImportTranslation, plan: FolderPlan): string {
  const names = exceptedPolicies(new Input(exemption));
  const exempted = whole.filter(({ source: { manifest } }) => {
    const original = originalOf(manifest);
    if (exemption.kind === 'Namespace') return original?.engine === 'Gatekeeper';
    return names.some((name) => name === manifest.name || name === original?.name);
  });

  const folders = placementsFor(exempted, source.cluster, plan.withOwnExceptions).map(
    ({ folder }) => plan.moved.find((moved) => moved.folder === folder)?.file ?? folder,
  );
  return someOf(folders, 'policies');
}

/** Returns each saved exemption that the source has lost. The user may just have left its file out. */
function endedExemptions({ record }: ImportFolder, { source }: ImportTranslation): readonly Manifest[] {
  const remaining = new Set(source.saved.map(identityOf));
  const earlier = record.sources.filter(({ cluster }) => cluster === source.cluster).flatMap(({ saved }) => saved);
  return earlier.filter((manifest) => isExemption(manifest) && !remaining.has(identityOf(manifest)));
}

export function printEndedExemptions(
  folder: ImportFolder,
  translation: ImportTranslation,
  plan: FolderPlan,
  io: Io,
): void {
  const cause = `${translation.source.cluster || 'the source'} has its policy without it`;
  for (const exemption of endedExemptions(folder, translation)) {
    const folders = differingFolders(exemption, translation, plan);
    io.err(
      folders === ''
        ? `warning: ${titleOf(exemption)} no longer exempts anything: ${cause}\n`
        : `warning: ${titleOf(exemption)} may still exempt requests, although ${cause}: look for it in ${folders}, whose files are not updated\n`,
    );
  }
}

/** Names each ended exemption that an edited file of originals still has. Call it after the files are written. */
export async function printRestorableExemptions(
  folder: ImportFolder,
  translation: ImportTranslation,
  io: Io,
): Promise<void> {
  const ended = endedExemptions(folder, translation).map(identityOf);
  if (ended.length === 0) return;

  const path = join(folder.path, ORIGINALS_FOLDER, translation.source.cluster);
  const { manifests } = await readOriginals(path);
  for (const exemption of manifests.filter((manifest) => ended.includes(identityOf(manifest))))
    io.err(`warning: the way back would restore ${titleOf(exemption)}: take it out of your edited file in ${path}\n`);
}

/** Returns a translation for the report. It has no policy that is not written, and no note on one. */
export function asWritten(translation: ImportTranslation, plan: FolderPlan): ImportTranslation {
  if (plan.differing.length === 0) return translation;

  const gone = plan.differing.filter(({ folder }) => !plan.result.get(`${folder}/policy.yaml`));
  const isFrozen = ({ policies }: ImportEntry): boolean =>
    policies.some(({ policy }) => plan.frozen.some(({ origin }) => origin === originKeyOf(policy)));

  const describe = (entry: ImportEntry): ImportEntry => {
    if (isFrozen(entry) || placementsFor([entry], translation.source.cluster, gone).length > 0)
      return { ...entry, policies: [], notes: [] };

    const { manifest } = entry.source;
    const folders = isExemption(manifest) ? differingFolders(manifest, translation, plan) : '';
    return folders === ''
      ? entry
      : { ...entry, notes: [`not checked whether ${folders} has it: the files are not updated`] };
  };
  return { ...translation, whole: translation.whole.map(describe), entries: translation.entries.map(describe) };
}
