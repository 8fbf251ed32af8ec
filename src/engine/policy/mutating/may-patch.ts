/**
 * Tells without the cluster's facts whether a mutation could change an object. It goes by what a prefilter tests: the
 * policy's match conditions, its variable `NEEDS_PATCH`, and its exceptions.
 */
import type { CompiledMutatingPolicy } from '../compiled/format.ts';
import { MATCH_CONDITIONS_BUDGET } from '../evaluation/budget.ts';
import type { Dispatch } from '../evaluation/dispatch.ts';
import { openScope } from '../evaluation/environment.ts';
import { evaluateAll } from '../evaluation/evaluate-all.ts';
import type { Expression } from '../evaluation/expression.ts';
import { traceTo } from '../evaluation/trace.ts';
import { CannotDecide, NeedsFact } from '../facts/needs.ts';
import { conditionsResult } from '../matching/match-conditions.ts';
import { bundledParams, exposedParam, type Param } from '../matching/params.ts';
import { findException } from './find-exception.ts';
import type { Invocation } from './find-invocations.ts';
import type { VersionedObject } from './versioned-object.ts';

/** A variable by which a mutating policy promises that it changes nothing while the variable is false. */
export const NEEDS_PATCH = 'posternNeedsPatch';

export function declaresNeedsPatch({ variables }: CompiledMutatingPolicy): boolean {
  return variables.some(({ name }) => name === NEEDS_PATCH);
}

type BoundPolicy = Pick<Invocation, 'loaded' | 'binding' | 'as'>;

/** It is false only if the binding leaves the object alone whatever the missing facts are. */
export function mayPatch(dispatch: Dispatch, bound: BoundPolicy, target: VersionedObject): boolean {
  if (findException(dispatch, bound, target)) return false;

  const { conditions, variables } = bound.loaded;
  const needsPatch = variables.get(NEEDS_PATCH);
  const tests = needsPatch ? [...conditions, needsPatch] : conditions;
  return knownParams(dispatch, bound).some(
    (params) => !tests.some((test) => isFalse(dispatch, bound, test, { target, params })),
  );
}

/** The binding's params in the bundle. One from the cluster is `undefined`, which is an error for CEL that reads it. */
function knownParams({ set }: Dispatch, { loaded, binding: { paramRef } }: BoundPolicy): readonly Param[] {
  const { paramKind } = loaded.policy;
  if (!paramKind || !paramRef) return [null];

  const bundled = bundledParams(paramKind, paramRef, set.params.get(`${paramKind.apiVersion}/${paramKind.kind}`) ?? []);
  return bundled.length > 0 ? bundled.map((param) => exposedParam(param, paramKind, 'mutate')) : [undefined];
}

/** An expression that depends on a missing fact is not false. The request's trace does not show this evaluation. */
function isFalse(
  dispatch: Dispatch,
  { loaded, as }: BoundPolicy,
  test: Expression,
  { target, params }: { readonly target: VersionedObject; readonly params: Param },
): boolean {
  const { set, attributes, access, images, work } = dispatch;
  const values = {
    object: target.object,
    oldObject: target.oldObject,
    request: dispatch.request(attributes.resource, as.kind),
    params,
    namespaceObject: undefined,
    authorizer: access.authorizer,
    requestResource: access.requestResource,
    images,
    objects: dispatch.objects(loaded.policy.lookups),
  };
  const trace = traceTo({ decisions: [], records: [] }, { policy: loaded.policy.name });
  const scope = openScope(values, loaded.variables, { trace, work, scopes: new Map() });

  try {
    return (
      conditionsResult(set.unobserved(() => evaluateAll([test], scope, MATCH_CONDITIONS_BUDGET, trace))) === 'skipped'
    );
  } catch (thrown) {
    if (thrown instanceof NeedsFact || thrown instanceof CannotDecide) return false;
    throw thrown;
  }
}
