/**
 * Gives the message of a denial what it needs beside the outcome (`explainedDenial` in `runtime/admission`).
 *
 * A cluster's policies can be split over several webhooks, and the API server shows the denial of only one. So a denial
 * must know whether another webhook's denial could hide it.
 */
import type { AdmissionRequest, NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { once } from '#engine/values';
import type { DenialContext } from '#runtime/admission';

/**
 * Returns a function that gives a denial its context: each policy's help, and whether a policy in another webhook may
 * deny the request too. `view` has all policies of the cluster, and `ofEntry` those of the webhook that calls.
 */
export function denialContexts(
  view: CompiledPolicies,
  ofEntry: CompiledPolicies,
): (request: AdmissionRequest) => DenialContext {
  const helps = once(() => new Map(ofEntry.validating.map(({ name, help }) => [name, help])));
  const rules = once(() => rulesOfOtherEntries(view, ofEntry));
  return (request) => ({
    helpOf: (policy) => helps().get(policy),
    mayBeHidden: rules().some((rule) => mayMatch(rule, request)),
  });
}

/** The resource rules of the policies that can deny in another webhook. */
function rulesOfOtherEntries(view: CompiledPolicies, ofEntry: CompiledPolicies): readonly NamedRule[] {
  const entryBindings = new Set(ofEntry.validating.flatMap(({ bindings }) => bindings.map(({ name }) => name)));
  const deniesElsewhere = ({ bindings }: CompiledPolicies['validating'][number]): boolean =>
    bindings.some(({ name, validationActions }) => !entryBindings.has(name) && validationActions.includes('Deny'));

  return view.validating
    .filter(deniesElsewhere)
    .flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? []);
}

/**
 * Whether a rule can match a request. It ignores versions and subresources, because a false positive only repeats a
 * message.
 */
function mayMatch({ operations, apiGroups, resources }: NamedRule, { operation, resource }: AdmissionRequest): boolean {
  const has = (wanted: string, names: readonly string[] = []): boolean =>
    names.some((name) => [wanted, '*'].includes(name.replace(/\/.*/, '')));
  return has(operation, operations) && has(resource.group, apiGroups) && has(resource.resource, resources);
}
