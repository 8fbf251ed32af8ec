/** Finds traps in policies. `TRAPS` has a row for each. */

import type { PolicyDocument } from '#compiler/compile';
import {
  customResource,
  isDefinition,
  isPolicyDocument,
  listWrittenExpressions,
  matchedKinds,
  offsetToRange,
  type PolicySpec,
  queryExpressions,
  refersTo,
  servedResources,
  specOf,
} from '#compiler/compile';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { BUILTIN_RESOURCES, fieldText, linkNative } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { absentFields } from './absent-fields.ts';
import { absentNamespace } from './absent-namespaces.ts';
import { refusedByPlugin } from './admission-plugins.ts';
import { namelessDeletion } from './collections.ts';
import { foughtController } from './controllers.ts';
import { blockedDeletion } from './deletions.ts';
import { forcedApply } from './forced-apply.ts';
import { nameBeforeGeneration } from './generated-names.ts';
import { immutableWords } from './immutable-words.ts';
import { expressionInMessage } from './message-texts.ts';
import { missingParent, replacedMap } from './mutations.ts';
import { namespaceInConditions, nullObjects } from './null-objects.ts';
import { selectorWithoutLabels } from './object-selectors.ts';
import { refusedVersion } from './other-versions.ts';
import { patternInLoop } from './patterns.ts';
import { initContainers } from './pod-containers.ts';
import { privateMessage } from './private-messages.ts';
import { quantityOfInteger } from './quantities.ts';
import { readingsOf } from './readings.ts';
import { repeatedChange } from './repeated-change.ts';
import { sharedFields } from './shared-fields.ts';
import { mistypedShippedParam } from './shipped-params.ts';
import { subresourceGaps } from './subresources.ts';
import { isSwitchedOff, switchedOff } from './switched-off.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';
import { unmergeableSubresource } from './unmergeable-subresources.ts';
import { blockedFinalizers, immutableUpdate, paramBlocksDeletion, refusedReapply } from './updates.ts';

export const TRAPS: readonly Trap[] = [
  absentFields,
  nullObjects,
  namespaceInConditions,
  absentNamespace,
  namelessDeletion,
  mistypedShippedParam,
  switchedOff,
  initContainers,
  expressionInMessage,
  privateMessage,
  patternInLoop,
  quantityOfInteger,
  missingParent,
  replacedMap,
  repeatedChange,
  sharedFields,
  refusedByPlugin,
  refusedVersion,
  immutableUpdate,
  refusedReapply,
  foughtController,
  blockedFinalizers,
  blockedDeletion,
  paramBlocksDeletion,
  subresourceGaps,
  unmergeableSubresource,
  nameBeforeGeneration,
  selectorWithoutLabels,
  forcedApply,
  immutableWords,
];

/** The traps in the policies among the documents. Give all documents together: policies can write the same field. */
export function findTraps(documents: readonly PolicyDocument[], traps = TRAPS): readonly Diagnostic[] {
  const policies = trapPoliciesIn(documents);
  return policies.flatMap((policy) =>
    traps.flatMap(({ code, find }) =>
      find(policy, policies).map((found) => diagnosticOf(policy.document, code, found)),
    ),
  );
}

/** The names of the policies among the documents that do nothing until their settings are filled in. */
export function switchedOffPolicies(documents: readonly PolicyDocument[]): readonly string[] {
  return trapPoliciesIn(documents)
    .filter(isSwitchedOff)
    .map(({ document }) => document.name);
}

function trapPoliciesIn(documents: readonly PolicyDocument[]): readonly TrapPolicy[] {
  const native = linkNative(builtinNative());
  const definitions = documents.filter(isDefinition);
  const custom = definitions.flatMap((one) => customResource(one) ?? []);
  const served = servedResources(custom);
  const attestors = documents.filter(({ kind }) => kind === 'Attestor');
  return documents.filter(isPolicyDocument).map((document): TrapPolicy => {
    const spec: PolicySpec = specOf<'ValidatingAdmissionPolicy'>(document);
    const matched = matchedKinds(spec.matchConstraints, served);
    const bindings = documents
      .filter(({ kind }) => kind === `${document.kind}Binding`)
      .map((binding) => specOf<'ValidatingAdmissionPolicyBinding'>(binding))
      .filter(({ policyName }) => policyName === document.name);
    const hasNamespacedParams = [...BUILTIN_RESOURCES, ...custom].some(
      ({ kind, namespaced }) => namespaced && kind === spec.paramKind?.kind,
    );
    const references = bindings.flatMap(({ paramRef }) =>
      spec.paramKind && paramRef ? { ...spec.paramKind, ...paramRef } : [],
    );
    const params =
      references.length > 0 ? documents.filter((one) => references.some((reference) => refersTo(reference, one))) : [];
    const readings = readingsOf(listWrittenExpressions(document));
    const query = queryExpressions(readings.expressions);
    return {
      document,
      spec,
      query,
      bindings,
      hasNamespacedParams,
      definitions,
      params,
      attestors,
      served,
      matched,
      native,
      ...readings,
    };
  });
}

export function diagnosticOf(
  policy: PolicyDocument,
  code: string,
  { document = policy, place, ...found }: TrapFinding,
): Diagnostic {
  if (!('expression' in place)) {
    return { severity: 'warning', code, ...found, field: fieldText(place), span: document.span(place) };
  }
  const { expression } = place;
  const { source, path, offsets } = expression;
  const { start, end } = 'node' in place ? offsetToRange(source, offsets.get(place.node.id)) : place;
  const text = document.text(path);
  const span = text ? spanAt(text, start, end) : document.span(path);
  return { severity: 'warning', code, ...found, field: fieldText(path), span };
}
