/**
 * Git sees a conflict if two changes touch, as when the user has replaced one step of a workflow and the template the
 * next one. A line between those steps, the same in all three versions, keeps the changes apart.
 */
import { diffArrays } from 'diff';
import type { MergeVersions as Versions } from '#authoring/files';

/** Teams often change a job's runner, so that begins a part of its own too. */
const START_OF_STEP_OR_JOB = /^(?= {4}- | {4}runs-on:| {2}[\w-]+:$)/m;
const MARK = '# postern: before step';

export function withStepMarks([yours, oldTemplate, newTemplate]: Versions): Versions {
  const oldSteps = oldTemplate.split(START_OF_STEP_OR_JOB);
  const bordersIn = (text: string) => keptBorders(oldSteps, text.split(START_OF_STEP_OR_JOB));
  const [inYours, inNew] = [bordersIn(yours), bordersIn(newTemplate)];

  const mark = (text: string): string => {
    const steps = text.split(START_OF_STEP_OR_JOB);
    const shared = [...bordersIn(text)].filter(([border]) => inYours.has(border) && inNew.has(border));

    for (const [border, index] of shared.reverse()) steps.splice(index, 0, `${MARK} ${border}\n`);
    return steps.join('');
  };
  return [mark(yours), mark(oldTemplate), mark(newTemplate)];
}

export function withoutStepMarks(text: string): string {
  return text.replace(new RegExp(`^${MARK} \\d+\n`, 'gm'), '');
}

/** Maps the index of each border beside an unchanged step in `before` to its index in `after`. */
function keptBorders(before: string[], after: string[]): ReadonlyMap<number, number> {
  const borders = new Map<number, number>();

  let [oldIndex, newIndex] = [0, 0];
  for (const { added, removed, count } of diffArrays(before, after)) {
    if (!added && !removed) for (let step = 0; step <= count; step++) borders.set(oldIndex + step, newIndex + step);
    if (!added) oldIndex += count;
    if (!removed) newIndex += count;
  }
  return borders;
}
