/** Writes the sentence and the kubectl command for a step (steps.ts). */

import { shellCommand } from '#authoring/output';
import { type Group, groupsOf, stringifyJson } from '#engine/values';
import { unique } from '../kinds.ts';
import { originalNamespaceOf, originalTitle } from './original.ts';
import { whereToChange } from './owner.ts';
import { hasMutatingEntry, type OriginalStep } from './steps.ts';

export interface StepText {
  /** `delete ClusterPolicy a: postern takes over all of it`. */
  readonly sentence: string;
  /** Absent for `keep`, and if a tool owns the original: the sentence then says where to change it. */
  readonly command?: string;
}

export interface StepPlace {
  /** The context of the kubeconfig, if it is known. */
  readonly context: string | undefined;
  /** The file that has the replacement of an original. Without it, the command patches the original. */
  fileOf?(step: OriginalStep): string;
}

/** Writes a text for each step. Originals that are kept for the same reason share one, and those come last. */
export function stepTexts(steps: readonly OriginalStep[], place: StepPlace): readonly StepText[] {
  const kept = groupsOf(
    steps.filter(({ action }) => action === 'keep'),
    ({ reason }) => reason,
  );
  return [
    ...steps.filter(({ action }) => action !== 'keep').map((step) => stepText(step, place)),
    ...kept.map((group) => ({
      sentence: `keep ${group.map(({ original }) => originalTitle(original)).join(', ')}: ${group[0].reason}`,
    })),
  ];
}

/** Writes the text for one step. Only `replace` has a `reduction`, so that field tells it from `delete`. */
export function stepText(step: OriginalStep, place: StepPlace): StepText {
  const { action, original, source, reason, reduction } = step;
  const sentence = `${action} ${originalTitle(original)}: ${reason}`;
  if (action === 'keep') return { sentence };

  const file = reduction && place.fileOf?.(step);
  const where = whereToChange(source.object);
  if (where !== undefined) {
    const change = reduction ? (file ? `Put ${file} in its place` : 'Remove what postern takes over') : 'Remove it';
    return { sentence: `${sentence}. ${change} in ${where}, which would undo a change by kubectl` };
  }

  return { sentence, command: commandFor([step], place) };
}

/** Writes the command for steps with the same `batchOf`. */
function commandFor(steps: Group<OriginalStep>, { context, fileOf }: StepPlace): string {
  const [{ source, reduction }] = steps;
  if (reduction && fileOf) return kubectlCommand(context, ['apply', ...steps.flatMap((step) => ['-f', fileOf(step)])]);

  const namespace = originalNamespaceOf(source);
  const targets = [
    ...steps.map((step) => `${resourceOf(step)}/${step.source.name}`),
    ...(namespace ? ['-n', namespace] : []),
  ];
  if (!reduction) return kubectlCommand(context, ['delete', ...targets]);
  return kubectlCommand(context, ['patch', ...targets, '--type=json', '-p', stringifyJson(reduction.patch)]);
}

function resourceOf({ source }: OriginalStep): string {
  return `${source.kind.toLowerCase()}.${source.apiVersion.split('/')[0]}`;
}

/** Returns a key that is equal for the steps that one command can take. Each patch needs its own. */
function batchOf(step: OriginalStep, { fileOf }: StepPlace): string {
  if (!step.reduction) return `${hasMutatingEntry(step)} delete ${originalNamespaceOf(step.source)}`;
  return `${hasMutatingEntry(step)} replace ${fileOf ? '' : originalTitle(step.original)}`;
}

/**
 * Writes the commands for all steps as one indented block, and those for the way back as another. `saved` has the
 * folders with the cluster's originals. The text is empty if no step has a command.
 */
export function cutOverText(steps: readonly OriginalStep[], place: StepPlace, saved: readonly string[]): string {
  const due = steps.filter((step) => stepText(step, place).command !== undefined);
  if (due.length === 0) return '';

  const block = (title: string, commands: readonly string[]): string =>
    `  ${title}\n${commands.map((command) => `    ${command}\n`).join('')}`;
  const commands = groupsOf(due, (step) => batchOf(step, place)).map((batch) => commandFor(batch, place));
  const there = block('Run these, mutations first:', commands);
  if (saved.length === 0) return `${there}  Save the originals before that: an import with --out does so.\n`;

  const restore = ['apply', ...saved.flatMap((folder) => ['-f', folder])];
  const back = [restore, ...waitArguments(due)].map((args) => kubectlCommand(place.context, args));
  return there + block('To go back, run these before `postern rollback`:', back);
}

/** What `kubectl wait` must see until an engine enforces an object, by the end of its API group. The first counts. */
const READY: readonly (readonly [group: string, condition: string])[] = [
  ['policies.kyverno.io', 'jsonpath={.status.conditionStatus.ready}=true'],
  ['kyverno.io', 'condition=Ready'],
  ['gatekeeper.sh', 'jsonpath={.status.byPod[0].enforced}=true'],
];

function waitArguments(steps: readonly OriginalStep[]): readonly (readonly string[])[] {
  const conditionOf = (resource: string): string => READY.find(([group]) => resource.endsWith(`.${group}`))?.[1] ?? '';
  return groupsOf(unique(steps.map(resourceOf)), conditionOf).map((resources) => [
    'wait',
    `--for=${conditionOf(resources[0])}`,
    resources.join(','),
    '--all',
    '-A',
  ]);
}

export function kubectlCommand(context: string | undefined, args: readonly string[]): string {
  return shellCommand(['kubectl', ...(context === undefined ? [] : ['--context', context]), ...args]);
}
