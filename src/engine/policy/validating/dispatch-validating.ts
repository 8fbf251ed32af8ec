/**
 * The validating phase: evaluates each matching policy for each of its bindings and params. A denial does not end the phase
 * (API server: plugin/policy/validating/dispatcher.go Dispatch).
 */
import type { Status } from '#engine/kubernetes';
import { type JsonObject, OutOfWork } from '#engine/values';
import type { CompiledException, CompiledValidatingBinding, CompiledValidatingPolicy } from '../compiled/format.ts';
import type { LoadedValidatingPolicy } from '../compiled/policy-set.ts';
import { candidatePolicies, type Dispatch, namespaceFor, objectsAs } from '../evaluation/dispatch.ts';
import type { Trace } from '../evaluation/trace.ts';
import { isInability } from '../facts/needs.ts';
import { exceptionNote, withoutForgedNotes } from '../matching/exceptions.ts';
import { matchPolicy } from '../matching/match-policy.ts';
import type { MatchedAs } from '../matching/match-request.ts';
import { type Param, paramName } from '../matching/params.ts';
import { applyExceptions, type Excepted } from './apply-exceptions.ts';
import {
  type AuditAnnotations,
  type AuditedFailure,
  createAuditAnnotations,
  failureAnnotation,
  policyAnnotations,
  VALIDATION_FAILURE,
} from './audit-annotations.ts';
import { shownCheck } from './checks.ts';
import type { Denial } from './denial-status.ts';
import { runValidatingPhase, type ValidationEnvironment, type ValidationResult } from './run-validations.ts';
import { warningText } from './warnings.ts';

export interface ValidatingResult {
  readonly denials: readonly Denial[];
  readonly rawWarnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
  /** Denies the request whatever the failure policies are. */
  readonly status?: Status;
}

/** What the policies have decided so far. */
interface Decisions {
  readonly denials: Denial[];
  readonly rawWarnings: string[];
  readonly annotations: AuditAnnotations;
  readonly audited: AuditedFailure[];
}

/** Ends the phase with a status. */
class PhaseEnded extends Error {
  readonly status: Status;
  constructor(status: Status) {
    super(status.message);
    this.status = status;
  }
}

export function dispatchValidating(dispatch: Dispatch): ValidatingResult {
  const decisions: Decisions = { denials: [], rawWarnings: [], annotations: createAuditAnnotations(), audited: [] };
  let status: Status | undefined;
  try {
    for (const loaded of candidatePolicies(dispatch, dispatch.set.validating)) {
      attempt(dispatch, loaded.policy, undefined, () => dispatchPolicy(dispatch, loaded, decisions));
      if (decisions.denials.length === 0) continue;
      if (dispatch.set.stopsAtDenial || dispatch.skipped.at(-1)?.cause instanceof OutOfWork) break;
    }
  } catch (thrown) {
    if (!(thrown instanceof PhaseEnded)) throw thrown;
    status = thrown.status;
  }
  const { denials, rawWarnings, audited } = decisions;
  if (dispatch.images) rawWarnings.push(...dispatch.images.warnings);
  const { everyFailureAudited } = dispatch.set.rules;
  // k8s: the list of all failures is published at the end of the phase, the first one alone at once
  if (audited.length > 0 && !(everyFailureAudited && status)) {
    const published = audited.slice(0, everyFailureAudited ? MAX_AUDITED : 1);
    decisions.annotations.add(VALIDATION_FAILURE, failureAnnotation(published));
  }
  return { denials, rawWarnings, auditAnnotations: decisions.annotations.all(), ...(status ? { status } : {}) };
}

/** The most failures that one annotation lists. */
const MAX_AUDITED = 50;

/**
 * Runs the part of the decision that concerns a binding, or the whole policy. If it cannot be decided here, the others go on.
 * It counts as skipped only if it could have denied the request.
 */
function attempt(
  { collector, trace, skipped, journal }: Dispatch,
  policy: CompiledValidatingPolicy,
  binding: CompiledValidatingBinding | undefined,
  part: () => void,
): void {
  try {
    collector.attempt(part);
  } catch (thrown) {
    const concerned = binding ? [binding] : policy.bindings;
    if (!isInability(thrown)) throw thrown;
    const found = { policy: policy.name, binding: binding?.name, cause: thrown };
    journal.undecided = [...(journal.undecided ?? []), found];
    if (concerned.some((one) => canDeny(policy, one))) skipped.push(found);
    else trace(found).failed(thrown.message, true);
  }
}

/** Whether a binding can deny a request. k8s: errors of params and audit annotations do so whatever its actions are. */
export function canDeny(
  { failurePolicy, auditAnnotations }: CompiledValidatingPolicy,
  binding: CompiledValidatingBinding,
): boolean {
  if (binding.validationActions.includes('Deny')) return true;
  if (failurePolicy === 'Ignore') return false;
  return auditAnnotations.length > 0 || binding.paramRef?.parameterNotFoundAction === 'Deny';
}

function dispatchPolicy(dispatch: Dispatch, loaded: LoadedValidatingPolicy, decisions: Decisions): void {
  const { policy } = loaded;
  const published = policyAnnotations();
  matchPolicy(dispatch, loaded, {
    misconfigured: (message, binding) => {
      const ignored = policy.failurePolicy === 'Ignore';
      const text = configurationError(policy, message, binding);
      dispatch.trace({ policy: policy.name, binding }).failed(text, ignored);
      if (!ignored) decisions.denials.push({ policy: policy.name, binding, message: text });
    },
    attempt: (binding, part) => attempt(dispatch, policy, binding, part),
    applies: (binding, as, params) => {
      const environment = environmentOf(dispatch, loaded, as);
      for (const param of params) {
        attempt(dispatch, policy, binding, () => {
          const source = { policy: policy.name, binding: binding.name, param: paramName(param) };
          const trace = dispatch.trace(source);
          const { work, scopes } = dispatch;
          const { validations, auditAnnotations } = runValidatingPhase(loaded, environment(param), {
            trace,
            work,
            scopes,
          });
          const evaluation: Evaluation = { policy, binding, trace, decisions, dispatch };
          // The playground loads the code of exceptions at its first call.
          const results: readonly Excepted[] = dispatch.set.compiled.activeExceptions?.length
            ? applyExceptions({ dispatch, loaded, binding, environment: environment(param) }, validations)
            : validations.map((result) => ({ result }));
          results.forEach(({ result, exceptions = [] }, index) => {
            if (result.kind === 'passed') return;
            const check = result.kind === 'error' && result.endsEvaluation ? undefined : shownCheck(policy, index);
            enforce({ ...evaluation, trace: dispatch.trace({ ...source, check }) }, result, exceptions, index);
          });
          for (const annotation of auditAnnotations) {
            if (annotation.kind === 'publish') published.add(annotation.key, annotation.value);
            else if (errorCounts(evaluation, annotation.message)) {
              decisions.denials.push({ policy: policy.name, binding: binding.name, message: annotation.message });
            }
          }
        });
      }
    },
  });
  published.publish(policy.name, decisions.annotations);
}

function configurationError({ failurePolicy }: CompiledValidatingPolicy, message: string, binding?: string): string {
  if (failurePolicy !== 'Fail' && failurePolicy !== 'Ignore') return `unrecognized failure policy: '${failurePolicy}'`;
  return `failed to configure ${binding === undefined ? 'policy' : 'binding'}: ${message}`;
}

/** One evaluation of a policy: for one binding and one param. */
interface Evaluation {
  readonly policy: CompiledValidatingPolicy;
  readonly binding: CompiledValidatingBinding;
  readonly trace: Trace;
  readonly decisions: Decisions;
  readonly dispatch: Dispatch;
}

/** What an exception makes of `Deny`. */
const EXCEPTED: CompiledValidatingBinding['validationActions'] = ['Warn', 'Audit'];

/** Does what the validationActions of the binding say about a validation that failed or, unless that is ignored, had an error. */
function enforce(
  evaluation: Evaluation,
  result: Exclude<ValidationResult, { readonly kind: 'passed' }>,
  exceptions: readonly CompiledException[],
  expressionIndex: number,
): void {
  const { policy, binding, trace, decisions, dispatch } = evaluation;
  const { work } = dispatch;
  const notes = exceptions.map(exceptionNote);
  const message = [result.message, ...notes].join(' ');
  // The response has the API server's text. Reports read the notes of the recorded one.
  const recorded = [withoutForgedNotes(result.message), ...notes].join(' ');
  const validationActions =
    exceptions.length > 0 && binding.validationActions.includes('Deny') ? EXCEPTED : binding.validationActions;
  const denies = validationActions.includes('Deny');
  const ignored = result.kind === 'error' && policy.failurePolicy === 'Ignore';
  if (ignored || (result.kind === 'error' && denies)) trace.erred(recorded, ignored);
  if (ignored) return;
  const reason = result.kind === 'failed' ? result.reason : undefined;
  const source = { policy: policy.name, binding: binding.name };
  for (const action of validationActions) {
    work.write(message.length);
    if (result.kind === 'failed') trace.decided(action, recorded);
    else if (action !== 'Deny' && !denies) trace.erred(recorded, false, action);
    switch (action) {
      case 'Deny':
        decisions.denials.push({ message, reason, ...source });
        break;
      case 'Warn':
        decisions.rawWarnings.push(warningText(policy.name, binding.name, message));
        break;
      case 'Audit':
        decisions.audited.push({ message, ...source, expressionIndex, validationActions });
    }
  }
}

/** Records an error of an audit annotation. False when the failurePolicy ignores it. */
function errorCounts({ policy, trace }: Evaluation, message: string): boolean {
  const ignored = policy.failurePolicy === 'Ignore';
  trace.erred(message, ignored);
  return !ignored;
}

const NO_REQUEST: JsonObject = {};

/** The values for the expressions of a policy, for each param. */
function environmentOf(
  dispatch: Dispatch,
  { policy, readsNamespace, readsRequest, readsAccess }: LoadedValidatingPolicy,
  as: MatchedAs,
): (param: Param) => ValidationEnvironment {
  const { attributes, access, namespaceViews } = dispatch;
  const namespace = namespaceFor(dispatch, readsNamespace);
  if (namespace.status) throw new PhaseEnded(namespace.status);
  const stored = readsNamespace ? namespace.value : null;
  let converted: ReturnType<typeof objectsAs> | undefined;
  return (params) => (part) => {
    converted ??= objectsAs(dispatch, as.kind);
    const isCondition = part === 'matchConditions';
    const authorized = readsAccess && (isCondition || part === 'validations') ? access : undefined;
    const view = part === 'auditAnnotations' ? namespaceViews.stored : namespaceViews.reduced;
    return {
      object: converted.object,
      oldObject: converted.oldObject,
      // k8s: the matcher gets the original resource, and no namespace
      request:
        readsRequest || dispatch.set.hasConditionalExceptions
          ? dispatch.request(isCondition ? attributes.resource : as.resource, as.kind)
          : NO_REQUEST,
      namespaceObject: isCondition ? null : view(stored),
      params,
      authorizer: authorized?.authorizer,
      requestResource: authorized?.requestResource,
      images: dispatch.images,
      objects: dispatch.objects(policy.lookups),
    };
  };
}
