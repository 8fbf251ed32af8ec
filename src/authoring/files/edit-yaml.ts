/** Edits YAML files of users, and keeps their comments. docs/adr/0009-yaml.md says why that takes two libraries. */
import { type Document, isMap, isNode, type Node, parseDocument, visit } from 'yaml';
import { readYaml, readYamlValues, SAFE_STRINGS } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { goJson, isObject, type Json, objectAt, valueAt } from '#engine/values';
import { withLineEndsOf } from './line-ends.ts';

/**
 * Reads an edited text back, and says whether its documents have exactly the `expected` values. A repeated key fails
 * that, unless the text `hadRepeatedKey` before.
 */
export function readsBackAs(edited: string, expected: readonly Json[], { hadRepeatedKey = false } = {}): boolean {
  const values = hadRepeatedKey
    ? readYaml({ name: '', text: edited }).documents.map(({ value }) => value)
    : readYamlValues(edited);
  return goJson(values) === goJson(expected);
}

/** Returns the `edited` text if it `readsBackAs` expected. Otherwise it throws `InputError`. */
export function verifyEdit(file: string, edited: string, expected: readonly Json[], what: string): string {
  if (readsBackAs(edited, expected)) return edited;

  throw new InputError(
    `\`${file}\` was not written: an edit of ${what} would change other values too. Write its anchors and merge keys out, or edit it by hand`,
  );
}

export interface Assignment {
  readonly path: readonly string[];
  readonly value: Json;
  readonly isOnOneLine?: boolean;
  /** Stands above a new key of the top level. */
  readonly comment?: string;
}

/** Sets values in the text of a file with one map, in YAML or JSON. Throws `InputError`. */
export function assignValues(file: string, text: string, assignments: readonly Assignment[]): string {
  const document = parseDocument(text, SAFE_STRINGS);
  const what = assignments.map(({ path }) => `\`${path.join('.')}\``).join(', ');
  const [error] = document.errors;
  if (error)
    throw new InputError(`\`${file}\` cannot be edited, so set ${what} by hand: ${error.message}`, { cause: error });

  let [expected = null] = readYamlValues(text);
  for (const assignment of assignments) {
    assign(document, expected, assignment);
    expected = withValueAt(expected, assignment.path, assignment.value);
  }

  const edited = /\.json$/i.test(file)
    ? `${JSON.stringify(document, null, 2)}\n`
    : document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false });
  return verifyEdit(file, withLineEndsOf(text, edited), [expected], what);
}

/** Maps on the way are created. */
export function withValueAt(root: Json | undefined, [key, ...rest]: readonly string[], value: Json): Json {
  return key === undefined
    ? value
    : { ...(isObject(root) && root), [key]: withValueAt(valueAt(root, key), rest, value) };
}

function assign(document: Document, before: Json, { path, value, isOnOneLine = false, comment }: Assignment): void {
  expandAliases(document, path);

  for (const parent of listParents(path)) {
    const node = document.getIn(parent);
    // A map that is not written here can still come from a merge key.
    if (isMap(node)) node.flow = false;
    else document.setIn(parent, document.createNode(objectAt(before, ...parent) ?? {}));
  }

  const node = document.createNode(value, { flow: isOnOneLine });
  if (comment === undefined) document.setIn(path, node);
  else
    document.set(
      Object.assign(document.createNode(path[0]), { spaceBefore: true, commentBefore: ` ${comment}` }),
      node,
    );
}

/** Replaces each alias by a copy if an edit at `path` goes through it, or changes what it names. */
export function expandAliases(document: Document, path: readonly string[]): void {
  const parents = listParents(path);
  const replaced = listNodes(document.getIn(path, true));

  visit(document, {
    Alias(_, alias) {
      const target = alias.resolve(document);
      const edited = [...parents.map((parent) => document.getIn(parent, true)), ...replaced];
      if (!target || !edited.some((node) => node === alias || node === target)) return undefined;

      const copy = target.clone() as Node;
      for (const node of listNodes(copy)) delete node.anchor;
      return copy;
    },
  });
}

function listParents(path: readonly string[]): readonly (readonly string[])[] {
  return path.map((_, depth) => path.slice(0, depth));
}

function listNodes(root: unknown): readonly Node[] {
  const nodes: Node[] = [];
  if (isNode(root)) visit(root, { Node: (_, node) => void nodes.push(node) });
  return nodes;
}
