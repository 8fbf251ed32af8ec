/**
 * Translates the `matchConditions` of an exception into a part of a filter, so that the webhook which fails closed
 * spares only the requests that meet them.
 *
 * marks.ts calls this for each case (one operation on one resource). Without an exact translation it widens the
 * exception, or leaves it out.
 */

import { environment } from '#compiler/compile/expressions/compile-expression.ts';
import { NEWEST_VERSION } from '#engine/kubernetes';
import type { CompiledVariable } from '#engine/policy';
import { memoFor, OutOfWork } from '#engine/values';
import type { Case } from '../cases.ts';
import type { ConstantEvaluator } from '../constants.ts';
import { CLAUSE_PASSES, runPasses } from '../passes/index.ts';
import { simplify } from '../passes/simplify.ts';
import { translator } from '../translate/translate.ts';
import { asCondition } from '../translate/values.ts';
import { and, not } from '../tree/logic.ts';
import { ident, type Node, replaceNode, TooComplex, unknown } from '../tree/node.ts';
import { readTree } from '../tree/read.ts';
import type { Root } from './variant.ts';

const forOldObject = (tree: Node): Node => replaceNode(tree, ident('object'), ident('oldObject'));

/**
 * Translates an exception's match conditions into CEL that never fails, and is true if all of them are. With the root
 * `old`, they read `oldObject` in place of `object`. Returns `undefined` if a filter cannot express them exactly.
 */
export function conditionsHold(
  conditions: readonly CompiledVariable[],
  of: Case,
  root: Root,
  evaluator: ConstantEvaluator,
): Node | undefined {
  const sources = conditions.map(({ expression }) => expression.source);
  const key = JSON.stringify([sources, root, evaluator.version, evaluator.minor]);
  return translations(of, key, () => translateConditions(sources, of, root, evaluator));
}

/** Caches the results. An add-on needs the same exception from several policies, and in many clusters. */
const translations = memoFor<Node | undefined>(500);

/**
 * Does the work of `conditionsHold`. The clause passes expect a condition under which a request is sent. So they run on
 * "some condition is not true", and the result is negated again.
 */
function translateConditions(
  sources: readonly string[],
  of: Case,
  root: Root,
  evaluator: ConstantEvaluator,
): Node | undefined {
  const env = environment('validation', { params: false, variables: [], kubernetes: NEWEST_VERSION });
  const translate = translator(of.roots, new Map(), evaluator);
  try {
    const trees = sources.map((source) => readTree(source, env, [])?.tree ?? unknown('it does not compile'));
    const conditions = trees.map((tree) => asCondition(translate(root === 'old' ? forOldObject(tree) : tree)));
    const fails = simplify(not(and(...conditions.map(({ isTrue }) => isTrue))));
    return fails.hasUnknown ? undefined : not(runPasses(CLAUSE_PASSES, fails, of));
  } catch (error) {
    if (error instanceof TooComplex || error instanceof OutOfWork) return undefined;
    throw error;
  }
}
