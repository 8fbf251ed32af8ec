/**
 * Lets the roles and bindings of the sender through when facts are old or missing, for `snapshot-decision.ts`.
 *
 * The sender is the Pod that copies a cluster's facts into the store. If it loses a right, those facts grow old, and a
 * sync gives the right back by writing a role and a binding. If old or missing facts refused that write, nothing could
 * repair the cluster. Current facts, and policies that need none, can still deny it.
 */
import { type AdmissionRequest, DEPLOYER_LABELS } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import { isList, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import { type FactsScope, isSecret, joinScopes, listsNamespaces, RBAC_RESOURCES } from '#runtime/facts';
import type { FinalOutcome } from '#runtime/review';
import { isUndecided, withRemark } from './decision-result.ts';

/** These names must agree with `fleet/operations/facts/rights.ts`, which makes the roles, bindings and accounts. */
const ROLE = 'postern-facts';
const ACCOUNTS = ['ServiceAccount postern/postern-facts', 'ServiceAccount postern/postern-sender'];

const RBAC_GROUP = 'rbac.authorization.k8s.io';

/** A cluster's routings, each with the facts that its policies read. */
export type RoutingScopes = readonly { readonly facts?: FactsScope }[];

/**
 * Whether a request writes the sender's own role or binding, as postern renders it for these routings.
 *
 * Anybody can use their name, and a team can bind even a role that only reads to itself. So a role counts only in a
 * namespace where the sender needs one, and only with rules that it needs there. A binding must give that role to
 * postern's accounts alone.
 */
export function grantsSenderRights(request: AdmissionRequest, routings: RoutingScopes): boolean {
  const { resource, name, namespace, object, oldObject } = request;
  if (name !== ROLE || resource.group !== RBAC_GROUP || !object) return false;

  const scope = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  const neededRules = listSenderRules(scope, namespace || undefined).flatMap(splitByName);
  if (neededRules.length === 0 || addsForeignLabel(object, oldObject ?? {})) return false;

  if (resource.resource.endsWith('bindings')) return bindsSenderRole(object, namespace ? 'Role' : 'ClusterRole');

  const rules = objectsAt(object, 'rules').flatMap(splitByName);
  return rules.every((rule) => neededRules.includes(rule)) && !valueAt(object, 'aggregationRule');
}

/**
 * Lists the rules that a sync can put into the Role of a namespace, or without one into the ClusterRole.
 *
 * Until a namespace has been seen, the ClusterRole also has the rules of its Role, except for Secrets. It can also read
 * those namespaces themselves (`fleet/operations/render/namespace-roles.ts`).
 */
function listSenderRules(scope: FactsScope, namespace: string | undefined): readonly JsonObject[] {
  const verbs = ['list', 'watch'];
  const sources = [...scope.params, ...(scope.lookups ?? [])];
  const sourceRules = sources
    .filter((source) => source.namespace === namespace || (namespace === undefined && !isSecret(source)))
    .map(({ apiVersion, resource, name }) => ({
      apiGroups: [apiVersion.split('/').at(-2) ?? ''],
      resources: [resource],
      verbs,
      ...(name !== undefined && { resourceNames: [name] }),
    }));
  if (namespace !== undefined) return sourceRules;

  const namespaces = { apiGroups: [''], resources: ['namespaces'], verbs };
  return [
    { ...namespaces, verbs: ['list'], resourceNames: ['kube-system'] },
    ...sources.flatMap((source) => (source.namespace ? [{ ...namespaces, resourceNames: [source.namespace] }] : [])),
    ...(listsNamespaces(scope) ? [namespaces] : []),
    ...(scope.access ? [{ apiGroups: [RBAC_GROUP], resources: RBAC_RESOURCES, verbs }] : []),
    ...sourceRules,
  ];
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

function bindsSenderRole(binding: JsonObject, roleKind: string): boolean {
  return (
    stringAt(binding, 'roleRef', 'kind') === roleKind &&
    stringAt(binding, 'roleRef', 'name') === ROLE &&
    objectsAt(binding, 'subjects').every(isPosternAccount)
  );
}

function isPosternAccount({ kind, namespace, name }: JsonObject): boolean {
  return ACCOUNTS.includes(`${kind} ${namespace}/${name}`);
}

/**
 * Turns an undecided result into the admission that the other bindings give, with a warning. An outcome, or a result
 * without `partial`, is returned as it is.
 */
export function admitUndecided(result: FinalOutcome | Undecided): FinalOutcome | Undecided {
  if (!isUndecided(result) || !result.partial) return result;
  return withRemark({ outcome: result.partial, rounds: 0 }, `the sender's rights pass undecided: ${result.message}`);
}
