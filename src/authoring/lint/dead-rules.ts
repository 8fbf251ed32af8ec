/**
 * Why a policy can never match, never object, or never be evaluated without an error. Without these warnings, "allowed"
 * would look like a passed check, and "denied" like a violation.
 */
import type { PolicyDocument } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { findTraps } from './traps/index.ts';
import { namespaceInConditions } from './traps/null-objects.ts';
import { selectorWithoutLabels } from './traps/object-selectors.ts';
import type { ParsedExpression } from './traps/readings.ts';
import { mistypedShippedParam } from './traps/shipped-params.ts';
import type { Trap, TrapFinding } from './traps/trap.ts';

/** Warnings of the compiler. An unknown field is among them, because `!has(object.spec.hostNetwrok)` always holds. */
const COMPILER_CODES: ReadonlySet<string> = new Set([
  'unknown-resource',
  'unknown-group',
  'never-matches',
  'unknown-object-field',
  'object-type',
  'yaml-tag',
  'includes-on-string',
  'unknown-param-kind',
  'no-param-ref',
  'param-without-namespace',
  'atomic-part',
  'undeclared-field',
  'type-mismatch',
  'literal-item',
  'patch-operation',
  'patch-path',
  'patch-value',
  'unknown-definition',
  'look-up',
]);

/** A constant can switch a policy off on purpose, so `lint`, which can fail a build, does not have this one. */
const constantResult: Trap = {
  code: 'constant-result',
  find: ({ expressions, spec }) => {
    const closed = expressions.find((expression) => expression.use === 'matchCondition' && isAlways(false, expression));
    if (closed) return [constantAt(closed, 'this condition is always false: the policy never matches')];

    const validations = expressions.filter(({ use }) => use === 'validation');
    const [first] = validations;
    const canObject = validations.some((expression) => !isAlways(true, expression));
    if (!first || canObject || 'auditAnnotations' in spec) return [];
    return [constantAt(first, 'each validation is always true: the policy never objects')];
  },
};

/** `diagnostics` are those from compiling the documents. */
export function deadRules(
  documents: readonly PolicyDocument[],
  diagnostics: readonly Diagnostic[],
): readonly Diagnostic[] {
  return [
    ...diagnostics.filter(({ code }) => COMPILER_CODES.has(code)),
    ...findTraps(documents, [selectorWithoutLabels, namespaceInConditions, mistypedShippedParam, constantResult]),
  ];
}

function isAlways(value: boolean, { expr }: ParsedExpression): boolean {
  return expr.kind === 'const' && expr.value === value;
}

function constantAt(expression: ParsedExpression, message: string): TrapFinding {
  return { place: { expression, node: expression.expr }, message, help: 'write an expression that reads the request' };
}
