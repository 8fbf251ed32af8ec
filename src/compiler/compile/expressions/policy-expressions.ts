/** Compiles the expressions of a policy in their order, and reports faults at their places in the file. */

import { type Env, types } from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { DEFAULT_VERSION, type ExactVersion, type FieldPath, fieldText, type VariableSpec } from '#engine/kubernetes';
import { type CompiledExpression, type CompiledVariable, SLOTS } from '#engine/policy';
import { goQuote, goTrim } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';
import {
  type CompiledExpressionResult,
  compileExpression,
  compileIn,
  type ExpressionScope,
  type ExpressionUse,
  environment,
  type VariableDeclaration,
} from './compile-expression.ts';
import { explainAll } from './explain.ts';

export interface ExpressionCompiler {
  /** Compiles an expression, which can read the variables that are compiled already. */
  compile(source: string, use: ExpressionUse, path: FieldPath): CompiledExpression;
  /** Compiles variables, which later expressions can read. */
  variables(variables: readonly VariableSpec[]): readonly CompiledVariable[];
  readonly diagnostics: readonly Diagnostic[];
  /** The expressions that compile, in their order. */
  readonly valid: readonly WrittenExpression[];
}

export interface WrittenExpression {
  readonly source: string;
  readonly use: ExpressionUse;
  readonly path: FieldPath;
  /** The name of the variable that the expression defines. */
  readonly variable?: string;
}

/**
 * Creates the compiler for one policy's expressions. With `asNew` expressions must pass the API's checks for new
 * policies; otherwise they compile as in a stored policy.
 */
export function expressionCompiler(
  document: PolicyDocument,
  params: boolean,
  asNew: boolean,
  kubernetes: ExactVersion = DEFAULT_VERSION,
): ExpressionCompiler {
  const declared: VariableDeclaration[] = [];
  const diagnostics: Diagnostic[] = [];
  const valid: WrittenExpression[] = [];
  const scope = { params, variables: declared, kubernetes };
  const compile = (
    source: string,
    use: ExpressionUse,
    path: FieldPath,
    variable?: string,
  ): CompiledExpressionResult => {
    const result =
      asNew && use === 'matchCondition' ? compileNewCondition(source, scope) : compileExpression(source, use, scope);
    if (result.ok) valid.push({ source, use, path, ...(variable === undefined ? {} : { variable }) });
    // a blank expression is reported as a missing field
    if (!result.ok && goTrim(source) !== '') {
      const env = environment(use, scope);
      diagnostics.push(
        ...diagnose(
          document,
          path,
          result,
          env,
          declared.map(({ name }) => name),
        ),
      );
    }
    return result;
  };
  return {
    diagnostics,
    valid,
    compile: (source, use, path) => stored(compile(source, use, path)),
    variables: (variables) =>
      variables.map(({ name, expression }, index) => {
        const result = compile(expression, 'variable', ['spec', 'variables', index, 'expression'], name);
        declared.push(result.ok ? { name, type: result.type } : { name });
        return { name, expression: stored(result) };
      }),
  };
}

/** k8s: the matchConditions of new policies cannot read variables, those of stored ones can (validation.go). */
function compileNewCondition(source: string, scope: ExpressionScope): CompiledExpressionResult {
  const env = environment('matchCondition', { ...scope, variables: [] });
  const variables = new Map([...env.variables].filter(([name]) => name !== 'variables'));
  return compileIn({ ...env, variables }, source, [types.BOOL], SLOTS);
}

function stored(result: CompiledExpressionResult): CompiledExpression {
  const { source } = result;
  return result.ok ? { source, code: result.code, type: result.typeText } : { source, error: result.error };
}

function diagnose(
  document: PolicyDocument,
  path: FieldPath,
  { source, error, issues }: Extract<CompiledExpressionResult, { ok: false }>,
  env: Env,
  variables: readonly string[],
): readonly Diagnostic[] {
  const field = fieldText(path);
  const text = document.text(path);
  return explainAll(issues, { source, env, variables }).map(({ code, message, help, fix, start, end }) => ({
    severity: 'error',
    code,
    message,
    upstream: `${field}: Invalid value: ${goQuote(source)}: ${error}`,
    field,
    span: text ? spanAt(text, start, end) : document.span(path),
    ...(help === undefined ? {} : { help }),
    ...(fix && text ? { fix: [{ span: spanAt(text, fix.start, fix.end), text: fix.text }] } : {}),
  }));
}
