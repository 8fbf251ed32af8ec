/**
 * Finds Kyverno's PolicyExceptions in an imported policy. One without an end gets no document of its own, so a name and
 * a comment mark it. `import` writes these, and `check`, the audit and `report --exemptions` read them:
 *
 * - The match condition `except-<name>` is false for the exempt requests.
 * - The variable `except_<name>` is true for them. It stands for an exception that a match condition cannot express,
 *   because it reads the namespace's labels, or exempts only some controls, images or values.
 * - The CEL of either begins with its scope, in lines such as `// PolicyException: namespaces: shop`. A bundle has no
 *   annotations, but it keeps comments.
 */

import type { CompiledExpression, CompiledPolicy } from '#engine/policy';
import { compileExpression } from '../expressions/compile-expression.ts';
import { queryExpressions } from '../expressions/queries.ts';

export interface ImportedException {
  readonly name: string;
  readonly form: 'condition' | 'variable';
  /** The name of its match condition or variable. */
  readonly marker: string;
  /** The CEL of its match condition or variable. */
  readonly source: string;
  /** What it exempts, as phrases that must all hold. Absent if the exception has no comment. */
  readonly scope: readonly string[] | undefined;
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

const SCOPE_PREFIX = '// PolicyException:';
const SCOPE_LINE = /^\/\/ PolicyException:(.*)\n/gm;

/** Puts the scope of a PolicyException before its CEL. Without a scope, the CEL stays as it is. */
export function withScopeComment(cel: string, scope: readonly string[] | undefined): string {
  if (!scope) return cel;
  // A line break would end the comment, and the rest of the phrase would be code.
  const lines = scope.map((phrase) => `${SCOPE_PREFIX} ${phrase.replace(/[\s\p{Cc}]+/gu, ' ').trim()}`);
  return `${lines.join('\n') || SCOPE_PREFIX}\n${cel}`;
}

export function withoutScopeComment(cel: string): string {
  return cel.replace(SCOPE_LINE, '');
}

function readScope(cel: string): readonly string[] | undefined {
  const phrases = Array.from(cel.matchAll(SCOPE_LINE), ([, phrase = '']) => phrase.trim());
  return phrases.length > 0 ? phrases.filter(Boolean) : undefined;
}

export function importedExceptionsOf(policy: CompiledPolicy): readonly ImportedException[] {
  const named = (
    form: ImportedException['form'],
    list: CompiledPolicy['variables'],
    nameOf: typeof exceptionOfVariable,
  ) =>
    list.flatMap(({ name: marker, expression: { source } }) => {
      const name = nameOf(marker);
      return name === undefined ? [] : [{ name, form, marker, source, scope: readScope(source) }];
    });

  return [
    ...named('condition', policy.matchConditions, exceptionOfCondition),
    ...named('variable', policy.variables, exceptionOfVariable),
  ].filter((exception) => exception.scope !== undefined || isOfEarlierImport(exception, policy));
}

/** The names that an import gives to its other match conditions, and to the variables that read an exception. */
const IMPORTED_CONDITION = /^(?:user-not-excluded|not-excluded|not-filtered|failure-action)$/;
const IMPORTED_READER = /^(?:applies|allowed(?:Images|Values)OfExceptions|passes[A-Z]\w*)$/;

/**
 * Whether a condition without a comment is an imported exception. Its policy then has Kyverno's exemptions, or
 * matches all versions as the import of a ClusterPolicy does.
 */
function isOfEarlierImport({ form, marker }: ImportedException, policy: CompiledPolicy): boolean {
  const { namespaceSelector, resourceRules = [] } = policy.matchConstraints ?? {};
  const seemsImported =
    policy.matchConditions.some(({ name }) => IMPORTED_CONDITION.test(name)) ||
    (namespaceSelector?.matchExpressions ?? []).some(({ values }) => values?.includes('kyverno')) ||
    resourceRules.every(({ apiVersions }) => String(apiVersions) === '*');
  return (
    seemsImported &&
    (form === 'condition' || variablesReading(marker, policy).some((name) => IMPORTED_READER.test(name)))
  );
}

/** Returns the names of the variables that read the variable `marker`. */
export function variablesReading(marker: string, { variables }: CompiledPolicy): readonly string[] {
  return variables
    .filter(({ expression }) => queryExpressions([expression]).reads(`variables.${marker}`))
    .map(({ name }) => name);
}

/** Returns the policy as it would be if these exceptions had not been imported. */
export function withoutImportedExceptions<P extends CompiledPolicy>(
  policy: P,
  exceptions: readonly ImportedException[],
): P {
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
