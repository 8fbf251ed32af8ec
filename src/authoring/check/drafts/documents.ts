/**
 * From drafts to documents of kind Exception. Drafts that differ only in their clusters, their policies or their
 * objects become one exception, which covers exactly what they would cover together.
 *
 * A *draft* is what one object needs from one policy (scopes.ts). Drafts are compared as JSON, with all their fields.
 * So a new field keeps drafts with different values apart, but it is printed only if `exceptionDocument` writes it.
 */

import { parseCluster, type ViewRequest } from '#authoring/simulate';
import { conditionAllowing } from '#compiler/compile/exceptions/allowed-values.ts';
import { lacksNamespaces } from '#compiler/compile/exceptions/missing-namespaces.ts';
import type { NamedObject } from '#engine/policy';
import { type Group, groupsOf } from '#engine/values';
import type { DraftScope } from './scopes.ts';

export interface ExceptionDraft extends DraftScope {
  readonly reason: string;
  readonly owner: string | undefined;
  /** The cluster, or the group of clusters, that has these objects. */
  readonly view: ViewRequest;
}

interface DocumentOptions {
  /** The last day: `2027-03-31`. */
  readonly expires: string;
  /** The names of the exceptions that exist, also expired ones. */
  readonly taken: readonly string[];
  /** Ends each name. Characters that a name cannot have become dashes. */
  readonly nameSuffix?: string;
}

/** An Exception document. The type has only the fields that the code which prints and files it reads. */
export interface DraftedException {
  readonly metadata: { readonly name: string; readonly annotations?: object };
  readonly spec: {
    readonly policies: readonly string[];
    readonly images?: readonly string[];
    readonly namespaces?: readonly string[];
    readonly objects: readonly NamedObject[];
    readonly owner: string;
  };
}

/** What some objects need of some policies. */
interface ExceptionNeed extends Omit<ExceptionDraft, 'policy'> {
  readonly policies: readonly string[];
  readonly clusters: readonly string[];
}

/** Merges the drafts, and builds an Exception for each result, with a name that is not `taken`. */
export function exceptionsOf(
  drafts: readonly ExceptionDraft[],
  { expires, taken, nameSuffix = '' }: DocumentOptions,
): readonly DraftedException[] {
  const needs = drafts.flatMap(({ policy, objects, ...draft }) => {
    const { cluster } = parseCluster(draft.view);
    const clusters = cluster === undefined ? [] : [cluster];
    return objects.map((object): ExceptionNeed => ({ ...draft, policies: [policy], objects: [object], clusters }));
  });

  // Which order of merges gives fewer exceptions depends on the workloads, so try both for each namespace.
  const merged = groupsOf(mergeBy('clusters', needs), ({ namespace }) => namespace).flatMap((ofNamespace) => {
    const byWorkload = mergeBy('objects', mergePolicies(ofNamespace));
    const byPolicy = mergePolicies(mergeBy('objects', ofNamespace));
    return byWorkload.length <= byPolicy.length ? byWorkload : byPolicy;
  });

  const names = new Set(taken);
  return merged.map((need) => exceptionDocument(need, freeName(stemOf(need, nameSuffix), names), expires));
}

/** Groups the needs that are equal apart from `fields` and their `view`. */
function equalExceptFor(
  fields: readonly (keyof ExceptionNeed)[],
  needs: readonly ExceptionNeed[],
): readonly Group<ExceptionNeed>[] {
  const ignored: readonly string[] = [...fields, 'view'];
  return groupsOf(needs, (need) => JSON.stringify(Object.entries(need).filter(([field]) => !ignored.includes(field))));
}

/** Merges the needs that differ only in this field, by concatenating its values. */
function mergeBy(field: 'clusters' | 'objects', needs: readonly ExceptionNeed[]): readonly ExceptionNeed[] {
  return equalExceptFor([field], needs).map((group) => ({
    ...group[0],
    [field]: group.flatMap((need): readonly unknown[] => need[field]),
  }));
}

/** Merges the needs that differ only in their policies and checks, as long as that exempts nothing more. */
function mergePolicies(needs: readonly ExceptionNeed[]): readonly ExceptionNeed[] {
  return equalExceptFor(['policies', 'checks', 'allChecks', 'opensAllContainers'], needs).flatMap((group) => {
    const merged: ExceptionNeed[] = [];
    for (const need of group) {
      const partner = merged.find((other) => staysNarrow(need, other) && staysNarrow(other, need));
      if (partner) merged[merged.indexOf(partner)] = joinNeeds(partner, need);
      else merged.push(need);
    }
    return merged;
  });
}

/**
 * Whether merging with `other` would exempt no further check of the first need's policies. It could, because the
 * `checks` of an exception apply to each of its policies.
 */
function staysNarrow({ checks, allChecks }: ExceptionNeed, other: ExceptionNeed): boolean {
  if (!checks || !other.checks) return checks === other.checks;
  return allChecks !== undefined && other.checks.every((check) => checks.includes(check) || !allChecks.includes(check));
}

function joinNeeds(first: ExceptionNeed, second: ExceptionNeed): ExceptionNeed {
  const union = (field: 'policies' | 'checks' | 'allChecks'): readonly string[] => [
    ...new Set([first, second].flatMap((need) => need[field] ?? [])),
  ];
  return {
    ...first,
    policies: union('policies'),
    allChecks: union('allChecks'),
    ...(first.checks && { checks: union('checks') }),
    opensAllContainers: first.opensAllContainers || second.opensAllContainers,
  };
}

function exceptionDocument(
  need: ExceptionNeed,
  name: string,
  expires: string,
): DraftedException & Record<string, unknown> {
  const { policies, checks, containers, images, clusters, namespace, objects, owner, view } = need;
  // If `--cluster` gave labels and no name, the exception is for that group of clusters.
  const selector = clusters.length === 0 && view.cluster ? { annotations: { 'postern/clusters': view.cluster } } : {};
  const spec = {
    policies,
    ...(checks && { checks }),
    ...(containers && { containers }),
    ...(images && { images }),
    ...narrowingFields(need),
    ...(clusters.length > 0 && { clusters }),
    ...(namespace !== '' && { namespaces: [namespace] }),
    objects,
    reason: reasonOf(need),
    owner: owner ?? (namespace || 'cluster administrators'),
    expires,
  };
  // An object without a namespace can be of a kind that has the name of a namespaced one.
  const everywhere = lacksNamespaces({ ...spec, objects: objects.map(({ kind }) => ({ kind })) }) && {
    namespaces: ['*'],
  };
  const metadata = { name, ...selector };
  return { apiVersion: 'postern.dev/v1', kind: 'Exception', metadata, spec: { ...spec, ...everywhere } };
}

/**
 * Returns the `allow` and `matchConditions` that limit an exception. `allow` excuses only its own values. So if a check
 * also fails for other causes, a match condition takes its place, and keeps today's values from growing.
 */
function narrowingFields({ allow, containers, hasOtherCauses, nameCondition }: ExceptionNeed): object {
  const values = allow && hasOtherCauses && conditionAllowing(allow, { ...(containers && { containers }) }, false);
  const matchConditions = [
    ...(nameCondition ? [{ name: 'exact-name', expression: nameCondition }] : []),
    ...(values ? [{ name: 'values', expression: values }] : []),
  ];
  return { ...(allow && !values && { allow }), ...(matchConditions.length > 0 && { matchConditions }) };
}

/** Builds the `reason` of an exception. Most drafts get the same text, so that a file needs it only once. */
function reasonOf({ reason, hasOtherCauses, subPaths, opensAllContainers }: ExceptionNeed): string {
  return [
    reason,
    hasOtherCauses
      ? 'The exception covers the values in its condition, and any value of other fields that its checks read.'
      : 'Without `allow`, an exception covers all values, not only those of that day.',
    ...(subPaths ? [`It allows all of ${subPaths.join(' and ')}, of which only a subPath is mounted today.`] : []),
    ...(opensAllContainers ? ['It holds for every container, also for a new one.'] : []),
  ].join(' ');
}

/** The longest name before `freeName` adds a number. The whole name may have 253 characters. */
const LONGEST_STEM = 240;

/**
 * Builds an exception's name from its first policy, its cluster if it has just one, its namespace and a suffix,
 * joined by dots.
 */
function stemOf({ policies, clusters, namespace }: ExceptionNeed, suffix: string): string {
  return [
    policies[0],
    clusters.length === 1 && clusters[0],
    namespace,
    suffix.toLowerCase().replace(/[^a-z0-9.]+/g, '-'),
  ]
    .filter(Boolean)
    .join('.')
    .slice(0, LONGEST_STEM);
}

/** Returns the first of `<stem>`, `<stem>.2` and so on that is not `taken`, and adds it to that set. */
function freeName(stem: string, taken: Set<string>): string {
  let name = stem;
  for (let count = 2; taken.has(name); count++) name = `${stem}.${count}`;
  taken.add(name);
  return name;
}
