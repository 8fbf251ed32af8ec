/** Writes objects as YAML for people: short lists on one line, comments above what they are about. */
import { Document, isNode, isScalar, visit, type YAMLMap, type YAMLSeq } from 'yaml';
import type { FieldPath } from '#engine/kubernetes';
import { SAFE_STRINGS, withEscapes } from './write-strings.ts';

export interface Commented {
  readonly object: object;
  /** One or more lines, above the value at a path. */
  readonly comments: readonly { readonly path: FieldPath; readonly text: string }[];
  /** Short maps, and short lists of them, take one line too. */
  readonly isCompact?: boolean;
}

export function writeYaml(documents: readonly Commented[]): string {
  return documents.map(documentText).join('---\n');
}

/** In characters of JSON, whose quotes take about as much room as the key and the indentation of a line. */
const SHORT_LENGTH = 120;

const isShort = (collection: YAMLMap | YAMLSeq): boolean => JSON.stringify(collection).length <= SHORT_LENGTH;

function documentText({ object, comments, isCompact = false }: Commented): string {
  const document = new Document(object, { aliasDuplicateObjects: false, ...SAFE_STRINGS });
  visit(document, {
    Seq: (_, list) => {
      list.flow = list.items.every(isScalar) || (isCompact && isShort(list));
    },
    Map: (_, map) => {
      map.flow = isCompact && isShort(map);
    },
  });
  for (const { path, text } of comments) {
    const node = document.getIn(path, true);
    if (isNode(node)) node.commentBefore = withEscapes(text).replace(/^/gm, ' ');
  }
  return document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false, blockQuote: 'literal' });
}
