/** Computes the values that a document should have after its fixes, whatever their quotes and escapes. */
import { applyChanges, changesOverlap, type TextChange } from '#authoring/files';
import { readYamlValues, type YamlDocument } from '#compiler/manifest';
import type { Diagnostic, Edit, Span } from '#engine/diagnostics';
import { type FieldPath, fieldText } from '#engine/kubernetes';
import { isList, isObject, type Json, valueAt } from '#engine/values';

export interface ValueFix {
  readonly diagnostic: Diagnostic;
  /** Replaces a key, a scalar, or a part of a string. In the last case, its source is that string and has a parent. */
  readonly edit: Edit;
  /** The same edit in the text of its document. */
  readonly change: TextChange;
}

/**
 * Computes a document's value after the fixes. Only the fields that the diagnostics name are changed, and not others
 * that share their text through an anchor.
 */
export function computeFixedValue(document: YamlDocument, fixes: readonly ValueFix[]): Json {
  const { places } = document;

  // For an item of a List, the diagnostic's field begins at that item.
  const findEdits = (path: FieldPath, span: Span): readonly Edit[] =>
    fixes
      .filter(
        ({ diagnostic, change }) => changesOverlap(span, change) && fieldText(path).endsWith(diagnostic.field ?? ''),
      )
      .map(({ edit }) => edit);

  const visit = (value: Json, path: FieldPath): Json => {
    if (isList(value)) return value.map((item, index) => visit(item, [...path, index]));
    if (!isObject(value)) return editScalar(value, findEdits(path, places.span(path)));

    const entries = Object.entries(value).map(([key, member]) => {
      const memberPath = [...path, key];
      const [renaming] = findEdits(memberPath, places.keySpan(memberPath));
      return [renaming?.text ?? key, visit(member, memberPath)];
    });
    return Object.fromEntries(entries);
  };
  return visit(document.value, []);
}

function editScalar(value: Json, edits: readonly Edit[]): Json {
  const [first] = edits;
  if (!first) return value;
  if (!first.span.source.parent) return valueAt(readYamlValues(`value: ${first.text}`)[0], 'value') ?? null;

  const distinct = new Map(edits.map(({ span, text }) => [span.start, { ...span, text }]));
  return applyChanges(String(value), [...distinct.values()]);
}
