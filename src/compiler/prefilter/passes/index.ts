/**
 * The passes of the prefilter's compiler, in their order. Each takes a condition and returns one that is true for at
 * least the same requests. test/compiler/prefilter/passes.test.ts shows the CEL before and after each.
 */
import type { Case } from '../cases.ts';
import type { Node } from '../tree/node.ts';
import { cheapFirst } from './cheap-first.ts';
import { comparePrefixes } from './compare-prefixes.ts';
import { dropCasts } from './drop-casts.ts';
import { factor } from './factor.ts';
import { guardSizes, type SizeContext } from './guard-sizes.ts';
import { hoist } from './hoist.ts';
import { joinChoices } from './join-choices.ts';
import { nameTemplates } from './name-templates.ts';
import { sendInDoubt } from './send-in-doubt.ts';
import { shareConstants, shareContainers } from './share.ts';
import { shorten } from './shorten.ts';
import { simplify, simplifyInOrder } from './simplify.ts';
import { splitConstants } from './split-constants.ts';

type Passes<Context> = Readonly<Record<string, (tree: Node, context: Context) => Node>>;

/** These run on one clause of one case, right after the translation (`../translate`). */
export const CLAUSE_PASSES: Passes<Pick<Case, 'template'>> = {
  simplify: (tree) => simplify(tree),
  sendInDoubt,
  nameTemplates,
  cheapFirst,
};

/** These run on the clauses of all bindings for one family of cases, joined by `||`. */
export const FAMILY_PASSES: Passes<SizeContext> = {
  factor,
  splitConstants,
  simplifyInOrder: (tree) => simplifyInOrder(tree),
  joinChoices,
  comparePrefixes,
  hoist,
  shorten,
  guardSizes,
  shareContainers,
};

/** These run on one whole match condition. */
export const CONDITION_PASSES: Passes<undefined> = { shareConstants, dropCasts };

export function runPasses<Context>(passes: Passes<Context>, tree: Node, context: Context): Node {
  return Object.values(passes).reduce((result, pass) => pass(result, context), tree);
}
