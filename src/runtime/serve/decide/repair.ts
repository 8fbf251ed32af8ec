/**
 * Lets the roles and bindings of the sender through when facts are old or missing, for `snapshot-decision.ts`.
 *
 * The sender is the Pod that copies a cluster's facts into the store. If it loses a right, those facts grow old, and a
 * sync gives the right back by writing a role and a binding. If old or missing facts refused that write, nothing could
 * repair the cluster. Current facts, and policies that need none, can still deny it.
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import { isList, type JsonObject, objectsAt, stringAt, valueAt } from '#engine/values';
import type { FinalOutcome } from '#runtime/review';
import { isUndecided, withRemark } from './decision-result.ts';

/** These names must agree with `fleet/operations/facts/rights.ts`, which makes the roles, bindings and accounts. */
const ROLE = 'postern-facts';
const ACCOUNTS = ['ServiceAccount postern/postern-facts', 'ServiceAccount postern/postern-sender'];

/**
 * Whether a request writes the sender's own role or binding. Anybody can use their name, so a role counts only if it
 * just lists and watches, and a binding only if it gives that role to postern's accounts alone.
 */
export function grantsSenderRights({ resource, name, object }: AdmissionRequest): boolean {
  if (name !== ROLE || resource.group !== 'rbac.authorization.k8s.io' || !object) return false;

  if (resource.resource.endsWith('bindings'))
    return stringAt(object, 'roleRef', 'name') === ROLE && objectsAt(object, 'subjects').every(isPosternAccount);
  return !valueAt(object, 'aggregationRule') && objectsAt(object, 'rules').every(onlyReads);
}

function isPosternAccount({ kind, namespace, name }: JsonObject): boolean {
  return ACCOUNTS.includes(`${kind} ${namespace}/${name}`);
}

function onlyReads({ verbs }: JsonObject): boolean {
  return isList(verbs) && verbs.every((verb) => verb === 'list' || verb === 'watch');
}

/**
 * Turns an undecided result into the admission that the other bindings give, with a warning. An outcome, or a result
 * without `partial`, is returned as it is.
 */
export function admitUndecided(result: FinalOutcome | Undecided): FinalOutcome | Undecided {
  if (!isUndecided(result) || !result.partial) return result;
  return withRemark({ outcome: result.partial, rounds: 0 }, `the sender's rights pass undecided: ${result.message}`);
}
