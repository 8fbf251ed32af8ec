/** Checks across documents: policies without a binding, bindings without a policy, and repeated objects. */

import type { Diagnostic } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledValidatingPolicy } from '#engine/policy';
import { type CompiledPolicy, clusterSelectorOf } from '#engine/policy';
import { findComparison, queryExpressions, readPath } from './expressions/queries.ts';
import { listWrittenExpressions } from './expressions/written-expressions.ts';
import type { PolicyDocument } from './policy-document.ts';
import { repeatedObjectError } from './repeated-object.ts';
import { specOf } from './spec.ts';

/** Policies without a binding, and bindings without a policy. The API accepts both, and both have no effect. */
export function unbound(
  ofKind: (kind: string) => readonly PolicyDocument[],
  validating: readonly CompiledValidatingPolicy[],
  mutating: readonly CompiledMutatingPolicy[],
): readonly Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const groups = [
    { kind: 'ValidatingAdmissionPolicy', compiled: validating },
    { kind: 'MutatingAdmissionPolicy', compiled: mutating },
  ] as const;
  for (const { kind, compiled } of groups) {
    const names = new Set(ofKind(kind).map(({ name }) => name));
    const bound = new Set(compiled.flatMap(({ name, bindings }) => (bindings.length > 0 ? [name] : [])));
    for (const policy of ofKind(kind)) {
      if (bound.has(policy.name)) continue;
      diagnostics.push({
        severity: 'warning',
        code: 'no-binding',
        message: `policy \`${policy.name}\` has no binding: it is never evaluated`,
        span: policy.span(['metadata', 'name']),
        help: `add a ${kind}Binding with policyName \`${policy.name}\``,
      });
    }
    for (const binding of ofKind(`${kind}Binding`)) {
      const policyName = policyNameOf(binding);
      if (policyName === '' || names.has(policyName)) continue;
      const near = nearest(policyName, [...names]);
      diagnostics.push({
        severity: 'warning',
        code: 'no-policy',
        message: `the policy \`${policyName}\` of binding \`${binding.name}\` is not among the files`,
        field: 'spec.policyName',
        span: binding.span(['spec', 'policyName']),
        ...(near === undefined ? {} : { help: `did you mean \`${near}\`?` }),
      });
    }
  }
  return diagnostics;
}

/** Params of a namespaced kind that do not say their namespace: a policy never finds them. */
export function paramsWithoutNamespace(
  documents: readonly PolicyDocument[],
  policies: readonly CompiledPolicy[],
): readonly Diagnostic[] {
  const paramKinds = policies.flatMap(({ paramKind }) => (paramKind?.resource?.namespaced ? [paramKind] : []));
  return documents
    .filter(
      ({ apiVersion, kind, namespace }) =>
        namespace === '' && paramKinds.some((one) => one.apiVersion === apiVersion && one.kind === kind),
    )
    .map((param) => ({
      severity: 'warning',
      code: 'param-without-namespace',
      message: `${param.kind} \`${param.name}\` has no namespace: no policy finds it as a param`,
      span: param.span(['metadata']),
      help: 'add `metadata.namespace`',
    }));
}

/** Objects with the same kind and name: a cluster can only have one of them. */
export function findRepeatedObjects(documents: readonly PolicyDocument[]): readonly Diagnostic[] {
  const seen = new Map<string, readonly PolicyDocument[]>();
  return documents.flatMap((document): readonly Diagnostic[] => {
    const key = [document.apiVersion, document.kind, document.namespace, document.name].join(' ');
    const others = seen.get(key) ?? [];
    const first = others.find((other) => !areForOtherClusters(document, other));
    if (!first) {
      seen.set(key, [...others, document]);
      return [];
    }
    return [repeatedObjectError(document, first, isParam(document))];
  });
}

/** Params may share a name if each has its own selector. Whether two selectors meet depends on the fleet: see `paramConflicts`. */
function areForOtherClusters(one: PolicyDocument, other: PolicyDocument): boolean {
  const [first, second] = [clusterSelectorOf(one.object), clusterSelectorOf(other.object)];
  return isParam(one) && first !== undefined && second !== undefined && first !== second;
}

function isParam({ kind }: PolicyDocument): boolean {
  return !/AdmissionPolicyBinding$|^Exception$/.test(kind);
}

/** Bindings without a param for policies that read one: `params` is null then. */
export function withoutParams(
  policies: readonly PolicyDocument[],
  bindings: readonly PolicyDocument[],
): readonly Diagnostic[] {
  const needsParams = (policy: PolicyDocument): boolean => {
    if (!specOf<'ValidatingAdmissionPolicy'>(policy).paramKind) return false;

    const { nodes } = queryExpressions(listWrittenExpressions(policy));
    return (
      nodes.some((node) => readPath(node)?.startsWith('params.')) &&
      !nodes.some((node) => findComparison(node, 'params', null))
    );
  };
  return bindings
    .filter((binding) => !specOf<'ValidatingAdmissionPolicyBinding'>(binding).paramRef)
    .filter((binding) => policies.some((policy) => policy.name === policyNameOf(binding) && needsParams(policy)))
    .map((binding) => ({
      severity: 'warning',
      code: 'no-param-ref',
      message: `the policy of \`${binding.name}\` reads \`params\`, which is null without a \`paramRef\``,
      field: 'spec',
      span: binding.span(['spec']),
      help: 'add a `paramRef` to the binding',
    }));
}

export function policyNameOf(binding: PolicyDocument): string {
  return specOf<'MutatingAdmissionPolicyBinding'>(binding).policyName ?? '';
}
