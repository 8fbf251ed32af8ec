/**
 * Translates the built-in functions on strings: `startswith(a, b)` becomes `a.startsWith(b)`. Both languages count
 * characters, not bytes.
 */

import { refuse } from '../../input.ts';
import { folded } from '../../ir/constants.ts';
import { arg, call, isOperator, literal, method, node, same, stringLiteralOf, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, not, sizeExpr } from '../../ir/logic.ts';
import { replaceAllPairs } from '../../ir/strings.ts';
import { BOOL, INTEGER, type IrExpr, listType, STRING } from '../../ir/types.ts';
import { all, bind, type Flow, mapLeaves, provided, single, when } from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { asKind, iterateValues } from '../values/access.ts';
import { membersAsList } from '../values/materialize.ts';
import { hasKind } from '../values/types.ts';
import { computed, fromJson, isSet, type RegoValue, stringIn } from '../values/value.ts';
import { type Builtin, type Builtins, onKinds, onValues, requireConstantString } from './builtin.ts';

/** Builds a method call, which is folded if its target and arguments are constants. */
export function stringMethod(
  target: IrExpr,
  name: string,
  type: IrExpr['type'],
  ...args: readonly (IrExpr | string | number)[]
): IrExpr {
  return { ...folded(method(target, name, type, ...args)), type };
}

export function lengthOf(text: IrExpr): IrExpr {
  const known = stringLiteralOf(text);
  return { ...(known === undefined ? sizeExpr(text) : literal([...known].length)), type: INTEGER };
}

/** Builds `a + b` or `a - b` for two ints, and folds constants. */
export function offset(a: IrExpr, operator: '+' | '-', b: IrExpr): IrExpr {
  if (b.value === 0) return a;
  if (typeof a.value !== 'number' || typeof b.value !== 'number') return node('operator', operator, [a, b], INTEGER);
  return { ...literal(operator === '+' ? a.value + b.value : a.value - b.value), type: INTEGER };
}

/** Declares a test of a string for a part, by the CEL method with this name. An empty part always passes. */
function partTest(name: string): Builtin {
  return onKinds(['string', 'string'], ([text, part]) =>
    part.value === '' ? literal(true) : stringMethod(text, name, BOOL, part),
  );
}

/**
 * Translates `substring(text, start, length)`. Rego cuts a start or a length that is too large, where CEL fails, so
 * both get a guard. A negative length means up to the end, and a negative start is undefined. The CEL is this,
 * without the tests whose result is known at import time:
 *
 *     start < size ? (length >= 0 && end < size ? text.substring(start, end) : text.substring(start)) : ''
 */
function substring(text: IrExpr, start: IrExpr, length: IrExpr): Flow<RegoValue> {
  const size = lengthOf(text);
  // `count(text) - 2` is the usual way to the end of a text, and never beyond it.
  const fromEnd = (index: IrExpr): number | undefined => {
    const distance = isOperator(index, '-') && same(arg(index, 0), size) ? arg(index, 1).value : undefined;
    return typeof distance === 'number' && distance > 0 ? distance : undefined;
  };

  const isInside = (index: IrExpr): IrExpr => (fromEnd(index) ? TRUE : buildComparison(index, '<', size));
  const isNotNegative = (index: IrExpr): IrExpr => {
    const distance = fromEnd(index);
    return distance === undefined ? buildComparison(index, '>=', 0) : buildComparison(size, '>', distance - 1);
  };

  // A start of 0 needs no guard, not even in an empty text.
  const isFromStart = start.value === 0;
  const end = isFromStart ? length : offset(start, '+', length);
  const toEnd = isFromStart ? text : stringMethod(text, 'substring', STRING, start);

  const isCut = and(isNotNegative(length), isInside(end));
  const part = choose(isCut, stringMethod(text, 'substring', STRING, start, end), toEnd);
  const result = choose(isFromStart ? TRUE : isInside(start), part, literal(''));
  return when(isNotNegative(start), single(computed(result)));
}

/** Escapes characters for use inside of `[…]` in a regular expression. */
export function escapedInClass(characters: string): string {
  return characters.replace(/[\\\]^[-]/g, '\\$&');
}

/** Builds a text without what a regular expression matches at its start. */
export function withoutLeading(text: IrExpr, pattern: string): IrExpr {
  return stringMethod(text, 'substring', STRING, lengthOf(stringMethod(text, 'find', STRING, `^${pattern}`)));
}

export function withoutTrailing(text: IrExpr, pattern: string): IrExpr {
  const end = offset(lengthOf(text), '-', lengthOf(stringMethod(text, 'find', STRING, `${pattern}$`)));
  return stringMethod(text, 'substring', STRING, 0, end);
}

/** Declares a `trim` function. `trim` gets the constant characters to remove, escaped for a character class. */
function trimming(trim: (text: IrExpr, characters: string) => IrExpr): Builtin {
  return onKinds(['string', 'string'], ([text, cutset]) => {
    const characters = escapedInClass(requireConstantString(cutset, 'the characters to trim'));
    return characters === '' ? text : trim(text, characters);
  });
}

export function split(text: IrExpr, separator: IrExpr): RegoValue {
  const whole = stringLiteralOf(text);
  const by = stringLiteralOf(separator);
  if (whole !== undefined && by !== undefined) return fromJson(by === '' ? [...whole] : whole.split(by));
  return computed(method(text, 'split', listType(STRING), separator));
}

/** Continues with `next`, under the test that the value is an array or a set of nothing but strings. */
function whenStrings(value: RegoValue, next: (collection: RegoValue) => Flow<RegoValue>): Flow<RegoValue> {
  const lists =
    value.kind === 'tuple' || (value.kind === 'collection' && value.shape !== 'object') ? single(value) : undefined;
  return bind(lists ?? mapLeaves(asKind(value, 'list'), computed), (list) => {
    const isNoString = (item: RegoValue): IrExpr =>
      item.kind === 'computed' ? not(hasKind(item.expr, 'string')) : literal(true);
    const nonStrings = bind(iterateValues(list, 'members'), (item) => when(isNoString(item), single(item)));
    return provided(not(solutionExists(nonStrings)), () => next(list));
  });
}

/** Translates `concat(separator, list)` for an array or a set of strings. A set is joined in its sorted order. */
function joined(separator: IrExpr, list: RegoValue): Flow<RegoValue> {
  const constants = list.kind === 'collection' ? list.constants : undefined;
  const items = list.kind === 'tuple' ? list.items : constants;
  if (items) {
    const texts = items.map((item) => (item.kind === 'computed' ? { ...item.expr, type: STRING } : literal('')));
    return single(computed(concat('', ...texts.flatMap((text, index) => (index === 0 ? [text] : [separator, text])))));
  }

  if (!isSet(list))
    return mapLeaves(asKind(list, 'list'), (strings) => computed(method(strings, 'join', STRING, separator)));

  const entries = () =>
    bind(list.entries('members'), ({ value }) =>
      mapLeaves(asKind(value, 'string'), (text) => ({ key: computed(text), value: computed(text) })),
    );

  return single(computed(method(membersAsList({ ...list, entries }, 'order'), 'join', STRING, separator)));
}

/**
 * Declares a function that tests whether any string of its first argument matches any of its second, by the CEL method
 * with this name. Each argument is a string, or an array or a set of strings.
 */
function anyMatch(name: string): Builtin {
  const texts = (value: RegoValue): Flow<IrExpr> => {
    const items = whenStrings(value, (list) => iterateValues(list, 'members'));
    return all([asKind(value, 'string'), bind(items, (item) => asKind(item, 'string'))]);
  };
  const isValid = (value: RegoValue): IrExpr =>
    solutionExists(all<unknown>([asKind(value, 'string'), whenStrings(value, single)]));
  return onValues(['search', 'base'], ([search, base]) => {
    const matches = bind(texts(search), (text) =>
      bind(texts(base), (part) => when(stringMethod(text, name, BOOL, part), single(part))),
    );
    return when(and(isValid(search), isValid(base)), single(computed(solutionExists(matches))));
  });
}

export const STRINGS: Builtins = {
  startswith: partTest('startsWith'),
  endswith: partTest('endsWith'),
  contains: partTest('contains'),
  'strings.any_prefix_match': anyMatch('startsWith'),
  'strings.any_suffix_match': anyMatch('endsWith'),
  'strings.count': onKinds(['string', 'string'], ([text, part]) => {
    if (requireConstantString(part, 'the text to count') === '') return offset(lengthOf(text), '+', literal(1));
    const parts = split(text, part);
    const count =
      parts.kind === 'tuple' ? literal(parts.items.length) : sizeExpr(method(text, 'split', listType(STRING), part));
    return offset(count, '-', literal(1));
  }),
  indexof: onKinds(['string', 'string'], ([text, part]) =>
    when(buildComparison(part, '!=', ''), single(computed(stringMethod(text, 'indexOf', INTEGER, part)))),
  ),
  substring: onKinds(['string', 'integer', 'integer'], ([text, start, length]) => substring(text, start, length)),
  replace: onKinds(['string', 'string', 'string'], ([text, from, to]) =>
    stringMethod(text, 'replace', STRING, from, to),
  ),
  'strings.replace_n': onValues(['patterns', 'text'], ([patterns, text]) => {
    const pairs =
      patterns.kind === 'struct'
        ? [...patterns.fields].map(([from, { value }]) => [from, stringIn(value)] as const)
        : [];

    const [[from, to] = [], second] = pairs;
    if (from === undefined || to === undefined || second)
      return refuse('`strings.replace_n` is only translated for one constant pair');
    return mapLeaves(asKind(text, 'string'), (whole) => computed(folded(replaceAllPairs(whole, [from, to]))));
  }),
  split: onKinds(['string', 'string'], ([text, separator]) => single(split(text, separator))),
  concat: onValues(['separator', 'collection'], ([separator, collection]) =>
    bind(asKind(separator, 'string'), (text) => whenStrings(collection, (list) => joined(text, list))),
  ),
  trim_space: onKinds(['string'], ([text]) => stringMethod(text, 'trim', STRING)),
  trim: trimming((text, set) => stringMethod(text, 'find', STRING, `(?s)[^${set}](?:.*[^${set}])?`)),
  trim_left: trimming((text, set) => withoutLeading(text, `[${set}]*`)),
  trim_right: trimming((text, set) => withoutTrailing(text, `[${set}]*`)),
  trim_prefix: onKinds(['string', 'string'], ([text, prefix]) =>
    choose(
      stringMethod(text, 'startsWith', BOOL, prefix),
      stringMethod(text, 'substring', STRING, lengthOf(prefix)),
      text,
    ),
  ),
  trim_suffix: onKinds(['string', 'string'], ([text, suffix]) => {
    const end = offset(lengthOf(text), '-', lengthOf(suffix));
    return choose(stringMethod(text, 'endsWith', BOOL, suffix), stringMethod(text, 'substring', STRING, 0, end), text);
  }),
  format_int: onKinds(['number', 'integer'], ([number, base]) => {
    if (base.value !== 10) return refuse('`format_int` is only translated for base 10');
    return folded(
      call('string', STRING, number.type.numeric === 'int' ? number : folded(call('int', INTEGER, number))),
    );
  }),
};
