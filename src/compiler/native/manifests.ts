/** A compiled policy as the manifests that it was compiled from. */

import { literalText } from '#compiler/cel-text';
import { POLICY_GROUP } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledValidation, type Help, helpText } from '#engine/policy';
import type { Json, JsonObject } from '#engine/values';

type Policy = CompiledPolicies['validating'][number] | CompiledPolicies['mutating'][number];

/** The policy, then its bindings. */
export function manifestsOf(policy: Policy): readonly JsonObject[] {
  const { name, failurePolicy, paramKind, matchConstraints, matchConditions, variables, bindings } = policy;
  const kind = 'mutations' in policy ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
  const named = (list: typeof variables) => list.map((one) => ({ name: one.name, expression: one.expression.source }));
  const spec = {
    failurePolicy,
    paramKind: paramKind && { apiVersion: paramKind.apiVersion, kind: paramKind.kind },
    matchConstraints,
    matchConditions: named(matchConditions),
    variables: named(variables),
    ...('mutations' in policy ? mutationsOf(policy) : validationsOf(policy)),
  };
  return [
    manifest(kind, name, spec),
    ...bindings.map(({ name: binding, ...rest }) => manifest(`${kind}Binding`, binding, { policyName: name, ...rest })),
  ];
}

function validationsOf({ validations, auditAnnotations, help }: CompiledPolicies['validating'][number]) {
  const helping = help ? validations.map((one) => withHelp(one, help)) : validations;
  return {
    validations: helping.map(({ expression, messageExpression, ...rest }) => ({
      expression: expression.source,
      messageExpression: messageExpression?.source,
      ...rest,
    })),
    auditAnnotations: auditAnnotations.map(({ key, valueExpression }) => ({
      key,
      valueExpression: valueExpression.source,
    })),
  };
}

/** An API server knows nothing of `help`, so it goes into the messages. */
function withHelp(validation: CompiledValidation, help: Help): CompiledValidation {
  const { expression, message, messageExpression } = validation;
  const suffix = ` ${helpText(help)}`;
  const fixed = message?.trim() || `failed expression: ${expression.source.trim().replace(/\s*[\r\n]\s*/g, ' ')}`;
  if (!messageExpression) return { ...validation, message: fixed + suffix };
  // A blank result must stay blank, so that `message` is used. The line breaks end comments.
  const source = `[(\n${messageExpression.source}\n).trim()].map(m, m == '' ? m : m + ${literalText(suffix)})[0]`;
  return { ...validation, message: fixed + suffix, messageExpression: { ...messageExpression, source } };
}

function mutationsOf({ mutations, reinvocationPolicy }: CompiledPolicies['mutating'][number]) {
  return {
    reinvocationPolicy,
    mutations: mutations.map(({ patchType, expression }) => ({
      patchType,
      [patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration']: { expression: expression?.source },
    })),
  };
}

/** Members without a value, and empty lists, are not written. */
function manifest(kind: string, name: string, spec: object): JsonObject {
  const text = JSON.stringify({ apiVersion: `${POLICY_GROUP}/v1`, kind, metadata: { name }, spec }, (_, value: Json) =>
    Array.isArray(value) && value.length === 0 ? undefined : value,
  );
  return JSON.parse(text);
}
