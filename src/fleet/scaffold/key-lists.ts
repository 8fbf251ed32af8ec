/** Edits the lists of trusted keys in the text of a project's files, and keeps all else, also comments. */
import { isScalar, isSeq, parseDocument } from 'yaml';
import { assignValues, readsBackAs, withValueAt } from '#authoring/files/edit-yaml.ts';
import { withLineEndsOf } from '#authoring/files/line-ends.ts';
import { readYamlValues, SAFE_STRINGS } from '#compiler/manifest';
import { stringsAt } from '#engine/values';

/** Gets a list of keys, and returns the list that replaces it. */
export type KeyListEdit = (keys: readonly string[]) => readonly string[];

const KEY = String.raw`ed25519(?:-sha256)?:[\w-]{43}`;

/**
 * POSTERN_PUBLIC_KEYS with its keys, outside a comment. It fits `NAME = "…"` in TOML, `NAME: …` in YAML or JSON, and
 * `name: NAME` followed by `value: …` in a container's `env`.
 */
const VARIABLE = new RegExp(
  String.raw`^(?!\s*//)([^#\n]*POSTERN_PUBLIC_KEYS["']?\s*(?:[:=]|,?\s*value:)\s*["']?)(${KEY}(?:\s*,\s*${KEY})*)`,
  'gm',
);

/** Edits each value of POSTERN_PUBLIC_KEYS in a file of any format. */
export function editVariable(text: string, edit: KeyListEdit): string {
  return text.replace(VARIABLE, (whole, start: string, value: string) => {
    const keys = value.split(',').map((key) => key.trim());
    const edited = edit(keys).join(',');
    return edited === keys.join(',') ? whole : `${start}${edited}`;
  });
}

/** Edits a list at the top level of a YAML file. Throws `InputError`. */
export function editYamlList(file: string, text: string, field: string, edit: KeyListEdit): string {
  const [before] = readYamlValues(text);
  const keys = stringsAt(before, field);
  const wanted = [...edit(keys)];
  if (wanted.join() === keys.join()) return text;

  const edited = withList(text, field, wanted);
  if (edited !== undefined && readsBackAs(edited, [withValueAt(before, [field], wanted)])) return edited;
  return assignValues(file, text, [{ path: [field], value: wanted }]);
}

/** Replaces the items of a list. `undefined` if the file has no such list, or an alias in its place. */
function withList(text: string, field: string, keys: readonly string[]): string | undefined {
  const document = parseDocument(text, SAFE_STRINGS);
  const list = document.get(field);
  if (!isSeq(list) || !list.range || document.errors.length > 0) return undefined;

  const [start, end] = list.range;
  if (list.flow) return `${text.slice(0, start)}${JSON.stringify(keys)}${text.slice(end)}`;

  // Keep the nodes of the keys that stay, because a comment often says whose key it is.
  const nodeOf = (key: string): unknown => list.items.find((item) => isScalar(item) && item.value === key);
  list.items = keys.map((key) => nodeOf(key) ?? document.createNode(key));
  return withLineEndsOf(text, document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false }));
}
