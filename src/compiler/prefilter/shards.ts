/**
 * Splits a webhook with a long filter into *shards*: webhooks that each have the rules and the tests of some cases.
 *
 * The API server compiles all conditions of a webhook for the first request that matches its rules, and again every ten
 * minutes. Matching rules costs nothing. So with shards, a request waits only for the conditions that concern it.
 *
 * INVARIANT: a request is sent by at most one shard, and in the API version in which the whole webhook would send it.
 *
 * A *case* is one operation on one resource (cases.ts), and a *test* one reason to send a request (tests.ts).
 * entry-filter.ts tries each of `SPLITS` until the result fits, and conditions.ts writes the CEL of each shard.
 */
import { groupBy, groupsOf, memo } from '#engine/values';
import { commonRule, mergeRules, type Rule } from '#engine/webhook';
import { type Case, casesOf, isWildcardRule, operationsOf } from './cases.ts';
import { type FilterTest, lengthOfTests } from './tests.ts';

export interface Shard {
  /** A word for the webhook's name, such as `new-pods`. The shard for all other requests has none. */
  readonly name?: string;
  /** Absent if the webhook is not split. */
  readonly rules?: readonly Rule[];
  readonly tests: readonly FilterTest[];
  /** Its rules match these cases and no others. Absent if that is not known. */
  readonly cases?: readonly Case[];
  /** Cases of other shards that its wildcards match too. Rules cannot exclude anything, so its conditions must. */
  readonly foreign?: readonly Case[];
}

/** A webhook before it is split. */
export interface WholeWebhook {
  readonly rules: readonly Rule[];
  readonly tests: readonly FilterTest[];
  /** The cases of all requests that it may send. */
  readonly cases: readonly Case[];
  /** The rules of its bindings that have no case for each resource (`isWildcardRule`). */
  readonly wildcards: readonly Rule[];
}

/** How far a webhook is split. Each shard takes room for its address, and for a copy of what it shares with others. */
export interface Split {
  /** The name of the shard for a case with a Pod template. */
  readonly nameOfPods: (podCase: Case) => string;
  /** The most named shards, not counting those for Pod templates. */
  readonly mostShards: number;
}

/** Names the shard of a case with a Pod template: `pods` for Pods, and `workloads` for all other kinds. */
function byResource({ resource }: Case): string {
  return resource === 'pods' ? 'pods' : 'workloads';
}

/** Like `byResource`, but new Pods get a shard of their own, since they need no comparison with an old object. */
function byOperation(podCase: Case): string {
  return podCase.key === 'CREATE /pods/' ? 'new-pods' : byResource(podCase);
}

/**
 * The ways to split, in the order in which they are tried: from the quickest for the API server to compile, to the one
 * that takes the least room.
 */
export const SPLITS: readonly Split[] = [
  { nameOfPods: byOperation, mostShards: 6 },
  { nameOfPods: byResource, mostShards: 2 },
  { nameOfPods: () => 'workloads', mostShards: 2 },
  { nameOfPods: () => 'workloads', mostShards: 0 },
];

/** In characters of tests. A shorter filter compiles in about 50 ms, and stays one webhook. */
const SHORTEST_SPLIT = 8_000;
/** Shorter tests take less room than the address of their shard would. */
const SHORTEST_SHARD = 2_000;

/** Splits a webhook into named shards and one for the rest. Without `split`, or with short tests, it stays whole. */
export function shardsOf(webhook: WholeWebhook, split: Split | undefined): readonly Shard[] {
  const { tests } = webhook;
  if (!split || lengthOfTests(tests) < SHORTEST_SPLIT) return [{ tests }];

  const groups = groupsWorthAShard(webhook, split);
  const named = groups.map(({ name, cases }) => namedShard(webhook, name, cases));
  const taken = groups.flatMap(({ cases }) => cases);

  const shards = [...named, remainderShard(webhook, taken)].filter(({ rules }) => rules?.length);
  // A single shard needs no name. It is still of use: its rules omit what only the entry's other webhook sends.
  return shards.length > 1 ? shards : shards.map(({ name: _, ...shard }) => shard);
}

interface CaseGroup {
  readonly name: string;
  readonly cases: readonly Case[];
}

/** Chooses the cases that get a shard: all groups with Pod templates, and the other groups with the longest tests. */
function groupsWorthAShard(webhook: WholeWebhook, split: Split): readonly CaseGroup[] {
  const distinct = groupsOf(webhook.cases, ({ key }) => key).map(([first]) => first);
  const movable = distinct.filter((candidate) => canMove(candidate, webhook));
  const testsByCase = groupBy(webhook.tests, ({ of }) => of.key);
  const groups = [...groupBy(movable, (moved) => shardName(moved, split))].map(([name, cases]) => ({
    name,
    cases,
    hasPods: cases.some(({ template }) => template),
    length: lengthOfTests(cases.flatMap(({ key }) => testsByCase.get(key) ?? [])),
  }));

  const longest = groups
    .filter(({ hasPods, length }) => !hasPods && length >= SHORTEST_SHARD)
    .sort((a, b) => b.length - a.length)
    .slice(0, split.mostShards);
  return groups.filter((group) => group.hasPods || longest.includes(group));
}

/**
 * Whether a case can get a shard of its own. A resource with several versions stays with the wildcards that match it.
 * Without its own rule beside them, they could make the API server convert the object, and a conversion can fail.
 */
function canMove(candidate: Case, { rules }: WholeWebhook): boolean {
  if (candidate.resource === undefined || candidate.isUnserved) return false;
  return candidate.version !== undefined || !overlaps(rules.filter(isWildcardRule), ruleOf(candidate));
}

/**
 * Names a case's shard after its family or, for a resource without a schema, the first word of its API group. The name
 * becomes part of a DNS label.
 */
function shardName(moved: Case, { nameOfPods }: Split): string {
  if (moved.template) return nameOfPods(moved);
  return /[a-z\d]{1,40}/.exec((moved.family || moved.group || '').toLowerCase())?.[0] ?? 'core';
}

/**
 * Caches the rules of shards. Exceptions and params do not change them, so most clusters have the same. A routing has
 * about twenty.
 */
const shardRules = memo<readonly Rule[]>(400);

/**
 * Builds the shard for some cases. It also gets a copy of the wildcard tests, if a wildcard matches one of them.
 *
 * k8s: the first rule that matches decides the version. So each rule is narrowed by itself, and keeps its place.
 */
function namedShard({ rules, tests, wildcards }: WholeWebhook, name: string, cases: readonly Case[]): Shard {
  const caseRules = cases.map(ruleOf);
  const narrowedRules = shardRules(JSON.stringify([rules, caseRules]), () =>
    rules.flatMap((rule) => mergeRules(caseRules.flatMap((caseRule) => commonRule(rule, caseRule) ?? []))),
  );

  const meetsWildcards = caseRules.some((rule) => overlaps(wildcards, rule));
  const ofWildcards = meetsWildcards ? tests.filter(({ of }) => of.resource === undefined) : [];

  return {
    name,
    rules: narrowedRules,
    tests: [...testsFor(cases, tests), ...ofWildcards],
    // An aggregated API server can serve its resources under other names too, and a rule then matches those.
    ...(cases.every(({ version }) => version !== undefined) && { cases }),
  };
}

/** Builds the shard for the cases that no named shard has taken. It omits rules for requests that are never sent. */
function remainderShard({ rules, tests, cases, wildcards }: WholeWebhook, taken: readonly Case[]): Shard {
  const takenKeys = new Set(taken.map(({ key }) => key));
  const sentKeys = new Set(cases.map(({ key }) => key));
  const sendsWildcards = cases.some(({ resource }) => resource === undefined);
  const leftRules = cases.filter(({ key, resource }) => resource !== undefined && !takenKeys.has(key)).map(ruleOf);

  const isLeft = (single: Rule): boolean => {
    const [named] = isWildcardRule(single) ? [] : casesOf(single);
    if (named && sentKeys.has(named.key)) return !takenKeys.has(named.key);
    // A wildcard of the entry's other webhook can still decide the version of a case that is left.
    return overlaps(leftRules, single) || (sendsWildcards && overlaps(wildcards, single));
  };
  const narrowedRules = shardRules(JSON.stringify([rules, wildcards, [...sentKeys], [...takenKeys]]), () =>
    rules.flatMap((rule) => mergeRules(singleRules(rule).filter(isLeft))),
  );

  return {
    rules: narrowedRules,
    tests: tests.filter(({ of }) => !takenKeys.has(of.key)),
    foreign: taken.filter((moved) => overlaps(narrowedRules, ruleOf(moved))),
  };
}

/** Splits a rule into rules that each have one operation, one API group and one resource. */
export function singleRules(rule: Rule): readonly Rule[] {
  return operationsOf(rule).flatMap((operation) =>
    rule.apiGroups.flatMap((group) =>
      rule.resources.map((name) => ({ ...rule, operations: [operation], apiGroups: [group], resources: [name] })),
    ),
  );
}

/** Builds the rule that matches a case, in all versions and scopes. */
function ruleOf({ operation, group = '*', resource = '*', subresource }: Case): Rule {
  const resources = [subresource ? `${resource}/${subresource}` : resource];
  return { operations: [operation], apiGroups: [group], apiVersions: ['*'], resources, scope: '*' };
}

/**
 * Whether one of `rules` shares a request with `other`. Versions do not count, because a rule also matches a resource's
 * other versions.
 */
function overlaps(rules: readonly Rule[], other: Rule): boolean {
  return rules.some((rule) => commonRule(rule, other) !== undefined);
}

function testsFor(cases: readonly Case[], tests: readonly FilterTest[]): readonly FilterTest[] {
  const keys = new Set(cases.map(({ key }) => key));
  return tests.filter(({ of }) => keys.has(of.key));
}
