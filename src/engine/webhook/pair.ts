/**
 * With a prefilter, a request can go to two validating webhooks at once: to the closed one for a denial, and to the open one for a warning.
 * Both calls evaluate all bindings, so either gives the whole verdict. To count each decision once, their URLs say which call has which.
 *
 * This module is for the function as well.
 */
import { type CompiledPolicies, type Decision, scopeOfException } from '#engine/policy';
import { goJson, type Json, memo, memoFor } from '#engine/values';
import { hashOf } from './hash.ts';

export interface Pair {
  /** `fingerprintOf` the policies that the two webhooks were made for. With others, nobody knows who is called, and both calls count all. */
  readonly fingerprint: string;
  /** `hashOf` the name of each binding that can deny, but is not in the closed webhook. */
  readonly open: readonly string[];
}

/** The user as which an API server writes its own roles, namespaces and leases (k8s: apiserver/pkg/authentication/user). */
export const API_SERVER = 'system:apiserver';

/** The namespace of everything that postern runs in a cluster. */
export const OWN_NAMESPACE = 'postern';

/** Whether the webhooks that fail closed leave a request out, so that no outage refuses it. */
export function isSpared(username: string | undefined, namespace: string | undefined): boolean {
  return username === API_SERVER || namespace === OWN_NAMESPACE;
}

/** A hash of all that decides which requests the bindings of an entry deny. Messages and the dates of exceptions are not in it. */
export function fingerprintOf({ validating, params, activeExceptions = [] }: CompiledPolicies): string {
  const paramsOfKind = memo<string>(validating.length);
  const policies = validating.map((policy) => {
    const { rules, bindings } = policyTexts(policy, '', () => textsOf(policy));
    const kind = policy.paramKind?.kind;
    const ownParams = paramsOfKind(kind ?? '', () => goJson(params.filter((param) => param['kind'] === kind)));
    return `[${rules},${ownParams},${bindings}]`;
  });

  const denying = new Set(
    validating.flatMap(({ name, bindings }) =>
      bindings.some((one) => one.validationActions.includes('Deny')) ? name : [],
    ),
  );
  const exceptions = activeExceptions
    .filter((one) => one.policies.some((name) => denying.has(name)))
    .map((one) => [one.policies, ...scopeOfException(one)]);

  // Installed webhooks have this hash in their URLs, so the text must stay the JSON of `[policies, exceptions]`.
  return hashOf(`[[${policies.join()}],${goJson(exceptions as Json)}]`);
}

/** The JSON before and after a policy's params. It is the same in all clusters. */
interface PolicyTexts {
  readonly rules: string;
  readonly bindings: string;
}

const policyTexts = memoFor<PolicyTexts>();

function textsOf(policy: CompiledPolicies['validating'][number]): PolicyTexts {
  const { name, failurePolicy, matchConstraints, matchConditions, variables, validations } = policy;
  const rules = [
    [name, failurePolicy, matchConstraints ?? {}],
    [matchConditions, variables, validations].map((list) => list.map(({ expression }) => expression.source)),
    policy.auditAnnotations.map(({ valueExpression }) => valueExpression.source),
  ];
  const bindings = policy.bindings.map((binding) => [
    binding.name,
    binding.paramRef ?? {},
    binding.matchResources ?? {},
    binding.validationActions.includes('Deny'),
  ]);
  return { rules: (rules as Json[]).map(goJson).join(), bindings: goJson(bindings as Json) };
}

interface Call {
  readonly failsOpen: boolean;
  readonly username: string | undefined;
  readonly namespace?: string | undefined;
}

/** The decisions that this call counts. Those of a binding that denies belong to the closed webhook, if it has that binding. */
export function decisionsOfCall(
  decisions: readonly Decision[],
  { open }: Pair,
  { failsOpen, username, namespace }: Call,
): readonly Decision[] {
  if (isSpared(username, namespace)) return decisions;
  const denying = decisions.filter(({ action, ignored }) => action === 'Deny' || (action === 'Error' && !ignored));
  const closed = new Set(denying.flatMap(({ binding }) => (binding && !open.includes(hashOf(binding)) ? binding : [])));
  // The error of a whole policy has no binding, and both calls count it.
  return decisions.filter(({ binding }) => binding === undefined || closed.has(binding) !== failsOpen);
}
