/** A native copy must not block the sync that would change it. A name alone gains nobody anything. */
import type { CompiledValidatingPolicy } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { NOT_OWN_OBJECT, type OwnObjects, unlessOwnObject } from './own-objects.ts';

/** A dry run stores nothing. */
export const NOT_PROBE =
  "!(request.resource.resource == 'ingressclasses' && request.dryRun && has(request.name) && request.name == 'postern-probe')";

const SYNC_CONDITION = 'postern-sync';
const OWN_NAMES = "'postern', 'zzz-postern', 'postern-preflight', 'postern-facts'";
const FIRST_NAME = "'0-postern'";

/** Whoever may delete the binding gains nothing by passing it. */
const MAY_DELETE_BINDING =
  "authorizer.group('admissionregistration.k8s.io').resource('validatingadmissionpolicybindings').check('delete').allowed()";

/** Keep this text as it is: after a change, `status` reports each copy that has it as out of date. */
function notSync(names: string): string {
  return `!(request.resource.group in ['admissionregistration.k8s.io', 'rbac.authorization.k8s.io'] &&
  has(request.name) && request.name in [${names}] &&
  ${MAY_DELETE_BINDING})`;
}

/** What a cluster gets from postern, besides native copies. */
export interface OwnRequests {
  /** Adds `0-postern` to the names of webhook configurations. Without it, the copies stay as they are. */
  readonly usesFirstName?: boolean | undefined;
  readonly ownObjects?: readonly OwnObjects[];
}

/** The policy, for `manifestsOf`, without the probe and without writes of postern's webhooks and other objects. */
export function withoutOwnRequests(
  policy: CompiledValidatingPolicy,
  { usesFirstName, ownObjects = [] }: OwnRequests = {},
): CompiledValidatingPolicy {
  const rules = policy.matchConstraints?.resourceRules ?? [];
  const matches = (group: string): boolean =>
    rules.some(({ apiGroups = [] }) => apiGroups.includes('*') || apiGroups.includes(group));

  const configurations = usesFirstName ? `${FIRST_NAME}, ${OWN_NAMES}` : OWN_NAMES;
  const guards = [
    { name: 'postern-probe', source: matches('networking.k8s.io') && NOT_PROBE },
    { name: SYNC_CONDITION, source: matches('admissionregistration.k8s.io') && notSync(configurations) },
    { name: NOT_OWN_OBJECT, source: unlessOwnObject(ownObjects, rules, MAY_DELETE_BINDING) },
  ];

  const conditions = guards.flatMap(({ name, source }) =>
    source ? [{ name, expression: { source, code: undefined, type: 'bool' } }] : [],
  );
  return { ...policy, matchConditions: [...policy.matchConditions, ...conditions] };
}

/** Whether a native copy can match webhook configurations, and was made without `usesFirstName`. */
export function mayDenyFirstConfiguration(copy: JsonObject): boolean {
  const groups = objectsAt(copy, 'spec', 'matchConstraints', 'resourceRules').flatMap((rule) => rule['apiGroups']);
  if (!groups.includes('*') && !groups.includes('admissionregistration.k8s.io')) return false;

  const guard = objectsAt(copy, 'spec', 'matchConditions').find(({ name }) => name === SYNC_CONDITION);
  return !stringAt(guard, 'expression').includes(FIRST_NAME);
}
