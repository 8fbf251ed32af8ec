/** Prints the survivors of a run, and its counts. */
import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';

/** Counted from 1. */
interface Position {
  readonly line: number;
  readonly column: number;
}

/** The part of Stryker's `MutantResult` that the report reads. */
export interface MutantResult {
  readonly fileName: string;
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
  readonly status: keyof typeof OUTCOMES;
  /** Set if the code runs while its module loads. Stryker then cannot tell which tests reach it, and skips it. */
  readonly static?: boolean;
}

/** What each status of Stryker means here. A mutant that hangs or crashes the tests is noticed. */
const OUTCOMES = {
  Killed: 'killed',
  Timeout: 'killed',
  RuntimeError: 'killed',
  Survived: 'survived',
  NoCoverage: 'survived',
  Ignored: 'skipped',
} as const;

const MAX_CODE_LENGTH = 100;

/** One line for each survivor, in the order of the sources, and then the counts. */
export function formatReport(root: string, results: readonly MutantResult[]): string {
  const survivors = results.filter(({ status }) => OUTCOMES[status] === 'survived').sort(byPlace);
  const killed = results.filter(({ status }) => OUTCOMES[status] === 'killed').length;
  // Stryker also reports the mutants of the mutators that are switched off as ignored.
  const unchecked = results.filter((result) => OUTCOMES[result.status] === 'skipped' && result.static).length;

  const checked = killed + survivors.length;
  const share = checked === 0 ? '' : ` (${Math.floor((100 * killed) / checked)} %)`;
  return [
    ...survivors.map((survivor) => formatSurvivor(root, survivor)),
    ...(unchecked > 0 ? [`Not checked, because their code runs only while a module loads: ${unchecked}`] : []),
    `${killed} of ${checked} mutants killed${share}, ${survivors.length} survived`,
  ].join('\n');
}

function byPlace(a: MutantResult, b: MutantResult): number {
  const [first, second] = [a.location.start, b.location.start];
  return a.fileName.localeCompare(b.fileName) || first.line - second.line || first.column - second.column;
}

/** For example: `src/a.ts:40:7  a < b  →  a <= b`. */
function formatSurvivor(root: string, { fileName, location, replacement, status }: MutantResult): string {
  const { start, end } = location;
  const path = resolve(root, fileName);
  const lines = readFileSync(path, 'utf8').split('\n');

  const upToEnd = [...lines.slice(start.line - 1, end.line - 1), lines[end.line - 1]?.slice(0, end.column - 1)];
  const original = upToEnd.join('\n').slice(start.column - 1);

  const place = `${relative(root, path)}:${start.line}:${start.column}`;
  const note = status === 'NoCoverage' ? '  (no test runs this)' : '';
  return `${place}  ${shorten(original)}  →  ${shorten(replacement)}${note}`;
}

function shorten(code: string): string {
  const line = code.replace(/\s+/g, ' ');
  return line.length > MAX_CODE_LENGTH ? `${line.slice(0, MAX_CODE_LENGTH)}…` : line;
}
