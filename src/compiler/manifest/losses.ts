/** Says what kubectl drops or misplaces of a document that it accepts, for readers that keep no places. */
import { spanAt } from '#engine/diagnostics';
import { isList, isObject, type Json, stringAt } from '#engine/values';
import { type ParsedDocument, parseManifestDocument } from './parse-document.ts';
import type { DocumentText } from './split-documents.ts';
import { explainRemark } from './yaml.ts';
import { SyntaxFault } from './yaml-events.ts';
import type { YamlNode } from './yaml-nodes.ts';

export interface Loss {
  readonly message: string;
  /** The offset in the text of the document. */
  readonly offset: number;
  /** The kind and name of the object, if a whole one is lost. */
  readonly object?: string;
}

/** Lists the repeated keys and the first invisible character, in the order of the text. */
export function listLosses(text: string, { roots, remarks, offsetOf }: ParsedDocument): readonly Loss[] {
  if (remarks.length === 0) return [];

  const source = { name: '', text };
  const repeatedKeys = new Set(remarks.filter(({ code }) => code === 'duplicate-key').map(({ node }) => node));
  const joined = roots.filter((root) => listEntries(root, 'kind').some(({ key }) => repeatedKeys.has(key)));
  const joinedKeys = new Set(joined.flatMap(({ entries = [] }) => entries.map(({ key }) => key)));

  const repeats = [...repeatedKeys]
    .filter((node) => !joinedKeys.has(node))
    .map((node) => ({
      offset: offsetOf(node.start),
      message: `the key \`${node.value}\` is repeated, and only the last counts`,
    }));

  // A pasted text has one in each line.
  const invisible = remarks
    .filter(({ code }) => code === 'invisible-character' || code === 'invisible-indent')
    .flatMap((remark) => explainRemark(remark, spanAt(source, offsetOf(remark.node.start), offsetOf(remark.node.end))))
    .map(({ message, help, span }, _, { length }) => ({
      offset: span?.start ?? 0,
      message: `${message}${length > 1 ? `, and of ${length - 1} more` : ''}: ${help}`,
    }));

  const dropped = joined.flatMap((root) => listDroppedObjects(root, offsetOf));
  return [...dropped, ...repeats, ...invisible.slice(0, 1)].sort((a, b) => a.offset - b.offset);
}

/** Names all but the last of several manifests that were joined without `---`. */
function listDroppedObjects(root: YamlNode, offsetOf: ParsedDocument['offsetOf']): readonly Loss[] {
  const kinds = listEntries(root, 'kind');
  const metadata = listEntries(root, 'metadata');

  return kinds.slice(1).map(({ key }, index) => {
    const name = `${kinds[index]?.node.value} ${stringAt(metadata[index]?.node.value, 'name')}`.trim();
    const message = `the key \`kind\` is repeated, so the ${name} before it is not checked: put \`---\` between the objects`;
    return { offset: offsetOf(key.start), message, object: name };
  });
}

function listEntries({ entries = [] }: YamlNode, name: string): NonNullable<YamlNode['entries']> {
  return entries.filter((entry) => entry.name === name);
}

/** Lists the repeated keys of valid JSON. It takes the slow YAML parser only if the value has lost a key. */
export function listJsonLosses(text: string, { value, keys }: NonNullable<DocumentText['json']>): readonly Loss[] {
  if (countKeys(value) === keys) return [];

  const parsed = parseManifestDocument(text);
  if (parsed instanceof SyntaxFault) return [{ offset: 0, message: 'a key is repeated, and only the last counts' }];
  return listLosses(text, parsed);
}

function countKeys(value: Json): number {
  if (isList(value)) return value.reduce((sum: number, item: Json) => sum + countKeys(item), 0);
  return isObject(value) ? Object.values(value).reduce((sum: number, item) => sum + 1 + countKeys(item), 0) : 0;
}
