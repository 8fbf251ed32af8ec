/** Reads a YAML or JSON file as kubectl does, and keeps the place of every value. */

import {
  type Diagnostic,
  helpForInvisible,
  INVISIBLE_CHARACTER,
  nameOfInvisible,
  type Source,
  type Span,
  spanAt,
} from '#engine/diagnostics';
import type { FieldPath } from '#engine/kubernetes';
import type { Json } from '#engine/values';
import type { Places } from './manifest.ts';
import { parseManifestDocument } from './parse-document.ts';
import { scalarOffsets } from './scalar-offsets.ts';
import { type DocumentText, DocumentTooLarge, splitDocuments } from './split-documents.ts';
import { UNQUOTED_NEGATION } from './unquoted-negation.ts';
import { SyntaxFault } from './yaml-events.ts';
import type { Remark, YamlNode } from './yaml-nodes.ts';

export interface YamlDocument {
  readonly value: Json;
  readonly places: Places;
  /** What kubectl accepts and its author probably did not mean. A repeated key is an error here. */
  readonly remarks: readonly Diagnostic[];
}

interface YamlFile {
  readonly documents: readonly YamlDocument[];
  /** Syntax errors. */
  readonly diagnostics: readonly Diagnostic[];
}

/** The documents of a file. Empty documents and those with syntax errors are left out. */
export function readYaml(source: Source): YamlFile {
  try {
    const all = [...splitDocuments([source.text])].map((document) => readOne(document, source));
    return { documents: all.flatMap((one) => one.documents), diagnostics: all.flatMap((one) => one.diagnostics) };
  } catch (error) {
    if (error instanceof DocumentTooLarge) return unreadable(error.message, spanAt(source, 0));
    throw error;
  }
}

/** Reads only the values, for a caller that reports no errors. A document with an error is left out. */
export function readYamlValues(text: string): readonly Json[] {
  const { documents } = readYaml({ name: '', text });
  return documents
    .filter(({ remarks }) => remarks.every(({ severity }) => severity !== 'error'))
    .map(({ value }) => value);
}

function readOne({ text, offset, json }: DocumentText, source: Source): YamlFile {
  const parsed = parseManifestDocument(text);
  if (parsed instanceof SyntaxFault) {
    if (!json) return unreadable(parsed.message, spanAt(source, offset + parsed.offset));
    const { value } = json;
    const places = placesOf({ value, start: 0, end: 0 }, () => spanAt(source, offset));
    return { documents: [{ value, places, remarks: [] }], diagnostics: [] };
  }
  const spanOf = ({ start, end }: YamlNode): Span =>
    spanAt(source, offset + parsed.offsetOf(start), offset + parsed.offsetOf(end));
  const documents = parsed.roots.map((root, index) => ({
    value: json ? json.value : root.value,
    places: placesOf(root, spanOf),
    remarks: index === 0 ? parsed.remarks.flatMap((remark) => explainRemark(remark, spanOf(remark.node))) : [],
  }));
  return { documents, diagnostics: [] };
}

function unreadable(message: string, span: Span): YamlFile {
  const { text } = span.source;
  const line = text.slice(text.lastIndexOf('\n', span.start - 1) + 1).split('\n', 1)[0] ?? '';
  const help = COLON_IN_PLAIN_VALUE.test(line) && {
    help: 'put the value in quotes, because YAML reads its `: ` as the end of a key',
  };
  return { documents: [], diagnostics: [{ severity: 'error', code: 'yaml-syntax', message, span, ...help }] };
}

/** A line like `expression: a ? b : c`. */
const COLON_IN_PLAIN_VALUE = /^[ -]*[\w./-]+: +[^\s"'[{|>#][^#]*:(?:\s|$)/;

/** Words a remark. `span` is the place of its node. */
export function explainRemark({ code, node }: Remark, span: Span): Diagnostic | readonly Diagnostic[] {
  if (code === 'duplicate-key')
    return { severity: 'error', code, message: 'the key is repeated', span, help: adviseOnRepeat(node) };
  if (code === 'yaml-tag') return { severity: 'warning', code, ...UNQUOTED_NEGATION, span };
  if (code === 'invisible-character' || code === 'invisible-indent') return invisibleIn(span, code);
  const message = `kubectl reads \`${span.source.text.slice(span.start, span.end)}\` as ${node.value}`;
  return { severity: 'warning', code, message, span, help: 'put it in quotes if it is a string' };
}

function adviseOnRepeat({ value }: YamlNode): string {
  return value === 'kind' ? 'if these are two objects, put `---` between them' : `only the last \`${value}\` counts`;
}

/** None for a character that is written as an escape, and so is meant. */
function invisibleIn({ source, start, end }: Span, code: string): readonly Diagnostic[] {
  const found = INVISIBLE_CHARACTER.exec(source.text.slice(start, end));
  if (!found) return [];
  const { 0: character, index } = found;
  const message = `${nameOfInvisible(character)} is part of this key or value`;
  const span = spanAt(source, start + index, start + index + character.length);
  return [{ severity: 'warning', code, message, span, help: helpForInvisible(character) }];
}

function placesOf(root: YamlNode, spanOf: (node: YamlNode) => Span): Places {
  return {
    span: (path) => spanOf(findNode(root, path).node),
    keySpan: (path) => {
      const { key, node } = findNode(root, path);
      return spanOf(key ?? node);
    },
    text: (path) => {
      const { node, isWhole } = findNode(root, path);
      if (!isWhole || typeof node.value !== 'string') return undefined;
      const { source, start, end } = spanOf(node);
      const offset = scalarOffsets(node.value, source.text.slice(start, end), start);
      return { name: source.name, text: node.value, parent: { source, offset } };
    },
  };
}

/** The node at a path, or the nearest one around it. */
export function findNode(
  root: YamlNode,
  path: FieldPath,
): { readonly node: YamlNode; readonly key: YamlNode | undefined; readonly isWhole: boolean } {
  let node = root;
  let key: YamlNode | undefined;
  for (const step of path) {
    const entry = node.entries?.findLast(({ name }) => name === String(step));
    const next = entry?.node ?? (typeof step === 'number' ? node.items?.[step] : undefined);
    key = entry?.key ?? key;
    if (!next || next.start < 0) return { node: entry?.key ?? node, key, isWhole: false };
    node = next;
  }
  return { node, key, isWhole: true };
}
