/**
 * Answers policies' `authorizer` checks from the roles and bindings in a snapshot, for `snapshot.ts`. It reimplements
 * Kubernetes' RBAC authorizer. Policies can read an answer's `reason`, so its wording follows Kubernetes too.
 *
 * A snapshot has only the name, namespace, `rules`, `roleRef` and `subjects` of these objects. To read another field
 * here, senders must first keep it (`withOnlyAccessFields` in `snapshots/queries.ts`).
 */
import type { AccessAnswer, AccessNeed } from '#engine/policy';
import { goQuote, groupBy, isList, isObject, type Json, type JsonObject, own, stringAt } from '#engine/values';
import { FactError } from './fact-source.ts';
import { type NameMap, objectKey, overlay, rbacSection, type SectionChanges, withChanges } from './sections.ts';

export const RBAC_RESOURCES = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'];
export const RBAC_GROUP = 'rbac.authorization.k8s.io';

/** A cluster's roles and bindings, indexed for access checks. */
export interface Rbac {
  /** The lists of the document, by resource. */
  readonly lists: ReadonlyMap<string, readonly JsonObject[]>;
  /** ClusterRoles by name, and Roles by `<namespace>/<name>`. */
  readonly roles: NameMap<JsonObject>;
  /** The bindings by namespace; ClusterRoleBindings are in `''`. */
  readonly bindings: Pick<NameMap<readonly JsonObject[]>, 'get'>;
  /** The cluster also asks others, like the IAM of its provider. What RBAC does not allow is then not known. */
  readonly otherAuthorizers: boolean;
}

/** Reads the section `rbac` of a snapshot. Throws `FactError`. */
export function readRbac(value: Json): Rbac {
  const list = (key: string): readonly JsonObject[] => {
    const found = isObject(value) ? own(value, key) : undefined;
    if (isList(found) && found.every(isObject)) return found as readonly JsonObject[];
    throw new FactError('unavailable', `invalid facts: \`rbac.${key}\` is not a list of objects`);
  };
  const lists = new Map(RBAC_RESOURCES.map((resource) => [resource, list(resource)]));
  const bindings = groupBy([...list('clusterrolebindings'), ...list('rolebindings')], (binding) =>
    stringAt(binding, 'metadata', 'namespace'),
  );
  return {
    lists,
    roles: new Map([...list('clusterroles'), ...list('roles')].map((role) => [objectKey(role), role])),
    bindings,
    otherAuthorizers: isObject(value) && own(value, 'otherAuthorizers') === true,
  };
}

/** Lays changes over the roles and bindings, without a copy (`changes.ts`). `lists` stays that of the base. */
export function rbacWithChanges(rbac: Rbac, sections: ReadonlyMap<string, SectionChanges>): Rbac {
  const changesOf = (resource: string): SectionChanges | undefined => sections.get(rbacSection(resource));

  const roles = ['clusterroles', 'roles'].reduce(
    (map, resource) => overlay(map, changesOf(resource)?.byKey ?? new Map()),
    rbac.roles,
  );

  const bindingsIn = (namespace: string): readonly JsonObject[] => {
    const found = rbac.bindings.get(namespace) ?? [];
    const changes = changesOf(namespace === '' ? 'clusterrolebindings' : 'rolebindings');
    if (!changes) return found;

    const here = changes.objects.filter((binding) => stringAt(binding, 'metadata', 'namespace') === namespace);
    return withChanges(found, changes, here);
  };

  return { ...rbac, roles, bindings: { get: bindingsIn } };
}

/**
 * Answers one access question. Returns `undefined` if RBAC does not allow it, but another authorizer could.
 *
 * k8s: the group system:masters may do everything before any authorizer is asked
 * (authorizerfactory.NewPrivilegedGroups). The rest follows plugin/pkg/auth/authorizer/rbac.
 */
export function decideByRbac(rbac: Rbac, need: AccessNeed): AccessAnswer | undefined {
  const groups = need.user.groups ?? [];
  if (groups.includes('system:masters')) return { decision: 'Allow', reason: '' };

  // Try the ClusterRoleBindings, and then the RoleBindings of the request's namespace.
  const missingRoles: string[] = [];
  for (const namespace of new Set(['', need.resource?.namespace ?? ''])) {
    for (const binding of rbac.bindings.get(namespace) ?? []) {
      const subject = listAt(binding, 'subjects').find((candidate) => isSubject(candidate, need, namespace));
      if (!subject) continue;
      const role = roleOf(rbac, binding, namespace);
      if (typeof role === 'string') missingRoles.push(role);
      else if (listAt(role, 'rules').some((rule) => allows(rule, need)))
        return { decision: 'Allow', reason: `RBAC: allowed by ${describeGrant(binding, subject, namespace)}` };
    }
  }

  // Nodes have an authorizer of their own.
  if (rbac.otherAuthorizers || groups.includes('system:nodes')) return undefined;

  return { decision: 'NoOpinion', reason: missingRolesReason(missingRoles) };
}

/** Joins the errors about roles that the user is bound to, but that do not exist. k8s: several get brackets. */
function missingRolesReason(errors: readonly string[]): string {
  const distinct = [...new Set(errors)];
  if (distinct.length === 0) return '';
  return distinct.length === 1 ? `RBAC: ${distinct[0]}` : `RBAC: [${distinct.join(', ')}]`;
}

/** The role of a binding, or the error when it does not exist. */
function roleOf({ roles }: Rbac, binding: JsonObject, namespace: string): JsonObject | string {
  const name = stringAt(binding, 'roleRef', 'name');
  const isCluster = stringAt(binding, 'roleRef', 'kind') === 'ClusterRole';
  const role = roles.get(isCluster ? name : `${namespace}/${name}`);
  return role ?? `${isCluster ? 'clusterrole' : 'role'}.rbac.authorization.k8s.io ${goQuote(name)} not found`;
}

/** Whether a binding's subject is the user who asks. A ServiceAccount's namespace defaults to the binding's. */
function isSubject(subject: JsonObject, { user }: AccessNeed, namespace: string): boolean {
  const name = stringAt(subject, 'name');
  const kind = stringAt(subject, 'kind');
  if (kind === 'User') return user.username === name;
  if (kind === 'Group') return (user.groups ?? []).includes(name);
  if (kind !== 'ServiceAccount') return false;

  const accountNamespace = stringAt(subject, 'namespace') || namespace;
  return accountNamespace !== '' && user.username === `system:serviceaccount:${accountNamespace}:${name}`;
}

/** Words the binding that allowed a request: `RoleBinding "edit/shop" of ClusterRole "edit" to User "ann"`. */
function describeGrant(binding: JsonObject, subject: JsonObject, namespace: string): string {
  const name = stringAt(binding, 'metadata', 'name');
  const bindingText =
    namespace === '' ? `ClusterRoleBinding ${goQuote(name)}` : `RoleBinding ${goQuote(`${name}/${namespace}`)}`;
  const role = `${stringAt(binding, 'roleRef', 'kind')} ${goQuote(stringAt(binding, 'roleRef', 'name'))}`;
  const kind = stringAt(subject, 'kind');
  const namespaceSuffix = kind === 'ServiceAccount' ? `/${stringAt(subject, 'namespace') || namespace}` : '';
  return `${bindingText} of ${role} to ${kind} ${goQuote(`${stringAt(subject, 'name')}${namespaceSuffix}`)}`;
}

/** Whether a rule covers a question. k8s: pkg/apis/rbac/v1/evaluation_helpers.go. */
function allows(rule: JsonObject, { verb, path = '', resource }: AccessNeed): boolean {
  const has = (key: string, ...values: readonly string[]): boolean => {
    const list = stringsAt(rule, key);
    return list.includes('*') || values.some((value) => list.includes(value));
  };

  if (!has('verbs', verb)) return false;

  // A check without a resource is for a URL path, such as `/healthz`.
  if (!resource) {
    return stringsAt(rule, 'nonResourceURLs').some(
      (url) => url === '*' || url === path || (url.endsWith('*') && path.startsWith(url.replace(/\*+$/, ''))),
    );
  }

  const { group, name, subresource } = resource;
  const names = stringsAt(rule, 'resourceNames');
  const resources = subresource ? [`${resource.resource}/${subresource}`, `*/${subresource}`] : [resource.resource];
  return has('apiGroups', group) && has('resources', ...resources) && (names.length === 0 || names.includes(name));
}

function listAt(object: JsonObject, key: string): readonly JsonObject[] {
  const list = own(object, key);
  return isList(list) ? list.filter(isObject) : [];
}

function stringsAt(object: JsonObject, key: string): readonly string[] {
  const list = own(object, key);
  return isList(list) ? list.map(String) : [];
}
