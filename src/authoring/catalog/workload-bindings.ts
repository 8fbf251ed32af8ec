/**
 * Most shipped policies deny a Pod, and only warn about its workload, in a second binding. A Deployment with the strategy
 * `Recreate` then loses its old Pods and gets no new ones. `--workloads` makes that binding deny too.
 */
import { type Document, isSeq, parseAllDocuments } from 'yaml';
import { withLineEndsOf } from '#authoring/files';
import {
  coverAllWorkloads,
  isForWorkloads,
  mismatchText,
  partnersOf,
  type SplitBinding,
  splitBindingOf,
  strayDenials,
} from '#authoring/lint/split-bindings.ts';
import { InputError } from '#engine/diagnostics';
import { isObject, type JsonObject, objectsAt, stringAt, valueAt } from '#engine/values';

/** The shipped comment that says why the binding only warns. */
const WARNING_COMMENT = /^ *# (?:Workloads are|An? .* is) only warned about[,:].*\r?\n/gm;

export const nameOf = (binding: Document): string => stringAt(binding.toJS(), 'metadata', 'name');

export const denies = (binding: Document): boolean =>
  [valueAt(binding.toJS(), 'spec', 'validationActions')].flat().includes('Deny');

export const documentText = (document: Document): string =>
  document.toString({ directives: false, lineWidth: 0, indentSeq: false, flowCollectionPadding: false });

interface WrittenBinding extends SplitBinding {
  readonly document: Document;
}

function bindingsIn(documents: readonly Document[]): readonly WrittenBinding[] {
  return documents
    .filter((document) => isObject(document.toJS()))
    .map((document) => ({ ...splitBindingOf(document.toJS()), document }));
}

/** Those that deny Pods, while some of their workloads pass. */
function lackingWorkloads<Binding extends SplitBinding>(all: readonly Binding[]): readonly Binding[] {
  const denying = all.filter((binding) => binding.denies);
  return denying.filter((binding) => binding.side === 'pods' && !coverAllWorkloads(partnersOf(binding, denying)));
}

/** What `denyingWorkloads` needs to know of a copy that a team may have edited. */
export interface Surroundings {
  /** Of `binding.yaml`, for messages. */
  readonly path: string;
  /** The policy's bindings in other files. */
  readonly others: readonly JsonObject[];
  /** Whether the policy matches Pods, and not only workloads. */
  readonly judgesPods: boolean;
}

/**
 * Makes a `binding.yaml` deny workloads exactly where it denies their Pods. A binding for workloads is switched if it
 * applies where a denying one for Pods does. A binding for Pods without such a partner gets the workloads itself.
 * Throws `InputError` if neither would be exact.
 */
export function denyingWorkloads(text: string, surroundings?: Surroundings): string {
  const own = bindingsIn(parseAllDocuments(text));
  if (surroundings) requireExactSwitch(own, surroundings);

  const partners = lackingWorkloads(own).flatMap((forPods) => partnersOf(forPods, own));
  const warning = own.filter((binding) => !binding.denies && partners.includes(binding));
  const switched = widened(withDeny(text, warning));
  return switched === text ? text : switched.replace(WARNING_COMMENT, '');
}

function requireExactSwitch(own: readonly SplitBinding[], { path, others, judgesPods }: Surroundings): void {
  const all = [...own, ...others.map(splitBindingOf)];
  const refuse = (reason: string, fix: string): never => {
    throw new InputError(`nothing was switched, because of ${path}: ${reason}. ${fix}`);
  };

  const [stray] = strayDenials(all);
  if (stray) refuse(`${mismatchText(stray)}, and both deny`, 'Give both the same, and run this again');

  for (const binding of lackingWorkloads(all)) {
    const byHand = `Write a binding that denies the workloads of \`${binding.name}\` yourself`;
    if (!own.includes(binding))
      refuse(`the binding \`${binding.name}\` is in another file`, `Move it there, or: ${byHand}`);
    if (binding.selectsObjects && judgesPods)
      refuse(`\`${binding.name}\` selects Pods by their labels or names, and a workload has others`, byHand);
  }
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

/** Removes the rules that keep workloads from the denying bindings that still lack a partner. */
function widened(text: string): string {
  const documents = parseAllDocuments(text);
  const alone = lackingWorkloads(bindingsIn(documents));
  if (alone.length === 0) return text;

  const match = ['spec', 'matchResources'];
  for (const { document } of alone) {
    const excluded = objectsAt(document.toJS(), ...match, 'excludeResourceRules');
    for (const [index, rule] of [...excluded.entries()].toReversed())
      if (isForWorkloads(rule)) document.deleteIn([...match, 'excludeResourceRules', index]);

    if (excluded.every(isForWorkloads)) document.deleteIn([...match, 'excludeResourceRules']);
    document.deleteIn([...match, 'resourceRules']);
  }
  return withLineEndsOf(text, documents.map(documentText).join('---\n'));
}

/** Like Kubernetes' own Pod Security admission, these judge each update of a workload. The others let it scale. */
const JUDGING_EACH_UPDATE: readonly string[] = ['pod-security-baseline', 'pod-security-restricted'];

const CONDITION_NAME = 'template-is-new-or-changed';
const CONDITION = `# Workloads are denied, so an older violator could otherwise not even be scaled down.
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
      `nothing was switched: add this to the matchConditions of ${policy}, and run this again\n${CONDITION}`,
    );

  return text.replace(head, () => head + withLineEndsOf(text, CONDITION.replace(/^(?=.)/gm, indent ?? '')));
}

/** What to add to "denies now" for the text of a `binding.yaml`. Empty if it denies workloads too. */
export function workloadNote(text: string): string {
  const all = bindingsIn(parseAllDocuments(text));
  const [forPods] = lackingWorkloads(all);
  if (!forPods) return '';

  const { document: binding } = all.find(({ side, denies }) => side === 'workloads' && !denies) ?? {};
  if (!binding) return '; workloads are not checked, unless you use --enforce --workloads';

  const rules = objectsAt(binding.toJS(), 'spec', 'matchResources', 'resourceRules');
  const isForUpdates = rules.length > 0 && rules.every(({ operations }) => String(operations) === 'UPDATE');
  const updates = nameOf(binding).endsWith('-helm') ? 'updates by Helm' : 'updates of workloads';
  return `; it denies, but ${isForUpdates ? updates : 'workloads'} only get a warning, unless you use --enforce --workloads`;
}
