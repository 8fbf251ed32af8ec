import { hasCall, hasIdentifier } from '#engine/cel/runtime.ts';
import type { CompiledExpression, CompiledPolicy } from './format.ts';

export function expressionsOf(policy: CompiledPolicy): readonly CompiledExpression[] {
  const named = [...policy.matchConditions, ...policy.variables].map(({ expression }) => expression);
  if ('mutations' in policy) return [...named, ...policy.mutations.flatMap(({ expression }) => expression ?? [])];
  return [
    ...named,
    ...policy.validations.flatMap(({ expression, messageExpression }) => [
      expression,
      ...(messageExpression ? [messageExpression] : []),
    ]),
    ...policy.auditAnnotations.map(({ valueExpression }) => valueExpression),
  ];
}

/**
 * Whether one of the expressions reads a variable, such as `authorizer`. A string or a comment with that word does not
 * count, except in an expression that does not compile.
 */
export function readsName(expressions: readonly CompiledExpression[], name: string): boolean {
  return expressions.some((expression) => isInCode(expression, name, hasIdentifier));
}

/** Whether one of the expressions calls a function, such as `inScope`. It treats other text as `readsName` does. */
export function callsFunction(expressions: readonly CompiledExpression[], name: string): boolean {
  return expressions.some((expression) => isInCode(expression, name, hasCall));
}

function isInCode(expression: CompiledExpression, name: string, find: typeof hasIdentifier): boolean {
  if (!expression.source.includes(name)) return false;
  return !('code' in expression && Array.isArray(expression.code)) || find(expression.code, name);
}
