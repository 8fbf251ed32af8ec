/**
 * Computes an upper bound on the CEL cost of a filter, for requests of any size. The costs of nodes are those of cel-go
 * (interpreter/runtimecost.go).
 *
 * The bound is a polynomial in the sizes of the request's lists and strings (polynomial.ts). passes/guard-sizes.ts
 * turns it into a *size test*, which keeps a filter from running on an object that would exceed the API server's cost
 * limit. So the bound may be too high, but never too low.
 *
 * It walks the tree like an interpreter, with *extents* (bounds on sizes, see extent.ts) in place of values.
 */
import { containerListsIn } from '../passes/share.ts';
import type { Roots } from '../shapes.ts';
import { AND, and, junctionOf, not } from '../tree/logic.ts';
import { arg, isCall, type Node, TooComplex } from '../tree/node.ts';
import { isFieldName } from '../tree/text.ts';
import { callBound } from './calls.ts';
import { anyFor, EMPTY_EXTENT, type Extent, extentAt, extentOfValue, literalExtent, unionOfExtents } from './extent.ts';
import type { CostScope, Guards } from './guards.ts';
import { costOfLiteral, LIST_COST, MAP_COST } from './literals.ts';
import { rootPlace } from './place.ts';
import { type CostOperand, most, type Polynomial, plus, typical } from './polynomial.ts';

/** Upper bounds on the cost of a node, and on the size of its value. */
interface CostBounds {
  readonly cost: CostOperand;
  readonly value: Extent;
  /**
   * Set if its static type is `dyn`. Such an operand leaves the overload of `in` and `+` open, and they then cost 1 for
   * any size.
   */
  readonly isDyn?: boolean | undefined;
}

interface CostContext extends CostScope {
  /** The names whose static type is `dyn`. */
  readonly dynamic: ReadonlySet<string>;
  /**
   * Set if this part, once reached, makes the whole filter true by being true. In `a || (b && c)`, that holds for `a`
   * and `c`, but not for `b`.
   *
   * A filter is false for a compliant request, so a decisive `||` then evaluates all its operands. Guards between them
   * would save nothing.
   */
  readonly isDecisive: boolean;
}

/**
 * The most visits of nodes for one tree. A loop over a literal visits its body for each item, and nested loops multiply
 * that.
 */
const MOST_STEPS = 300_000;

/**
 * What one iteration costs besides its body. `exists` reads and tests its result twice, and `map` builds a list and
 * appends it. `filter` does the same, and reads the item for that list.
 */
const TURN_COSTS = { exists: 4, map: 2 + LIST_COST, filter: 3 + LIST_COST };

/**
 * Bounds the cost of a tree by a polynomial in the sizes of the request. Throws `TooComplex`.
 *
 * Without `guards`, each operand of `&&` and `||` counts as evaluated. With them, an operand may count only where the
 * operands before it let it be reached (guards.ts).
 */
export function costBound(whole: Node, roots: Roots, guards?: Guards): Polynomial {
  let steps = 0;

  const visit = (tree: Node, context: CostContext): CostBounds => {
    if (++steps > MOST_STEPS) throw new TooComplex();
    const { kind, name, args } = tree;

    if (kind === 'const') return { cost: costOfLiteral(tree), value: extentOfValue(tree.value ?? null) };
    // The names without an extent are those of types.
    if (kind === 'ident')
      return { cost: 1, value: context.names.get(name) ?? EMPTY_EXTENT, isDyn: context.dynamic.has(name) };
    if (kind === 'loop') return visitLoop(tree, context);
    if (junctionOf(tree)) return { cost: costOfChain(tree, context), value: EMPTY_EXTENT };

    const inner = context.isDecisive ? { ...context, isDecisive: false } : context;
    if (isCall(tree, '_?_:_')) return visitChoice(tree, inner);
    const parts = args.map((part) => visit(part, inner));
    const ofNode = boundOfNode(tree, parts);
    return { cost: total([ofNode.cost, ...parts.map(({ cost }) => cost)]), value: ofNode.value, isDyn: ofNode.isDyn };
  };

  /**
   * Bounds the cost of an `&&` or `||`, and tries guards from the last operand to the first. For `a && b && c`, it
   * offers `a && b` as the guard of `c`. Then it offers `a` as the guard of `b`, and of `c` too if that got none. For
   * `||`, the guards are `!a && !b` and `!a`.
   */
  const costOfChain = (tree: Node, context: CostContext): CostOperand => {
    const { args } = tree;
    const isAnd = junctionOf(tree) === AND;
    const costs = args.map((operand, index) => {
      const isDecisive = context.isDecisive && (!isAnd || index === args.length - 1);
      return visit(operand, isDecisive === context.isDecisive ? context : { ...context, isDecisive }).cost;
    });
    if (!guards || (context.isDecisive && !isAnd)) return total(costs);

    // A guard takes over the cost of the operands from `index` on. `costs` keeps those that have no guard yet.
    const guardedCosts: CostOperand[] = [];
    for (let index = args.length - 1; index > 0; index--) {
      const before = args.slice(0, index);
      const test = (): Node => and(...(isAnd ? before : before.map(not)));
      const guarded = guards({ test, cost: total(costs.slice(0, index)), rest: total(costs.slice(index)) }, context);
      if (!guarded) continue;
      guardedCosts.push(guarded);
      costs.length = index;
    }
    return total([...costs, ...guardedCosts]);
  };

  /**
   * Bounds `test ? yes : no`. It counts the costlier side or, with a guard, `no` always and `yes` where it is taken.
   */
  const visitChoice = ({ args }: Node, context: CostContext): CostBounds => {
    const [test, yes, no] = args.map((part) => visit(part, context)) as [CostBounds, CostBounds, CostBounds];
    const guarded = guards?.({ test: () => args[0] as Node, cost: test.cost, rest: yes.cost }, context);
    const cost = guarded ? plus(guarded, no.cost) : most([yes.cost, no.cost]);
    return { cost: plus(test.cost, cost), value: unionOfExtents([yes.value, no.value]), isDyn: yes.isDyn && no.isDyn };
  };

  /**
   * Bounds a loop with one variable. The translation writes only `exists` and `map`, and exceptions/without-parts.ts
   * adds `filter`, whose result is at most as large as its range.
   */
  const visitLoop = ({ name, args: [target, ...bodies], variables = [] }: Node, context: CostContext): CostBounds => {
    const [variable = ''] = variables;
    const range = visit(target as Node, { ...context, isDecisive: false });
    const dynamic = new Set(context.dynamic);
    if (range.isDyn) dynamic.add(variable);
    else dynamic.delete(variable);

    const inner = (item: Extent): CostContext => ({
      names: new Map([...context.names, [variable, item]]),
      turns: context.turns * Math.max(1, typical(range.value.sum(() => plus(1)))),
      dynamic,
      isDecisive: context.isDecisive && name === 'exists',
    });

    const overhead = TURN_COSTS[name === 'exists' || name === 'filter' ? name : 'map'];
    const loopCost = range.value.sum((item) => plus(overhead, ...bodies.map((body) => visit(body, inner(item)).cost)));
    const cost = plus(range.cost, loopCost, 1);
    if (name === 'exists') return { cost, value: EMPTY_EXTENT };

    const resultItem = (item: Extent): Extent =>
      name === 'filter' ? item : visit(bodies.at(-1) as Node, inner(item)).value;
    const sum: Extent['sum'] = (bound) => range.value.sum((item) => bound(resultItem(item)));
    return { cost, value: { size: range.value.sum(() => plus(1)), sum, at: () => anyFor(range.value, resultItem) } };
  };

  const names = new Map([...roots].map(([name, shape]) => [name, extentAt(rootPlace(name, shape))]));
  const dynamic = new Set(['object', 'oldObject', 'pod', 'old']);
  return plus(visit(whole, { names, turns: 1, dynamic, isDecisive: true }).cost);
}

/** Adds up costs. A sum of numbers stays a number and not a polynomial, since most nodes have a constant cost. */
function total(costs: readonly CostOperand[]): CostOperand {
  const constant = costs.reduce((sum: number, part) => (typeof part === 'number' ? sum + part : sum), 0);
  const polynomials = costs.filter((part) => typeof part !== 'number');
  return polynomials.length === 0 ? constant : plus(constant, ...polynomials);
}

/** The operators that read an index or an optional field. */
const STEPS = ['_[_]', '_[?_]', '_?._'];

/**
 * Whether a selection on this node continues a chain of fields. A chain costs 1 for each field, and 1 for its start.
 */
function isChain(tree: Node): boolean {
  return tree.kind === 'ident' || tree.kind === 'select' || STEPS.some((name) => isCall(tree, name));
}

/** Bounds the cost of a node without that of its arguments, and the size of its value. */
function boundOfNode(tree: Node, parts: readonly CostBounds[]): CostBounds {
  const { kind, name } = tree;
  const values = parts.map(({ value }) => value);
  const [of = EMPTY_EXTENT, key] = values;
  const [first, second] = parts;
  // The start of a chain of fields is paid once: `.b` adds 1 in `a.b`, where `a` has paid it, and 2 in `f(a).b`.
  const start = first && isChain(arg(tree)) ? 0 : 1;

  if (kind === 'has') return { cost: isFieldName(name) ? start : 1, value: EMPTY_EXTENT };
  if (kind === 'select') return { cost: start + 1, value: of.at(extentOfValue(name)), isDyn: first?.isDyn };
  if (STEPS.includes(name)) return { cost: start + 1, value: of.at(key), isDyn: first?.isDyn };
  if (kind === 'list') return { cost: LIST_COST, value: literalExtent(values.map((item) => [item, item])) };
  if (kind === 'map') {
    // Keys and values alternate.
    const keys = values.filter((_, index) => index % 2 === 0);
    const entries = keys.map((entryKey, index) => [entryKey, values[2 * index + 1] ?? EMPTY_EXTENT] as const);
    return { cost: MAP_COST, value: literalExtent(entries) };
  }

  if (name === '@in' && (second?.isDyn || isLookUp(arg(tree, 1)))) return { cost: 1, value: EMPTY_EXTENT };
  if (name === '_+_' && hasEachContainerOnce(tree)) return { cost: 1, value: of, isDyn: true };

  const [cost, value] = callBound(name, values);
  if (name === '_+_' && first?.isDyn && second?.isDyn) return { cost: 1, value, isDyn: true };
  const isDyn = name === 'dyn' || (name === 'orValue' && first?.isDyn && second?.isDyn);
  return { cost: isConstantCost(cost) ? (cost.get('')?.weight ?? 0) : cost, value, isDyn };
}

/** Whether a cost is a polynomial that is empty or has only its constant term, so that a number can stand for it. */
function isConstantCost(cost: CostOperand): cost is Polynomial {
  return typeof cost !== 'number' && cost.size === Number(cost.has(''));
}

/**
 * Whether `in` searches this node by a hash, as it does a literal map or a literal list of scalars. A list with `dyn`
 * in it is not a literal to the API server.
 */
function isLookUp({ value, text }: Node): boolean {
  if (!Array.isArray(value)) return typeof value === 'object';
  return !text.includes('dyn(') && value.every((item) => typeof item !== 'object');
}

/**
 * Whether a `+` joins different container lists of one Pod. The extent of each such list is already that of all the
 * Pod's containers (place.ts), so the extents need not be added.
 */
function hasEachContainerOnce(sum: Node): boolean {
  const lists = containerListsIn(sum) ?? [];
  return (
    new Set(lists.map(({ root }) => root)).size === 1 && new Set(lists.map(({ list }) => list)).size === lists.length
  );
}
