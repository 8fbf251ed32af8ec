/**
 * Builds the *parts* of an entry: the webhooks that are installed in place of its plain one (`RoutingEntry.parts`).
 *
 * With a prefilter, these are *closed* webhooks (`failurePolicy: Fail`) for the requests that an outage must refuse,
 * and *open* ones (`Ignore`) for all else that needs the function. Each of the two can be split by resource into
 * *shards*. prefilter.ts supplies their conditions, and this file adds the names and the fixed conditions.
 */
import { IS_API_SERVER, IS_IN_OWN_NAMESPACE, type ShardFilter, sparedCondition } from '#compiler/prefilter';
import { type MatchCondition, NAMESPACE_NAME } from '#engine/kubernetes';
import { isExcluded, NOT_EXCLUDED, OWN_NAMESPACE } from '#engine/webhook';
import { guardedParts } from './mixed-entries.ts';
import type { EntryShard, RoutingEntry } from './routing-entry.ts';

/** How the names of a prefilter's match conditions begin. */
export const PREFILTER = 'postern/prefilter';

/** The name of the condition that lets an open webhook get only what no outage may refuse. */
export const SPARED = 'postern/never-refused';

/** How the name of a webhook begins that selects only postern's namespace. */
export const OWN_NAMESPACE_PREFIX = 'own-namespace.';

/** Whether the requests in postern's namespace reach the webhooks, and so must be kept from the closed ones. */
export function sparesOwnNamespace(excluded: readonly string[]): boolean {
  return !isExcluded(excluded, OWN_NAMESPACE);
}

/** Builds the condition of each closed webhook that leaves out what no outage may refuse (`sparedCondition`). */
export function refusableCondition(excluded: readonly string[]): MatchCondition {
  const isSpared = sparesOwnNamespace(excluded);
  const name = isSpared ? 'postern/not-by-the-api-server-or-in-postern' : 'postern/not-by-the-api-server';
  return { name, expression: `!(${sparedCondition(isSpared).text})` };
}

/**
 * The prefixes of a closed webhook's name. In an outage the name is all that kubectl shows of the cause:
 * `failed calling webhook "postern-object-violates-a-policy.validation…"`. The usual name stays at the end, because the
 * keys of audit annotations begin with the webhook's name.
 *
 * Users search for these names, and the manual quotes them (docs/guides/fail-modes.md and others).
 */
const CLOSED_NAMES = {
  violates: 'postern-object-violates-a-policy',
  mayViolate: 'postern-object-violates-a-policy-or-needs-a-check',
  mutate: 'postern-object-needs-a-patch',
};

interface Conditions {
  readonly closed: readonly ShardFilter[];
  readonly open: readonly ShardFilter[];
  readonly isOpenOnlyForSpared?: boolean;
}

/**
 * Builds the webhooks for the conditions of a prefilter. `isExact` says that the closed conditions hold only for
 * violators. With that, a first validating entry without shards gets:
 *
 *   postern-object-violates-a-policy.validation.policy.admission.k8s.io  failurePolicy: Fail
 *   validation.policy.admission.k8s.io                                   failurePolicy: Ignore
 */
export function filteredParts(
  entry: RoutingEntry,
  { closed, open, isOpenOnlyForSpared }: Conditions,
  isExact: boolean,
  excluded: readonly string[],
): readonly EntryShard[] {
  const { name } = entry.webhook;
  const validatingPrefix = isExact ? CLOSED_NAMES.violates : CLOSED_NAMES.mayViolate;
  const prefix = entry.phase === 'mutate' ? CLOSED_NAMES.mutate : validatingPrefix;

  const closedConditions = [...keptConditions(entry), refusableCondition(excluded)];
  const closedParts = shardParts({ name: `${prefix}.${name}`, failurePolicy: 'Fail' }, closedConditions, closed);
  const openParts = (marks: readonly MatchCondition[]): readonly EntryShard[] =>
    shardParts({ name, failurePolicy: 'Ignore' }, [...keptConditions(entry), ...marks], open);
  if (entry.phase === 'validate') return [...closedParts, ...openParts([])];
  if (entry.isMixed) return guardedParts(openParts([]), closedParts);

  // The condition changes nothing, but tells timeouts.ts that other requests do not wait for this webhook.
  const marks = isOpenOnlyForSpared ? [{ name: SPARED, expression: IS_API_SERVER.text }] : [];
  const ownParts = sparesOwnNamespace(excluded) ? ownNamespaceParts(entry, closed) : [];
  // Mutating webhooks run in their order, and the open one must see the object before another one changes it.
  return [...closedParts, ...ownParts, ...openParts(marks)].toReversed();
}

/**
 * Builds copies of the closed mutating webhooks that fail open, for postern's namespace. The API server compiles their
 * conditions only for requests that pass their selector.
 *
 * Mutating webhooks are called one after the other. If they sent that namespace's requests without a filter, a function
 * that hangs would use up the time of a Pod that needs no patch, and so keep its own Pods from starting. Validating
 * webhooks need no such copy, because they are called all at once.
 */
function ownNamespaceParts(entry: RoutingEntry, closed: readonly ShardFilter[]): readonly EntryShard[] {
  const { name, namespaceSelector } = entry.webhook;
  const isOwn = { key: NAMESPACE_NAME, operator: 'In', values: [OWN_NAMESPACE] };
  const matchExpressions = [...(namespaceSelector?.matchExpressions ?? []), isOwn];
  // An object without a namespace passes every selector, and the open webhook gets the API server's writes.
  const condition = { name: SPARED, expression: `${IS_IN_OWN_NAMESPACE.text} && !(${IS_API_SERVER.text})` };

  const whole = { name: `${OWN_NAMESPACE_PREFIX}${name}`, failurePolicy: 'Ignore' } as const;
  const parts = shardParts(whole, [...keptConditions(entry), condition], closed);
  return parts.map((part) => ({ ...part, namespaceSelector: { matchExpressions } }));
}

/**
 * Builds one webhook for each shard, with `fixedConditions` before the shard's own. A shard named `pods` gets the word
 * `for-pods` in its webhook's name.
 */
function shardParts(
  whole: Pick<EntryShard, 'name' | 'failurePolicy'>,
  fixedConditions: readonly MatchCondition[],
  shards: readonly ShardFilter[],
): readonly EntryShard[] {
  return shards.flatMap(({ name: word, rules, conditions }) => {
    const name = word === undefined ? whole.name : nameWith(whole.name, `for-${word}`);
    const expressions = conditions.map(({ text }) => text);
    return part({ ...whole, name, ...(rules && { rules }) }, fixedConditions, expressions);
  });
}

/**
 * Inserts a word into a webhook's name: `open.validation.policy.admission.k8s.io` becomes
 * `open.<word>.validation.policy.admission.k8s.io`. It goes into the middle, because users read the start of a name in
 * an outage, and find audit annotations by its end.
 */
export function nameWith(name: string, word: string): string {
  return name.replace(/\w+\.policy\.admission\.k8s\.io$/, `${word}.$&`);
}

/**
 * Builds a webhook with `fixedConditions`, followed by `expressions` under the names `postern/prefilter`,
 * `postern/prefilter-2` and so on. Returns an empty list if there are no expressions.
 *
 * The reader of routings in store format 3 builds their installed webhooks with this too, so these names must stay.
 */
export function part(
  fields: Pick<EntryShard, 'name' | 'failurePolicy' | 'rules'>,
  fixedConditions: readonly MatchCondition[],
  expressions: readonly string[],
): readonly EntryShard[] {
  const filterConditions = expressions.map((expression, index) => ({
    name: index === 0 ? PREFILTER : `${PREFILTER}-${index + 1}`,
    expression,
  }));
  return filterConditions.length === 0
    ? []
    : [{ ...fields, matchConditions: [...fixedConditions, ...filterConditions] }];
}

/**
 * Returns the conditions of the plain webhook that a prefilter must keep, because the function does not test them
 * again: those for excluded namespaces and for access checks.
 */
export function keptConditions({ webhook, checks }: RoutingEntry): readonly MatchCondition[] {
  const isKept = ({ name, expression }: MatchCondition): boolean =>
    name === NOT_EXCLUDED || checks.access.includes(expression);
  return webhook.matchConditions?.filter(isKept) ?? [];
}

/** Whether a webhook gets only the requests that no outage may refuse. */
export function isForSpared({
  name,
  matchConditions = [],
}: Pick<RoutingEntry['webhook'], 'name' | 'matchConditions'>): boolean {
  return name.startsWith(OWN_NAMESPACE_PREFIX) || matchConditions.some((condition) => condition.name === SPARED);
}
