/**
 * Decides for two mutations whether their order matters. postern runs mutating policies in the order of their names,
 * but that holds by itself only within one webhook. sort-entries.ts keeps it across webhooks for the pairs found here,
 * and inversions.ts reports the pairs that are out of order.
 *
 * In doubt, the order matters. A needless dependency can cost a call, but a missed one can change the patched object.
 */
import type { LabelSelectorRequirement, NamedRule } from '#engine/kubernetes';
import type { CompiledException, CompiledMutatingPolicy, CompiledPolicies, CompiledPolicy } from '#engine/policy';
import { commonRule } from '#engine/webhook';
import { boundIn, type PolicyWithBinding } from '../entries.ts';
import { isSatisfiable } from '../label-sets.ts';
import { mayPassEverySelector } from '../scopes.ts';
import { type Footprint, footprintOf, pathsOverlap } from './footprint.ts';

/**
 * Whether `first` must run before `second`: it has the earlier name, both can match one request, and one of them writes
 * what the other reads or writes.
 */
export function mustPrecede(
  first: PolicyWithBinding,
  second: PolicyWithBinding,
  exceptions: readonly CompiledException[],
): boolean {
  if (first.policy.name >= second.policy.name || !canMeet(first, second)) return false;

  const early = footprintOf(first.policy, exceptions);
  const late = footprintOf(second.policy, exceptions);
  return affects(early, late) || affects(late, early);
}

/** Lists the mutations of a view that must run before `policy` for some request. */
export function listPredecessors(
  policy: CompiledMutatingPolicy,
  view: CompiledPolicies,
): readonly CompiledMutatingPolicy[] {
  const bound = boundMutations(view);
  const own = bound.filter((later) => later.policy.name === policy.name);
  const earlier = bound.filter((first) => own.some((later) => mustPrecede(first, later, view.activeExceptions ?? [])));
  return view.mutating.filter(({ name }) => earlier.some((first) => first.policy.name === name));
}

/** Finds another mutation of a view that selects objects by a label which `writer` can change. */
export function findSelectingByLabelOf(
  writer: CompiledMutatingPolicy,
  view: CompiledPolicies,
): CompiledPolicy | undefined {
  const bound = boundMutations(view);
  const own = bound.filter(({ policy }) => policy.name === writer.name);
  const others = bound.filter(({ policy }) => policy.name !== writer.name);
  return others.find((selecting) => own.some((writing) => selectsByLabelOf(selecting, writing)))?.policy;
}

/** Whether one request can match two different mutations of a view. */
export function canAnyTwoMeet(view: CompiledPolicies): boolean {
  const bound = boundMutations(view);
  return bound.some((first) =>
    bound.some((second) => first.policy.name < second.policy.name && canMeet(first, second)),
  );
}

function boundMutations(view: CompiledPolicies): readonly PolicyWithBinding[] {
  return boundIn(view, 'mutate', { excluded: [], failClosed: true });
}

/**
 * Whether the first policy can change what `other` does: it writes a field that `other` reads or writes, or creates a
 * map that `other` needs.
 */
function affects({ writes, creates }: Footprint, other: Footprint): boolean {
  return pathsOverlap(writes, [...other.reads, ...other.writes]) || pathsOverlap(creates, other.needs);
}

/** Whether `writer` can change a label that a selector of `selecting` tests. */
export function selectsByLabelOf(selecting: PolicyWithBinding, writer: PolicyWithBinding): boolean {
  const isWritten = writesLabelOf(writer, objectRequirements(selecting));
  return (isWritten && canMeet(selecting, writer)) || selectsNamespaceByLabelOf(selecting, writer);
}

/**
 * Whether `writer` can change a label of a Namespace that a selector of `selecting` tests. k8s: both kinds of selector
 * test the labels of a Namespace that is created or updated.
 *
 * This is possible even if no Namespace matches both selectors at once. For example, `writer` selects Namespaces without
 * the label `team` and sets `team=none`. After that patch, a selector for `team=none` matches.
 */
export function selectsNamespaceByLabelOf(selecting: PolicyWithBinding, writer: PolicyWithBinding): boolean {
  const shareNamespaces = (): boolean =>
    selecting.terms.some((term) =>
      writer.terms.some((other) => {
        const rule = commonRule(term.rule, other.rule);
        return rule !== undefined && commonRule(rule, NAMESPACE_WRITES) !== undefined;
      }),
    );
  return writesLabelOf(writer, [...selecting.checks.namespace, ...objectRequirements(selecting)]) && shareNamespaces();
}

const NAMESPACE_WRITES: NamedRule = {
  apiGroups: [''],
  apiVersions: ['*'],
  operations: ['CREATE', 'UPDATE'],
  resources: ['namespaces'],
  scope: 'Cluster',
};

function objectRequirements({ terms }: PolicyWithBinding): readonly LabelSelectorRequirement[] {
  return terms.flatMap(({ objects }) => objects.flat());
}

function writesLabelOf(writer: PolicyWithBinding, requirements: readonly LabelSelectorRequirement[]): boolean {
  const labels = requirements.map(({ key }) => ['metadata', 'labels', key]);
  return labels.length > 0 && pathsOverlap(labels, footprintOf(writer.policy).writes);
}

/** Whether one request can match both bindings. Object selectors do not count, because a mutation can change labels. */
export function canMeet(first: PolicyWithBinding, second: PolicyWithBinding): boolean {
  return first.terms.some((term) =>
    second.terms.some((other) => {
      const rule = commonRule(term.rule, other.rule);
      const required = [term.namespaces, other.namespaces, first.checks.namespace, second.checks.namespace].flat();
      return rule !== undefined && (mayPassEverySelector(rule) || isSatisfiable(required));
    }),
  );
}
