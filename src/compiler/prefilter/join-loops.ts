/**
 * Joins loops of different cases that begin with the same long test, so that the test is written once.
 *
 * Most policies let an update keep what the old object had. So their filter has `list.exists(x, bad(x))` for a create,
 * and `list.exists(x, bad(x) && isNew(x))` for an update.
 *
 * family.ts calls this before it runs the passes. It only saves text: the `||` of all alternatives keeps its value.
 * `when` says that the request is in some case and that a binding applies, and `objection` that the policy objects.
 */
import { type Group, groupsOf } from '#engine/values';
import { factor } from './passes/factor.ts';
import { AND, and, isExists, operands, or } from './tree/logic.ts';
import { arg, bodiesOf, freshVariable, loop, type Node } from './tree/node.ts';

/** One operand of a family's `||`. It stands for `when && objection`. */
export interface Alternative {
  readonly when: Node;
  readonly objection: Node;
}

/** An alternative that ends in a loop, taken apart. */
interface LoopSearch {
  readonly whole: Alternative;
  /** The operands of `&&` in front of the loop, those of `when` among them. */
  readonly outer: readonly Node[];
  readonly range: Node;
  /** The operands of `&&` in its body. */
  readonly inner: readonly Node[];
}

/** A search with one choice of how much of its body to share. */
interface Beginning extends LoopSearch {
  /** The first operands of `inner`. */
  readonly shared: readonly Node[];
}

/** The fewest characters that a join must save. Less is not worth evaluating the terms before the loops twice. */
const LEAST_GAIN = 60;

/**
 * Rewrites `a && l.exists(x, s) || b && l.exists(x, s && n)` as `(a || b) && l.exists(x, s && (a || b && n))`. The
 * joins that save the most text are made first.
 *
 * Only a beginning of the bodies is shared, so a cheap test stays in front of an expensive one (`cheapFirst`). Loops
 * with the same `when` are left to `factor`.
 */
export function joinLoops(alternatives: readonly Alternative[]): readonly Alternative[] {
  const item = freshVariable();
  const beginnings = alternatives
    .flatMap((whole) => searchIn(whole, item))
    .flatMap((search) => search.inner.map((_, index) => ({ ...search, shared: search.inner.slice(0, index + 1) })));

  const haveDistinctWhens = (group: Group<Beginning>): boolean =>
    groupsOf(group, ({ whole }) => whole.when.text).length === group.length;
  const candidates = groupsOf(beginnings, ({ range, shared }) => [range, ...shared].map(({ text }) => text).join('\n'))
    .filter(haveDistinctWhens)
    .map((group) => ({ group, gain: gainOf(group) }))
    .filter(({ gain }) => gain >= LEAST_GAIN)
    .sort((a, b) => b.gain - a.gain);

  // Each alternative takes part in at most one join. The result takes the position of the group's first member.
  const replacements = new Map<Alternative, readonly Alternative[]>();
  for (const { group } of candidates) {
    if (group.some(({ whole }) => replacements.has(whole))) continue;
    for (const { whole } of group) replacements.set(whole, whole === group[0].whole ? [joinedLoop(group, item)] : []);
  }
  return alternatives.flatMap((alternative) => replacements.get(alternative) ?? alternative);
}

/** Takes an alternative apart, with `item` as the loop's variable. Returns nothing unless it ends in an `exists`. */
function searchIn(whole: Alternative, item: Node): readonly LoopSearch[] {
  const terms = operands(AND, whole.objection);
  const end = terms.at(-1) as Node;
  if (!isExists(end)) return [];
  const outer = [...operands(AND, whole.when), ...terms.slice(0, -1)];
  return [{ whole, outer, range: arg(end), inner: operands(AND, and(...bodiesOf(end, [item]))) }];
}

/**
 * Estimates the characters that a join saves: the copies of the shared test, less the terms that move into the loop.
 */
function gainOf(group: Group<Beginning>): number {
  const lengthOf = (nodes: readonly Node[]): number => nodes.reduce((sum, { text }) => sum + text.length, 0);
  const common = commonTo(group);
  const repeated = group.flatMap(({ outer }) => withoutTerms(outer, common));
  return (group.length - 1) * lengthOf(group[0].shared) - lengthOf(repeated);
}

/**
 * Builds the one alternative that replaces a group. What only some members have in front of their loops moves into the
 * body, behind the shared test.
 */
function joinedLoop(group: Group<Beginning>, item: Node): Alternative {
  const [{ range, shared }] = group;
  const common = commonTo(group);
  const rests = group.map(({ outer, inner }) => and(...withoutTerms(outer, common), ...inner.slice(shared.length)));
  const when = factor(or(...group.map(({ whole }) => whole.when)));
  const guards = withoutTerms(common, operands(AND, when));
  return { when, objection: and(...guards, loop('exists', range, [item], and(...shared, or(...rests)))) };
}

/** Returns the operands that all of the loops have in front of them. */
function commonTo(group: Group<Beginning>): readonly Node[] {
  return group[0].outer.filter(({ text }) => group.every(({ outer }) => outer.some((term) => term.text === text)));
}

/** Returns the terms that are not among `others`, compared by their text. */
function withoutTerms(terms: readonly Node[], others: readonly Node[]): readonly Node[] {
  return terms.filter(({ text }) => !others.some((term) => term.text === text));
}
