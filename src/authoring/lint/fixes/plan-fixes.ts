/** Applies the fixes of diagnostics to the texts of their files. A fix that would change another value is left out. */
import { applyChanges, changesOverlap, type TextChange } from '#authoring/files';
import { readsBackAs } from '#authoring/files/edit-yaml.ts';
import { type DocumentText, readYaml, splitDocuments } from '#compiler/manifest';
import type { Diagnostic, Edit, Source } from '#engine/diagnostics';
import { groupsOf } from '#engine/values';
import { computeFixedValue, type ValueFix } from './fixed-values.ts';

export interface PlannedFixes {
  /** The new texts of the files that change, by name. */
  readonly files: ReadonlyMap<string, string>;
  /** The number of corrected places. Of fixes that overlap, only the first is applied. */
  readonly count: number;
  /** The diagnostics whose fix is left out. */
  readonly refused: ReadonlySet<Diagnostic>;
}

export function planFixes(diagnostics: readonly Diagnostic[]): PlannedFixes {
  const edits = diagnostics.flatMap((diagnostic) => (diagnostic.fix ?? []).map((edit) => ({ diagnostic, edit })));
  const files = new Map<string, string>();
  const refused = new Set<Diagnostic>();
  let count = 0;

  for (const editsOfFile of groupsOf(edits, ({ edit }) => findFile(edit).name)) {
    const file = findFile(editsOfFile[0].edit);
    const changes = [...splitDocuments([file.text])].flatMap((document) => {
      const fixes = editsOfFile
        .map((fix) => ({ ...fix, change: shift(writeInPlace(fix.edit, document), -document.offset) }))
        .filter(({ change }) => change.start >= 0 && change.start < document.text.length);
      return fixes.length > 0 ? chooseChanges(document, fixes, refused) : [];
    });

    if (changes.length > 0) files.set(file.name, applyChanges(file.text, changes));
    count += changes.length;
  }
  return { files, count, refused };
}

/** Returns the changes of one document, with offsets in its file. Adds the fixes that it leaves out to `refused`. */
function chooseChanges(
  { text, offset }: DocumentText,
  fixes: readonly ValueFix[],
  refused: Set<Diagnostic>,
): readonly TextChange[] {
  const { documents } = readYaml({ name: '', text });
  const hadRepeatedKey = documents.some(({ remarks }) => remarks.some(({ code }) => code === 'duplicate-key'));
  const applied: ValueFix[] = [];
  const changes: TextChange[] = [];

  // A List can have hundreds of fixes. So they are read back together, and halved only if one of them is wrong.
  const tryPlaces = (places: readonly Place[]): void => {
    const expected = documents.map((document) => computeFixedValue(document, [...applied, ...places.flat()]));
    const inPlace = places.map(([{ change }]) => change);
    const inQuotes = places.map(([{ edit, change }]) => writeInQuotes(edit, offset) ?? change);
    const chosen = [inPlace, inQuotes].find((candidate) =>
      readsBackAs(applyChanges(text, [...changes, ...candidate]), expected, { hadRepeatedKey }),
    );

    if (chosen) {
      changes.push(...chosen);
      applied.push(...places.flat());
    } else if (places.length > 1) {
      const middle = Math.floor(places.length / 2);
      tryPlaces(places.slice(0, middle));
      tryPlaces(places.slice(middle));
    } else {
      for (const { diagnostic } of places.flat()) refused.add(diagnostic);
    }
  };

  tryPlaces(listPlaces(fixes));
  return changes.map((change) => shift(change, offset));
}

/** The fixes with the same change. There are several if fields share an anchor, because each has a diagnostic. */
type Place = readonly [ValueFix, ...ValueFix[]];

/** Groups fixes by their place, and drops each place that overlaps an earlier one. */
function listPlaces(fixes: readonly ValueFix[]): readonly Place[] {
  const places: Place[] = [];
  for (const place of groupsOf(fixes, ({ change }) => JSON.stringify(change)))
    if (!places.some(([earlier]) => changesOverlap(earlier.change, place[0].change))) places.push(place);
  return places;
}

function findFile({ span: { source } }: Edit): Source {
  return source.parent?.source ?? source;
}

/** Returns the smallest change of the file. Inside a string, it has the escapes of that string's quotes. */
function writeInPlace({ span: { source, start, end }, text }: Edit, { json }: DocumentText): TextChange {
  if (!source.parent) return { start, end, text: json && /^\w/.test(text) ? JSON.stringify(text) : text };

  const { source: file, offset } = source.parent;
  const quote = file.text.charAt(offset(0) - 1);
  const written = quote === "'" ? text.replaceAll("'", "''") : quote === '"' ? JSON.stringify(text).slice(1, -1) : text;
  return { start: offset(start), end: offset(end), text: written };
}

/**
 * Rewrites a plain string in quotes if it now begins with one, as `"a" in object.data` does. The change is for the
 * document that begins at `offset`.
 */
function writeInQuotes({ span, text }: Edit, offset: number): TextChange | undefined {
  const { parent, text: before } = span.source;
  if (!parent || span.start > 0 || !/^["']/.test(text)) return undefined;

  const after = applyChanges(before, [{ ...span, text }]);
  return shift({ start: parent.offset(0), end: parent.offset(before.length), text: JSON.stringify(after) }, -offset);
}

function shift({ start, end, text }: TextChange, distance: number): TextChange {
  return { start: start + distance, end: end + distance, text };
}
