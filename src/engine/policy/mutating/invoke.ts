/**
 * Runs one invocation of a mutating policy: its match conditions and exceptions, then its mutations in order (API
 * server: plugin/policy/mutating/dispatcher.go dispatchInvocations).
 */
import { internalError, type Status } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { MATCH_CONDITIONS_BUDGET } from '../evaluation/budget.ts';
import type { Dispatch } from '../evaluation/dispatch.ts';
import { openScope, type RootValues } from '../evaluation/environment.ts';
import { evaluateAll } from '../evaluation/evaluate-all.ts';
import { type ConditionsResult, conditionsResult } from '../matching/match-conditions.ts';
import { findException } from './find-exception.ts';
import type { Invocation } from './find-invocations.ts';
import { mutate } from './mutate.ts';
import type { PolicyError } from './policy-errors.ts';
import type { VersionedObject } from './versioned-object.ts';

export interface InvocationContext {
  readonly dispatch: Dispatch;
  readonly pass: 1 | 2;
  /** The stored namespace of the request. */
  readonly namespace: JsonObject | null;
  /** Errors of the invocation are added here. */
  readonly errors: PolicyError[];
  /** Whether the invocation runs if its match conditions are true. */
  readonly isDue: (invocation: Invocation) => boolean;
}

/** `ran`, `skipped`, or a status that denies the request whatever the failure policy is. */
export function invoke(
  { dispatch, pass, namespace, errors, isDue }: InvocationContext,
  invocation: Invocation,
  target: VersionedObject,
): 'ran' | 'skipped' | Status {
  const { loaded, binding, as, param, paramName } = invocation;
  const { policy, conditions, variables } = loaded;
  const { work, scopes, nativeData, applied } = dispatch;
  const { rules, goTypes: schema } = dispatch.set;
  const trace = dispatch.trace({ policy: policy.name, binding: binding.name, param: paramName, pass });
  const fail = (message: string): void => {
    const ignored = policy.failurePolicy === 'Ignore';
    trace.erred(message, ignored);
    if (ignored) return;
    work.write(message.length);
    errors.push({ policy: policy.name, binding: binding.name, message, reason: 'Invalid' });
  };
  const context = { trace, work, scopes };
  const mutations = loaded.mutations.filter((expression) => expression !== undefined);
  if (mutations.length !== loaded.mutations.length) {
    const counts = `expected ${loaded.mutations.length} compiled evaluators for policy ${policy.name}, got ${mutations.length}`;
    return internalError(counts);
  }
  const values = (isCondition: boolean): RootValues => ({
    object: target.object,
    oldObject: target.oldObject,
    // k8s: the matcher gets the original resource, and no namespace
    request: dispatch.request(isCondition ? dispatch.attributes.resource : as.resource, as.kind),
    params: param,
    namespaceObject: loaded.readsNamespace && !isCondition ? dispatch.namespaceViews.stored(namespace) : null,
    authorizer: dispatch.access.authorizer,
    requestResource: dispatch.access.requestResource,
    images: dispatch.images,
    objects: dispatch.objects(policy.lookups),
    plain: rules.typedObjects ? target.readPlain(isCondition) : '',
  });

  let matched: ConditionsResult = 'matched';
  if (conditions.length > 0) {
    const scope = openScope(values(true), variables, context);
    matched = conditionsResult(evaluateAll(conditions, scope, MATCH_CONDITIONS_BUDGET, trace));
  }
  if (matched === 'skipped') return 'skipped';

  // Like a false condition, an exception also hides the errors of the others. The playground loads this code at its first call.
  const exception = dispatch.set.mutationExceptions.length > 0 && findException(dispatch, invocation, target);
  if (exception) {
    if (isDue(invocation)) trace.excepted(exception);
    return 'skipped';
  }

  if (matched !== 'matched') {
    fail(matched.error);
    return 'skipped';
  }
  if (!isDue(invocation)) return 'skipped';

  const goTypes = rules.typedObjects ? schema() : undefined;
  for (const [index, expression] of mutations.entries()) {
    const live = target.object;
    if (!live) continue;
    const patchType = policy.mutations[index]?.patchType ?? 'ApplyConfiguration';
    const mutated = mutate({
      expression,
      patchType,
      variables,
      values: values(false),
      context,
      live,
      nativeData,
      applied,
      target,
      goTypes,
      nestedObjectErrors: rules.nestedObjectErrors,
    });
    if (mutated.status) {
      trace.erred(mutated.status.message ?? '', false);
      return mutated.status;
    }
    const error = mutated.error ?? target.update(mutated.object);
    if (error !== undefined) {
      fail(error);
      continue;
    }
    trace.mutation(expression.field);
  }
  return 'ran';
}
