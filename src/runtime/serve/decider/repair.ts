/**
 * Lets the roles and bindings for facts through when facts are old or missing.
 *
 * The sender reads a cluster's facts for snapshots, and the function itself reads live ones. If that reader loses a
 * permission, a sync gives it back by writing a role and a binding. If the missing facts refused that write, nothing
 * could repair the cluster. Current facts, and policies that need none, can still deny it.
 */

import { type AdmissionRequest, DEPLOYER_LABELS } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import { isList, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { type FinalOutcome, isDenial } from '#runtime/admission';
import { type FactsScope, isSecret, joinScopes, RBAC_GROUP } from '#runtime/facts';
import {
  FACTS_ACCOUNT,
  READER_RULES,
  rule,
  SENDER_ACCOUNT,
  sourceRule,
  UID_RULE,
  WATCH_VERBS,
} from '#runtime/facts/reader-rights.ts';
import { isUndecided, withRemark } from './decision-result.ts';

type FactsKind = keyof typeof READER_RULES;

/** The accounts to which the role for each kind of facts can be bound. */
const ACCOUNTS: Readonly<Record<FactsKind, readonly string[]>> = {
  snapshot: [FACTS_ACCOUNT, SENDER_ACCOUNT].map(accountText),
  live: [accountText(FACTS_ACCOUNT)],
};

function accountText({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `ServiceAccount ${namespace}/${name}`;
}

/** A cluster's routings, each with the facts that its policies read. */
export type RoutingScopes = readonly { readonly facts?: FactsScope }[];

/**
 * Whether a request writes a role or binding for this kind of facts, as postern renders it for these routings.
 *
 * Anybody can use their name, and a team can bind even a role that only reads to itself. So a role counts only in a
 * namespace where the reader needs one, and only with rules that it needs there. A binding must give that role to
 * postern's accounts alone.
 */
export function restoresPermissions(request: AdmissionRequest, facts: FactsKind, routings: RoutingScopes): boolean {
  const { resource, name, namespace, object, oldObject } = request;
  if (name !== FACTS_ACCOUNT.name || resource.group !== RBAC_GROUP || !object) return false;

  const scope = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  const neededRules = listNeededRules(facts, scope, namespace || undefined).flatMap(splitByName);
  // For live facts, the ClusterRole can have no rules.
  if ((namespace && neededRules.length === 0) || addsForeignLabel(object, oldObject ?? {})) return false;

  if (resource.resource.endsWith('bindings'))
    return bindsOwnRole(object, ACCOUNTS[facts], namespace ? 'Role' : 'ClusterRole');

  const rules = objectsAt(object, 'rules').flatMap(splitByName);
  return rules.every((rule) => neededRules.includes(rule)) && !valueAt(object, 'aggregationRule');
}

/**
 * Lists the rules that a sync can put into the Role of a namespace, or without one into the ClusterRole.
 *
 * Until a namespace has been seen, the ClusterRole also has the rules of its Role, except for Secrets
 * (`fleet/operations/render/namespace-roles.ts`).
 */
function listNeededRules(facts: FactsKind, scope: FactsScope, namespace: string | undefined): readonly JsonObject[] {
  const reader = READER_RULES[facts];
  const sources = [...scope.params, ...(scope.lookups ?? [])];
  const sourceRules = sources
    .filter((source) => source.namespace === namespace || (namespace === undefined && !isSecret(source)))
    .map((source) => sourceRule(source, reader));
  if (namespace !== undefined) return sourceRules;

  // A sender also reads its cluster's uid, and reports whether the namespaces of its Roles exist.
  const senderRules = [
    UID_RULE,
    ...sources.flatMap(({ namespace }) => (namespace ? [rule('', ['namespaces'], WATCH_VERBS, [namespace])] : [])),
  ];
  return [...reader.clusterRules(scope), ...(facts === 'snapshot' ? senderRules : []), ...sourceRules];
}

/** Turns a rule into strings to compare: one for each of its `resourceNames`, or a single one if it has none. */
function splitByName({ resourceNames, ...rule }: JsonObject): readonly string[] {
  const text = JSON.stringify(rule, Object.keys(rule).sort());
  return isList(resourceNames) && resourceNames.length > 0 ? resourceNames.map((name) => `${text} ${name}`) : [text];
}

function addsForeignLabel(object: JsonObject, oldObject: JsonObject): boolean {
  return Object.entries(objectAt(object, 'metadata', 'labels') ?? {}).some(
    ([key, value]) => !DEPLOYER_LABELS.includes(key) && value !== valueAt(oldObject, 'metadata', 'labels', key),
  );
}

function bindsOwnRole(binding: JsonObject, accounts: readonly string[], roleKind: string): boolean {
  return (
    stringAt(binding, 'roleRef', 'kind') === roleKind &&
    stringAt(binding, 'roleRef', 'name') === FACTS_ACCOUNT.name &&
    objectsAt(binding, 'subjects').every(({ kind, namespace, name }) =>
      accounts.includes(`${kind} ${namespace}/${name}`),
    )
  );
}

/**
 * Turns an undecided result into the admission that the other bindings give, with a warning. An outcome, a denial, or
 * a result without `partial`, is returned as it is.
 */
export function admitUndecided(result: FinalOutcome | Undecided): FinalOutcome | Undecided {
  if (!isUndecided(result) || isDenial(result) || !result.partial) return result;
  return withRemark(
    { kind: 'decided', outcome: result.partial, rounds: 0 },
    `the permissions for facts pass undecided: ${result.message}`,
  );
}
