/**
 * A pass (index.ts) that moves loop-invariant values out of loops. Inlining a policy's variables has put such values
 * there, and the API server would compute them again in each iteration.
 *
 * A moved value is computed before the loop's guards, such as `has(a.b)`, so it gets guards of its own. The pass runs
 * before the size test is built, which then counts the lower cost.
 */
import { groupsOf } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import { type Roots, type Shape, unionOfShapes } from '../shapes.ts';
import { listSegmentsOf } from '../translate/lists.ts';
import { translatedAgain } from '../translate/total.ts';
import { TYPE_IDENTIFIERS } from '../translate/translate.ts';
import type { Symbolic } from '../translate/values.ts';
import { isExists } from '../tree/logic.ts';
import {
  arg,
  bodiesOf,
  call,
  constant,
  freshVariable,
  isCall,
  list,
  loop,
  mapArgs,
  type Node,
  readsVariable,
  replaceNode,
} from '../tree/node.ts';
import { simplify } from './simplify.ts';

export interface HoistContext {
  /** The shapes of all names that the tree reads. */
  readonly roots: Roots;
  readonly evaluator: ConstantEvaluator;
}

/** Functions that build a string. Each costs by the length of its text. */
const TEXT_FUNCTIONS = ['replace', 'substring', 'lowerAscii', 'upperAscii', 'trim', 'find'];

/**
 * Computes a value once before an `exists`, if it is the same in each iteration. It moves the computed lists that `in`
 * searches, and the strings that a function builds.
 *
 * `a.exists(x, x in b.map(y, y.name))` becomes `[b.map(y, y.name)].exists(names, a.exists(x, x in names))`.
 */
export function hoistOutOfLoops(tree: Node, context: HoistContext): Node {
  if (tree.height === 0 || !hasCandidate(tree)) return tree;
  if (tree.kind !== 'loop') return mapArgs(tree, (part) => hoistOutOfLoops(part, context));

  const { roots, evaluator } = context;
  const range = arg(tree);
  const item = freshVariable();
  const bodies = bodiesOf(tree, [item]);
  const values = isExists(tree) && range.kind !== 'list' ? invariantsOf(bodies, context) : [];

  // With the shape of the item known, an inner loop can hoist a value that reads the item.
  const shape =
    range.reads.every((name) => isKnown(name, roots)) && itemShape(translatedAgain(range, roots, evaluator).value);
  const inside = { roots: shape ? new Map([...roots, [item.name, shape]]) : roots, evaluator };
  const withVariables = (body: Node): Node =>
    values.reduce((rewritten, { value, variable }) => replaceNode(rewritten, value, variable), body);
  const inner = loop(tree.name, range, [item], ...bodies.map((body) => hoistOutOfLoops(withVariables(body), inside)));

  // Bind each value that is still read around the loop: `[value].exists(variable, <loop>)`.
  return values.reduce(
    (whole, { guardedValue, variable }) =>
      readsVariable(whole, variable)
        ? loop('exists', list(hoistOutOfLoops(guardedValue, context)), [variable], whole)
        : whole,
    inner,
  );
}

/** A value that moves out of a loop, and the variable that stands for it there. */
interface Invariant {
  readonly value: Node;
  /**
   * The value with its own guards, since those in the loop no longer protect it: `has(a.b) ? a.b.map(…) : []`. Where
   * they are false, no iteration uses the value.
   */
  readonly guardedValue: Node;
  readonly variable: Node;
}

/** Finds the values to move out of a loop. The longest come first, since they can contain the others. */
function invariantsOf(bodies: readonly Node[], { roots, evaluator }: HoistContext): readonly Invariant[] {
  const found = bodies
    .flatMap((body) => candidatesIn(body, roots))
    .sort((a, b) => b.value.text.length - a.value.text.length);
  return groupsOf(found, ({ value }) => value.text).flatMap(([{ value, fallback }]) => {
    const ok = simplify(translatedAgain(value, roots, evaluator).ok);
    const guardedValue = ok.value === true ? value : call('_?_:_', ok, value, fallback);
    return ok.hasUnknown ? [] : [{ value, guardedValue, variable: freshVariable() }];
  });
}

/** Whether a name has a known shape here, or is the name of a type. */
const isKnown = (name: string, roots: Roots): boolean => roots.has(name) || TYPE_IDENTIFIERS.includes(name);

interface HoistCandidate {
  readonly value: Node;
  /** A constant of the same type, to use where computing the value would fail. */
  readonly fallback: Node;
}

/** Returns what could be hoisted at this node: a list with a loop that `in` searches, or a call of `TEXT_FUNCTIONS`. */
function candidateAt(tree: Node): HoistCandidate | undefined {
  if (isCall(tree, '@in') && arg(tree, 1).height > 0) return { value: arg(tree, 1), fallback: constant([]) };
  const isText = tree.kind === 'method' && TEXT_FUNCTIONS.includes(tree.name);
  return isText ? { value: tree, fallback: constant('') } : undefined;
}

const hasCandidate = (tree: Node): boolean => candidateAt(tree) !== undefined || tree.args.some(hasCandidate);

/** Finds the outermost candidates that read only the names in `roots`. */
function candidatesIn(tree: Node, roots: Roots): readonly HoistCandidate[] {
  const candidate = candidateAt(tree);
  const isInvariant = candidate?.value.reads.every((name) => isKnown(name, roots));
  return candidate && isInvariant ? [candidate] : tree.args.flatMap((part) => candidatesIn(part, roots));
}

/** Returns the shape of a range's items, or `undefined` unless each is a computed value with a shape. */
function itemShape(range: Symbolic): Shape | undefined {
  const items = listSegmentsOf(range).map(({ item }) => item);
  const shapes = items.flatMap((item) => (item.kind === 'computed' ? item.shape : []));
  return items.length > 0 && shapes.length === items.length ? unionOfShapes(shapes) : undefined;
}
