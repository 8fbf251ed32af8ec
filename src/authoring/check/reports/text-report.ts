/**
 * Prints the results of `check` for a terminal. A verdict is printed as soon as it is known. Only counts and skips are
 * kept for the end.
 */

import { type Io, oneLine, paint, patchLines, someOf, table, wrap } from '#authoring/output';
import { groupBy, plural } from '#engine/values';
import {
  type FileLine,
  failsCheck,
  findingsAndExcepted,
  formatFinding,
  isFailure,
  isSkipped,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type SkippedInput,
  separateExcepted,
} from '../results.ts';

export interface Reporter {
  add(results: readonly ObjectResult[]): void;
  end(): void;
}

/** The colour of each verdict. The summary lists the verdicts in this order. */
const COLOURS = {
  denied: 'red',
  undecided: 'red',
  'not checked': 'yellow',
  warned: 'yellow',
  audited: 'cyan',
  'depends on the writer': 'cyan',
  allowed: 'green',
  skipped: 'yellow',
} as const;
export const INDENT = ' '.repeat(11);
/** The patches of so many objects fit a screen. */
const MAX_CHANGED_OBJECTS = 5;

/**
 * Creates a reporter whose `add` prints each object with findings. Its `end` prints the skips, a table of the policies,
 * and a summary. With `showsChanges`, it first prints what mutations change, or for many objects how to see that.
 */
export function textReporter(io: Io, { showsChanges = false } = {}): Reporter {
  const verdictCounts = new Map<string, number>();
  const policyCounts = new Map<string, Counts>();
  const skips: SkippedInput[] = [];
  const noteCounts = new Map<string, number>();
  const changed: Judged[] = [];
  const noted: Judged[] = [];
  let count = 0;

  return {
    add(batch) {
      // Clone them: V8 may hold a string as a slice of its file's text, which would keep that text in memory.
      skips.push(...structuredClone(batch.filter(isSkipped)));

      const judged = batch.map(separateExcepted).filter((result) => result.result !== 'skipped');
      count += judged.length;
      for (const result of judged) {
        verdictCounts.set(result.result, (verdictCounts.get(result.result) ?? 0) + 1);
        countFindings(result, policyCounts);
        const isChanged = result.patch?.length || result.dependentPatches;
        if (showsChanges && isChanged && changed.length <= MAX_CHANGED_OBJECTS) changed.push(result);
        if (result.notes) noted.push(structuredClone({ ...result, findings: [], patch: [] }));
        for (const note of summaryNotes(result)) noteCounts.set(note, (noteCounts.get(note) ?? 0) + 1);
      }

      const text = judged.map((result) => findingsText(result, io)).join('');
      if (text !== '') io.out(text);
    },
    end() {
      io.out(formatChanges(changed, io) + notesText(noted, io) + skippedText(skips, io));

      const rows = [...policyCounts.keys()]
        .sort()
        .map((name) => [name || '(none)', ...(policyCounts.get(name) ?? []).map(String)]);
      if (rows.length > 0) io.out(`\n${table([['POLICY', 'DENIES', 'WARNS', 'AUDITS'], ...rows])}\n`);

      const parts = Object.keys(COLOURS).flatMap((word) =>
        verdictCounts.has(word) ? [`${verdictCounts.get(word)} ${word}`] : [],
      );
      const notes = [...noteCounts.keys()]
        .sort()
        .map((note) => `; ${noteCounts.get(note)} ${note}`)
        .join('');
      io.out(`${plural(count, 'object')}: ${parts.join(', ') || 'nothing was judged'}${notes}${skippedCount(skips)}\n`);
    },
  };
}

/** Formats the patches of a few objects, and of those that controllers would create for them. */
function formatChanges(changed: readonly Judged[], io: Io): string {
  if (changed.length > MAX_CHANGED_OBJECTS) return '--explain shows what the mutations change\n';

  const blocks = changed.map((result) => {
    const ofDependents = (result.dependentPatches ?? []).flatMap(({ dependent, patch }) => [
      `its ${dependent}s:`,
      ...patchLines(patch, io, Infinity).map((line) => `  ${line}`),
    ]);
    const title = `${paint(io, 'cyan', 'changed'.padEnd(9))}  ${nameWithPlace(result)}`;
    return `${[title, ...patchLines(result.patch ?? [], io, Infinity), ...ofDependents].join(`\n${INDENT}`)}\n`;
  });
  return blocks.join('');
}

/** How the summary counts an object besides its verdict: `changed`, `with changed Pods`, `excepted`. */
function summaryNotes({ patch = [], dependentPatches = [], excepted }: Judged): ReadonlySet<string> {
  return new Set([
    ...(patch.length > 0 ? ['changed'] : []),
    ...dependentPatches.map(({ dependent }) => `with changed ${dependent}s`),
    ...(excepted ? ['excepted'] : []),
  ]);
}

/** Formats an object's title and its findings. Empty for an object without findings. */
export function findingsText(result: Judged, io: Pick<Io, 'colours'>): string {
  const lines = findingsAndExcepted(result).flatMap((finding) => {
    const check = finding.check ? ` [${finding.check}]` : '';
    const line = finding.template?.line ? ` (line ${finding.template.line})` : '';
    return wrap(oneLine(`${formatFinding(finding)}${line}${check}${markOf(finding, result)}`), 88);
  });
  if (lines.length > 0 && result.assumedNamespace)
    lines.push(paint(io, 'dim', `(assumed namespace: ${result.assumedNamespace})`));
  return lines.length === 0 ? '' : `${formatTitle(result, io)}\n${INDENT}${lines.join(`\n${INDENT}`)}\n`;
}

/** Marks a finding that does not deny, such as a warning under a denied object. */
function markOf({ ignored, action }: ObjectFinding, { result }: Judged): string {
  if (ignored) return ' (ignored)';
  if (result !== 'denied') return '';
  if (action === 'Warn') return ' (warning)';
  return action === 'Audit' ? ' (audit)' : '';
}

/** The number of objects that a policy denies, warns about and audits. */
type Counts = [denies: number, warns: number, audits: number];

const WITHOUT_VERDICT: readonly ObjectFinding['action'][] = ['Undecided', 'DependsOnWriter', 'NotChecked'];

/** Adds an object to the counts of `policies`. It counts at most once for each policy and column. */
function countFindings({ findings }: Judged, policies: Map<string, Counts>): void {
  for (const [policy, ofPolicy] of groupBy(findings, (finding) => finding.policy)) {
    const counted = ofPolicy.filter(({ action, ignored }) => !ignored && !WITHOUT_VERDICT.includes(action));

    // A policy gets its row even if none of its findings counts.
    const counts = policies.get(policy) ?? [0, 0, 0];
    for (const column of new Set(counted.map(columnOf))) counts[column]++;
    policies.set(policy, counts);
  }
}

/** Returns the index in `Counts` for a finding. */
function columnOf(finding: ObjectFinding): 0 | 1 | 2 {
  if (isFailure(finding)) return 0;
  return finding.action === 'Warn' ? 1 : 2;
}

/** Formats the first line of a result: `denied     Deployment shop/web  web.yaml:1`. */
export function formatTitle(result: ObjectResult, io: Pick<Io, 'colours'>): string {
  return `${paint(io, COLOURS[result.result], result.result.padEnd(9))}  ${nameWithPlace(result)}`;
}

/** Formats a result's name with its file and line, if it has them: `Deployment shop/web  web.yaml:1`. */
export function nameWithPlace(result: ObjectResult): string {
  const place = isSkipped(result) ? result.place : result.subject.place;
  if (!place) return oneLine(result.name);
  return oneLine(
    `${result.name === place.file ? '' : `${result.name}  `}${place.file}:${place.line}${renderedBy(place)}`,
  );
}

/**
 * Returns a suffix that names the kustomization which rendered an object, or `''`. It tells apart the findings of
 * overlays that share a base.
 */
export function renderedBy(place: FileLine | undefined): string {
  return place?.kustomization ? ` (rendered by ${place.kustomization})` : '';
}

/**
 * Formats skips: first the harmless ones, grouped by reason, then the warnings, then those that fail the check. Reasons
 * are not wrapped, because they hold commands to paste.
 */
export function skippedText(skips: readonly SkippedInput[], io: Pick<Io, 'colours'>): string {
  const harmless = skips.filter(({ severity }) => severity === 'harmless');
  const groups = [...groupBy(harmless, ({ reason }) => reason)].map(([reason, group]) => {
    const names = someOf(group.map(nameWithPlace), 'documents');
    return `${paint(io, 'dim', 'skipped'.padEnd(9))}  ${names}\n${INDENT}${oneLine(reason)}\n`;
  });

  const marked = (skip: SkippedInput, mark: string): string =>
    `${formatTitle(skip, io)}\n${INDENT}${mark} ${oneLine(skip.reason)}\n`;
  const warnings = skips.filter(({ severity }) => severity === 'warning');
  return [
    ...groups,
    ...warnings.map((skip) => marked(skip, paint(io, 'yellow', 'warning, not checked:'))),
    ...skips.filter(failsCheck).map((skip) => marked(skip, paint(io, 'red', 'fails the check:'))),
  ].join('');
}

/** Formats the notes about Pods that were not checked. Objects with the same note share one block. */
export function notesText(results: readonly ObjectResult[], io: Pick<Io, 'colours'>): string {
  const all = results.flatMap((result) =>
    isSkipped(result) ? [] : (result.notes ?? []).map((note) => ({ note, result })),
  );
  const blocks = [...groupBy(all, ({ note }) => note)].map(([note, group]) => {
    const names = someOf(
      group.map(({ result }) => nameWithPlace(result)),
      'objects',
    );
    return `${paint(io, 'yellow', 'note'.padEnd(9))}  ${names}\n${INDENT}${oneLine(note)}\n`;
  });
  return blocks.join('');
}

/** The end of a summary: `; 3 skipped (1 invalid)`. */
export function skippedCount(skips: readonly SkippedInput[]): string {
  const serious = ['invalid', 'unchecked', 'warning'].flatMap((word) => {
    const { length } = skips.filter(({ severity }) => severity === word);
    return length === 0 ? [] : [word === 'warning' ? plural(length, word) : `${length} ${word}`];
  });
  return skips.length === 0 ? '' : `; ${skips.length} skipped${serious.length > 0 ? ` (${serious.join(', ')})` : ''}`;
}
