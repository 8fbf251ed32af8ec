/**
 * Builds conditions, and folds what is constant or repeated. In CEL, `error || true` is true and `error && false` is false, in either
 * order. So a guard protects its neighbours wherever it stands. INVARIANT: a rule may turn an error into a value, and never changes a value.
 */
import { type NodeAdapter, type Tree, TreeMap } from './nodes.ts';

export type Junction = '&&' | '||';

export interface Builder<T> {
  /** The operands of a chain of `&&` or `||`. Any other tree is a chain of one. */
  operands(junction: Junction, tree: T): readonly T[];
  junctionOf(tree: T): Junction | undefined;
  /** One flat chain, without constants and repeats. */
  joined(junction: Junction, terms: readonly T[]): T;
  and(...terms: readonly T[]): T;
  or(...terms: readonly T[]): T;
  /** Negation moves inwards: `!(a && b == 1)` is `!a || b != 1`. */
  not(condition: T): T;
  /** `test ? yes : no` of conditions, written with `&&` and `||`. */
  either(test: T, yes: T, no: T): T;
}

/** Where a builder keeps the negation of each condition. */
export interface Negations<T> {
  get(condition: T): T | undefined;
  set(condition: T, negation: T): unknown;
}

export function builderFor<T extends Tree<T>>(
  nodes: NodeAdapter<T>,
  negations: Negations<T> = new WeakMap<T, T>(),
): Builder<T> {
  const { bool, operatorOf, operation } = nodes;

  function junctionOf(tree: T): Junction | undefined {
    const symbol = operatorOf(tree);
    return symbol === '&&' || symbol === '||' ? symbol : undefined;
  }

  function operands(junction: Junction, tree: T): readonly T[] {
    return operatorOf(tree) === junction ? tree.args : [tree];
  }

  function joined(junction: Junction, given: readonly T[]): T {
    const decisive = junction === '||';
    // Most calls join one condition with a constant, so that way allocates nothing.
    let only: T | undefined;
    let count = 0;
    for (const term of given) {
      if (term.value === decisive) return bool(decisive);
      if (term.value === !decisive) continue;
      only = term;
      count++;
    }
    if (count < 2) return only ?? bool(!decisive);
    const seen = new TreeMap<T, true>(nodes);
    const terms: T[] = [];
    for (const one of given) {
      if (one.value === !decisive) continue;
      for (const term of operands(junction, one)) {
        if (!seen.set(term, true)) terms.push(term);
      }
    }
    const isContradicted = (term: T): boolean => isNegative(term) && !nodes.isOpaque?.(term) && !!seen.get(not(term));
    if (terms.some(isContradicted)) return bool(decisive);
    return terms.length > 1 ? operation(junction, terms) : (terms[0] as T);
  }

  function isNegative(condition: T): boolean {
    const symbol = operatorOf(condition);
    return symbol === '!' || symbol === '!=';
  }

  function not(condition: T): T {
    if (typeof condition.value === 'boolean') return bool(!condition.value);
    const known = negations.get(condition);
    if (known) return known;
    const negation = negated(condition);
    negations.set(condition, negation);
    negations.set(negation, condition);
    return negation;
  }

  function negated(condition: T): T {
    const { args } = condition;
    switch (operatorOf(condition)) {
      case '!':
        return args[0] as T;
      case '&&':
        return joined('||', args.map(not));
      case '||':
        return joined('&&', args.map(not));
      case '==':
        return operation('!=', args);
      case '!=':
        return operation('==', args);
      default:
        return nodes.opposite?.(condition) ?? operation('!', [condition]);
    }
  }

  const and = (...terms: readonly T[]): T => joined('&&', terms);
  const or = (...terms: readonly T[]): T => joined('||', terms);

  function either(test: T, yes: T, no: T): T {
    if (nodes.hashOf(yes) === nodes.hashOf(no) && nodes.isSame(yes, no)) return yes;
    if (yes.value === true) return or(test, no);
    if (no.value === true) return or(not(test), yes);
    return or(and(test, yes), and(not(test), no));
  }

  return { operands, junctionOf, joined, and, or, not, either };
}
