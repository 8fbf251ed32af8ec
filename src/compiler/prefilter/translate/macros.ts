/**
 * Translates CEL's macros. `all` and `exists` absorb an item's error if another item decides the result. `map`,
 * `filter` and `exists_one` fail if any item does.
 *
 * translate.ts calls `macro` for each loop. The result has a value, and the condition `ok` under which the macro has no
 * error (values.ts). The range is taken apart into *segments* (lists.ts), and the body is translated once for each. A
 * *turn* is such a segment, with the values of the loop's variables.
 */
import type { Evaluator } from '../constants.ts';
import { simplify } from '../passes/simplify.ts';
import { BOOL } from '../shapes.ts';
import { and, or } from '../tree/logic.ts';
import { type Node, TRUE, unknown } from '../tree/node.ts';
import { ABSENT, index, present } from './access.ts';
import { every, hasNoItems, isOfType, onlyIf, segmentsOf, some, within } from './lists.ts';
import { comparison, size } from './operators.ts';
import {
  apply,
  asCondition,
  branch,
  type Condition,
  computed,
  condition,
  ERROR,
  literal,
  NONE,
  negation,
  type Segment,
  sure,
  type Translated,
  Unsupported,
} from './values.ts';

/** Translates a body of the macro, for these values of its variables. */
type MacroBody = (variables: readonly Translated[]) => Translated;

/** The iterations of a loop over one segment, with the values of the loop's variables. */
interface LoopTurn extends Segment {
  readonly variables: readonly Translated[];
}

/** Translates the macro `written`, whose range is already translated. Throws `Unsupported`. */
export function macro(
  written: Node,
  range: Translated,
  bodies: readonly MacroBody[],
  { emptyLoops }: Evaluator['dialect'],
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
      const matching = translateFilterMap(ok, turns, first, () => sure(literal(0)));
      return comparison('_==_', size(matching), sure(literal(1)), TRUE);
    }
    case 'filter':
      return translateFilterMap(ok, turns, first, ([item]) => item ?? ERROR);
    case 'map':
    case 'transformList': {
      if (second) return translateFilterMap(ok, turns, first, second);
      const mapped = translateFilterMap(ok, turns, () => condition(TRUE, TRUE), first);
      return range.isEmpty && range.value.kind === 'list' ? { ...mapped, isEmpty: range.isEmpty } : mapped;
    }
    default:
      throw new Unsupported(`it uses \`${name}\` on data of the request`);
  }
}

/**
 * Lists the iterations of a loop. With two variables, they are the index and the item of a list, or the key and the
 * value of a map. The index is known only if the list is fully unrolled.
 */
function turnsOf({ variables = [], place }: Node, { value }: Translated): readonly LoopTurn[] {
  if (variables.length === 1)
    return segmentsOf(value).map((segment) => ({ ...segment, variables: [sure(segment.item)] }));

  const items = onlyIf(isOfType(value, 'list'), segmentsOf(value));
  const keys = onlyIf(isOfType(value, 'map'), segmentsOf(value));
  const position = (at: number): Translated =>
    items.every(({ steps }) => steps.length === 0)
      ? sure(literal(at))
      : { ok: unknown('it reads the index of a loop', place), value: NONE };
  return [
    ...items.map((segment, at) => ({ ...segment, variables: [position(at), sure(segment.item)] })),
    ...keys.map((segment) => ({ ...segment, variables: [sure(segment.item), index(sure(value), sure(segment.item))] })),
  ];
}

/** Translates `exists`. It has no error if the range has none (`ok`), and either no item fails or some item is true. */
function translateExists(ok: Node, turns: readonly LoopTurn[], body: MacroBody): Condition {
  const tested = turns.map((turn) => ({ ...turn, test: asCondition(body(turn.variables)) }));
  const found = some(tested, ({ test }) => test.isTrue);
  const noneFails = every(tested, ({ test }) => simplify(test.ok));
  const allAreFalse = every(tested, ({ test }) => test.isFalse);

  return {
    ok: and(ok, or(noneFails, found)),
    value: computed(found, BOOL),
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
    return { ...turn, test, result: test.isTrue.value === false ? ERROR : transform(turn.variables) };
  });
  const segments = translated.flatMap((segment) =>
    within(segment, onlyIf(segment.test.isTrue, [{ steps: [], item: segment.result.value }])),
  );

  const noneFails = every(translated, ({ test, result }) => simplify(and(test.ok, or(test.isFalse, result.ok))));
  const nonePasses = every(translated, ({ test }) => test.isFalse);
  return { ok: and(ok, noneFails), value: { kind: 'list', segments }, isEmpty: and(ok, nonePasses) };
}

/** Translates `optMap`, which `wraps` the body's result in an optional, and `optFlatMap`, which does not. */
function optionalMap(target: Translated, body: MacroBody, wraps: boolean): Translated {
  return apply(target, (symbolic) => {
    if (symbolic.kind !== 'optional') return ERROR;
    const result = body([sure(symbolic.value)]);
    return branch(symbolic.isPresent, wraps ? apply(result, (value) => present(TRUE, value)) : result, ABSENT);
  });
}
