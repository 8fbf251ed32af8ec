/**
 * Writes bundled params into a policy as CEL literals, for a native copy. The policy and its params then change in one
 * write. The copy needs no param object, which a policy could block or a user could edit.
 *
 * `params.data.max > 1` becomes `[variables.posternParams].map(params, params.data.max > 1)[0]`.
 */
import { literalText, UNTYPED } from '#compiler/cel-text';
import { type MatchResources, NAMESPACE_NAME } from '#engine/kubernetes';
import { type CompiledBinding, type CompiledExpression, type CompiledPolicy, isAlwaysBundled } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { defaultMessage, sourceOnly } from './expressions.ts';

/** A binding with one bundled param. Without `param`, the binding has no params, or reads them from the cluster. */
interface ParamUse {
  readonly binding: CompiledBinding;
  readonly param?: JsonObject;
}

const PARAMS_VARIABLE = 'posternParams';

/**
 * Splits a policy into one copy for each bundled param that its bindings use, and one for the bindings that use none.
 * Where that makes several of a policy or a binding, the names of those with a param end in `.<namespace>.<param>`.
 *
 * The rewritten expressions have no valid compiled code, so the result is only fit for `nativeManifestsOf`.
 */
export function withInlineParams<Policy extends CompiledPolicy>(
  policy: Policy,
  params: readonly JsonObject[],
): readonly Policy[] {
  const uses = policy.bindings.flatMap((binding) => {
    const bindingUses = usesOf(policy, binding, params);
    return bindingUses.map((use) => ({ ...use, binding: namedAfterParam(use.binding, use.param, bindingUses.length) }));
  });

  const usedParams = [...new Set(uses.map(({ param }) => param))];
  return usedParams.map((param) => ({
    ...namedAfterParam(param ? inlineParam(policy, param) : policy, param, usedParams.length),
    bindings: uses.filter((use) => use.param === param).map(({ binding }) => binding),
  }));
}

/** Narrows a match to the namespaces with these names (`In`), or to all others. Without names it stays as it is. */
export function byNamespace(
  operator: 'In' | 'NotIn',
  values: readonly string[],
  match: MatchResources = { matchPolicy: 'Equivalent' },
): MatchResources {
  if (values.length === 0) return match;
  const { matchExpressions = [], ...selector } = match.namespaceSelector ?? {};
  return {
    ...match,
    namespaceSelector: {
      ...selector,
      matchExpressions: [...matchExpressions, { key: NAMESPACE_NAME, operator, values }],
    },
  };
}

/** Pairs a binding with each bundled param that it selects. A binding that gets such a param loses its `paramRef`. */
function usesOf(
  { paramKind }: CompiledPolicy,
  binding: CompiledBinding,
  params: readonly JsonObject[],
): readonly ParamUse[] {
  const { paramRef, ...withoutParamRef } = binding;
  if (!paramKind || !paramRef) return [{ binding }];

  const usesRequestNamespace = paramKind.resource?.namespaced && !paramRef.namespace;
  const namespaceOf = (param: JsonObject): string => stringAt(param, 'metadata', 'namespace');
  const selectedParams = params
    .filter(({ apiVersion, kind }) => apiVersion === paramKind.apiVersion && kind === paramKind.kind)
    .filter((param) =>
      isAlwaysBundled(paramKind, usesRequestNamespace ? { ...paramRef, namespace: namespaceOf(param) } : paramRef, [
        param,
      ]),
    );
  if (selectedParams.length === 0) return [{ binding }];
  if (!usesRequestNamespace) return selectedParams.map((param) => ({ binding: withoutParamRef, param }));

  // The param is looked up in the namespace of each request, and the bundle has it only for some namespaces. Each of
  // those gets a binding of its own, and the original binding serves all others from the cluster.
  const { matchResources } = binding;
  return [
    ...selectedParams.map((param) => ({
      binding: { ...withoutParamRef, matchResources: byNamespace('In', [namespaceOf(param)], matchResources) },
      param,
    })),
    { binding: { ...binding, matchResources: byNamespace('NotIn', selectedParams.map(namespaceOf), matchResources) } },
  ];
}

/** Appends the param's namespace and name to the name of a policy or binding, if there are several `copies` of it. */
function namedAfterParam<Named extends { readonly name: string }>(
  original: Named,
  param: JsonObject | undefined,
  copies: number,
): Named {
  if (!param || copies === 1) return original;

  const paramId = ['namespace', 'name'].map((field) => stringAt(param, 'metadata', field)).filter(Boolean);
  return { ...original, name: [original.name, ...paramId].join('.') };
}

/** Removes the policy's `paramKind`, and binds `params` to the literal in each expression that mentions it. */
function inlineParam<Policy extends CompiledPolicy>(policy: Policy, param: JsonObject): Policy {
  const literal = `dyn(${literalText(param, UNTYPED)})`;
  return {
    ...policy,
    paramKind: undefined,
    // k8s: match conditions have no variables
    matchConditions: policy.matchConditions.map((condition) => ({
      ...condition,
      expression: bindParams(condition.expression, literal),
    })),
    variables: [
      { name: PARAMS_VARIABLE, expression: sourceOnly(literal) },
      ...policy.variables.map((variable) => ({ ...variable, expression: bindParams(variable.expression) })),
    ],
    ...bindParamsInActions(policy),
  };
}

/** Returns the fields that only a validating, or only a mutating policy has, with `params` bound in each expression. */
function bindParamsInActions(policy: CompiledPolicy): Partial<CompiledPolicy> {
  if ('mutations' in policy)
    return {
      mutations: policy.mutations.map(({ patchType, expression }) => ({
        patchType,
        ...(expression && { expression: bindParams(expression) }),
      })),
    };

  return {
    validations: policy.validations.map((validation) => ({
      ...validation,
      expression: bindParams(validation.expression),
      message: validation.message || defaultMessage(validation.expression),
      ...(validation.messageExpression && { messageExpression: bindParams(validation.messageExpression) }),
    })),
    auditAnnotations: policy.auditAnnotations.map((annotation) => ({
      ...annotation,
      valueExpression: bindParams(annotation.valueExpression),
    })),
  };
}

/** Binds `params` to `value`, which is CEL. The line break ends a comment that the source may end in. */
function bindParams(expression: CompiledExpression, value = `variables.${PARAMS_VARIABLE}`): CompiledExpression {
  if (!/\bparams\b/.test(expression.source)) return expression;
  return { ...expression, source: `[${value}].map(params, ${expression.source}\n)[0]` };
}
