/** The values that kubectl finds in a document, each with only its line: cheaper than `loadManifests`. */
import { isList, isObject, type Json, stringAt, valueAt } from '#engine/values';
import { type Loss, listJsonLosses, listLosses } from './losses.ts';
import { parseManifestDocument } from './parse-document.ts';
import { countLines, type DocumentText } from './split-documents.ts';
import { SyntaxFault } from './yaml-events.ts';

/** Lines and columns are those of the file, from 1. */
export type ReadValue =
  | { readonly kind: 'value'; readonly value: Json; readonly line: number }
  | { readonly kind: 'fault'; readonly message: string; readonly line: number; readonly column: number };

/** The value of a document, or the items of a list. `onLoss` is told of each part that they lack, with its line. */
export function readValues(document: DocumentText, onLoss?: (loss: Loss, line: number) => void): readonly ReadValue[] {
  const { text, json } = document;
  const lineAt = createLineCounter(document);
  const lineOfLoss = createLineCounter(document);
  const valuesOf = (root: Json, start: number, items: readonly number[]): readonly ReadValue[] =>
    itemsOf(root)?.flatMap((item, index) => valuesOf(item, items[index] ?? start, [])) ?? [
      { kind: 'value', value: root, line: lineAt(start) },
    ];
  if (json && onLoss) for (const loss of listJsonLosses(text, json)) onLoss(loss, lineOfLoss(loss.offset));
  if (json) return valuesOf(json.value, text.indexOf('{'), json.items);
  const parsed = parseManifestDocument(text);
  if (parsed instanceof SyntaxFault) {
    const { message, offset } = parsed;
    return [{ kind: 'fault', message, line: lineAt(offset), column: offset - text.slice(0, offset).lastIndexOf('\n') }];
  }
  if (onLoss) for (const loss of listLosses(text, parsed)) onLoss(loss, lineOfLoss(loss.offset));

  return parsed.roots.flatMap(({ value, start, entries }) => {
    const items = entries?.findLast(({ name }) => name === 'items')?.node.items ?? [];
    return valuesOf(
      value,
      parsed.offsetOf(start),
      items.map((item) => parsed.offsetOf(item.start)),
    );
  });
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
