/**
 * Translates a policy's expression into conditions that cannot fail, by evaluating it symbolically for requests of
 * known shapes.
 *
 * If `items` is an optional list, `size(object.items) > 1` has no error where `has(object.items)` holds, and is true
 * where `has(object.items) && size(object.items) > 1` does. See `Translated` in values.ts.
 *
 * A *shape* says which types and fields a value can have (../shapes.ts). ../binding-filter.ts makes one translator for
 * each case (one operation on one resource) and param. This file walks the tree and handles the logical operators. It
 * hands fields to access.ts, loops to macros.ts, comparisons and lists to operators.ts, and other calls to
 * functions.ts.
 */

import { DIFFERENCES } from '#engine/kubernetes';
import { isExtension } from '#engine/policy';
import { memo } from '#engine/values';
import type { ConstantEvaluator } from '../constants.ts';
import { type Shape, scalarShape } from '../shapes.ts';
import { and, either, or } from '../tree/logic.ts';
import { arg, ident, isCall, type Node, TooComplex, TRUE, unknown } from '../tree/node.ts';
import { content, hasValue, index, NO_VALUE, optionalIndex, optionalWhere } from './access.ts';
import { translateFormat } from './format.ts';
import { translateCall } from './functions.ts';
import { ofLastItem } from './last-item.ts';
import { guardSegments, hasSizeZero, isOfType } from './lists.ts';
import { macro } from './macros.ts';
import { materialized } from './materialize.ts';
import {
  comparison,
  emptiness,
  membership,
  size,
  strict,
  translateConcatenation,
  translateFlatten,
} from './operators.ts';
import { makesUnhashable, mayPanic, mayPanicOnKey, unlessPanicked } from './panics.ts';
import { isReusable, type Translations } from './reuse.ts';
import {
  ALWAYS_FAILS,
  apply,
  asCondition,
  branch,
  computedValue,
  constantFrom,
  disjunction,
  guarded,
  Inexpressible,
  knownValueOf,
  negation,
  SYMBOLIC_NONE,
  type Symbolic,
  type SymbolicBool,
  sure,
  symbolicBool,
  symbolicConstant,
  type Translated,
} from './values.ts';

type VariableScope = ReadonlyMap<string, Translated>;

/** The most nodes that the translation of one policy may visit for one case. Unrolled loops multiply them. */
const MOST_STEPS = 30_000;

/** The names that are types in CEL, as in `type(x) == string`, and not variables. */
export const TYPE_IDENTIFIERS = ['null_type', 'bool', 'int', 'uint', 'double', 'string', 'bytes', 'list', 'map'];

const TYPES = TYPE_IDENTIFIERS.map((name) => [name, sure(computedValue(ident(name), scalarShape('type')))] as const);

/**
 * Returns a function that translates a policy's expressions for one case. That function throws `TooComplex`. An
 * operation that a filter cannot express gives an unknown `ok`.
 *
 * `roots` has the shapes of `object`, `oldObject` and `request`. `variables` has the policy's variables, by their whole
 * names (`variables.x`). `earlier` has the translations for other roots, and the new ones are added to it.
 */
export function translator(
  roots: ReadonlyMap<string, Shape>,
  variables: ReadonlyMap<string, Node>,
  evaluator: ConstantEvaluator,
  earlier: Translations = new Map(),
): (tree: Node) => Translated {
  const known = new Map([...roots].map(([name, shape]) => [name, sure(computedValue(ident(name), shape))]));
  for (const [name, type] of TYPES) known.set(name, type);
  let steps = 0;
  /** The names that the current expression has read, and the steps that it has taken. reuse.ts needs both. */
  let current = { reads: new Map<string, Translated | undefined>(), steps: 0 };
  const hasUnhashableVariable = [...variables.values()].some(makesUnhashable);
  /** The test for a panic in a part of the current expression. */
  let canPanic: PanicTest = mayPanic;

  // Looks up a name. A variable of the policy is translated at its first use.
  const valueFor = (name: string): Translated | undefined => {
    const definition = variables.get(name);
    if (definition && !known.has(name)) known.set(name, expression(definition));
    return known.get(name);
  };

  // Translates a whole expression, or reuses an earlier translation that read the same values.
  const expression = (tree: Node): Translated => {
    const same = earlier.get(tree)?.find((candidate) => isReusable(candidate, valueFor));
    if (same) {
      steps += same.steps;
      if (steps > MOST_STEPS) throw new TooComplex();
      return same.result;
    }

    const outer = { current, canPanic };
    current = { reads: new Map(), steps: 0 };
    canPanic = hasUnhashableVariable || makesUnhashable(tree) ? mayPanicOnKey : mayPanic;
    const result = translate(tree, new Map());
    earlier.set(tree, [...(earlier.get(tree) ?? []), { ...current, result }]);
    ({ current, canPanic } = outer);
    return result;
  };

  // Reads a name, and records that for reuse.ts. A name without a value, such as `namespaceObject`, is unsupported.
  const readName = (name: string): Translated => {
    const value = valueFor(name);
    current.reads.set(name, value);
    if (!value)
      throw new Inexpressible(
        name === 'params' ? 'its params are Secrets, or not in the bundle' : `it reads \`${name}\``,
      );
    return value;
  };

  // Translates one node. `scope` has the variables of the loops around it. `Inexpressible` ends here, as an unknown `ok`.
  const translate = (tree: Node, scope: VariableScope): Translated => {
    if (++steps > MOST_STEPS) throw new TooComplex();
    current.steps++;
    const inner = (part: Node): Translated => translate(part, scope);
    try {
      if (tree.kind === 'ident') return scope.get(tree.name) ?? readName(tree.name);
      if (isCall(tree, '_||_') || isCall(tree, '_&&_')) return translateJunction(tree, inner, canPanic);
      return tree.kind === 'loop' ? translateLoop(tree, scope) : translateOperation(tree, inner, evaluator);
    } catch (error) {
      if (!(error instanceof Inexpressible)) throw error;
      return { ok: unknown(error.message, tree.place), value: SYMBOLIC_NONE };
    }
  };

  const translateLoop = (tree: Node, scope: VariableScope): Translated => {
    const range = translate(arg(tree), scope);

    const lastItemTest = ofLastItem(tree);
    if (lastItemTest) {
      // No key of a map is the last index, so there the loop is true.
      const forMap = symbolicBool(isOfType(range.value, 'map'), TRUE);
      return guarded(range.ok, branch(isOfType(range.value, 'list'), translate(lastItemTest, scope), forMap));
    }

    const bodies = tree.args.slice(1).map((body) => (values: readonly Translated[]) => {
      const bound = values.map((value, at) => [tree.variables?.[at] ?? '', value] as const);
      return translate(body, new Map([...scope, ...bound]));
    });
    const result = macro(tree, range, bodies, evaluator.dialect);
    if (!['exists', 'all'].includes(tree.name) || !canPanic(arg(tree, 1))) return result;

    // `exists` and `all` absorb the error of an item, but not a panic. `map` fails if any item does.
    const noItemFails = macro({ ...tree, name: 'map' }, range, bodies, evaluator.dialect).ok;
    return guarded(unlessPanicked(noItemFails, tree), result);
  };

  return expression;
}

type Operation = (...operands: readonly Translated[]) => Translated | undefined;

/**
 * The operations that work on symbolic values, by name. One that returns `undefined` leaves the call to functions.ts.
 */
const OPERATIONS: ReadonlyMap<string, Operation> = new Map<string, Operation>([
  ['!_', (value) => negation(asCondition(value))],
  ['_[_]', index],
  ['_[?_]', optionalIndex],
  ['_?._', optionalIndex],
  ['?_', (value) => value],
  ['dyn', (value) => value],
  ['_+_', translateConcatenation],
  ['size', size],
  [
    'format',
    (...operands) =>
      strict(operands, ([text = SYMBOLIC_NONE, values = SYMBOLIC_NONE]) => translateFormat(text, values)),
  ],
  ['flatten', (lists, depth) => (depth ? undefined : translateFlatten(lists))],
  ['value', content],
  ['hasValue', hasValue],
  ['optional.of', (value) => apply(value, (wrapped) => optionalWhere(TRUE, wrapped))],
  ['optional.none', () => NO_VALUE],
]);

const COMPARISONS = ['_==_', '_!=_', '_<_', '_<=_', '_>_', '_>=_'];

/** Comparisons of a size, and whether they say that it is 0. */
const SIZE_TESTS: Readonly<Record<string, boolean>> = {
  '_==_ 0': true,
  '_<=_ 0': true,
  '_<_ 1': true,
  '_!=_ 0': false,
  '_>_ 0': false,
  '_>=_ 1': false,
};

const fieldNames = memo<Translated>(1_000);

const fieldName = (name: string): Translated => fieldNames(name, () => sure(symbolicConstant(name)));

/** Translates an argument of a node, with the variables of the loops around that node. */
type TranslateArgument = (part: Node) => Translated;

type PanicTest = (part: Node) => boolean;

/** Translates any node but a name, a loop, `||` or `&&`. */
function translateOperation(tree: Node, inner: TranslateArgument, evaluator: ConstantEvaluator): Translated {
  const { kind, name, args } = tree;

  if (kind === 'const') return sure(constantFrom(tree));
  if (kind === 'unknown') return { ok: tree, value: SYMBOLIC_NONE };
  if (kind === 'select') return index(inner(arg(tree)), fieldName(name));
  if (kind === 'has') return hasValue(optionalIndex(inner(arg(tree)), fieldName(name)));
  if (kind === 'list' || kind === 'map') return translateLiteral(tree, inner);
  if (name === '_?_:_') return translateConditional(tree, inner);

  const saysEmpty = args[1]?.kind === 'const' ? SIZE_TESTS[`${name} ${args[1].text}`] : undefined;
  if (saysEmpty !== undefined && arg(tree).name === 'size' && ['call', 'method'].includes(arg(tree).kind))
    return negatedUnless(emptiness(inner(arg(arg(tree)))), saysEmpty);

  // This comes before the operands, since it is the reason to report if they cannot be translated either.
  if (isExtension(name)) throw new Inexpressible(`it calls \`${name}\``);

  const operands = args.map(inner);
  if (name === 'or' || name === 'orValue') return translateFallback(name, operands, evaluator);
  if (name === '@in' || COMPARISONS.includes(name)) {
    const [left = ALWAYS_FAILS, right = ALWAYS_FAILS] = operands;
    const isStrict = evaluator.minor >= DIFFERENCES.typedObjects.since;
    const mayDiffer = isStrict ? unknown('it can compare a list or map with another type', tree.place) : TRUE;
    return name === '@in' ? membership(left, right, mayDiffer) : comparison(name, left, right, mayDiffer);
  }
  return (
    OPERATIONS.get(name)?.(...operands) ??
    strict(operands, (values) => translateCall(tree, values.map(materialized), evaluator))
  );
}

/** Translates a list or map literal, which fails if any of its items does. */
function translateLiteral({ kind, args }: Node, inner: TranslateArgument): Translated {
  const items = args.map(inner);
  const ok = and(...items.map((item) => item.ok));
  const values = items.map(({ value }) => value);
  if (values.includes(SYMBOLIC_NONE)) return guarded(ok, sure(SYMBOLIC_NONE));

  return guarded(ok, kind === 'list' ? listLiteral(args, values) : mapLiteral(args, values));
}

/** Translates `a || b`, and `a && b` as `!(!a || !b)`. Operands after one that always decides are not translated. */
function translateJunction(tree: Node, inner: TranslateArgument, canPanic: PanicTest): Translated {
  const isOr = tree.name === '_||_';
  const operand = (index: number): SymbolicBool => negatedUnless(inner(arg(tree, index)), isOr);

  let result = operand(0);
  for (let next = 1; next < tree.args.length && result.isTrue.value !== true; next++) {
    const both = disjunction(result, operand(next));
    const canPanicBefore = tree.args.slice(0, next).some(canPanic);
    result = canPanicBefore ? asCondition(guarded(unlessPanicked(result.ok, tree), both)) : both;
  }
  return negatedUnless(result, isOr);
}

/** Translates `test ? yes : no`. If the test is constant, only the side that it chooses is translated. */
function translateConditional(tree: Node, inner: TranslateArgument): Translated {
  const { ok, value, isTrue, isFalse } = asCondition(inner(arg(tree)));
  if (value.node.kind === 'const') return guarded(ok, inner(arg(tree, value.node.value ? 1 : 2)));

  const yes = inner(arg(tree, 1));
  const no = inner(arg(tree, 2));
  const result = guarded(ok, branch(value.node, yes, no));

  // Derive the short forms of `Translated` from those of the sides. Only a bool has `isTrue`.
  const ofChosenSide = (test: (side: Translated) => Node): Node =>
    ok.value === true ? either(value.node, test(yes), test(no)) : or(and(isTrue, test(yes)), and(isFalse, test(no)));
  if (!result.isTrue) return { ...result, isEmpty: ofChosenSide(hasSizeZero) };
  return {
    ...result,
    isTrue: ofChosenSide((side) => asCondition(side).isTrue),
    isFalse: ofChosenSide((side) => asCondition(side).isFalse),
  };
}

/**
 * Translates `optional.or(other)` and `optional.orValue(other)`. k8s: before 1.37, a target that is not an optional is
 * itself the result.
 */
function translateFallback(
  name: string,
  [optional = ALWAYS_FAILS, other = ALWAYS_FAILS]: readonly Translated[],
  { dialect }: ConstantEvaluator,
): Translated {
  return apply(optional, (symbolic) => {
    if (symbolic.kind !== 'optional') return dialect.strictOptionals ? ALWAYS_FAILS : sure(symbolic);
    return branch(
      symbolic.isPresent,
      name === 'or' ? optionalWhere(TRUE, symbolic.value) : sure(symbolic.value),
      other,
    );
  });
}

/** Returns an expression as a condition, negated unless `holds`. */
function negatedUnless(result: Translated, holds: boolean): SymbolicBool {
  return holds ? asCondition(result) : negation(asCondition(result));
}

/**
 * Translates a list literal into one segment for each item. `written` has the items' trees, which show an optional item
 * such as `[?a]`.
 */
function listLiteral(written: readonly Node[], items: readonly Symbolic[]): Translated {
  const segments = items.flatMap((item, at) => {
    if (!isCall(written[at] as Node, '?_')) return [{ steps: [], item }];
    if (item.kind !== 'optional') throw new Inexpressible('an optional item can be of another type');
    return guardSegments(item.isPresent, [{ steps: [], item: item.value }]);
  });
  return sure({ kind: 'list', segments });
}

/**
 * Translates a map literal into a `record`. Keys and values alternate in both lists. Throws `Inexpressible` unless each
 * key is a constant string, and no entry is optional.
 */
function mapLiteral(written: readonly Node[], items: readonly Symbolic[]): Translated {
  const fields = new Map<string, Symbolic>();
  for (let at = 0; at < items.length; at += 2) {
    const key = knownValueOf(items[at] ?? SYMBOLIC_NONE);
    if (typeof key !== 'string' || isCall(written[at] as Node, '?_'))
      throw new Inexpressible('the keys of a map are not fixed strings');
    fields.set(key, items[at + 1] ?? SYMBOLIC_NONE);
  }
  return sure({ kind: 'record', fields });
}
