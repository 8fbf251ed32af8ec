/** What an audit may read: what the policies match, and never a Secret. It may only list. */

import { matchesDependents, PLUGIN_RESOURCES, storedRules } from '#authoring/check';
import { couldMatch, WORKLOAD_RESOURCES } from '#authoring/simulate';
import { BUILTIN_GROUPS } from '#compiler/compile';
import { BUILTIN_RESOURCES, type NamedRule, resourceCovers, splitResource } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { groupBy, type JsonObject, memoFor, order } from '#engine/values';
import { RBAC_GROUP, RBAC_RESOURCES, scopeOf } from '#runtime/facts';
import { rule } from '#runtime/facts/reader-rights.ts';
import { readingRoles } from '../facts/rights.ts';
import { auditScope } from './surroundings.ts';

export const AUDIT_ROLE = 'postern-audit';

interface Resource {
  readonly group: string;
  readonly resource: string;
}

const WORKLOADS: readonly Resource[] = WORKLOAD_RESOURCES.map(parseResource);

/** Splits a name like `widgets.example.com` at its first dot. */
function parseResource(name: string): Resource {
  const [resource = '', ...group] = name.split('.');
  return { group: group.join('.'), resource };
}

/**
 * Builds the roles for auditing some views, and their bindings: the ClusterRole `name`, and Roles for the params and
 * look-ups that name a namespace. `withWorkloads` adds workloads and PodTemplates even if no policy is about them yet.
 */
export function auditRights(
  name: string,
  views: readonly CompiledPolicies[],
  subjects: readonly JsonObject[],
  withWorkloads = false,
): readonly JsonObject[] {
  // The known resources of a built-in group are in the list by name, and policies often forbid a `*` in a role.
  const resources = auditedResources(views, withWorkloads).filter(
    ({ group, resource }) => resource !== '*' || !BUILTIN_GROUPS.has(group),
  );
  const listing = [...groupBy(resources, ({ group }) => group)]
    .sort(([a], [b]) => order(a, b))
    .map(([group, groupResources]) =>
      rule(group, [...new Set(groupResources.map(({ resource }) => resource))].sort(), ['list']),
    );
  return readingRoles(name, { clusterRules: () => listing, verbsFor: () => ['list'] }, auditScope(views), subjects);
}

/**
 * Whether an audit is incomplete without a resource. That holds for all that its role may list, and for the unknown
 * resources of a built-in group that a rule matches by `*`. `name` is like `widgets.example.com`.
 */
export function isNeededByAudit(views: readonly CompiledPolicies[], name: string): boolean {
  const { group, resource } = parseResource(name);
  return auditedResources(views, false).some(
    (allowed) => ['*', resource].includes(allowed.resource) && ['*', group].includes(allowed.group),
  );
}

function auditedResources(views: readonly CompiledPolicies[], withWorkloads: boolean): readonly Resource[] {
  const custom = views.flatMap(({ customResources }) => customResources);
  // A rule of one view can match a custom resource that only another one defines.
  const rules = custom.length > 0 ? views.flatMap(storedRules) : [];
  return [
    { group: '', resource: 'namespaces' },
    // What the API server's admission plugins read, such as LimitRanges.
    ...PLUGIN_RESOURCES,
    ...(withWorkloads ? [...WORKLOADS, { group: '', resource: 'podtemplates' }] : []),
    ...(views.some((view) => scopeOf(view).access)
      ? RBAC_RESOURCES.map((resource) => ({ group: RBAC_GROUP, resource }))
      : []),
    ...views.flatMap(matchedBy),
    ...custom.filter(({ group, resource }) => couldMatch(rules, group, resource)),
  ].filter((candidate) => !includesSecrets(candidate));
}

const matched = memoFor<readonly Resource[]>();

/** The built-in resources that an audit of a view reads, and all that its rules name. Each is there once. */
function matchedBy(view: CompiledPolicies): readonly Resource[] {
  return matched(view, '', () => {
    const rules = storedRules(view);
    const all = [
      // A rule for Pods also judges the workloads that create them.
      ...(matchesDependents(rules) ? WORKLOADS : []),
      ...BUILTIN_RESOURCES.filter(({ group, resource }) => couldMatch(rules, group, resource)),
      ...rules.flatMap(namedBy),
    ];
    return [...new Map(all.map((candidate) => [`${candidate.group}/${candidate.resource}`, candidate])).values()];
  });
}

/** Returns the resources that a rule names, without subresources, which are not stored. */
function namedBy({ apiGroups = [], resources = [] }: NamedRule): readonly Resource[] {
  const names = resources.filter((entry) => resourceCovers(entry, splitResource(entry).resource, ''));
  return apiGroups.flatMap((group) => names.map((entry) => ({ group, resource: splitResource(entry).resource })));
}

/**
 * Whether the right to list a resource, which may be a wildcard, would include Secrets. RBAC cannot take a resource out
 * of a wildcard, so the role gets the single resources that postern knows instead.
 */
function includesSecrets({ group, resource }: Resource): boolean {
  return ['', '*'].includes(group) && ['secrets', '*'].includes(resource);
}
