/**
 * A filter never fails, but its parts can: `a.b == 1` relies on a `has(a.b)` next to it. A pass that moves or copies a part translates it
 * again, which gives it guards of its own.
 */
import type { Evaluator } from '../constants.ts';
import { sendInDoubt } from '../passes/send-in-doubt.ts';
import { shorten } from '../passes/shorten.ts';
import { simplify } from '../passes/simplify.ts';
import type { Roots } from '../shapes.ts';
import { not } from '../tree/logic.ts';
import type { Node } from '../tree/node.ts';
import { translator } from './translate.ts';
import { asCondition, type Translated } from './values.ts';

/** `roots` have the shapes of all names that the part reads. Throws `TooComplex`. */
export function translatedAgain(part: Node, roots: Roots, evaluator: Evaluator): Translated {
  return translator(roots, new Map(), evaluator)(part);
}

/** A condition that never fails, and is true wherever the part is true or fails. */
export function unlessFalse(part: Node, roots: Roots, evaluator: Evaluator): Node {
  return shorten(sendInDoubt(simplify(not(asCondition(translatedAgain(part, roots, evaluator)).isFalse))));
}
