/** Merges three versions of a YAML file. */
import { parseDocument } from 'yaml';
import { type Merged, mergeText, type MergeVersions as Versions } from '#authoring/files';
import type { Io } from '#authoring/output';
import { compact, expand } from '../ci/layout.ts';
import { withoutStepMarks, withStepMarks } from './step-marks.ts';

/**
 * Lines can merge into invalid YAML, as when both sides add the same key in different places. That is a conflict
 * too.
 */
export async function mergeYaml(versions: Versions, io: Io): Promise<Merged | undefined> {
  const merged = await mergeText(versions, io);
  return merged && { ...merged, hasConflict: merged.hasConflict || !isYaml(merged.text) };
}

/**
 * Git sees a conflict where the user has updated an action, and the template has only changed the layout of the `with`
 * below it. So a second try gives all three versions the same layout, and merges each step by itself.
 */
export async function mergeWorkflow(versions: Versions, io: Io): Promise<Merged | undefined> {
  const byLine = await mergeYaml(versions, io);
  if (!byLine?.hasConflict || !versions.every(isYaml)) return byLine;

  const [yours, oldTemplate, newTemplate] = versions;
  const byStep = await mergeYaml(withStepMarks([expand(yours), expand(oldTemplate), expand(newTemplate)]), io);
  if (byStep === undefined) return undefined;

  const text = withoutStepMarks(byStep.text);
  return { ...byStep, text: byStep.hasConflict ? text : compact(text) };
}

function isYaml(text: string): boolean {
  return parseDocument(text).errors.length === 0;
}
