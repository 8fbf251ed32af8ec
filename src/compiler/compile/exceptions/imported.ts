/**
 * Finds Kyverno's PolicyExceptions in an imported policy. One without an end gets no document of its own, so only a name
 * marks it. `import` writes these names, and `check`, the audit and `report --exemptions` read them:
 *
 * - The match condition `except-<name>` is false for the exempt requests.
 * - The variable `except_<name>` is true for them. It stands for an exception that a match condition cannot express,
 *   because it reads the namespace's labels, or exempts only some controls, images or values.
 */
import type { CompiledExpression, CompiledPolicies } from '#engine/policy';
import { compileExpression } from '../expressions/compile-expression.ts';

type Policy = CompiledPolicies['validating' | 'mutating'][number];

export interface ImportedException {
  /** The name of the PolicyException. */
  readonly name: string;
  readonly form: 'condition' | 'variable';
  /** The name of its match condition or variable. */
  readonly marker: string;
  /** The CEL of its match condition or variable. */
  readonly source: string;
}

const CONDITION_PREFIX = 'except-';
const VARIABLE_PREFIX = 'except_';

/** Kubernetes allows 64 match conditions, so `import` joins the exceptions that do not fit under this name. */
export const FURTHER_EXCEPTIONS = `${CONDITION_PREFIX}all-further-ones`;

export function exceptionConditionName(exception: string): string {
  return `${CONDITION_PREFIX}${exception}`;
}

/** Returns the PolicyException that a match condition stands for, or `undefined` for any other condition. */
export function exceptionOfCondition(condition: string): string | undefined {
  return condition.startsWith(CONDITION_PREFIX) ? condition.slice(CONDITION_PREFIX.length) : undefined;
}

/** A variable's name must be an identifier: `node-agent.v2` becomes `except_node_agent__dot__v2`. */
export function exceptionVariableName(exception: string): string {
  return `${VARIABLE_PREFIX}${exception.replace(/[^\w.]/g, '_').replaceAll('.', '__dot__')}`;
}

function exceptionOfVariable(variable: string): string | undefined {
  if (!variable.startsWith(VARIABLE_PREFIX)) return undefined;
  return variable.slice(VARIABLE_PREFIX.length).replaceAll('__dot__', '.').replaceAll('_', '-');
}

export function importedExceptionsOf({ matchConditions, variables }: Policy): readonly ImportedException[] {
  const marked = (form: ImportedException['form'], list: Policy['variables'], nameOf: typeof exceptionOfVariable) =>
    list.flatMap(({ name: marker, expression: { source } }) => {
      const name = nameOf(marker);
      return name === undefined ? [] : [{ name, form, marker, source }];
    });

  return [
    ...marked('condition', matchConditions, exceptionOfCondition),
    ...marked('variable', variables, exceptionOfVariable),
  ];
}

/** Returns the policy as it would be if these exceptions had not been imported. */
export function withoutImportedExceptions<P extends Policy>(policy: P, exceptions: readonly ImportedException[]): P {
  const isRemoved = (form: ImportedException['form'], name: string): boolean =>
    exceptions.some((exception) => exception.form === form && exception.marker === name);

  return {
    ...policy,
    matchConditions: policy.matchConditions.filter(({ name }) => !isRemoved('condition', name)),
    variables: policy.variables.map((variable) =>
      isRemoved('variable', variable.name) ? { ...variable, expression: compiledFalse() } : variable,
    ),
  };
}

function compiledFalse(): CompiledExpression {
  const result = compileExpression('false', 'variable', { params: false, variables: [] });
  if (!result.ok) throw new Error(`\`false\` does not compile: ${result.error}`);
  return { source: 'false', code: result.code, type: result.typeText };
}
