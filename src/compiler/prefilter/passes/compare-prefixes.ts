/**
 * Replaces `startsWith` with two comparisons, which makes the size test cheaper.
 *
 * `startsWith` costs by the length of its text, so a size test must add up the lengths of all strings in a list. For
 * short strings, such as the verbs of a role, that costs twice as much as the test itself. A comparison costs by its
 * shorter side, and needs no measuring.
 *
 * The *size test* bounds a filter's cost for the request at hand (guard-sizes.ts), so this pass must run before it. The
 * value of the condition stays the same.
 */
import { and, isExists, mapTerms, not } from '../tree/logic.ts';
import { arg, call, constant, isCall, mapArgs, type Node, readsVariable } from '../tree/node.ts';

/** Up to ten printable characters other than `~`, so that the successor of the last one is printable ASCII too. */
const SHORT_PREFIX = /^[ -}]{1,10}$/;

/**
 * Rewrites `x.startsWith('ab')` as `x >= 'ab' && x < 'ac'`, where `x` is the variable of a loop and the prefix is a
 * literal that matches `SHORT_PREFIX`. Other calls stay as they are.
 */
export function comparePrefixes(tree: Node): Node {
  if (!tree.text.includes('.startsWith(')) return tree;
  return mapTerms(tree, (term) => {
    if (isCall(term, '!_')) return not(comparePrefixes(arg(term)));
    if (isExists(term)) return mapArgs(term, comparePrefixes);

    if (term.name !== 'startsWith') return term;

    const [item, argument] = term.args;
    const prefix = argument?.value;
    const isLoopVariable = item?.kind === 'ident' && readsVariable(item);
    if (!isLoopVariable || typeof prefix !== 'string' || !SHORT_PREFIX.test(prefix)) return term;

    const after = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    return and(call('_>=_', item, constant(prefix)), call('_<_', item, constant(after)));
  });
}
