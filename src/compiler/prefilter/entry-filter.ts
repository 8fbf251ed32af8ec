/**
 * Builds the conditions of an entry's closed and open webhooks, within the size limit of a webhook configuration.
 *
 * An *entry* is a set of bindings, its *members*, that the function evaluates in one call. Its *closed* webhook
 * (`failurePolicy: Fail`) gets what an outage must refuse, and its *open* one all else that needs the function. Each
 * can be split by resource into *shards* (shards.ts).
 *
 * This is the outermost step of the compiler: ../webhook/room.ts calls it with a budget in bytes. It gets the tests
 * from tests.ts, and their CEL from conditions.ts. Whatever it gives up to fit, each request that needs the function
 * must still be sent.
 */

import { compileExpression } from '#compiler/compile';
import type { CompiledException } from '#engine/policy';
import { memo } from '#engine/values';
import type { Rule } from '#engine/webhook';
import { type BindingFilter, evaluatorIn, shortFilter, unfiltered } from './binding-filter.ts';
import { type Case, isWildcardRule } from './cases.ts';
import { buildMatchConditions, type ConditionOptions, type WrittenCondition } from './conditions.ts';
import { exceptionsThatFit, largestCount, type WantedExceptions } from './exceptions/left-out.ts';
import { type EntryExceptions, type ExceptionPrecision, exceptionsAt, PRECISIONS } from './exceptions/precision.ts';
import { ownWritesOf } from './own-writes.ts';
import { type Shard, SPLITS, type Split, shardsOf, type WholeWebhook } from './shards.ts';
import {
  closedEffects,
  closedTests,
  type EntryMember,
  type FilterTest,
  isMutatingMember,
  lengthOfTests,
  openTests,
} from './tests.ts';
import { FALSE, TooComplex, TRUE, unknown } from './tree/node.ts';

/** One webhook. It gets the requests for which all conditions hold. */
export interface ShardFilter extends Pick<Shard, 'name' | 'rules'> {
  readonly conditions: readonly WrittenCondition[];
}

export interface EntryFilter<M> {
  /** The filters of the closed and of the open webhook. Empty for one that is not needed. */
  readonly closed: readonly ShardFilter[];
  readonly open: readonly ShardFilter[];
  /** Set if the open webhook gets only writes that no outage may refuse (own-writes.ts). */
  readonly isOpenOnlyForSpared: boolean;
  /** The room that its webhooks take. */
  readonly bytes: number;
  /** The level of detail at which it fitted. Pass it to `splitFilter` to get the same filter with shards. */
  readonly detail: Detail;
  /** The bindings, each with the filter that it got. To save room, that can be the one of `withoutFilter`. */
  readonly members: readonly M[];
  /** The exceptions that it had room for. */
  readonly exceptions: readonly CompiledException[];
  /** The names of those among them that the closed conditions cannot express. */
  readonly untranslated: ReadonlySet<string>;
  /** Set if the closed conditions had to widen exceptions. */
  readonly widened: ReturnType<EntryExceptions['widened']>;
}

/** The space that is left for an entry's webhooks, and the cluster that they are for. */
export interface Room {
  readonly bytes: number;
  /** What a webhook takes besides its rules and its filter. */
  readonly bytesPerShard: number;
  readonly rules: readonly Rule[];
  /** The minor version of the API server, if it is known. */
  readonly kubernetes: string | undefined;
  /** Whether the webhooks get the requests in postern's namespace, which must then fail open. */
  readonly sparesOwnNamespace: boolean;
  /** Whether the closed webhook only follows the open one, which must then get the requests of both. */
  readonly hasGuard: boolean;
}

/** The obstacle of a binding whose filter was dropped for room. It completes "it is not filtered, because …". */
export const NO_ROOM = 'the webhook configuration has no room left';

/** The longest condition. k8s: the parser accepts 100,000 characters. */
const MOST_CHARACTERS = 99_000;

/** Caches `jsonBytes`, since most conditions are the same in all clusters. */
const sizes = memo<number>(128);

/** Counts the bytes of an ASCII string in the JSON that Go writes, where `&`, `<` and `>` take six bytes each. */
export function jsonBytes(text: string): number {
  return sizes(text, () => JSON.stringify(text).replace(/[&<>]/g, '\\u0000').length);
}

/** How much text the conditions may spend on what no verdict depends on. */
interface Detail {
  readonly precision: ExceptionPrecision;
  /** The open webhook does not measure large objects, and so gets more of them. */
  readonly isTerse: boolean;
}

const FULL_DETAIL: Detail = { precision: PRECISIONS[0] as ExceptionPrecision, isTerse: false };

/**
 * Builds the filter of an entry with the finest split into shards that fits. Returns `undefined` if none fits: it never
 * gives up a binding or any detail to make room for shards.
 */
export function splitFilter<M extends EntryMember>(
  members: readonly M[],
  exceptions: readonly CompiledException[],
  room: Room,
  detail: Detail = FULL_DETAIL,
): EntryFilter<M> | undefined {
  return attemptFilter(members, exceptions, detail, room, SPLITS);
}

/**
 * Builds the filter of an entry without shards, in at most `room.bytes`. Returns `undefined` if nothing fits.
 *
 * To make room, it first shortens the open webhook's size tests and then widens the exceptions, since neither stops a
 * workload. Next it leaves exceptions out. If the bindings do not even fit without any, it leaves some unfiltered: those
 * that fail open first, then those that fail closed, and in each group the largest filters first (`mostThatFit`).
 */
export function entryFilter<M extends EntryMember>(
  all: readonly M[],
  wanted: WantedExceptions,
  room: Room,
): EntryFilter<M> | undefined {
  const precisions = wanted.all.length > 0 ? PRECISIONS : PRECISIONS.slice(0, 1);
  const details: readonly Detail[] = [FULL_DETAIL, ...precisions.map((precision) => ({ precision, isTerse: true }))];

  const withMostDetail = (
    members: readonly M[],
    exceptions: readonly CompiledException[],
  ): EntryFilter<M> | undefined => {
    for (const detail of details) {
      const result = attemptFilter(members, exceptions, detail, room);
      if (result) return result;
    }
    return undefined;
  };
  const withLeastDetail = (
    members: readonly M[],
    exceptions: readonly CompiledException[],
  ): EntryFilter<M> | undefined => attemptFilter(members, exceptions, details.at(-1) as Detail, room);
  const exceptionsBeside = (members: readonly M[]): readonly CompiledException[] | undefined => {
    if (withLeastDetail(members, wanted.all)) return wanted.all;
    return exceptionsThatFit(wanted, (exceptions) => withLeastDetail(members, exceptions) !== undefined);
  };
  const membersBeside = (exceptions: readonly CompiledException[]): readonly M[] =>
    mostThatFit(all, (members) => withLeastDetail(members, exceptions), room);

  const whole = withMostDetail(all, wanted.all);
  if (whole) return whole;
  if (wanted.all.length === 0) return withMostDetail(membersBeside([]), []);

  const besideAll = exceptionsBeside(all);
  if (besideAll) return withMostDetail(all, besideAll);

  // Some bindings lose their filters in any case. For one that fails open that only costs calls, so it makes way.
  const besideDenials = exceptionsBeside(
    all.map((member) => (tierOf(member) === 0 ? member : withoutFilter(member, NO_ROOM))),
  );
  if (besideDenials) return withMostDetail(membersBeside(besideDenials), besideDenials);

  const members = membersBeside([]);
  return withMostDetail(members, exceptionsBeside(members) ?? []);
}

/**
 * Returns all members, with as few of them as possible left unfiltered so that the rest fit. One that fails closed
 * keeps its short conditions, unless not even those fit.
 */
function mostThatFit<M extends EntryMember>(
  all: readonly M[],
  fits: (members: readonly M[]) => EntryFilter<M> | undefined,
  { bytes, kubernetes }: Room,
): readonly M[] {
  const shortened = (member: M, reason: string): M => {
    const bare = withoutFilter(member, reason);
    if (!closedEffects(bare).includes('actions')) return bare;

    const filter = shortFilter(
      member.subject,
      bare.filter.obstacle,
      evaluatorIn(kubernetes, member.subject.kubernetes),
    );
    const short = { ...member, filter: withoutSelectors(filter) };
    return fits([short]) ? short : bare;
  };

  const ranked = all
    .map((member) => {
      const alone = fits([member]);
      const size = alone
        ? conditionsIn([...alone.closed, ...alone.open]).reduce((sum, { text }) => sum + text.length, 0)
        : 0;
      // No filter that fits is longer than `bytes`, so the tier decides first. Within a tier, small filters come first.
      const rank = size + tierOf(member) * bytes;
      return {
        rank,
        kept: alone ? member : shortened(member, 'its filter would be too large, or does not compile'),
      };
    })
    .sort((a, b) => a.rank - b.rank)
    .map(({ kept }) => ({ kept, dropped: shortened(kept, NO_ROOM) }));

  // Binary search for the number of members that can keep their filters.
  const keepingFirst = (count: number): readonly M[] =>
    ranked.map(({ kept, dropped }, index) => (index < count ? kept : dropped));
  const low = largestCount(ranked.length, (count) => fits(keepingFirst(count)) !== undefined);

  const most = keepingFirst(low);
  return low > 0 || fits(most) ? most : most.map((member) => withoutFilter(member, NO_ROOM));
}

/**
 * Says how soon a binding loses its filter: the highest tier first. Bindings that fail closed have the tier 0, and the
 * other exact ones 1. The remaining ones have an obstacle, so their filters only save calls.
 */
function tierOf(member: EntryMember): number {
  if (closedEffects(member).includes('actions')) return 0;
  return member.filter.obstacle ? 2 : 1;
}

/**
 * Replaces a member's filter with one that takes almost no room: it sends every request for the binding's resources,
 * and does not even test the binding's selectors.
 */
export function withoutFilter<M extends EntryMember>(member: M, reason: string): M {
  // An earlier obstacle stays the reason. A binding that needs facts would not be filtered with more room either.
  const obstacle = member.filter.obstacle ?? unknown(reason);
  return { ...member, filter: withoutSelectors(unfiltered(member.subject, obstacle)) };
}

/**
 * Drops the tests of a binding's selectors from its filter. A rule with a wildcard keeps them, because they also
 * exclude system traffic. Without them, a rule for `resources: ['*']` would send each lease that a kubelet renews.
 */
function withoutSelectors({ cases, obstacle }: BindingFilter): BindingFilter {
  return {
    obstacle,
    cases: cases.map((requestCase) => (requestCase.of.resource ? { ...requestCase, isSelected: TRUE } : requestCase)),
  };
}

/**
 * Builds the filter at one level of detail, with the first of `splits` whose conditions fit and compile. By default it
 * makes no shards. Returns `undefined` if no split works, or if the filter is too complex.
 */
function attemptFilter<M extends EntryMember>(
  members: readonly M[],
  exceptions: readonly CompiledException[],
  detail: Detail,
  room: Room,
  splits: readonly (Split | undefined)[] = [undefined],
): EntryFilter<M> | undefined {
  const evaluator = evaluatorIn(room.kubernetes);
  const closing = members
    .filter((member) => closedEffects(member).includes('actions'))
    .map(({ subject }) => subject.policy);
  const excepted = exceptionsAt(detail.precision, closing, exceptions, evaluator);

  const isMutating = members.some(isMutatingMember);
  // For mutations, a copy of the closed webhook gets the requests in postern's namespace.
  const hasCopy = isMutating && room.sparesOwnNamespace && !room.hasGuard;
  const inOpen = room.hasGuard ? members.map((member) => ({ ...member, closes: [], closesIfFiltered: [] })) : members;
  const ownWrites = ownWritesOf(inOpen, room.sparesOwnNamespace && !hasCopy);

  try {
    const wholeClosed = wholeWebhook(members, closedTests(members, excepted.marks), [], room);
    const wholeOpen = wholeWebhook(members, openTests(inOpen, excepted.marks), ownWrites.cases, room);
    const isOpenOnlyForSpared = wholeOpen.tests.length === 0;

    const lookUps = isMutating ? sharedLookUp(excepted, wholeClosed.tests) : excepted;
    const closedOptions = { evaluator, also: FALSE, lookUp: lookUps.closed };
    const openOptions = { evaluator, also: ownWrites.condition, lookUp: lookUps.open, isTerse: detail.isTerse };

    for (const split of splits) {
      const closedShards = shardsOf(wholeClosed, split);
      const openShards = shardsOf(wholeOpen, split);
      if (split === SPLITS[0] && expectedBytes([...closedShards, ...openShards]) > room.bytes) continue;

      const closed = filtersOf(closedShards, closedOptions);
      const open = filtersOf(openShards, openOptions);

      const conditions = conditionsIn([...closed, ...open]);
      const bytes = shardBytes([...closed, ...open, ...(hasCopy ? closed : [])], room);
      const fits = bytes <= room.bytes && conditions.every(({ text }) => text.length <= MOST_CHARACTERS);
      if (fits && conditions.every(({ pieces }) => pieces.every(compiles))) {
        const ofExceptions = { exceptions, untranslated: excepted.marks.untranslated, widened: excepted.widened() };
        return { closed, open, isOpenOnlyForSpared, bytes, detail, members, ...ofExceptions };
      }
    }
  } catch (error) {
    if (!(error instanceof TooComplex)) throw error;
  }
  return undefined;
}

/**
 * Gives the closed and the open webhook of a mutating entry the same look-up of exceptions.
 *
 * A request must not be sent to both (`withoutClosed` in tests.ts), so they must find the same exceptions for it. Each
 * condition that reads any exception gets the look-up for all `closed` tests.
 */
function sharedLookUp(
  excepted: EntryExceptions,
  closed: readonly FilterTest[],
): Pick<EntryExceptions, 'closed' | 'open'> {
  const lookUp: EntryExceptions['closed'] = (tests) =>
    excepted.closed(tests.some(({ excepts }) => excepts !== undefined) ? closed : []);
  return { closed: lookUp, open: lookUp };
}

/**
 * Bytes of configuration for each character of tests. The shipped policies take 1.8 to 2.2, with their size tests and
 * addresses.
 */
const BYTES_PER_CHARACTER = 2;

/**
 * Estimates the size of shards without compiling them. The finest split takes longest to build, so it is only tried
 * where it is likely to fit.
 */
function expectedBytes(shards: readonly Shard[]): number {
  return shards.reduce((sum, { tests }) => sum + BYTES_PER_CHARACTER * lengthOfTests(tests), 0);
}

/**
 * Collects what shards.ts needs to split one webhook. `ownWrites` has the cases in which it also sends the writes that
 * no outage may refuse.
 */
function wholeWebhook(
  members: readonly EntryMember[],
  tests: readonly FilterTest[],
  ownWrites: readonly Case[],
  { rules }: Room,
): WholeWebhook {
  const wildcards = members.flatMap(({ subject }) => subject.selectors.map(({ rule }) => rule)).filter(isWildcardRule);
  return { rules, tests, wildcards, cases: [...new Set([...tests.map(({ of }) => of), ...ownWrites])] };
}

/** Compiles the tests of each shard into conditions. Drops a shard that would send nothing. */
function filtersOf(shards: readonly Shard[], options: ConditionOptions): readonly ShardFilter[] {
  return shards.flatMap((shard) => {
    const { name, rules } = shard;
    const conditions = buildMatchConditions(shard, options);
    return conditions.length > 0 ? [{ ...(name && { name }), ...(rules && { rules }), conditions }] : [];
  });
}

function conditionsIn(shards: readonly ShardFilter[]): readonly WrittenCondition[] {
  return shards.flatMap(({ conditions }) => conditions);
}

/** Adds up the size of these webhooks in the configuration: their fixed fields, their rules and their conditions. */
function shardBytes(shards: readonly ShardFilter[], room: Room): number {
  const rules = JSON.stringify(shards.map((shard) => shard.rules ?? room.rules));
  const ofConditions = conditionsIn(shards).reduce((sum, { text }) => sum + jsonBytes(text), 0);
  return shards.length * room.bytesPerShard + rules.length + ofConditions;
}

/** Caches `compiles`. Clusters with the same policies have the same few conditions. */
const checked = memo<boolean>(400);

/**
 * Whether CEL compiles as a match condition. The type checker can refuse what the passes have built, such as too deep a
 * nesting, and one such binding must not stop a sync.
 */
function compiles(text: string): boolean {
  return checked(text, () => compileExpression(text, 'matchCondition', { params: false, variables: [] }).ok);
}
