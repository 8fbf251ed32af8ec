/**
 * Finds what is left of a move from the old engine in one cluster, for `sync` and `doctor`. It translates the originals
 * that the cluster has now, and compares the result with what postern serves there. So it also notices a rule that has
 * changed since the import.
 */

import type { Manifest } from '#compiler/manifest';
import type { CompiledPolicies } from '#engine/policy';
import { groupBy } from '#engine/values';
import { originalRules } from '../compare/original-rules.ts';
import type { ImportEntry } from '../entry.ts';
import { unique } from '../kinds.ts';
import { needsKyverno } from '../kyverno/remaining.ts';
import { collectInventory, translate } from '../translate.ts';
import { type Enforcement, findImportedCopies, servedChoices } from './enforced.ts';
import { type EngineName, type ImportedPolicy, isSupporting, originalTitle } from './original.ts';
import { cutOverText, kubectlCommand, type StepText, stepText, stepTexts } from './step-text.ts';
import { type OriginalStep, stepsFor } from './steps.ts';
import { findUnenforced, type SavedOriginals } from './unenforced.ts';
import { uninstallAdvice } from './uninstall.ts';

export interface MoveState {
  readonly context: string;
  /** The engines whose kinds the cluster serves. */
  readonly engines: readonly EngineName[];
  /** Their objects and settings, the ConfigMaps that the project has copied, and the cluster's CustomResourceDefinitions. */
  readonly manifests: readonly Manifest[];
  /** The policies of the project that name an original. */
  readonly imported: readonly ImportedPolicy[];
  /** What each import of the project has saved for this cluster. */
  readonly saved: readonly SavedOriginals[];
  /** What the store has for the cluster. Absent before its first sync. */
  readonly enforcement: Omit<Enforcement, 'imported'> | undefined;
  /** A probe has just shown that the cluster runs that. Otherwise it may lack the webhooks. */
  readonly isProved: boolean;
  /** The view that the cluster would get, in a dry run. */
  readonly planned?: CompiledPolicies | undefined;
  readonly now: number;
}

export interface MoveWarning {
  readonly code: 'original-unenforced' | 'mutates-twice' | 'original-left' | 'old-engine';
  readonly message: string;
  /** The command for this one step. `cutOver` does the same for all. */
  readonly command?: string | undefined;
  /** Set if only what Kyverno alone can do is left, so nobody has to act. */
  readonly isSettled?: boolean;
  /** A report in text has it as one plain line for all clusters. */
  readonly isRemark?: boolean;
}

export interface LeftToDo {
  /** First what nothing enforces, then the mutations that run twice, the other steps, and whether each engine can go. */
  readonly warnings: readonly MoveWarning[];
  /** The commands of all steps and of the way back, as lines of text. Empty if no step has a command. */
  readonly cutOver: string;
}

const DOUBLE_PATCH = 'so a patch that appends is applied twice';
const NOT_PROVED = 'is not proved to run in this cluster: `postern doctor` probes it';

/** Works out the steps that remain of a move from the old engine, and its warnings. Throws `InputError`. */
export function leftToDo(state: MoveState): LeftToDo {
  const { manifests, context, engines, enforcement, imported, isProved, now } = state;
  const inventory = collectInventory(manifests, true, now);
  const entries = translate(manifests, true, now, servedChoices(enforcement && { ...enforcement, imported }));
  const proved = enforcement && {
    ...enforcement,
    imported,
    obstacleTo: (policy: ImportedPolicy) => enforcement.obstacleTo(policy) ?? (isProved ? undefined : NOT_PROVED),
  };
  const originals = state.saved.flatMap((saved) => saved.manifests);
  const steps = stepsFor(entries, inventory, proved, originals).filter(({ source }) => !isSupporting(source));

  const unenforced = state.saved.flatMap((saved) => unenforcedWarnings(saved, entries, state));
  const advice = engines
    .flatMap((engine) => uninstallAdvice(engine, steps, enforcement?.view, inventory.settings) ?? [])
    .map((message): MoveWarning => ({ code: 'old-engine', message }));

  const folders = state.saved.map(({ folder }) => folder);
  return {
    warnings: [...unenforced, ...stepWarnings(steps, state), ...(unenforced.length > 0 ? [] : advice)],
    cutOver: cutOverText(steps, { context }, folders),
  };
}

function unenforcedWarnings(
  saved: SavedOriginals,
  present: readonly ImportEntry[],
  state: MoveState,
): readonly MoveWarning[] {
  const { enforcement, imported, planned, context, engines, now } = state;
  if (!enforcement) return [];

  const found = findUnenforced(saved, present, { ...enforcement, imported, view: planned ?? enforcement.view }, now);
  const restore = kubectlCommand(context, ['apply', '-f', saved.folder]);
  return [...groupBy(found, ({ original, reason }) => original.engine + reason).values()].map((group) => {
    const [{ original, reason }] = group;
    const titles = unique(group.map((rule) => originalTitle(rule.original))).join('; ');
    const install = engines.includes(original.engine) ? '' : `install ${original.engine} and `;
    return {
      code: 'original-unenforced',
      message: [
        `${planned ? 'after this sync, ' : ''}neither ${original.engine} nor postern enforces ${titles} as strictly as the saved original: ${reason}`,
        `To restore the originals, ${install}run \`${restore}\``,
        'If you want it so, remove the original from that folder',
      ].join('. '),
    };
  });
}

function stepWarnings(
  steps: readonly OriginalStep[],
  { context, enforcement, planned, imported }: MoveState,
): readonly MoveWarning[] {
  const twice = steps.filter((step) => mutatesTwice(step, enforcement?.view, imported));
  const soon = steps.filter((step) => !twice.includes(step) && mutatesTwice(step, planned, imported));
  const others = steps.filter((step) => !twice.includes(step) && !soon.includes(step));
  const isSettled = steps.every(({ entries }) => entries.every(needsKyverno));

  const bothMutate = (prefix: string, { original }: OriginalStep, { sentence, command }: StepText): MoveWarning => ({
    code: 'mutates-twice',
    message: `${prefix}postern and ${original.engine} both run the mutation of ${originalTitle(original)}, ${DOUBLE_PATCH}; ${sentence}`,
    command,
  });
  return [
    ...twice.map((step) => bothMutate('', step, stepText(step, { context }))),
    ...soon.map((step) =>
      bothMutate('after this sync, ', step, { sentence: 'the sync will name the step that ends this' }),
    ),
    ...stepTexts(others, { context }).map(
      ({ sentence, command }): MoveWarning => ({ code: 'original-left', message: sentence, command, isSettled }),
    ),
  ];
}

/**
 * Whether the old engine and a policy of the view both run a mutation of this original. A rule that verifies images
 * also has a mutation, but pinning a digest twice changes nothing. So it does not count.
 */
function mutatesTwice(
  { source }: OriginalStep,
  view: CompiledPolicies | undefined,
  imported: readonly ImportedPolicy[],
): boolean {
  if (!view) return false;
  return originalRules([source]).some(
    ({ original, isMutating }) =>
      isMutating && findImportedCopies(original, { view, imported }).some((copy) => copy.isMutating),
  );
}
