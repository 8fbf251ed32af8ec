/**
 * Builds the *parts* of an entry: the webhooks that are installed in place of its plain one (`RoutingEntry.parts`).
 *
 * With a prefilter, these are *closed* webhooks (`failurePolicy: Fail`) for the requests that an outage must refuse,
 * and *open* ones (`Ignore`) for all else that needs the function. Each of the two can be split by resource into
 * *shards*. prefilter.ts supplies their conditions, and this file adds the names and the fixed conditions.
 */
import { IS_API_SERVER, type ShardFilter } from '#compiler/prefilter';
import type { MatchCondition } from '#engine/kubernetes';
import { NOT_EXCLUDED } from '#engine/webhook';
import type { EntryShard, RoutingEntry } from './routing-entry.ts';

/** How the names of a prefilter's match conditions begin. */
export const PREFILTER = 'postern/prefilter';

/**
 * The conditions that a request does, or does not, come from the API server itself. No outage may refuse its own
 * writes, or an upgraded one could not start.
 */
const BY_API_SERVER: MatchCondition = { name: 'postern/by-the-api-server', expression: IS_API_SERVER.text };
const BY_OTHERS: MatchCondition = { name: 'postern/not-by-the-api-server', expression: `!(${IS_API_SERVER.text})` };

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
  { closed, open }: Conditions,
  isExact: boolean,
): readonly EntryShard[] {
  const { name } = entry.webhook;
  const validatingPrefix = isExact ? CLOSED_NAMES.violates : CLOSED_NAMES.mayViolate;
  const prefix = entry.phase === 'mutate' ? CLOSED_NAMES.mutate : validatingPrefix;

  const parts = [
    ...shardParts({ name: `${prefix}.${name}`, failurePolicy: 'Fail' }, [...keptConditions(entry), BY_OTHERS], closed),
    ...shardParts({ name, failurePolicy: 'Ignore' }, keptConditions(entry), open),
  ];
  // Mutating webhooks run in their order, and the open one must see the object before the closed one changes it.
  return entry.phase === 'mutate' ? parts.toReversed() : parts;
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

/** Whether a webhook is the twin that `sparingApiServer` makes. */
export function isForApiServer({ matchConditions = [] }: Pick<RoutingEntry['webhook'], 'matchConditions'>): boolean {
  return matchConditions.some(({ name }) => name === BY_API_SERVER.name);
}

/**
 * Splits an entry that fails closed and has no prefilter in two. The twin, named `open.<name>`, gets the API server's
 * own writes and fails open. Any other entry stays as it is.
 */
export function sparingApiServer(entry: RoutingEntry): RoutingEntry {
  const { name, failurePolicy, matchConditions = [] } = entry.webhook;
  if (entry.parts || failurePolicy !== 'Fail') return entry;
  const parts: readonly EntryShard[] = [
    { name, failurePolicy, matchConditions: [...matchConditions, BY_OTHERS] },
    { name: `open.${name}`, failurePolicy: 'Ignore', matchConditions: [...matchConditions, BY_API_SERVER] },
  ];
  return { ...entry, parts };
}
