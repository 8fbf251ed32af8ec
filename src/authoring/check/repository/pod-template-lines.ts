/** Finds the line of each Pod template of a custom workload, so that a finding can point to it. */
import { readOptionalText } from '#authoring/files';
import { customPodTemplates } from '#authoring/simulate';
import { type FieldPath, fieldText } from '#engine/kubernetes';
import { memo } from '#engine/values';
import type { FileLine, ObjectToJudge } from '../results.ts';

/** Adds `templateLines` to a custom workload, and returns any other object unchanged. */
export function withTemplateLines(subject: ObjectToJudge, lineOf: (path: FieldPath) => number): ObjectToJudge {
  const lines = customPodTemplates(subject.object).map(({ path }) => [fieldText(path), lineOf(path)] as const);
  return lines.length === 0 ? subject : { ...subject, templateLines: Object.fromEntries(lines) };
}

/**
 * Finds the line of a field in the file from which an object was rendered. A chart's template is not YAML, so this
 * searches the text from the object's line on. If a key is not there, as when an `include` or a patch has added it,
 * the result is the line of the last key that was found.
 */
export function lineInSource({ file, line }: FileLine, path: FieldPath, linesOf: ReadLines = readLines): number {
  const lines = documentLines(linesOf(file), line);

  let index = 0;
  for (const step of path) {
    const next = typeof step === 'number' ? findItem(lines, index, step) : findKey(lines, index, step);
    if (next === undefined) break;
    index = next;
  }
  return line + index;
}

/** Returns the lines of a file, or none if it cannot be read. */
export type ReadLines = (file: string) => readonly string[];

/** Creates a function that reads each file once. It keeps the lines, so use it for one rendering only. */
export function cachingLineReader(): ReadLines {
  const cached = memo<readonly string[]>(Number.POSITIVE_INFINITY);
  return (file) => cached(file, () => readLines(file));
}

function readLines(file: string): readonly string[] {
  return readOptionalText(file)?.split('\n') ?? [];
}

/** Returns the lines from the number `first` to the next `---`. */
function documentLines(lines: readonly string[], first: number): readonly string[] {
  let end = first - 1;
  while (end < lines.length && !lines[end]?.startsWith('---')) end++;
  return lines.slice(first - 1, end);
}

function findKey(lines: readonly string[], start: number, key: string): number | undefined {
  const pattern = new RegExp(`^[ -]*${key}:`);
  const index = lines.findIndex((text, at) => at >= start && pattern.test(text));
  return index < 0 ? undefined : index;
}

/** Finds an item of the list below the line `start`. A loop writes many items from one, so the last stands for the rest. */
function findItem(lines: readonly string[], start: number, position: number): number | undefined {
  const items: number[] = [];
  let dashColumn: number | undefined;

  for (const [index, text] of lines.entries()) {
    const column = text.search(/\S/);
    const isContent = column >= 0 && !/^\s*(?:#|\{\{)/.test(text);
    if (index <= start || !isContent) continue;

    dashColumn ??= column;
    if (column > dashColumn) continue;
    if (column < dashColumn || text[column] !== '-') break;
    items.push(index);
  }
  return items[position] ?? items.at(-1);
}
