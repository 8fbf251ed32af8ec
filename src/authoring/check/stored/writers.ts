/**
 * A stored object does not say which user wrote it. This file infers the user where that is possible, and finds the
 * verdicts that depend on an unknown user.
 */

import { controllerUser, type User } from '#authoring/simulate';
import { type ExpressionQuery, queryExpressions } from '#compiler/compile';
import type { AdmissionRequest } from '#engine/kubernetes';
import { attributesOf, type CompiledPolicies, checkOf, type Decision, exceptsCheck, exempts } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { isBootstrapped } from '../drafts/violators.ts';
import { controllerOf } from './workloads.ts';

const API_SERVER: User = { username: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] };

/**
 * k8s: the names of the roles and bindings that the API server writes (rbac/bootstrappolicy). Their label alone proves
 * nothing, because anybody can copy it.
 */
const BOOTSTRAP_NAME = /^(?:system:.*|cluster-admin|admin|edit|view|extension-apiserver-authentication-reader)$/;

/**
 * Returns the user that created a stored object: the API server for an unedited built-in role or binding, or a
 * controller that postern simulates. Returns `undefined` for any other object.
 */
export function knownWriter(object: JsonObject): User | undefined {
  if (isBootstrapped(object) && BOOTSTRAP_NAME.test(stringAt(object, 'metadata', 'name')))
    return isEdited(object) ? undefined : API_SERVER;
  const controller = controllerOf(object);
  return controller && controllerUser(controller, stringAt(object, 'kind'));
}

/** k8s: the field managers of the API server's own writes, and of the controller that fills aggregated roles. */
const OWN_MANAGERS: readonly string[] = ['kube-apiserver', 'clusterrole-aggregation-controller'];

/**
 * Whether somebody other than Kubernetes has written the rules or subjects of a role or binding. The API server keeps
 * such additions, and the object keeps its bootstrap label.
 */
function isEdited(object: JsonObject): boolean {
  return objectsAt(object, 'metadata', 'managedFields')
    .filter((entry) => !OWN_MANAGERS.includes(stringAt(entry, 'manager')))
    .some((entry) =>
      ['f:rules', 'f:subjects', 'f:aggregationRule'].some((field) => objectAt(entry, 'fieldsV1', field)),
    );
}

const readsWriter = (query: ExpressionQuery): boolean => query.selects('userInfo') || query.reads('authorizer');
const readsObjects = (query: ExpressionQuery): boolean => query.reads('object', 'oldObject', 'namespaceObject');

/** The users and groups of Kubernetes' own components. What they write is known by `knownWriter`. */
const COMPONENT = /^system:(?:apiserver$|kube-|nodes$|node:|serviceaccounts?:kube-system(?::|$))/;
/**
 * The users with which providers write their add-ons. No team can act as one of them, so a policy that exempts them
 * still applies to every team's objects.
 */
const PROVIDER = /^(?:(?:system|eks):addon-manager|system:(?:k3s|rke2)-supervisor)$/;

/**
 * Whether a failed check could pass for the same object if another user wrote it. This evaluates nothing: it reads the
 * policy's code and params, and in doubt it says yes.
 *
 * - The validation is `request.userInfo.username == 'operator'`: yes.
 * - A match condition exempts the operator, by a literal or by a param: yes.
 * - A match condition exempts only Kubernetes itself, a provider, or a param's empty list of users: no, provided that
 *   the validation is about the object.
 */
export function dependsOnWriter(
  { validating, params }: CompiledPolicies,
  failure: Pick<Decision, 'policy' | 'check'>,
): boolean {
  const policy = validating.find(({ name }) => name === failure.policy);
  if (!policy) return false;

  const validations = policy.validations
    .filter((validation) => failure.check === undefined || checkOf(validation) === failure.check)
    .map(({ expression }) => queryExpressions([expression], policy.variables));
  if (validations.some(readsWriter)) return true;

  const conditions = policy.matchConditions
    .map(({ expression }) => queryExpressions([expression], policy.variables))
    .filter(readsWriter);
  if (conditions.length === 0) return false;
  // A validation that reads no object, such as `false`, forbids the request to whoever the conditions select.
  if (!validations.every(readsObjects)) return true;

  // Only match conditions read the user. They matter if they could exempt somebody besides Kubernetes and providers.
  const policyParams = params.filter(({ kind }) => kind === policy.paramKind?.kind);
  const hasUnknownParams = policyParams.length === 0 && policy.bindings.some(({ paramRef }) => paramRef);
  return conditions.some((query) => {
    if (readsObjects(query) || query.reads('authorizer') || namesSomebody(query)) return true;

    // A param exempts somebody if a field that the condition names, such as `exemptUsers`, has a value.
    return query.reads('params') && (hasUnknownParams || policyParams.some((param) => hasValueAt(param, query)));
  });
}

/**
 * Whether an exception would cover the failed check for some users: it is for this request and this check, and its
 * match conditions read the user.
 */
export function isExceptedForSomebody(
  { activeExceptions = [] }: CompiledPolicies,
  { policy, check }: Pick<Decision, 'policy' | 'check'>,
  request: AdmissionRequest | undefined,
): boolean {
  return activeExceptions.some(
    (exception) =>
      exception.matchConditions?.some(({ expression }) => readsWriter(queryExpressions([expression]))) &&
      (check === undefined || exceptsCheck(exception, policy, check)) &&
      request !== undefined &&
      exempts(exception, policy, attributesOf(request, 'validate')),
  );
}

/**
 * Whether a CEL expression has a string literal that could be a user or a group, other than those of Kubernetes and of
 * providers. A literal without a letter or digit, such as the separator `'\n'`, does not count.
 */
function namesSomebody(query: ExpressionQuery): boolean {
  return query
    .listStrings()
    .some((literal) => /[\p{L}\d]/u.test(literal) && !COMPONENT.test(literal) && !PROVIDER.test(literal));
}

/**
 * Whether `value` has, at any depth, a string that is not blank in a field that `query` selects. `field` is the
 * name of the field that holds `value`.
 */
function hasValueAt(value: Json | undefined, query: ExpressionQuery, field = ''): boolean {
  if (isList(value)) return value.some((item) => hasValueAt(item, query, field));
  if (isObject(value)) return Object.entries(value).some(([key, item]) => hasValueAt(item, query, key));
  return query.selects(field) && typeof value === 'string' && value.trim() !== '';
}
