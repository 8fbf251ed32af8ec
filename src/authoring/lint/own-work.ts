/**
 * Finds policies that deny what Kubernetes does by itself. No manifest shows these requests, so neither `check` nor a
 * test meets them, and a controller that is denied only retries in silence. The policies are run on each of them.
 */

import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { type PolicyDocument, queryExpressions } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { type CompiledPolicies, type CompiledValidatingPolicy, viewOf, withoutGroups } from '#engine/policy';
import { OWN_REQUESTS, type OwnRequest } from './own-requests.ts';
import { denyingEverywhere, runnerOf } from './trial-runs.ts';

/** `now` decides which exceptions hold. */
export function stoppedOwnWork(
  documents: readonly PolicyDocument[],
  compiled: CompiledPolicies,
  now: number,
): readonly Diagnostic[] {
  const view = viewOf(withoutGroups(compiled), { now });
  const denying = view.validating.map(denyingEverywhere).filter(({ bindings }) => bindings.length > 0);
  if (denying.length === 0) return [];

  // A mutation can repair what a controller writes.
  const mutate = runnerOf({ ...view, validating: [] }, 'mutate');
  const kinds = clusterKindsFor({});
  const requests = OWN_REQUESTS.map((own) => {
    const request = buildRequest(own.request, kinds);
    return { own, request: { ...request, object: mutate(request)?.object ?? request.object ?? null } };
  });

  return denying.flatMap((policy) => {
    const validate = runnerOf({ ...view, validating: [policy], mutating: [] }, 'validate');
    const stopped = requests
      .filter(({ own, request }) => isJudgeable(own, policy) && validate(request)?.verdict.allowed === false)
      .map(({ own }) => own);

    const document = documents.find(({ kind, name }) => kind === 'ValidatingAdmissionPolicy' && name === policy.name);
    return document ? diagnosticsOf(document, stopped) : [];
  });
}

/** Where people choose the labels, a policy about labels can be met. */
function isJudgeable({ hasChosenLabels }: OwnRequest, { validations, variables }: CompiledValidatingPolicy): boolean {
  return (
    !hasChosenLabels ||
    !queryExpressions([...validations, ...variables].map(({ expression }) => expression)).selects('labels')
  );
}

function diagnosticsOf(document: PolicyDocument, [first, ...others]: readonly OwnRequest[]): readonly Diagnostic[] {
  if (!first) return [];
  const rest = others.length > 0 ? `; it also denies ${others.map(({ what }) => what).join(', ')}` : '';

  return [
    {
      severity: 'warning',
      code: 'stops-kubernetes',
      message: `this denies ${first.what}, so ${first.harm}${rest}`,
      help: `match fewer resources, or exempt Kubernetes, with all service accounts of kube-system and the Pods that they create, by the matchCondition \`${NOT_BY_KUBERNETES}\``,
      field: 'spec.matchConstraints',
      span: document.span(['spec', 'matchConstraints']),
    },
  ];
}

/** Controllers act as service accounts of kube-system, or all as one user. */
const NOT_BY_KUBERNETES = "!request.userInfo.username.matches('^system:(serviceaccount:kube-system:|kube-|node:)')";
