/**
 * Gives a part of a filter its own guards, by translating it again. A pass needs that when it moves or copies the part.
 * A filter never fails, but its parts can: `a.b == 1` relies on a `has(a.b)` next to it.
 *
 * A *guard* is such a test, and an expression that never fails is *total*. passes/hoist.ts, passes/guard-sizes.ts and
 * cost/guards.ts use this.
 */
import type { ConstantEvaluator } from '../constants.ts';
import { sendInDoubt } from '../passes/send-in-doubt.ts';
import { shorten } from '../passes/shorten.ts';
import { simplify } from '../passes/simplify.ts';
import type { Roots } from '../shapes.ts';
import { not } from '../tree/logic.ts';
import type { Node } from '../tree/node.ts';
import { translator } from './translate.ts';
import { asCondition, type Translated } from './values.ts';

/** Translates a part of a filter by itself. `roots` must have all names that it reads. Throws `TooComplex`. */
export function translatedAgain(part: Node, roots: Roots, evaluator: ConstantEvaluator): Translated {
  return translator(roots, new Map(), evaluator)(part);
}

/**
 * Builds a condition that never fails, and is true wherever the part is true or fails. For an optional int `a.b`,
 * `a.b == 1` gives `!has(a.b) || a.b == 1`.
 */
export function unlessFalse(part: Node, roots: Roots, evaluator: ConstantEvaluator): Node {
  return shorten(sendInDoubt(simplify(not(asCondition(translatedAgain(part, roots, evaluator)).isFalse))));
}
