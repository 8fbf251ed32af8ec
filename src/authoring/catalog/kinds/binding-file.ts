/** Edits single documents of a file with bindings. The text of each other document stays exactly as it is written. */
import { type Document, isMap, isSeq, parseDocument } from 'yaml';
import { withLineEndsOf } from '#authoring/files';
import { expandAliases, verifyEdit, withValueAt } from '#authoring/files/edit-yaml.ts';
import { SAFE_STRINGS } from '#compiler/manifest';
import type { NamedRule } from '#engine/kubernetes';
import { editAt, goJson, type JsonObject, objectAt, objectsAt, withMember } from '#engine/values';
import { documentText, readBinding } from '../workload-bindings.ts';

const MATCH = ['spec', 'matchResources'];
const EXCLUSIONS = [...MATCH, 'excludeResourceRules'];

export interface FileDocument {
  /** With its line `---`, if it has one. */
  readonly text: string;
  /** The parsed document. It is `{}` if the document has a syntax error, or is not a YAML mapping. */
  readonly object: JsonObject;
}

export function splitFile(text: string): readonly FileDocument[] {
  return text.split(/^(?=---(?:\s|$))/m).map((part) => ({ text: part, object: readBinding(parse(part)) }));
}

/** The reverse of `splitFile`. `original` is the file's earlier text, whose line ends new documents get. */
export function joinFile(original: string, documents: readonly FileDocument[]): string {
  return documents.reduce((file, { text }) => {
    const lacksLineEnd = file !== '' && !file.endsWith('\n');
    const lacksSeparator = file !== '' && !text.startsWith('---');
    return file + withLineEndsOf(original, `${lacksLineEnd ? '\n' : ''}${lacksSeparator ? '---\n' : ''}`) + text;
  }, '');
}

export function bindingRules(
  binding: JsonObject,
  field: 'resourceRules' | 'excludeResourceRules',
): readonly NamedRule[] {
  return objectsAt(binding, ...MATCH, field) as readonly NamedRule[];
}

/** Appends a rule to a binding's `excludeResourceRules`. `file` is its name. Throws `InputError`. */
export function withExclusion(file: string, binding: FileDocument, rule: JsonObject): FileDocument {
  const expected = withValueAt(binding.object, EXCLUSIONS, [...objectsAt(binding.object, ...EXCLUSIONS), rule]);

  return edited(file, binding, expected as JsonObject, (document) => {
    if (!isMap(document.getIn(MATCH))) document.setIn(MATCH, document.createNode({}));
    if (!isSeq(document.getIn(EXCLUSIONS))) document.setIn(EXCLUSIONS, document.createNode([]));
    document.addIn(EXCLUSIONS, document.createNode(rule, { flow: true }));
  });
}

/** Undoes `withExclusion`, and removes the fields that become empty. Throws `InputError`. */
export function withoutExclusion(file: string, binding: FileDocument, rule: JsonObject): FileDocument {
  const rules = objectsAt(binding.object, ...EXCLUSIONS);
  const index = rules.findIndex((other) => goJson(other) === goJson(rule));
  if (index < 0) return binding;

  const rest = rules.toSpliced(index, 1);
  const match = withMember(
    objectAt(binding.object, ...MATCH) ?? {},
    'excludeResourceRules',
    rest.length > 0 ? rest : undefined,
  );
  const isMatchEmpty = Object.keys(match).length === 0;
  const expected = editAt(binding.object, ['spec'], (spec) =>
    withMember(spec, 'matchResources', isMatchEmpty ? undefined : match),
  );

  const path = rest.length > 0 ? [...EXCLUSIONS, index] : EXCLUSIONS;
  return edited(file, binding, expected, (document) => void document.deleteIn(isMatchEmpty ? MATCH : path));
}

function edited(
  file: string,
  { text }: FileDocument,
  expected: JsonObject,
  edit: (document: Document) => void,
): FileDocument {
  const [separator = ''] = /^---.*\r?\n/.exec(text) ?? [];
  const document = parse(text.slice(separator.length));
  expandAliases(document, EXCLUSIONS);
  edit(document);

  const body = /\.json$/i.test(file) ? `${JSON.stringify(document, null, 2)}\n` : documentText(document);
  return { text: verifyEdit(file, separator + withLineEndsOf(text, body), [expected], 'its rules'), object: expected };
}

function parse(text: string): Document {
  return parseDocument(text, SAFE_STRINGS);
}
