/** The values that kubectl finds in a document, each with only its line: cheaper than `loadManifests`. */
import type { FieldPath } from '#engine/kubernetes';
import { isList, isObject, type Json, once, stringAt, valueAt } from '#engine/values';
import { type Loss, listJsonLosses, listLosses } from './losses.ts';
import { type ParsedDocument, parseManifestDocument } from './parse-document.ts';
import { countLines, type DocumentText } from './split-documents.ts';
import { findNode } from './yaml.ts';
import { SyntaxFault } from './yaml-events.ts';

/** Lines and columns are those of the file, from 1. */
export type ReadValue =
  | {
      readonly kind: 'value';
      readonly value: Json;
      readonly line: number;
      /** Finds the line of a field's key, or of the nearest one around it. */
      lineOf(path: FieldPath): number;
    }
  | { readonly kind: 'fault'; readonly message: string; readonly line: number; readonly column: number };

/** The value of a document, or the items of a list. `onLoss` is told of each part that they lack, with its line. */
export function readValues(document: DocumentText, onLoss?: (loss: Loss, line: number) => void): readonly ReadValue[] {
  const { text, json } = document;
  const lineAt = createLineCounter(document);
  const lineOfLoss = createLineCounter(document);
  // JSON is parsed as YAML only if somebody asks for the line of a field.
  const parse = once(() => parseManifestDocument(text));

  /** `prefix` leads to the value from the document's roots, such as `[0, 'items', 2]`. */
  const valuesOf = (root: Json, start: number, items: readonly number[], prefix: FieldPath): readonly ReadValue[] => {
    const listed = itemsOf(root);
    if (listed)
      return listed.flatMap((item, index) => valuesOf(item, items[index] ?? start, [], [...prefix, 'items', index]));

    const line = lineAt(start);
    const lineOf = (path: FieldPath): number =>
      line + countLines(text, start, Math.max(start, keyOffset(parse(), [...prefix, ...path])));
    return [{ kind: 'value', value: root, line, lineOf }];
  };

  if (json && onLoss) for (const loss of listJsonLosses(text, json)) onLoss(loss, lineOfLoss(loss.offset));
  if (json) return valuesOf(json.value, text.indexOf('{'), json.items, [0]);
  const parsed = parse();
  if (parsed instanceof SyntaxFault) {
    const { message, offset } = parsed;
    return [{ kind: 'fault', message, line: lineAt(offset), column: offset - text.slice(0, offset).lastIndexOf('\n') }];
  }
  if (onLoss) for (const loss of listLosses(text, parsed)) onLoss(loss, lineOfLoss(loss.offset));

  return parsed.roots.flatMap(({ value, start, entries }, index) => {
    const items = entries?.findLast(({ name }) => name === 'items')?.node.items ?? [];
    return valuesOf(
      value,
      parsed.offsetOf(start),
      items.map((item) => parsed.offsetOf(item.start)),
      [index],
    );
  });
}

/** Finds where the key of a field is in the text, or else 0. The path begins with the index of a root. */
function keyOffset(parsed: ParsedDocument | SyntaxFault, [index, ...path]: FieldPath): number {
  if (parsed instanceof SyntaxFault) return 0;
  const root = parsed.roots[Number(index)];
  const key = root && findNode(root, path).key;
  return key ? parsed.offsetOf(key.start) : 0;
}

/** Returns a function that gives the line of an offset. It must be called with rising offsets. */
function createLineCounter({ text, line: firstLine }: DocumentText): (offset: number) => number {
  let [line, counted] = [firstLine, 0];
  return (offset) => {
    line += countLines(text, counted, Math.max(counted, offset));
    counted = Math.max(counted, offset);
    return line;
  };
}

/** k8s: an object of any kind is a list when it has `items`, and its items can omit their type (unstructured decodeToList). */
function itemsOf(value: Json): readonly Json[] | undefined {
  const [items, kind] = [valueAt(value, 'items'), stringAt(value, 'kind')];
  if (items === null && kind.endsWith('List')) return [];
  if (kind === '' || !isList(items) || !(kind.endsWith('List') || items.some(isObject))) return undefined;
  const type = { apiVersion: stringAt(value, 'apiVersion'), kind: kind.replace(/List$/, '') };
  const hasType = (item: Json): boolean => stringAt(item, 'kind') !== '' || stringAt(item, 'apiVersion') !== '';
  return items.map((item: Json) => (isObject(item) && !hasType(item) ? { ...item, ...type } : item));
}
