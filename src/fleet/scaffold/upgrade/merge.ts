/** Merges three versions of a YAML file. */
import { parseDocument } from 'yaml';
import { type MergedText, mergeText, type MergeVersions as Versions } from '#authoring/files';
import { markDifferences } from '#authoring/files/conflict-markers.ts';
import { readsBackAs } from '#authoring/files/edit-yaml.ts';
import { keepsMergedValues } from '#authoring/files/merged-values.ts';
import type { Io } from '#authoring/output';
import { readYamlValues } from '#compiler/manifest';
import { expand, formatWorkflow, inlineShortCollections } from '../ci/layout.ts';
import { takeOutAdditions } from './additions.ts';
import { withoutStepMarks, withStepMarks } from './step-marks.ts';

/**
 * Lines can merge into invalid YAML, as when both sides add the same key in different places, or into values that
 * neither side has. That is a conflict too.
 */
export async function mergeYaml(versions: Versions, io: Io): Promise<MergedText | undefined> {
  const merged = await mergeText(versions, io);
  return !merged || merged.hasConflict ? merged : checkMerge(versions, merged.text);
}

export interface MergedWorkflow extends MergedText {
  /** What the user should know about the place of their own steps. */
  readonly notes?: readonly string[];
}

/** Each try changes more of the user's layout, so the first that has no conflict counts. */
export async function mergeWorkflow(versions: Versions, io: Io): Promise<MergedWorkflow | undefined> {
  const byLine = await mergeYaml(versions, io);
  if (!byLine?.hasConflict || !versions.every(isYaml)) return byLine;

  const byStep = await mergeByStep(versions, io);
  if (!byStep?.hasConflict) return byStep;

  return (await mergeAroundAdditions(versions, io)) ?? byStep;
}

/**
 * Git sees a conflict where the user has updated an action, and the template has only changed the layout of the `with`
 * below it. So this gives all three versions the same layout, and merges each step by itself.
 */
async function mergeByStep([yours, oldTemplate, newTemplate]: Versions, io: Io): Promise<MergedText | undefined> {
  const merged = await mergeText(withStepMarks([expand(yours), expand(oldTemplate), expand(newTemplate)]), io);
  if (merged === undefined) return undefined;

  const text = withoutStepMarks(merged.text);
  if (merged.hasConflict) return { text, hasConflict: true };

  return checkMerge([yours, oldTemplate, newTemplate], isYaml(text) ? inlineShortCollections(text) : text);
}

/** `undefined` if the user's other edits conflict too, or if an addition has no place in the new template. */
async function mergeAroundAdditions(versions: Versions, io: Io): Promise<MergedWorkflow | undefined> {
  const [yours, oldTemplate, newTemplate] = versions;
  const rest = parseDocument(expand(yours));
  const putBacks = takeOutAdditions(rest, parseDocument(oldTemplate));

  const merged = await mergeByStep([formatWorkflow(rest), oldTemplate, newTemplate], io);
  if (merged === undefined || merged.hasConflict) return undefined;

  const workflow = parseDocument(expand(merged.text));
  const notes: string[] = [];
  if (!putBacks.every((putBack) => putBack(workflow, notes))) return undefined;

  // An added variable can have moved to another step on purpose, so the three versions no longer tell what to expect.
  const expanded = formatWorkflow(workflow);
  const text = inlineShortCollections(expanded);
  return readsBackAs(text, readYamlValues(expanded)) ? { text, hasConflict: false, notes } : undefined;
}

/** Checks a text in which Git has found no conflict. If it is wrong, it gets markers where it differs from the user's. */
function checkMerge(versions: Versions, text: string): MergedText {
  const [yours] = versions;
  const isValid = isYaml(text) && keepsMergedValues(versions, text);
  return isValid ? { text, hasConflict: false } : { text: markDifferences(yours, text), hasConflict: true };
}

function isYaml(text: string): boolean {
  return parseDocument(text).errors.length === 0;
}
