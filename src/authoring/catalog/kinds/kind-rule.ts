/** Edits a `policy.yaml`, so that the policy also matches a custom kind that has a Pod template at `spec.template`. */
import { type Document, isMap, isSeq, parseAllDocuments } from 'yaml';
import { withLineEndsOf } from '#authoring/files';
import { verifyEdit, withValueAt } from '#authoring/files/edit-yaml.ts';
import { readYamlValues } from '#compiler/manifest';
import { addedKindCondition, listAddedKinds } from '#compiler/prefilter';
import { InputError } from '#engine/diagnostics';
import { type NamedRule, TEMPLATE_KINDS } from '#engine/kubernetes';
import { isObject, type Json, type JsonObject, listAt, objectsAt, stringAt, stringifyJson } from '#engine/values';
import { POLICY } from '../copy-files.ts';
import { ruleCovers, ruleForKind, splitKind } from './custom-kind.ts';

const RULES = ['spec', 'matchConstraints', 'resourceRules'];
const EXCLUDED_RULES = ['spec', 'matchConstraints', 'excludeResourceRules'];
const CONDITIONS = ['spec', 'matchConditions'];
const HAS_TEMPLATE = 'dyn(object).?spec.?template.?spec.?containers[?0].hasValue()';

/** An added kind is treated as this one is. */
export const DEPLOYMENTS = 'deployments.apps';

/** The policy of a copy, as far as its bindings need it. */
export interface PolicyKinds {
  readonly name: string;
  /** The kinds that `--kind` has added. */
  readonly kinds: readonly string[];
  /** Those of `CREATE` and `UPDATE` for which the policy matches Deployments, and so the added kinds. */
  readonly operations: readonly string[];
}

/** Reads the validating policy `name` in the text of a `policy.yaml`. Without one, it has no kinds. */
export function readPolicyKinds(name: string, text: string): PolicyKinds {
  const policy = findPolicy(name, text);
  const kinds = listAddedKinds(objectsAt(policy, ...CONDITIONS).map((condition) => stringAt(condition, 'name')));
  return { name, kinds, operations: operationsFor(DEPLOYMENTS, rulesAt(policy, RULES)) };
}

/** Whether a shipped policy validates the Pod templates of workloads, and matches nothing but those and Pods. */
export function readsPodTemplates(name: string, text: string): boolean {
  const policy = findPolicy(name, text);
  const hasTemplate = (entry: string): boolean =>
    TEMPLATE_KINDS.some(({ resource }) => resource === entry.split('/')[0]);
  const rules = rulesAt(policy, RULES);

  return (
    operationsFor(DEPLOYMENTS, rules).length > 0 &&
    rules.every(({ resources = [] }) => resources.every(hasTemplate)) &&
    /\.\??template\b/.test(stringifyJson(policy ?? null))
  );
}

/**
 * Adds a resource rule for a kind, and a match condition that lets an object without a new template pass. The rest of
 * the text stays as it is written. Throws `InputError` if the copy cannot take the kind.
 */
export function withKindRule(name: string, text: string, kind: string): string {
  const { kinds, operations } = readPolicyKinds(name, text);
  if (kinds.includes(kind)) return withCurrentCondition(text, kind);

  const policy = findPolicy(name, text);
  if (!policy) throw new InputError(`its ${POLICY} has no policy of that name, or cannot be read`);
  if (operations.length === 0) throw new InputError('it does not match Deployments any more');
  if ([RULES, EXCLUDED_RULES].some((path) => operationsFor(kind, rulesAt(policy, path)).length > 0))
    throw new InputError(`a rule of your own in its ${POLICY} covers ${kind}. Remove that, and run this again`);

  const additions = [
    { path: RULES, item: `- ${formatRule(ruleForKind(kind, operations))}\n` },
    { path: CONDITIONS, item: conditionText(kind, text) },
  ];
  const edited = additions.reduce((result, { path, item }) => appendItem(name, result, path, item), text);

  const withItems = (value: Json): Json =>
    additions.reduce(
      (result, { path, item }) =>
        withValueAt(result, path, [...listAt(result, ...path), ...listAt(readYamlValues(item)[0])]),
      value,
    );
  const expected = readYamlValues(text).map((value) => (isPolicy(name, value) ? withItems(value) : value));
  return verifyEdit(POLICY, edited, expected, 'its rules and match conditions');
}

/** Lists the added kinds whose match condition still judges each update. */
export function listOutdatedKinds(name: string, text: string): readonly string[] {
  return readPolicyKinds(name, text).kinds.filter((kind) => withCurrentCondition(text, kind) !== text);
}

function conditionText(kind: string, policyText: string): string {
  const lines = [isOtherKind(kind), ...templateTests(policyText)];
  return `# An object without a new Pod template passes. Keep this name: postern knows the added kind by it.
- name: ${addedKindCondition(kind)}
  expression: >-
    ${lines.join('\n    ')}
`;
}

function isOtherKind(kind: string): string {
  const { resource, group } = splitKind(kind);
  return `request.resource.group != '${group}' || request.resource.resource != '${resource}' ||`;
}

/** The lines of CEL that are true for a new or changed template, or for new `replicas` if the policy reads those. */
function templateTests(policyText: string): readonly string[] {
  const fields = /spec\.\??replicas\b/.test(policyText) ? ['template', 'replicas'] : ['template'];
  const changes = fields.map((field) => `dyn(object).?spec.?${field} != dyn(oldObject).?spec.?${field}`);
  return [`${HAS_TEMPLATE} &&`, `(${['oldObject == null', ...changes].join(' || ')})`];
}

/** Extends a kind's match condition that ends with `HAS_TEMPLATE`. One that the team has rewritten stays as it is. */
function withCurrentCondition(text: string, kind: string): string {
  const lines = text.split(/\r?\n/);
  const at = lines.findIndex((line, index) => {
    const isLast = indentOf(lines[index + 1] ?? '').length < indentOf(line).length;
    return line.trim() === HAS_TEMPLATE && lines[index - 1]?.trim() === isOtherKind(kind) && isLast;
  });
  if (at < 0) return text;

  const tests = templateTests(text).map((test) => indentOf(lines[at] ?? '') + test);
  return withLineEndsOf(text, lines.toSpliced(at, 1, ...tests).join('\n'));
}

function indentOf(line: string): string {
  return line.slice(0, line.length - line.trimStart().length);
}

/** Formats a rule on lines of its own, as the shipped ones are. */
function formatRule(rule: JsonObject): string {
  const quoted = (value: Json): string =>
    listAt(value)
      .map((item) => JSON.stringify(item))
      .join(', ');
  return Object.entries(rule)
    .map(([field, value]) => `${field}: [${quoted(value)}]`)
    .join('\n  ');
}

/** Appends the lines of an item to a list of the policy, at the list's indentation. Throws `InputError`. */
function appendItem(name: string, text: string, path: readonly string[], item: string): string {
  const isWanted = (document: Document): boolean => document.errors.length === 0 && isPolicy(name, document.toJS());
  const list = parseAllDocuments(text).find(isWanted)?.getIn(path, true);
  const last = isSeq(list) && !list.flow ? list.items.at(-1) : undefined;
  if (!isSeq(list) || !list.range || !isMap(last) || !last.range)
    throw new InputError(`\`${path.join('.')}\` in its ${POLICY} must be a list with a \`-\` before each item`);

  const indent = ' '.repeat(list.range[0] - text.lastIndexOf('\n', list.range[0]) - 1);
  const lineEnd = text.indexOf('\n', last.range[1] - 1);
  const head = lineEnd < 0 ? text + withLineEndsOf(text, '\n') : text.slice(0, lineEnd + 1);
  return head + withLineEndsOf(text, item.replace(/^(?=.)/gm, indent)) + text.slice(head.length);
}

function findPolicy(name: string, text: string): JsonObject | undefined {
  return readYamlValues(text).find((value) => isPolicy(name, value));
}

function isPolicy(name: string, value: Json): value is JsonObject {
  return (
    isObject(value) && value['kind'] === 'ValidatingAdmissionPolicy' && stringAt(value, 'metadata', 'name') === name
  );
}

function rulesAt(policy: JsonObject | undefined, path: readonly string[]): readonly NamedRule[] {
  return objectsAt(policy, ...path) as readonly NamedRule[];
}

function operationsFor(kind: string, rules: readonly NamedRule[]): readonly string[] {
  return ['CREATE', 'UPDATE'].filter((operation) => rules.some((rule) => ruleCovers(rule, kind, operation)));
}
