/** Writes the sentence and the kubectl command for a step (steps.ts). */

import { shellCommand } from '#authoring/output';
import { groupsOf, stringifyJson } from '#engine/values';
import { namespaceOf, originalTitle } from './original.ts';
import { whereToChange } from './owner.ts';
import type { Step } from './steps.ts';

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
  fileOf?(step: Step): string;
}

/** Writes a text for each step. Originals that are kept for the same reason share one, and those come last. */
export function stepTexts(steps: readonly Step[], place: StepPlace): readonly StepText[] {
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
export function stepText(step: Step, { context, fileOf }: StepPlace): StepText {
  const { action, original, source, reason, reduction } = step;
  const sentence = `${action} ${originalTitle(original)}: ${reason}`;
  if (action === 'keep') return { sentence };

  const file = reduction && fileOf?.(step);
  const where = whereToChange(source.object);
  if (where !== undefined) {
    const change = reduction ? (file ? `Put ${file} in its place` : 'Remove what postern takes over') : 'Remove it';
    return { sentence: `${sentence}. ${change} in ${where}, which would undo a change by kubectl` };
  }

  const [group] = source.apiVersion.split('/');
  const namespace = namespaceOf(source);
  const target = [`${source.kind.toLowerCase()}.${group}/${source.name}`, ...(namespace ? ['-n', namespace] : [])];
  const run = (...args: readonly string[]): StepText => ({ sentence, command: kubectlCommand(context, args) });
  if (!reduction) return run('delete', ...target);
  return file ? run('apply', '-f', file) : run('patch', ...target, '--type=json', '-p', stringifyJson(reduction.patch));
}

export function kubectlCommand(context: string | undefined, args: readonly string[]): string {
  return shellCommand(['kubectl', ...(context === undefined ? [] : ['--context', context]), ...args]);
}
