/**
 * Adds match conditions to a native copy, so that it skips postern's own requests. A copy must not block the sync that
 * would change it.
 *
 * Anybody can give an object one of postern's names. So a name alone is never enough: the request must also be a dry
 * run, or come from a user who could delete the copy anyway. For roles and Pods, own-objects.ts asks for more.
 */
import type { CompiledPolicy } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { NOT_OWN_OBJECT, type OwnObjects, unlessOwnObject } from './own-objects.ts';

/**
 * CEL that is false for postern's probe, a dry run of an IngressClass. It needs no access check, because a dry run
 * stores nothing.
 */
export const NOT_PROBE =
  "!(request.resource.resource == 'ingressclasses' && request.dryRun && has(request.name) && request.name == 'postern-probe')";

const SYNC_CONDITION = 'postern-sync';
const VALIDATING_NAMES = "'postern', 'postern-preflight'";
const MUTATING_NAMES = "'postern', 'zzz-postern'";
const FIRST_NAME = "'0-postern'";

/** CEL that is true if the user may delete policy bindings. Such a user gains nothing by bypassing a copy. */
const MAY_DELETE_BINDING =
  "authorizer.group('admissionregistration.k8s.io').resource('validatingadmissionpolicybindings').check('delete').allowed()";

/**
 * Writes the CEL that is false for a sync's request for one of postern's webhook configurations. Those pass with any
 * content, so a name counts only for the kind that postern renders under it.
 *
 * After a change of this text, `status` reports each copy that has it as out of date.
 */
function notSync(mutatingNames: string): string {
  return `!(request.resource.group == 'admissionregistration.k8s.io' && has(request.name) &&
  (request.resource.resource == 'validatingwebhookconfigurations' && request.name in [${VALIDATING_NAMES}] ||
  request.resource.resource == 'mutatingwebhookconfigurations' && request.name in [${mutatingNames}]) &&
  ${MAY_DELETE_BINDING})`;
}

/** What a cluster gets from postern, besides native copies. */
export interface OwnRequests {
  /** Adds `0-postern` to the names of webhook configurations. Without it, the copies stay as they are. */
  readonly usesFirstName?: boolean | undefined;
  readonly ownObjects?: readonly OwnObjects[];
}

/**
 * Adds the match conditions that skip the probe and the writes of postern's webhooks and other objects. Each is added
 * only if the policy's rules can match such a request. They are not compiled, so the result is only fit for
 * `nativeManifestsOf`.
 */
export function withoutOwnRequests<Policy extends CompiledPolicy>(
  policy: Policy,
  { usesFirstName, ownObjects = [] }: OwnRequests = {},
): Policy {
  const rules = policy.matchConstraints?.resourceRules ?? [];
  const matchesGroup = (group: string): boolean =>
    rules.some(({ apiGroups = [] }) => apiGroups.includes('*') || apiGroups.includes(group));

  const mutatingNames = usesFirstName ? `${FIRST_NAME}, ${MUTATING_NAMES}` : MUTATING_NAMES;
  const guards = [
    { name: 'postern-probe', source: matchesGroup('networking.k8s.io') && NOT_PROBE },
    {
      name: SYNC_CONDITION,
      source: matchesGroup('admissionregistration.k8s.io') && notSync(mutatingNames),
    },
    { name: NOT_OWN_OBJECT, source: unlessOwnObject(ownObjects, rules, MAY_DELETE_BINDING) },
  ];

  const conditions = guards.flatMap(({ name, source }) =>
    source ? [{ name, expression: { source, code: undefined, type: 'bool' } }] : [],
  );
  return { ...policy, matchConditions: [...policy.matchConditions, ...conditions] };
}

/**
 * Whether the manifest of a native copy could deny a write of the webhook configuration `0-postern`: it can match
 * webhook configurations, and was made without `usesFirstName`.
 */
export function mayDenyFirstConfiguration(copy: JsonObject): boolean {
  const groups = objectsAt(copy, 'spec', 'matchConstraints', 'resourceRules').flatMap((rule) => rule['apiGroups']);
  if (!groups.includes('*') && !groups.includes('admissionregistration.k8s.io')) return false;

  const guard = objectsAt(copy, 'spec', 'matchConditions').find(({ name }) => name === SYNC_CONDITION);
  return !stringAt(guard, 'expression').includes(FIRST_NAME);
}
