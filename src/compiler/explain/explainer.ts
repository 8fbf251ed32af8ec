/**
 * The story of a decision: which policies apply to a request, why not the others, and what each expression and each of its parts gave.
 * It needs no server and no file, so that a browser can show it too.
 */

import { type Outline, outlineOf, partEvaluator } from '#engine/cel';
import type { EncodedExpression } from '#engine/cel/runtime.ts';
import { type AdmissionRequest, excludedFromPolicies, type Status } from '#engine/kubernetes';
import {
  type Answer,
  admit,
  allPolicies,
  attributesOf,
  CannotDecide,
  type CompiledBinding,
  type CompiledPolicies,
  type CompiledPolicy,
  collectParams,
  type Decision,
  type EvaluatedCode,
  type ExceptedMutation,
  type Facts,
  factsReader,
  labelReader,
  languageOf,
  loadPolicies,
  type MatchSubject,
  type Outcome,
  PER_CALL_LIMIT,
  type Phase,
  PLAIN_SLOT,
  SLOTS,
} from '#engine/policy';
import { type JsonObject, unbounded, type Work } from '#engine/values';
import { expressionsIn, type PolicyExpression } from './expressions.ts';
import { type ExpressionRun, type Run, runsOf } from './runs.ts';
import { type Reason, whyNoParams, whyNotMatched } from './why-not.ts';

export interface Explainer {
  /** Like `admit` of `#policy`, but it remembers everything that it evaluates. */
  admit(phase: Phase, request: AdmissionRequest, facts: Facts, work: Work): Answer;
  /** The story of an outcome of this `admit`: all policies of its phase in their order. */
  explain(outcome: Outcome): readonly Application[];
  /** All expressions that can run. */
  readonly expressions: readonly OutlinedExpression[];
}

export interface OutlinedExpression extends PolicyExpression {
  readonly outline: Outline;
}

/** One use of a policy: for a binding, a param and a pass. A policy that does not apply at all has one without a binding. */
export interface Application {
  readonly policy: string;
  readonly binding?: string | undefined;
  /** `namespace/name` of the param, or its name if it has no namespace. */
  readonly param?: string | undefined;
  /** Mutating: 2 when the policy ran again after others. */
  readonly pass?: number | undefined;
  /** Why the policy has no effect here. Absent when it applies. */
  readonly reason?: Reason;
  /** The evaluated expressions in order; a variable comes before what first reads it. */
  readonly steps: readonly ExpressionRun[];
  readonly decisions: readonly Decision[];
}

/** Loads policies to explain them. `error` says why they cannot run. */
export function createExplainer(compiled: CompiledPolicies): Explainer | { readonly error: string } {
  let evaluated: EvaluatedCode[] = [];
  const set = loadPolicies(compiled, { observe: (one) => void evaluated.push(one) });
  if ('error' in set) return set;
  const language = { ...languageOf(set.rules), slots: NAMES };
  const expressions = allPolicies(compiled)
    .flatMap(expressionsIn)
    .flatMap((one): readonly OutlinedExpression[] => {
      if ('error' in one.expression) return [];
      // INVARIANT: `loadPolicies` has read the code
      const outline = outlineOf(one.expression.source, one.expression.code as EncodedExpression, set.rules);
      return outline ? [{ ...one, outline }] : [];
    });
  const byField = new Map(expressions.map((one) => [`${one.policy} ${one.field}`, one]));
  const planned = new Map<OutlinedExpression, ReturnType<typeof partEvaluator>>();
  const evaluatorOf = (expression: OutlinedExpression): ReturnType<typeof partEvaluator> => {
    const known = planned.get(expression) ?? partEvaluator(expression.outline, language, PER_CALL_LIMIT);
    planned.set(expression, known);
    return known;
  };
  const asked = new WeakMap<Outcome, Question>();
  return {
    expressions,
    admit(phase, request, facts, work) {
      evaluated = [];
      const answer = admit(set, phase, request, facts, work);
      const outcome = answer.kind === 'undecided' ? answer.partial : answer;
      if (outcome?.kind === 'outcome') asked.set(outcome, { phase, request, facts, evaluated });
      return answer;
    },
    explain(outcome) {
      const question = asked.get(outcome);
      if (!question) return [];
      const { phase, request, facts } = question;
      const runs = runsOf(outcome, question.evaluated, ({ policy, field }, { slots, evaluation }) => {
        const expression = byField.get(`${policy} ${field}`);
        const { value: result, cost } = evaluation;
        return expression && { ...expression, result, cost, part: evaluatorOf(expression)(slots) };
      });
      const subject: MatchSubject = {
        attributes: attributesOf(request, phase),
        equivalents: set.equivalents,
        facts: factsReader(facts),
        labels: labelReader(unbounded()),
      };
      const policies: readonly CompiledPolicy[] = phase === 'mutate' ? compiled.mutating : compiled.validating;
      return policies.flatMap((policy) =>
        applicationsOf(policy, {
          phase,
          subject,
          runs: runs.filter((run) => run.policy === policy.name),
          decisions: outcome.decisions.filter((one) => one.policy === policy.name),
          excepted: outcome.excepted?.filter((one) => one.policy === policy.name) ?? [],
          params: set.params,
          status: outcome.verdict.status,
        }),
      );
    },
  };
}

interface Question {
  readonly phase: Phase;
  readonly request: AdmissionRequest;
  readonly facts: Facts;
  readonly evaluated: readonly EvaluatedCode[];
}

/** The names of the values in an evaluation. The last value has none. */
const NAMES = Array.from({ length: PLAIN_SLOT + 1 }, (_, slot) => SLOTS[slot] ?? '');

/** What is known of a request and one policy. */
interface Context {
  readonly phase: Phase;
  readonly subject: MatchSubject;
  readonly runs: readonly Run[];
  readonly decisions: readonly Decision[];
  readonly excepted: readonly ExceptedMutation[];
  /** The params that were compiled along with the policies, by their kind. */
  readonly params: ReadonlyMap<string, readonly JsonObject[]>;
  /** Of a request that was denied. */
  readonly status: Status | undefined;
}

function applicationsOf(policy: CompiledPolicy, context: Context): readonly Application[] {
  const { name, bindings } = policy;
  const { runs, decisions } = context;
  const general = decisions.filter(({ binding }) => binding === undefined);
  const reason = orMissingFact(() => whyNotAtAll(policy, context));
  if (reason || general.length > 0)
    return [{ policy: name, ...(reason ? { reason } : {}), steps: [], decisions: general }];
  return bindings.flatMap((binding): readonly Application[] => {
    const own = decisions.filter((one) => one.binding === binding.name);
    const found = runs.filter((run) => run.binding === binding.name);
    const excepted = context.excepted.filter((one) => one.binding === binding.name);
    if (found.length === 0) {
      const why =
        whyExcepted(excepted[0]) ??
        orMissingFact(() => whyNotBound(policy, binding, context)) ??
        (own.length === 0 ? whyNotReached(context) : undefined);
      return [{ policy: name, binding: binding.name, ...(why ? { reason: why } : {}), steps: [], decisions: own }];
    }
    return found.filter(isNews).map((run) => {
      const failed = run.steps.find(
        ({ field, result }) => field.startsWith('spec.matchConditions') && result === false,
      );
      const why = failed
        ? { field: failed.field, message: `condition \`${failed.name}\` is false` }
        : whyExcepted(excepted.find(({ param, pass }) => param === run.param && pass === run.pass));
      return {
        ...run,
        ...(why ? { reason: why } : {}),
        decisions: own.filter(({ param }) => param === run.param),
      };
    });
  });
}

/** A policy that lacks a fact was left out of the outcome, and that is then the reason. */
function orMissingFact(findReason: () => Reason | undefined): Reason | undefined {
  try {
    return findReason();
  } catch (thrown) {
    if (!(thrown instanceof CannotDecide)) throw thrown;
    return { field: '', message: thrown.message };
  }
}

function whyExcepted(found: ExceptedMutation | undefined): Reason | undefined {
  return found && { field: '', message: `the exception \`${found.exception}\` holds until ${found.expires}` };
}

/** In the second pass, all match conditions are evaluated again, but only some mutations. */
function isNews({ pass, steps }: Run): boolean {
  return pass !== 2 || steps.some(({ field }) => field.startsWith('spec.mutations'));
}

function whyNotAtAll({ bindings, matchConstraints }: CompiledPolicy, { phase, subject }: Context): Reason | undefined {
  const { operation, resource } = subject.attributes;
  const general = (message: string): Reason => ({ field: '', message });
  if (bindings.length === 0) return general('no binding names the policy');
  if (excludedFromPolicies(resource.group, resource.resource))
    return general(`policies never apply to \`${resource.resource}\``);
  if (phase === 'mutate' && operation === 'DELETE') return general('mutating policies do not apply to DELETE');
  return matchConstraints && whyNotMatched(matchConstraints, subject, 'spec.matchConstraints');
}

/** Some errors end a request at once: then the policies that follow are not evaluated. */
function whyNotReached({ status }: Context): Reason | undefined {
  return status && { field: '', message: `the request was denied before: ${status.message}` };
}

function whyNotBound({ paramKind }: CompiledPolicy, binding: CompiledBinding, context: Context): Reason | undefined {
  const { subject, params } = context;
  const { matchResources, paramRef } = binding;
  const reason = matchResources && whyNotMatched(matchResources, subject, 'spec.matchResources');
  if (reason || !paramKind) return reason;
  const { attributes, facts } = subject;
  const bundled = params.get(`${paramKind.apiVersion}/${paramKind.kind}`) ?? [];
  const collected = collectParams(paramKind, paramRef, attributes, facts, bundled);
  if (collected.error || collected.params.length > 0) return undefined;
  return whyNoParams(binding, paramKind, attributes.namespace);
}
