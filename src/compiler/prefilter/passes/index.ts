/**
 * The passes of the prefilter's compiler, in their order. Each takes a condition and returns one that is true for at
 * least the same requests. test/compiler/prefilter/passes/passes.test.ts shows the CEL before and after each.
 *
 * A pass must not make a condition fail either. Apart from `sendInDoubt` and `guardSizes`, the passes keep its value,
 * because an outage refuses whatever the closed webhook gets. binding-filter.ts, family.ts and conditions.ts each run
 * one of the lists below. A *clause* is one way in which a policy objects, and cases.ts defines *cases* and *families*.
 */
import type { Case } from '../cases.ts';
import type { Node } from '../tree/node.ts';
import { cheapFirst } from './cheap-first.ts';
import { comparePrefixes } from './compare-prefixes.ts';
import { dropCasts } from './drop-casts.ts';
import { factor } from './factor.ts';
import { guardSizes, type SizeContext } from './guard-sizes.ts';
import { hoistOutOfLoops } from './hoist.ts';
import { joinChoices } from './join-choices.ts';
import { nameTemplates } from './name-templates.ts';
import { sendInDoubt } from './send-in-doubt.ts';
import { shareConstants, shareContainers } from './share.ts';
import { shorten } from './shorten.ts';
import { simplify, simplifyInOrder } from './simplify.ts';
import { splitConstants } from './split-constants.ts';

/** Passes by name. They run in the order of the keys. The tests need a row for each name. */
type Passes<Context> = Readonly<Record<string, (tree: Node, context: Context) => Node>>;

/**
 * These run on one clause of one case, right after the translation (`../translate`).
 *
 * Their result has no `unknown` node, and reads a Pod template as `pod` or `old`.
 */
export const CLAUSE_PASSES: Passes<Pick<Case, 'template'>> = {
  simplify: (tree) => simplify(tree),
  sendInDoubt,
  nameTemplates,
  cheapFirst,
};

/**
 * These run on the clauses of all bindings for one family of cases, joined by `||`.
 *
 * `guardSizes` bounds the cost of the tree that it gets, so a pass that can raise the cost belongs before it. The two
 * later passes that name values rely on the cost that conditions.ts reserves.
 */
export const FAMILY_PASSES: Passes<SizeContext> = {
  factor,
  splitConstants,
  simplifyInOrder: (tree) => simplifyInOrder(tree),
  joinChoices,
  comparePrefixes,
  hoist: hoistOutOfLoops,
  shorten,
  guardSizes,
  shareContainers,
};

/** These run on one whole match condition. */
export const CONDITION_PASSES: Passes<undefined> = { shareConstants, dropCasts };

/** Applies the passes in their order, each to the result of the one before. */
export function runPasses<Context>(passes: Passes<Context>, tree: Node, context: Context): Node {
  return Object.values(passes).reduce((result, pass) => pass(result, context), tree);
}
