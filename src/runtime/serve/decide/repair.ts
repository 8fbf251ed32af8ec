/**
 * A sender that has lost a right gets it back by a role and a binding. If the missing facts refused those, no sync
 * could repair the cluster. So old or missing facts never refuse them. Current facts, and policies that need none,
 * still do.
 */
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import { isList, type JsonObject, objectsAt, stringAt, valueAt } from '#engine/values';
import type { FinalOutcome } from '#runtime/review';
import { withCause } from './unknown-rights.ts';

/** As `fleet/operations/facts/rights.ts` names the roles, their bindings and the accounts. */
const ROLE = 'postern-facts';
const ACCOUNTS = ['ServiceAccount postern/postern-facts', 'ServiceAccount postern/postern-sender'];

/**
 * Whether a request writes the sender's own role or binding. Anybody can use their name, so a role counts only if it
 * just lists and watches, and a binding only if it gives that role to postern's accounts alone.
 */
export function grantsSenderRights({ resource, name, object }: AdmissionRequest): boolean {
  if (name !== ROLE || resource.group !== 'rbac.authorization.k8s.io' || !object) return false;

  if (resource.resource.endsWith('bindings'))
    return stringAt(object, 'roleRef', 'name') === ROLE && objectsAt(object, 'subjects').every(isOwnAccount);
  return !valueAt(object, 'aggregationRule') && objectsAt(object, 'rules').every(onlyReads);
}

function isOwnAccount({ kind, namespace, name }: JsonObject): boolean {
  return ACCOUNTS.includes(`${kind} ${namespace}/${name}`);
}

function onlyReads({ verbs }: JsonObject): boolean {
  return isList(verbs) && verbs.every((verb) => verb === 'list' || verb === 'watch');
}

/** The result of the bindings that were decided, with a warning about the others. */
export function admitUndecided(result: FinalOutcome | Undecided): FinalOutcome | Undecided {
  if (!('kind' in result) || !result.partial) return result;
  return withCause({ outcome: result.partial, rounds: 0 }, `the sender's rights pass undecided: ${result.message}`);
}
