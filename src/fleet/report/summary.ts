/** Sums up the violations of clusters: by policy, object, namespace, cluster and day. */

import {
  type CompiledException,
  type CompiledPolicies,
  exemptsByName,
  namesValues,
  notedExceptions,
} from '#engine/policy';
import { type Group, groupBy, groupsOf, order } from '#engine/values';
import type { Violation, ViolationBatch } from '#runtime/bundle';
import { isDeniedNow, type PolicyVersions } from './denied-now.ts';
import { type PatchSummary, patchSummaryOf } from './patch-summary.ts';
import { countByAction, countRequests, type RequestCount } from './request-count.ts';

/** The merged batches of one cluster, and the policies that it runs. */
export interface ClusterViolations extends PolicyVersions {
  readonly cluster: string;
  readonly batch: ViolationBatch;
  /** Files that are not batches. */
  readonly unreadable: number;
  readonly policies: CompiledPolicies | undefined;
  /** The exceptions that hold for it now. */
  readonly exceptions?: readonly CompiledException[];
  /** Some cluster of the report has a prefilter, so the function does not see all requests that policies match. */
  readonly isFiltered?: boolean;
}

export interface Summary {
  readonly clusters: readonly string[];
  /** Calls of webhooks. One request can cause several, and the records have no id that joins them. */
  readonly reviews: number;
  /** Violations that the function could not keep. */
  readonly dropped: number;
  /** How often an instance of Lambda reached its limit of writes, so that further violations can be missing. */
  readonly throttled: number;
  /** Files that could not be read. */
  readonly unreadable: number;
  readonly policies: readonly PolicySummary[];
  /** The most frequent ones first. */
  readonly objects: readonly ObjectViolation[];
  readonly byNamespace: readonly Count[];
  readonly byCluster: readonly Count[];
  /** Every day that has violations, in order. */
  readonly byDay: readonly Count[];
  /** Policies with a binding that no request matched. */
  readonly unmatched: readonly string[];
  /** Exceptions that hold in one of the clusters, and that no request used. */
  readonly unusedExceptions: readonly string[];
  /** The exceptions that were used, but not for all checks that they name. */
  readonly unusedChecks: readonly { readonly exception: string; readonly checks: readonly string[] }[];
  readonly patches: PatchSummary;
}

export type Actions = Readonly<Record<Violation['action'], number>>;

/** Requests by what policies did. */
export interface Count {
  readonly name: string;
  readonly actions: Actions;
  /** Set if the records do not show which violations share a request. `actions` then counts violations. */
  readonly countsViolations?: true;
}

export interface PolicySummary extends Count {
  /** Different objects. */
  readonly objects: number;
  /** Objects that it only warns about, or audits. Those that are certainly denied by now do not count. */
  readonly wouldDeny: readonly string[];
  /** Those of them without an exception: a switch to `Deny` would hit them. */
  readonly wouldHit: readonly string[];
  /** Those of `wouldHit` that passed during a suspension which has ended. Never empty. */
  readonly deniedAgain?: readonly string[];
}

export interface ObjectViolation extends Violation {
  readonly cluster: string;
  /** The exception that covers the object now. */
  readonly exception?: string;
}

/** How the function begins the message of a suspended validation. */
const SUSPENDED = '(suspended until ';

export const ACTIONS: readonly Violation['action'][] = ['Deny', 'Warn', 'Audit', 'Error', 'Undecided'];

/** `isKept` filters the violations and patches. What is unused or unmatched is still judged by all of them. */
export function summaryOf(
  clusters: readonly ClusterViolations[],
  isKept: (record: Pick<ObjectViolation, 'cluster' | 'namespace' | 'policy'>) => boolean = () => true,
): Summary {
  const batches = clusters.map(({ batch }) => batch);
  const objects = clusters.flatMap(({ cluster, batch, exceptions = [] }) =>
    batch.violations.map((violation) => ({ cluster, ...violation, ...covering(exceptions, violation) })).filter(isKept),
  );
  const patches = clusters.flatMap(
    ({ cluster, batch }) => batch.patches?.map((patch) => ({ cluster, ...patch })) ?? [],
  );
  const versions = new Map(clusters.map((found) => [found.cluster, found]));
  const groups = groupBy(objects, ({ policy }) => policy);
  return {
    clusters: clusters.map(({ cluster }) => cluster),
    reviews: sum(batches.map(({ reviews }) => reviews)),
    dropped: sum(batches.map(({ dropped }) => dropped)),
    throttled: sum(batches.map(({ throttled = 0 }) => throttled)),
    unreadable: sum(clusters.map(({ unreadable }) => unreadable)),
    policies: counts(objects, ({ policy }) => policy).map((count) => ({
      ...count,
      ...hits(groups.get(count.name) ?? [], versions),
    })),
    objects: [...objects].sort((a, b) => b.count - a.count),
    byNamespace: counts(objects, ({ namespace = '' }) => namespace),
    byCluster: counts(objects, ({ cluster }) => cluster),
    byDay: counts(objects, ({ time }) => time.slice(0, 10)).sort((a, b) => order(a.name, b.name)),
    unmatched: unmatched(clusters),
    ...unused(clusters),
    patches: patchSummaryOf(patches.filter(isKept), sum(batches.map(({ droppedPatches = 0 }) => droppedPatches))),
  };
}

/** `prod: pods shop/web`. Pods of workloads have no name yet when they are created. */
export function objectText({ cluster, resource, namespace, name }: ObjectViolation): string {
  const place = [namespace, name].filter((text) => text !== undefined).join('/');
  return `${cluster}: ${resource}${place === '' ? '' : ` ${place}`}`;
}

/** A violation from before its exception has no note, and is recognised by its names. */
function covering(exceptions: readonly CompiledException[], violation: Violation): Pick<ObjectViolation, 'exception'> {
  const { policy, check, action, message, namespace = '', name = '' } = violation;
  if (action !== 'Warn' && action !== 'Audit') return {};
  const [resource = ''] = violation.resource.split(/[./]/);
  const noted = notedExceptions(message);
  const named = { policy, check, namespace, resource, name };
  // In a stored record, a note can be forged, so it counts only for the objects, which a record may not name.
  const found = exceptions.find(({ objects, ...one }) =>
    noted.includes(one.name)
      ? exemptsByName(one, named)
      : !namesValues(one) && exemptsByName({ ...one, ...(objects && { objects }) }, named),
  );
  return found ? { exception: found.name } : {};
}

function unused(clusters: readonly ClusterViolations[]): Pick<Summary, 'unusedExceptions' | 'unusedChecks'> {
  // For each exception, the checks that it was used for. A record has none if its policy has only one.
  const uses = new Map<string, Set<string | undefined>>();
  for (const { message, check } of clusters.flatMap(({ batch }) => batch.violations))
    for (const name of notedExceptions(message)) uses.set(name, (uses.get(name) ?? new Set()).add(check));
  for (const { exception } of clusters.flatMap(({ batch }) => batch.patches ?? []))
    if (exception !== undefined) uses.set(exception, (uses.get(exception) ?? new Set()).add(undefined));
  // Clusters of two channels can have two versions of an exception.
  const versions = groupBy(
    clusters.flatMap(({ exceptions = [] }) => exceptions),
    ({ name }) => name,
  );
  const names = [...versions.keys()].sort(order);
  return {
    unusedExceptions: names.filter((name) => !uses.has(name)),
    unusedChecks: names.flatMap((exception) => {
      const used = uses.get(exception);
      if (!used || used.has(undefined)) return [];
      const named = new Set(versions.get(exception)?.flatMap(({ checks = [] }) => checks));
      const checks = [...named].filter((check) => !used.has(check));
      return checks.length > 0 ? [{ exception, checks }] : [];
    }),
  };
}

/** `versions` are by cluster. */
function hits(
  violations: readonly ObjectViolation[],
  versions: ReadonlyMap<string, PolicyVersions>,
): Omit<PolicySummary, keyof Count> {
  // Under a binding that denies, an exception still gives a warning.
  const isDenied = (violation: ObjectViolation): boolean =>
    !violation.exception && isDeniedNow(violation, versions.get(violation.cluster) ?? {});
  const requestOf = (violation: ObjectViolation): string => `${violation.operation} ${objectText(violation)}`;

  // A denial shows that a request meets the selectors of its binding, which a warning by another binding does not.
  const denied = new Set(
    violations.filter((violation) => violation.action === 'Deny' && isDenied(violation)).map(requestOf),
  );
  const listed = (some: readonly ObjectViolation[]): readonly string[] =>
    [
      ...new Set(some.filter((violation) => violation.exception || !denied.has(requestOf(violation))).map(objectText)),
    ].sort(order);

  const warnings = violations.filter(({ action }) => action === 'Warn' || action === 'Audit');
  const isStillWarning = (violation: ObjectViolation): boolean => !isDenied(violation);
  const others = warnings.filter((violation) => isStillWarning(violation) || violation.message.startsWith(SUSPENDED));

  const wouldHit = listed(others.filter(({ exception }) => !exception));
  const stillWarned = new Set(warnings.filter(isStillWarning).map(objectText));
  const deniedAgain = wouldHit.filter((object) => !stillWarned.has(object));
  return {
    objects: new Set(violations.map(objectText)).size,
    wouldDeny: listed(others),
    wouldHit,
    ...(deniedAgain.length > 0 && { deniedAgain }),
  };
}

/** The policies that only warn or audit today, each with the objects that a switch to `Deny` would hit. */
export function warningPolicies({ policies }: Summary): readonly PolicySummary[] {
  return policies
    .map((policy) => {
      const deniedAgain = new Set(policy.deniedAgain);
      return { ...policy, wouldHit: policy.wouldHit.filter((object) => !deniedAgain.has(object)) };
    })
    .filter(({ wouldHit }) => wouldHit.length > 0);
}

/** The most frequent first. */
function counts(violations: readonly ObjectViolation[], nameOf: (violation: ObjectViolation) => string): Count[] {
  return [...groupBy(violations, nameOf)]
    .map(([name, group]) => ({ name, ...countByAction(group, ACTIONS, ({ action }) => action) }))
    .sort((a, b) => total(b.actions) - total(a.actions) || order(a.name, b.name));
}

export function total(actions: Actions): number {
  return sum(Object.values(actions));
}

function unmatched(clusters: readonly ClusterViolations[]): readonly string[] {
  if (clusters.some(({ isFiltered }) => isFiltered)) return [];
  const matched = new Set(
    clusters.flatMap(({ batch }) => [
      ...batch.matched.keys(),
      ...[...batch.violations, ...(batch.patches ?? [])].map(({ policy }) => policy),
    ]),
  );
  const bound = clusters.flatMap(({ policies }) =>
    [...(policies?.validating ?? []), ...(policies?.mutating ?? [])].filter(({ bindings }) => bindings.length > 0),
  );
  return [...new Set(bound.map(({ name }) => name))].filter((name) => !matched.has(name)).sort(order);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((result, number) => result + number, 0);
}

/** The records that a report shows in one row. */
export interface ViolationRow extends RequestCount {
  /** The most frequent first. */
  readonly records: Group<ObjectViolation>;
  /** The last day, as `2027-01-31`. */
  readonly day: string;
}

/** Makes a row for each object and operation, and for each value of `keyOf`. The most frequent first. */
export function violationRows(
  objects: readonly ObjectViolation[],
  keyOf: (violation: ObjectViolation) => string = () => '',
): readonly ViolationRow[] {
  const groups = groupsOf(objects, (violation) => `${requestText(violation)} ${keyOf(violation)}`);
  const lastDay = (records: readonly ObjectViolation[]): string =>
    records
      .map(({ time }) => time.slice(0, 10))
      .sort()
      .at(-1) ?? '';

  return groups
    .map((records) => ({ records, day: lastDay(records), ...countRequests(records) }))
    .sort((a, b) => b.count - a.count);
}

/** Like `objectText`, with the operation unless it is a creation: `prod: pods shop/web (update)`. */
export function requestText(violation: ObjectViolation): string {
  return `${objectText(violation)}${operationNote(violation)}`;
}

export function operationNote({ operation }: Violation): string {
  return operation === 'CREATE' || operation === '' ? '' : ` (${operation.toLowerCase()})`;
}
