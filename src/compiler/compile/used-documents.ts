/** Which documents belong to the policies. The compiler passes over all others, and none of them gets into a bundle. */

import { labelsOf, type ParamRef, POLICY_GROUP, parseSelector, selectorMatches } from '#engine/kubernetes';
import { stringAt, stringifyJson } from '#engine/values';
import { policyNameOf } from './cross-document-checks.ts';
import { isDefinition } from './kinds/custom-resources.ts';
import { groupsLookedUp } from './lookups/library-calls.ts';
import { isPolicyDocument, type PolicyDocument } from './policy-document.ts';
import { specOf } from './spec.ts';

export interface ParamReference extends ParamRef {
  readonly apiVersion: string;
  readonly kind: string;
}

/** Policies, bindings, postern's own documents, the params that bindings refer to, and the definitions of the kinds that policies use. */
export function usedDocuments(documents: readonly PolicyDocument[]): readonly PolicyDocument[] {
  const references = paramReferences(documents);
  const specs = documents.filter(isPolicyDocument).map((policy) => specOf<'ValidatingAdmissionPolicy'>(policy));
  const rules = specs.flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? []);
  const groups = new Set([
    ...rules.flatMap(({ apiGroups = [] }) => apiGroups),
    ...documents.filter(isPolicyDocument).flatMap(groupsLookedUp),
    ...specs.map(({ paramKind }) => paramKind?.apiVersion?.split('/')[0]),
  ]);
  const resources = new Set(rules.flatMap((rule) => rule.resources ?? []));
  const definitions = new Set<string>();
  /** Repositories often have several copies of one definition. */
  const isNeededDefinition = ({ object: { spec = null } }: PolicyDocument): boolean => {
    if (!groups.has('*') && !groups.has(stringAt(spec, 'group')) && !resources.has(stringAt(spec, 'names', 'plural')))
      return false;
    const text = stringifyJson(spec);
    const isCopy = definitions.has(text);
    definitions.add(text);
    return !isCopy;
  };
  return documents.filter(
    (document) =>
      isPolicyDocument(document) ||
      isBinding(document) ||
      document.apiVersion.startsWith('postern.dev/') ||
      references.some((reference) => refersTo(reference, document)) ||
      (isDefinition(document) && isNeededDefinition(document)),
  );
}

/** The `paramRef` of each binding, with the `paramKind` of its policy. */
export function paramReferences(documents: readonly PolicyDocument[]): readonly ParamReference[] {
  const policies = new Map(documents.filter(isPolicyDocument).map((one) => [`${one.kind}Binding ${one.name}`, one]));
  return documents.filter(isBinding).flatMap((binding) => {
    const policy = policies.get(`${binding.kind} ${policyNameOf(binding)}`);
    const paramKind = policy && specOf<'ValidatingAdmissionPolicy'>(policy).paramKind;
    const { paramRef } = specOf<'ValidatingAdmissionPolicyBinding'>(binding);
    return paramKind && paramRef ? [{ ...paramKind, ...paramRef }] : [];
  });
}

function isBinding({ apiVersion, kind }: PolicyDocument): boolean {
  return apiVersion === `${POLICY_GROUP}/v1` && kind.endsWith('AdmissionPolicyBinding');
}

/** Whether a binding refers to this param. One without a namespace counts, so that it gets its warning. */
export function refersTo(
  { apiVersion, kind, name, namespace, selector }: ParamReference,
  param: PolicyDocument,
): boolean {
  if (param.apiVersion !== apiVersion || param.kind !== kind) return false;
  if (namespace && param.namespace !== '' && param.namespace !== namespace) return false;
  if (name) return param.name === name;
  const parsed = parseSelector(selector ?? {});
  return !('error' in parsed) && selectorMatches(parsed, labelsOf(param.object));
}
