/**
 * Translates CEL's macros. `all` and `exists` absorb an item's error if another item decides the result. `map`,
 * `filter` and `exists_one` fail if any item does.
 *
 * translate.ts calls `macro` for each loop. The result has a value, and the condition `ok` under which the macro has no
 * error (values.ts). The range is taken apart into *segments* (lists.ts), and the body is translated once for each. A
 * *turn* is such a segment, with the values of the loop's variables.
 */
import type { ConstantEvaluator } from '../constants.ts';
import { simplify } from '../passes/simplify.ts';
import { BOOL_SHAPE } from '../shapes.ts';
import { and, or } from '../tree/logic.ts';
import { type Node, TRUE, unknown } from '../tree/node.ts';
import { index, NO_VALUE, optionalWhere } from './access.ts';
import { every, guardSegments, hasNoItems, isOfType, listSegmentsOf, some, within } from './lists.ts';
import { comparison, size } from './operators.ts';
import {
  ALWAYS_FAILS,
  apply,
  asCondition,
  branch,
  computedValue,
  Inexpressible,
  type ListSegment,
  negation,
  SYMBOLIC_NONE,
  type SymbolicBool,
  sure,
  symbolicBool,
  symbolicConstant,
  type Translated,
} from './values.ts';

/** Translates a body of the macro, for these values of its variables. */
type MacroBody = (variables: readonly Translated[]) => Translated;

/** The iterations of a loop over one segment, with the values of the loop's variables. */
interface LoopTurn extends ListSegment {
  readonly variables: readonly Translated[];
}

/** Translates the macro `written`, whose range is already translated. Throws `Inexpressible`. */
export function macro(
  written: Node,
  range: Translated,
  bodies: readonly MacroBody[],
  { emptyLoops }: ConstantEvaluator['dialect'],
): Translated {
  const [first, second] = bodies as readonly [MacroBody, MacroBody?];
  const { name } = written;
  if (range.value.kind === 'none') return range;
  if (name === 'optMap' || name === 'optFlatMap') return optionalMap(range, first, name === 'optMap');

  const isCollection = isOfType(range.value, 'list', 'map');
  // k8s: since 1.38, an empty string is an empty range.
  const isRange = emptyLoops
    ? or(isCollection, and(isOfType(range.value, 'string'), hasNoItems(range.value)))
    : isCollection;
  const ok = and(range.ok, isRange);
  const turns = turnsOf(written, range);

  switch (name) {
    case 'exists':
      return translateExists(ok, turns, first);
    case 'all':
      return negation(translateExists(ok, turns, (variables) => negation(asCondition(first(variables)))));
    case 'exists_one':
    case 'existsOne': {
      // This is `size(range.map(x, test, 0)) == 1`.
      const matching = translateFilterMap(ok, turns, first, () => sure(symbolicConstant(0)));
      return comparison('_==_', size(matching), sure(symbolicConstant(1)), TRUE);
    }
    case 'filter':
      return translateFilterMap(ok, turns, first, ([item]) => item ?? ALWAYS_FAILS);
    case 'map':
    case 'transformList': {
      if (second) return translateFilterMap(ok, turns, first, second);
      const mapped = translateFilterMap(ok, turns, () => symbolicBool(TRUE, TRUE), first);
      return range.isEmpty && range.value.kind === 'list' ? { ...mapped, isEmpty: range.isEmpty } : mapped;
    }
    default:
      throw new Inexpressible(`it uses \`${name}\` on data of the request`);
  }
}

/**
 * Lists the iterations of a loop. With two variables, they are the index and the item of a list, or the key and the
 * value of a map. The index is known only if the list is fully unrolled.
 */
function turnsOf({ variables = [], place }: Node, { value }: Translated): readonly LoopTurn[] {
  if (variables.length === 1)
    return listSegmentsOf(value).map((segment) => ({ ...segment, variables: [sure(segment.item)] }));

  const items = guardSegments(isOfType(value, 'list'), listSegmentsOf(value));
  const keys = guardSegments(isOfType(value, 'map'), listSegmentsOf(value));
  const position = (at: number): Translated =>
    items.every(({ steps }) => steps.length === 0)
      ? sure(symbolicConstant(at))
      : { ok: unknown('it reads the index of a loop', place), value: SYMBOLIC_NONE };
  return [
    ...items.map((segment, at) => ({ ...segment, variables: [position(at), sure(segment.item)] })),
    ...keys.map((segment) => ({ ...segment, variables: [sure(segment.item), index(sure(value), sure(segment.item))] })),
  ];
}

/** Translates `exists`. It has no error if the range has none (`ok`), and either no item fails or some item is true. */
function translateExists(ok: Node, turns: readonly LoopTurn[], body: MacroBody): SymbolicBool {
  const tested = turns.map((turn) => ({ ...turn, test: asCondition(body(turn.variables)) }));
  const found = some(tested, ({ test }) => test.isTrue);
  const noneFails = every(tested, ({ test }) => simplify(test.ok));
  const allAreFalse = every(tested, ({ test }) => test.isFalse);

  return {
    ok: and(ok, or(noneFails, found)),
    value: computedValue(found, BOOL_SHAPE),
    isTrue: and(ok, found),
    isFalse: and(ok, allAreFalse),
  };
}

/**
 * Translates `range.map(x, filter, transform)`, of which `filter` and the plain `map` are special cases.
 *
 * The result is a symbolic list, so no CEL builds it yet. It has no error if each item's filter has none, and neither
 * has the transform of each item that passes.
 */
function translateFilterMap(ok: Node, turns: readonly LoopTurn[], filter: MacroBody, transform: MacroBody): Translated {
  const translated = turns.map((turn) => {
    const test = asCondition(filter(turn.variables));
    return { ...turn, test, result: test.isTrue.value === false ? ALWAYS_FAILS : transform(turn.variables) };
  });
  const segments = translated.flatMap((segment) =>
    within(segment, guardSegments(segment.test.isTrue, [{ steps: [], item: segment.result.value }])),
  );

  const noneFails = every(translated, ({ test, result }) => simplify(and(test.ok, or(test.isFalse, result.ok))));
  const nonePasses = every(translated, ({ test }) => test.isFalse);
  return { ok: and(ok, noneFails), value: { kind: 'list', segments }, isEmpty: and(ok, nonePasses) };
}

/** Translates `optMap`, which `wraps` the body's result in an optional, and `optFlatMap`, which does not. */
function optionalMap(target: Translated, body: MacroBody, wraps: boolean): Translated {
  return apply(target, (symbolic) => {
    if (symbolic.kind !== 'optional') return ALWAYS_FAILS;
    const result = body([sure(symbolic.value)]);
    return branch(symbolic.isPresent, wraps ? apply(result, (value) => optionalWhere(TRUE, value)) : result, NO_VALUE);
  });
}
