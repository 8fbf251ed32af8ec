/** Two layouts of the same YAML: a short one for readers, and one with a line for each value, which merges better. */
import {
  Document,
  isCollection,
  isPair,
  isScalar,
  type Node,
  parseDocument,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';

const STYLE = { indentSeq: false, lineWidth: 0, flowCollectionPadding: false } as const;
/** With its key and its indentation, such a collection still fits a wide editor. */
const LONGEST_INLINE = 135;
/** People add to these, or scripts read them by line. */
const ALWAYS_BLOCK: readonly unknown[] = ['run', 'script', 'before_script', 'concurrency'];

export function yamlText(value: object): string {
  return new Document(value, { aliasDuplicateObjects: false }).toString(STYLE);
}

export function formatWorkflow(document: Document): string {
  return document.toString(STYLE);
}

/** Puts each short collection of plain values on the line of its key. Throws for invalid YAML. */
export function inlineShortCollections(text: string): string {
  const document = parseDocument(text);
  visit(document, {
    Pair(_, { key, value }) {
      if (!isCollection(value) || ALWAYS_BLOCK.includes(String(key)) || !fitsOneLine(value)) return;
      value.flow = true;
      moveComment(valuesOf(value).at(-1), value);
    },
  });
  return document.toString(STYLE);
}

/** The reverse of `inlineShortCollections`. It also drops quotes that only the short layout needs. Throws for invalid YAML. */
export function expand(text: string): string {
  const document = parseDocument(text);
  visit(document, {
    Collection(_, collection) {
      if (collection.flow) moveComment(collection, valuesOf(collection).at(-1));
      collection.flow = false;
    },
    Scalar(_, scalar) {
      if (scalar.type === 'QUOTE_DOUBLE' && /[{,]/.test(String(scalar.value))) scalar.type = 'PLAIN';
    },
  });
  return document.toString(STYLE);
}

function valuesOf({ items }: YAMLMap | YAMLSeq): readonly Node[] {
  return items.map((item) => (isPair(item) ? item.value : item) as Node);
}

function fitsOneLine(collection: YAMLMap | YAMLSeq): boolean {
  const values = valuesOf(collection);
  if (!values.every(isScalar)) return false;

  // Older parsers of YAML refuse the colon of an unquoted URL between braces.
  if (values.some((value) => String(value).includes('://'))) return false;

  const hasInnerComment = values.slice(0, -1).some((value) => value.comment);
  return !hasInnerComment && JSON.stringify(collection).length <= LONGEST_INLINE;
}

function moveComment(from: Node | undefined, to: Node | undefined): void {
  if (!from?.comment || !to || to.comment) return;
  to.comment = from.comment;
  from.comment = null;
}
