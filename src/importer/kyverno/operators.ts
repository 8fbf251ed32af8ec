/**
 * Translates the operators of Kyverno's conditions (Kyverno pkg/engine/variables/operator). conditions.ts ensures that
 * neither operand is null.
 *
 * Kyverno's operators depend on the types of their operands: a string can be a glob, a quantity, a duration or a
 * version. So each builds a case for each reading, and those that constants or static types rule out fold away. `AnyIn`
 * of a name and `[a, "b-*"]` gives `name == "a" || name.startsWith("b-")`.
 */

import { isList } from '#engine/values';
import { refuse } from '../input.ts';
import { hasListing } from '../ir/by-value.ts';
import { call, FALSE, listOf, literal, method, named, stringLiteralOf, TRUE, typed } from '../ir/expr.ts';
import { and, buildComparison, choose, concat, isIn, not, or } from '../ir/logic.ts';
import { every, mapped, some } from '../ir/loops.ts';
import {
  compareAmounts,
  compareAsDurations,
  isDuration,
  isQuantity,
  like,
  likeAny,
  numberInLiteral,
  replaceAllPairs,
  stringOf,
} from '../ir/strings.ts';
import { BOOL, DYN, type IrExpr, listType, NUMBER, STRING } from '../ir/types.ts';
import { alwaysPresent, asList, hasType } from '../ir/value.ts';
import { isDecimalText } from './jmespath/functions.ts';
import { deepEqual } from './jmespath/result.ts';
import { RANGE, stringPattern } from './validate/scalar-pattern.ts';

type Operator = (key: IrExpr, value: IrExpr) => IrExpr;

const differs: Operator = (key, value) => not(equals(key, value));

export const CONDITION_OPERATORS = {
  Equals: equals,
  Equal: equals,
  NotEquals: differs,
  NotEqual: differs,
  AnyIn: membership(some, true),
  AllIn: membership(every, true),
  AnyNotIn: membership(some, false),
  AllNotIn: membership(every, false),
  In: legacyMembership(true),
  NotIn: legacyMembership(false),
  GreaterThan: ordering('>'),
  GreaterThanOrEquals: ordering('>='),
  LessThan: ordering('<'),
  LessThanOrEquals: ordering('<='),
} satisfies Record<string, Operator>;

/** Builds a choice by whether a value is a string. If its type is known, only that side is built. */
function ifString(expr: IrExpr, yes: (text: IrExpr) => IrExpr, no: () => IrExpr): IrExpr {
  const test = hasType(expr, 'string');
  if (test.kind === 'literal') return test.value ? yes(expr) : no();
  return choose(test, yes(typed(expr, STRING)), no());
}

/** Translates `Equals`. A string as `value` is a pattern or an amount. Any other value is compared as it is. */
function equals(key: IrExpr, value: IrExpr): IrExpr {
  const isWord = value.type.isPlain && or(isQuantity(value), isDuration(value)).value === false;
  if (isWord) return deepEqual(key, value);

  const canBeNumber = /number|scalar|dyn/.test(key.type.kind);
  const equalsString = (pattern: IrExpr): IrExpr =>
    ifString(
      key,
      (text) => stringsEqual(text, pattern),
      () => (canBeNumber ? compareNumber(key, '==', pattern) : FALSE),
    );
  return ifString(value, equalsString, () => deepEqual(key, value));
}

/**
 * Compares two strings: as amounts if one is a constant or a quantity field and both read as such, and otherwise as a
 * text and a glob.
 */
function stringsEqual(text: IrExpr, pattern: IrExpr): IrExpr {
  const mayBeAmounts = [text, pattern].some(({ kind, type }) => kind === 'literal' || type.isQuantity);
  // Kyverno never matches a string that reads as a quantity with a wildcard.
  const matches = and(
    like(text, pattern),
    pattern.type.isPlain || !mayBeNumber(pattern) ? TRUE : not(isQuantity(text)),
  );
  return mayBeAmounts ? compareAmounts(text, '==', pattern, matches) : matches;
}

/** Whether a constant glob could match a quantity, as `1*` does. */
function mayBeNumber(pattern: IrExpr): boolean {
  return /^[-+*?\d.]+[a-zA-Z]{0,2}$/.test(stringLiteralOf(pattern) ?? '');
}

/**
 * The decimal forms of Go's `strconv.ParseFloat`, which Kyverno and CEL's `double` both use. They include `10.` and
 * `Infinity`.
 */
const FLOAT = '(?i)^[-+]?(([0-9]+[.]?|[0-9]*[.][0-9]+)(e[-+]?[0-9]+)?|inf|infinity)$';

/** Builds a comparison of a number with the number in a string. It is false if the string holds none. */
function compareNumber(number: IrExpr, operator: string, text: IrExpr): IrExpr {
  return and(
    text.kind === 'literal' ? isDecimalText(text) : method(text, 'matches', BOOL, FLOAT),
    buildComparison(
      text.kind === 'literal' ? number : call('double', NUMBER, number),
      operator,
      numberInLiteral(text) ?? call('double', NUMBER, text),
    ),
  );
}

/**
 * Makes the operator for `<`, `<=`, `>` or `>=`. Two strings compare as durations, quantities or versions. A number
 * beside a duration counts as seconds. Lists, maps and bools have no order, so the result is false.
 */
function ordering(operator: string): Operator {
  const mirrored = operator.replace(/[<>]/, (sign) => (sign === '<' ? '>' : '<'));
  const compareWithString = (number: IrExpr, sign: string, text: IrExpr): IrExpr =>
    choose(
      isDuration(text),
      compareAsDurations(concat(stringOf(number), 's'), sign, text),
      compareNumber(number, sign, text),
    );
  return (key, value) => {
    if ([key, value].some(({ type }) => /list|map|bool/.test(type.kind))) return FALSE;
    return ifString(
      key,
      (text) =>
        ifString(
          value,
          (other) => compareAmounts(text, operator, other, compareVersions(text, operator, other)),
          () => compareWithString(value, mirrored, text),
        ),
      () =>
        ifString(
          value,
          (other) => compareWithString(key, operator, other),
          () => buildComparison(key, operator, value),
        ),
    );
  };
}

/** Builds a comparison of two semantic versions. It is false unless both strings are one. */
function compareVersions(left: IrExpr, operator: string, right: IrExpr): IrExpr {
  const isVersion = (text: IrExpr): IrExpr =>
    text.kind === 'literal' || text.type.isQuantity
      ? literal(/^\d+\.\d+\.\d+/.test(stringLiteralOf(text) ?? ''))
      : call('isSemver', BOOL, text);
  return and(
    isVersion(left),
    isVersion(right),
    buildComparison(method(call('semver', DYN, left), 'compareTo', NUMBER, call('semver', DYN, right)), operator, 0),
  );
}

/**
 * Makes one of `AnyIn`, `AllIn`, `AnyNotIn` and `AllNotIn`. `quantifier` runs over the items of the key, where a scalar
 * counts as one item, and `isWanted` is false for `NotIn`.
 */
function membership(quantifier: typeof some, isWanted: boolean): Operator {
  return (key, value) => {
    const test = (isMember: (item: IrExpr) => IrExpr): IrExpr =>
      quantifier(asList(key), (item) => (isWanted ? isMember(item) : not(isMember(item))));
    if (key.type.kind === 'map' || value.type.kind === 'map') return FALSE;
    if (/number|bool/.test(value.type.kind) || /^(\d+|true|false|null)$/.test(stringLiteralOf(value) ?? ''))
      refuse('the value of a set operator must be a list here');

    return ifString(
      value,
      (text) => test((item) => inString(item, text, key.type.kind === 'list')),
      () => test((item) => inList(item, value)),
    );
  };
}

/**
 * Builds the condition that an item is in a list. Wildcards count on both sides: the verb `*` of a Role is in `[get]`.
 */
function inList(item: IrExpr, list: IrExpr): IrExpr {
  const { kind } = item.type;
  if ((kind === 'number' || kind === 'bool') && kind === list.type.item?.kind) return isIn(item, list);

  // A look-up by value repeats the text, so one that is put together gets a name.
  const text = hasListing(list) && item.kind === 'operator' ? named('key', stringOf(item)) : stringOf(item);
  if (!isList(list.value))
    return some(list, (member) =>
      or(like(text, stringOf(member)), text.type.isPlain ? FALSE : like(stringOf(member), text)),
    );

  const globs = list.value.map((member) => stringLiteralOf(stringOf(literal(member))) ?? '');
  if (text.type.isPlain) return likeAny(text, globs);

  const isPattern = text.kind === 'literal' ? TRUE : method(text, 'matches', BOOL, '[*?]');
  return or(
    likeAny(text, globs),
    and(
      isPattern,
      some(literal(globs), (member) => like(member, text)),
    ),
  );
}

/**
 * Builds the condition that an item is in a `value` which is a string: a range such as `1-10`, a JSON list of strings,
 * or one pattern.
 */
function inString(item: IrExpr, value: IrExpr, isKeyList: boolean): IrExpr {
  const text = stringLiteralOf(value);
  if (text !== undefined && RANGE.test(text) && !text.includes('!')) return stringPattern(alwaysPresent(item), text);
  const inJson = (list: IrExpr): IrExpr => (isKeyList ? inList(item, list) : isIn(stringOf(item), list));
  const single = isKeyList ? inList(item, listOf([value])) : like(stringOf(item), value);
  if (text === undefined && value.type.isPlain) return single;
  const quoted = method(value, 'findAll', listType(STRING), '"[^"]*"');
  return choose(like(value, '[*'), inJson(mapped(quoted, (member) => replaceAllPairs(member, ['"', '']))), single);
}

/** Makes the deprecated `In` or `NotIn`. A list as key must be a subset of the value, without wildcards. */
function legacyMembership(isWanted: boolean): Operator {
  return (key, value) => {
    const signed = (test: IrExpr): IrExpr => (isWanted ? test : not(test));
    if (value.type.kind === 'string' && key.type.kind === 'string')
      return and(isWanted ? TRUE : like(value, '[*'), signed(inString(key, value, false)));
    if (value.type.kind !== 'list') refuse('`In` and `NotIn` are deprecated: write `AllIn` or `AnyNotIn`');
    const subset = every(key, (item) => isIn(item, value));
    return signed(key.type.kind === 'list' ? subset : choose(hasType(key, 'list'), subset, inList(key, value)));
  };
}
