/**
 * Turns a compiled policy back into the manifests of an admission policy and its bindings. It reads only the `source`
 * of each expression, so the other files of this folder can rewrite expressions without compiling them.
 */

import { literalText } from '#compiler/cel-text';
import { POLICY_GROUP } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledValidation, type Help, helpText } from '#engine/policy';
import type { Json, JsonObject } from '#engine/values';
import { defaultMessage } from './expressions.ts';

type Policy = CompiledPolicies['validating'][number] | CompiledPolicies['mutating'][number];

/** Returns the manifest of the policy, followed by those of its bindings. */
export function nativeManifestsOf(policy: Policy): readonly JsonObject[] {
  const { name, failurePolicy, paramKind, matchConstraints, matchConditions, variables, bindings } = policy;
  const kind = 'mutations' in policy ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
  const namedSources = (list: typeof variables) =>
    list.map((entry) => ({ name: entry.name, expression: entry.expression.source }));

  const spec = {
    failurePolicy,
    paramKind: paramKind && { apiVersion: paramKind.apiVersion, kind: paramKind.kind },
    matchConstraints,
    matchConditions: namedSources(matchConditions),
    variables: namedSources(variables),
    ...('mutations' in policy ? mutatingSpec(policy) : validatingSpec(policy)),
  };

  return [
    manifest(kind, name, spec),
    ...bindings.map(({ name: binding, ...bindingSpec }) =>
      manifest(`${kind}Binding`, binding, { policyName: name, ...bindingSpec }),
    ),
  ];
}

function validatingSpec({ validations, auditAnnotations, help }: CompiledPolicies['validating'][number]) {
  const validationsWithHelp = help ? validations.map((validation) => withHelp(validation, help)) : validations;
  return {
    validations: validationsWithHelp.map(({ expression, messageExpression, ...otherFields }) => ({
      expression: expression.source,
      messageExpression: messageExpression?.source,
      ...otherFields,
    })),
    auditAnnotations: auditAnnotations.map(({ key, valueExpression }) => ({
      key,
      valueExpression: valueExpression.source,
    })),
  };
}

/** Appends the policy's help to the messages of a validation, because an API server has no field for it. */
function withHelp(validation: CompiledValidation, help: Help): CompiledValidation {
  const { expression, message, messageExpression } = validation;
  const suffix = ` ${helpText(help)}`;
  const staticMessage = message?.trim() || defaultMessage(expression);
  if (!messageExpression) return { ...validation, message: staticMessage + suffix };
  // A blank result must stay blank, so that `message` is used. The line breaks end comments.
  const source = `[(\n${messageExpression.source}\n).trim()].map(m, m == '' ? m : m + ${literalText(suffix)})[0]`;
  return { ...validation, message: staticMessage + suffix, messageExpression: { ...messageExpression, source } };
}

function mutatingSpec({ mutations, reinvocationPolicy }: CompiledPolicies['mutating'][number]) {
  return {
    reinvocationPolicy,
    mutations: mutations.map(({ patchType, expression }) => ({
      patchType,
      [patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration']: { expression: expression?.source },
    })),
  };
}

/** Builds a manifest as plain JSON, without undefined fields and empty lists. */
function manifest(kind: string, name: string, spec: object): JsonObject {
  const text = JSON.stringify({ apiVersion: `${POLICY_GROUP}/v1`, kind, metadata: { name }, spec }, (_, value: Json) =>
    Array.isArray(value) && value.length === 0 ? undefined : value,
  );
  return JSON.parse(text);
}
