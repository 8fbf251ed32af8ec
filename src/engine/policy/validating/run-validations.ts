/** Evaluates a ValidatingAdmissionPolicy for one binding and param (API server: plugin/policy/validating/validator.go). */
import { typeName } from '#engine/cel/runtime.ts';
import { goTrim, utf8Length, type Work } from '#engine/values';
import type { CompiledValidation } from '../compiled/format.ts';
import type { LoadedValidatingPolicy } from '../compiled/policy-set.ts';
import { EVALUATION_BUDGET, MATCH_CONDITIONS_BUDGET, MESSAGE_BYTES } from '../evaluation/budget.ts';
import { openScope, type RootValues, type ScopeContext } from '../evaluation/environment.ts';
import { type Evaluated, type EvaluatedAll, evaluateAll } from '../evaluation/evaluate-all.ts';
import type { Expression } from '../evaluation/expression.ts';
import { conditionsResult } from '../matching/match-conditions.ts';

/** The result of one validation. The failurePolicy says what an error means. */
export type ValidationResult =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly message: string; readonly reason: string }
  /** With `endsEvaluation` it is the error of the whole policy, not of one validation. */
  | { readonly kind: 'error'; readonly message: string; readonly endsEvaluation?: true };

/** An audit annotation, or an error. */
export type AnnotationResult =
  | { readonly kind: 'publish'; readonly key: string; readonly value: string }
  | { readonly kind: 'error'; readonly message: string };

export interface Validated {
  /**
   * One result for each validation, or only one for an error that ended the evaluation. There are none when a match condition
   * is false.
   */
  readonly validations: readonly ValidationResult[];
  readonly auditAnnotations: readonly AnnotationResult[];
}

/** The parts of a policy. Each has its own values and its own variables. */
type Part = 'matchConditions' | 'validations' | 'messages' | 'auditAnnotations';

/** The values for the expressions of a part. */
export type ValidationEnvironment = (part: Part) => RootValues;

export function runValidatingPhase(
  loaded: LoadedValidatingPolicy,
  environment: ValidationEnvironment,
  context: ScopeContext,
): Validated {
  const { policy } = loaded;
  const { work } = context;
  const evaluation: Evaluation = { variables: loaded.variables, environment, context };
  const conditions = run(evaluation, 'matchConditions', loaded.conditions, MATCH_CONDITIONS_BUDGET);
  const matched = conditionsResult(conditions);
  if (matched === 'skipped') return { validations: [], auditAnnotations: [] };
  if (matched !== 'matched') return only(matched.error);

  const validations = runValidations(loaded, environment, context);
  if (validations.some((result) => result.kind === 'error' && result.endsEvaluation))
    return { validations, auditAnnotations: [] };

  const audits = run(evaluation, 'auditAnnotations', loaded.auditAnnotations, EVALUATION_BUDGET);
  // k8s: validating/validator.go drops all results here
  if (audits.aborted !== undefined) return only(audits.aborted);
  const auditAnnotations = audits.results.flatMap((result, index): readonly AnnotationResult[] => {
    const annotation = policy.auditAnnotations[index];
    if (!result || !annotation) return [];
    return annotationResult(annotation.key, annotation.valueExpression.source, result, work);
  });
  return { validations, auditAnnotations };
}

/** The validations and their messages alone, without the match conditions and the audit annotations. */
export function runValidations(
  loaded: LoadedValidatingPolicy,
  environment: ValidationEnvironment,
  context: ScopeContext,
): readonly ValidationResult[] {
  const evaluation: Evaluation = { variables: loaded.variables, environment, context };
  const evaluated = run(evaluation, 'validations', loaded.validations, EVALUATION_BUDGET);
  if (evaluated.aborted !== undefined) return only(evaluated.aborted).validations;
  const messages = run(evaluation, 'messages', loaded.messages, evaluated.remaining);
  return evaluated.results.map((result, index): ValidationResult => {
    if (!result || result.error !== undefined) return { kind: 'error', message: result?.error ?? '' };
    if (messages.aborted !== undefined) {
      return { kind: 'error', message: `failed messageExpression: ${messages.aborted}` };
    }
    if (result.value === true) return { kind: 'passed' };
    const validation = loaded.policy.validations[index];
    const message = messageOf(validation, messages.results[index], context.work);
    return { kind: 'failed', message, reason: validation?.reason ?? 'Invalid' };
  });
}

/** The result when the evaluation ended with an error. */
function only(message: string): Validated {
  return { validations: [{ kind: 'error', message, endsEvaluation: true }], auditAnnotations: [] };
}

interface Evaluation {
  readonly variables: LoadedValidatingPolicy['variables'];
  readonly environment: ValidationEnvironment;
  readonly context: ScopeContext;
}

const isPresent = (expression: unknown): boolean => expression !== undefined;

/** Evaluates the expressions of a part. Most policies lack some parts, and then no values are made for them. */
function run(
  { variables, environment, context }: Evaluation,
  part: Part,
  expressions: readonly (Expression | undefined)[],
  budget: number,
): EvaluatedAll {
  if (!expressions.some(isPresent)) return { results: [], remaining: budget };
  return evaluateAll(expressions, openScope(environment(part), variables, context), budget, context.trace);
}

/** The result of the messageExpression if it is valid, else `message`, else a text with the expression. */
function messageOf(validation: CompiledValidation | undefined, evaluated: Evaluated | undefined, work: Work): string {
  const dynamic = evaluated?.error === undefined ? evaluated?.value : undefined;
  if (typeof dynamic === 'string') {
    const trimmed = trim(dynamic, work);
    const fits = trimmed.length <= MESSAGE_BYTES && utf8Length(trimmed) <= MESSAGE_BYTES;
    if (trimmed !== '' && fits && !trimmed.includes('\n')) return trimmed;
  }
  return goTrim(validation?.message ?? '') || `failed expression: ${goTrim(validation?.expression.source ?? '')}`;
}

function annotationResult(key: string, source: string, result: Evaluated, work: Work): readonly AnnotationResult[] {
  if (result.error !== undefined) return [{ kind: 'error', message: result.error }];
  const { value } = result;
  if (value === null) return [];
  if (typeof value === 'string') {
    const trimmed = trim(value, work);
    return trimmed === '' ? [] : [{ kind: 'publish', key, value: trimmed }];
  }
  const message = `valueExpression '${source}' resulted in unsupported return type: ${typeName(value)}. Return type must be either string or null.`;
  return [{ kind: 'error', message }];
}

function trim(text: string, work: Work): string {
  work.spend(text.length >> 2);
  return goTrim(text);
}
