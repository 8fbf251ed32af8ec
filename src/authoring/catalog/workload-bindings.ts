/**
 * Most shipped policies deny a Pod, and only warn about its workload, in a second binding. A Deployment with the strategy
 * `Recreate` then loses its old Pods and gets no new ones. `--workloads` makes that binding deny too, or adds one.
 * It never changes a binding for Pods. Whether the result is right is decided in `edit-check/`.
 */

import { isDeepStrictEqual } from 'node:util';
import { Document, isSeq, parseAllDocuments } from 'yaml';
import { withLineEndsOf } from '#authoring/files';
import { verifyEdit, withValueAt } from '#authoring/files/edit-yaml.ts';
import { coverAllWorkloads, partnersOf, type SplitBinding, splitBindingOf } from '#authoring/lint/split-bindings.ts';
import { readYamlValues, SAFE_STRINGS } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { isObject, type Json, type JsonObject, listAt, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { BINDING, POLICY } from './copy-files.ts';

/** The shipped comment that says why the binding only warns. */
const WARNING_COMMENT = /^ *# (?:Workloads are|An? .* is) only warned about[,:].*\r?\n/gm;

/** Gives what kubectl would read. It is empty for a document that has errors, or is not a map. */
export function readBinding(document: Document): JsonObject {
  const [value] = document.errors.length > 0 ? [] : readYamlValues(documentText(document));
  return isObject(value) ? value : {};
}

export const hasBinding = (document: Document): boolean => Object.keys(readBinding(document)).length > 0;

export const bindingDocumentName = (binding: Document): string => stringAt(readBinding(binding), 'metadata', 'name');

export const denies = (binding: Document): boolean =>
  [valueAt(readBinding(binding), 'spec', 'validationActions')].flat().includes('Deny');

export const documentText = (document: Document): string =>
  document.toString({ directives: false, lineWidth: 0, indentSeq: false, flowCollectionPadding: false });

interface WrittenBinding extends SplitBinding {
  readonly document: Document;
}

function bindingsIn(documents: readonly Document[]): readonly WrittenBinding[] {
  return documents.filter(hasBinding).map((document) => ({ ...splitBindingOf(readBinding(document)), document }));
}

/** Those that deny Pods, while some of their workloads pass. */
function lackingWorkloads<Binding extends SplitBinding>(all: readonly Binding[]): readonly Binding[] {
  const denying = all.filter((binding) => binding.denies);
  return denying.filter((binding) => binding.side === 'pods' && !coverAllWorkloads(partnersOf(binding, denying)));
}

/**
 * Edits a `binding.yaml`, so that each binding in it that denies Pods has a partner that denies their workloads.
 * A partner that only warns is switched, if it still has its shipped rules. Otherwise a new one is added.
 * `shipped` is the text of the shipped `deny.yaml.off`, and `others` are the project's bindings in other files.
 */
export function denyingWorkloads(text: string, shipped: string, others: readonly JsonObject[] = []): string {
  const [model] = bindingsIn(parseAllDocuments(shipped)).filter((binding) => !binding.denies);
  if (!model) return text;

  const rules = rulesOf(readBinding(model.document));
  const elsewhere = others.map(splitBindingOf);
  const lackingIn = (own: readonly WrittenBinding[]): readonly SplitBinding[] =>
    lackingWorkloads([...own, ...elsewhere]);

  const written = bindingsIn(parseAllDocuments(text));
  const partners = lackingIn(written).flatMap((forPods) => partnersOf(forPods, written));
  const warning = written
    .filter((binding) => !binding.denies && partners.includes(binding))
    .filter(({ document }) => isDeepStrictEqual(rulesOf(readBinding(document)), rules));
  const switched = withDeny(text, warning);

  const own = bindingsIn(parseAllDocuments(switched));
  const lacking = lackingIn(own);
  const taken = [...own, ...elsewhere].map(({ name }) => name);
  const added = own
    .filter((binding) => lacking.includes(binding))
    .map(({ name, document }) => partnerFor(readBinding(document), freeName(name, taken), rules));

  const edited = withDocuments(switched, added);
  if (edited === text) return text;

  const isSwitched = (binding: Json): boolean =>
    warning.some(({ name }) => name === stringAt(binding, 'metadata', 'name'));
  const kept = readYamlValues(text).map((binding) => (isSwitched(binding) ? withDenyAction(binding) : binding));
  return verifyEdit(
    BINDING,
    edited.replace(WARNING_COMMENT, ''),
    [...kept, ...added.map(readBinding)],
    'its bindings for workloads',
  );
}

/** What `withDeny` should do to a binding. */
function withDenyAction(binding: Json): Json {
  const actions = listAt(binding, 'spec', 'validationActions');
  const replaced = actions.includes('Warn') ? 'Warn' : 'Audit';
  return withValueAt(
    binding,
    ['spec', 'validationActions'],
    actions.map((action) => (action === replaced ? 'Deny' : action)),
  );
}

/** The `resourceRules` and `excludeResourceRules` of a binding, where it has them. */
function rulesOf(binding: JsonObject): JsonObject {
  const fields = Object.entries(objectAt(binding, 'spec', 'matchResources') ?? {});
  return Object.fromEntries(fields.filter(([field]) => RULE_FIELDS.includes(field)));
}

const RULE_FIELDS: readonly string[] = ['resourceRules', 'excludeResourceRules'];

/** A copy of a binding for Pods, with its selectors, clusters, params and actions, but with the rules for workloads. */
function partnerFor(forPods: JsonObject, name: string, rules: JsonObject): Document {
  const fields = Object.entries(objectAt(forPods, 'spec', 'matchResources') ?? {});
  const selectors = Object.fromEntries(fields.filter(([field]) => !RULE_FIELDS.includes(field)));

  const partner = new Document(
    {
      ...forPods,
      metadata: { ...objectAt(forPods, 'metadata'), name },
      spec: { ...objectAt(forPods, 'spec'), matchResources: { ...selectors, ...rules } },
    },
    SAFE_STRINGS,
  );
  partner.commentBefore = ` Denies workloads where ${stringAt(forPods, 'metadata', 'name')} denies Pods. Edit both alike.`;
  return partner;
}

function freeName(forPods: string, taken: readonly string[]): string {
  let name = `${forPods}-workloads`;
  while (taken.includes(name)) name += '-deny';
  return name;
}

function withDocuments(text: string, documents: readonly Document[]): string {
  if (documents.length === 0) return text;

  const added = documents.map((document) => `---\n${documentText(document)}`).join('');
  return text + withLineEndsOf(text, text.endsWith('\n') ? added : `\n${added}`);
}

/** Only the actions change, so that the rest of the file stays as it was written. */
function withDeny(text: string, bindings: readonly WrittenBinding[]): string {
  const actions = bindings.map(({ document }) => document.getIn(['spec', 'validationActions'], true));
  const ranges = actions.flatMap((list) => (isSeq(list) && list.range ? [list.range] : []));

  return ranges.reduceRight((all, [start, end]) => {
    const list = all.slice(start, end);
    // k8s: a binding must not have both `Warn` and `Deny`.
    return all.slice(0, start) + list.replace(list.includes('Warn') ? 'Warn' : 'Audit', 'Deny') + all.slice(end);
  }, text);
}

/** Like Kubernetes' own Pod Security admission, these judge each update of a workload. The others let it scale. */
const JUDGING_EACH_UPDATE: readonly string[] = ['pod-security-baseline', 'pod-security-restricted'];

const CONDITION_NAME = 'template-is-new-or-changed';
export const SCALING_CONDITION = `# Workloads are denied, so an older violator could otherwise not even be scaled down.
- name: ${CONDITION_NAME}
  expression: >-
    oldObject == null || object.kind == 'Pod' ||
    object.?template.or(object.?spec.?template).or(object.?spec.?jobTemplate).orValue({}) !=
    oldObject.?template.or(oldObject.?spec.?template).or(oldObject.?spec.?jobTemplate).orValue({})
`;

/** The text of a `policy.yaml` that admits an update which leaves the template as it was. Throws `InputError`. */
export function allowingScaling(policy: string, text: string): string {
  if (!JUDGING_EACH_UPDATE.includes(policy) || text.includes(CONDITION_NAME)) return text;

  const [head, indent] = /^ *matchConditions:.*\r?\n(?=(?:\s*#.*\r?\n)*( *)- )/m.exec(text) ?? [];
  if (head === undefined)
    throw new InputError(
      `nothing was written: add this to the matchConditions of ${policy}, and run this again\n${SCALING_CONDITION}`,
    );

  const edited = text.replace(
    head,
    () => head + withLineEndsOf(text, SCALING_CONDITION.replace(/^(?=.)/gm, indent ?? '')),
  );
  const path = ['spec', 'matchConditions'];
  const expected = readYamlValues(text).map((value) =>
    stringAt(value, 'kind') === 'ValidatingAdmissionPolicy' && stringAt(value, 'metadata', 'name') === policy
      ? withValueAt(value, path, [...listAt(readYamlValues(SCALING_CONDITION)[0]), ...listAt(value, ...path)])
      : value,
  );
  return verifyEdit(POLICY, edited, expected, `the match conditions of ${policy}`);
}

/** What to add to "denies now" for the text of a `binding.yaml`. Empty if it denies workloads too. */
export function workloadNote(text: string): string {
  const all = bindingsIn(parseAllDocuments(text));
  const [forPods] = lackingWorkloads(all);
  if (!forPods) return '';

  const { document: binding } = all.find(({ side, denies }) => side === 'workloads' && !denies) ?? {};
  if (!binding) return '; workloads are not checked, unless you use --enforce --workloads';

  const rules = objectsAt(readBinding(binding), 'spec', 'matchResources', 'resourceRules');
  const isForUpdates = rules.length > 0 && rules.every(({ operations }) => String(operations) === 'UPDATE');
  const updates = bindingDocumentName(binding).endsWith('-helm') ? 'updates by Helm' : 'updates of workloads';
  return `; it denies, but ${isForUpdates ? updates : 'workloads'} only get a warning, unless you use --enforce --workloads`;
}
