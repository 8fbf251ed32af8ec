/**
 * Translates `sprintf` and `json.marshal`: `sprintf("bad: %v", [name])` becomes `"bad: %s".format([name])`.
 *
 * CEL cannot write each value as OPA does. Such a text is wrapped in `approximate(…)`, a marker that CEL does not know.
 * ../violations.ts removes that mark from messages, and refuses a template whose verdict depends on it.
 */

import { goJson, goQuote, numberOf } from '#engine/values';
import { refuse } from '../../input.ts';
import { arg, call, listOf, literal, local, method, node, stringLiteralOf } from '../../ir/expr.ts';
import { buildComparison, choose, sizeExpr } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { DYN, type IrExpr, listType, STRING } from '../../ir/types.ts';
import { bind, type Flow, mapLeaves, single } from '../flow/flow.ts';
import { asKind } from '../values/access.ts';
import { canSort, membersAsList, sorted, toCel } from '../values/materialize.ts';
import { possibleKindsOf } from '../values/types.ts';
import { type Collection, computed, hasExactFields, isConstant, isSet, type RegoValue } from '../values/value.ts';
import { type Builtins, onValues, requireConstantString } from './builtin.ts';
import { asArray } from './collections.ts';

const APPROXIMATE = 'approximate';

/**
 * Marks a text that may differ from OPA's, in white space, escapes or the form of a number. It may only become part of
 * a message.
 */
function approximate(text: IrExpr): IrExpr {
  return isApproximate(text) ? text : call(APPROXIMATE, text.type, text);
}

export function isApproximate({ kind, name }: IrExpr): boolean {
  return kind === 'call' && name === APPROXIMATE;
}

/** Builds `pattern.format(parts)`, or something simpler with the same result. `pattern` has one `%s` for each part. */
export function formatted(pattern: string, parts: readonly IrExpr[]): IrExpr {
  const [first] = parts;
  if (parts.every((part) => stringLiteralOf(part) !== undefined)) return withConstants(pattern, parts);
  if (pattern === '%s' && first?.type.kind === 'string' && !first.type.isNullable) return first;
  return method(literal(pattern), 'format', STRING, node('list', '', parts, listType(DYN)));
}

/** Builds `pattern.format(parts)`, with the parts that are constants or formats themselves written into the pattern. */
export function withConstants(pattern: string, parts: readonly IrExpr[]): IrExpr {
  const remaining = [...parts];
  const kept: IrExpr[] = [];
  const whole = pattern.replace(/%[%s]/g, (verb) => {
    const part = verb === '%s' ? remaining.shift() : undefined;
    if (!part) return verb;
    const text = stringLiteralOf(part);
    if (text !== undefined) return text.replaceAll('%', '%%');
    const isFormat = part.kind === 'method' && part.name === 'format';
    kept.push(...(isFormat ? arg(part, 1).args : [part]));
    return isFormat ? String(arg(part, 0).value) : verb;
  });

  return kept.length === 0 ? literal(whole.replaceAll('%%', '%')) : formatted(whole, kept);
}

/** Builds the parts, separated by commas, between two brackets. */
function enclosed(open: string, parts: readonly IrExpr[], close: string): IrExpr {
  return formatted(`${open}${parts.map(() => '%s').join(', ')}${close}`, parts);
}

function quoted(text: IrExpr): IrExpr {
  const known = stringLiteralOf(text);
  return known === undefined ? approximate(call('strings.quote', STRING, text)) : literal(goQuote(known));
}

/**
 * Builds an argument for CEL's `%s` that prints as OPA prints the value inside of a collection: `"a"`, `["a", 1]`,
 * `{"k": true}`, `{1, 2}` or `set()`.
 */
function termText(value: RegoValue): IrExpr {
  if (value.kind === 'tuple') return enclosed('[', value.items.map(termText), ']');
  if (value.kind === 'struct' && hasExactFields(value)) {
    const fields = [...value.fields].map(([key, field]) =>
      formatted('%s: %s', [literal(goQuote(key)), termText(field.value)]),
    );
    return enclosed('{', fields, '}');
  }

  if (isSet(value)) return setText(value);

  const expr = toCel(value);
  const kinds = possibleKindsOf(expr.type);
  if (kinds.length === 1 && kinds[0] === 'string') return quoted(expr);
  if (!kinds.includes('string')) return plainText(expr);

  // Only inside a list does CEL put a string in quotes.
  const inList = formatted('%s', [listOf([expr])]);
  return approximate(method(inList, 'substring', STRING, 1, node('operator', '-', [sizeExpr(inList), 1], DYN)));
}

/** Builds an argument for CEL's `%s` that prints a value without quotes. A list, a map or a double is approximate. */
function plainText(expr: IrExpr): IrExpr {
  if (expr.kind === 'literal') return literal(String(numberOf(expr.value) ?? expr.value));
  const isExact =
    possibleKindsOf(expr.type).every((kind) => kind !== 'list' && kind !== 'map') && expr.type.kind !== 'number';
  return isExact || expr.type.numeric === 'int' ? expr : approximate(expr);
}

function setText(set: Collection): IrExpr {
  if (set.constants)
    return set.constants.length === 0 ? literal('set()') : enclosed('{', set.constants.map(termText), '}');

  const members = membersAsList(set, 'members');
  const list = membersAsList(set, canSort(members) ? 'order' : 'counts');
  const item = local('item', list.type.item ?? DYN);
  const texts = loop('map', list, [item], [formatted('%s', [termText(computed(item))])], listType(STRING));

  // Objects cannot be sorted, but their texts can, which mostly gives the same order.
  const text = formatted('{%s}', [method(canSort(members) ? texts : sorted(texts), 'join', STRING, ', ')]);
  return approximate(choose(buildComparison(sizeExpr(members), '>', 0), text, literal('set()')));
}

/**
 * Builds what one verb, such as `%d`, prints for a value. OPA hands Go's `fmt` a number as a number, and any other
 * value as a string. A verb that does not fit prints `%!d(string=a)`.
 */
function verbText(verb: string, value: RegoValue): IrExpr {
  const expr = value.kind === 'computed' ? value.expr : undefined;
  const kinds = expr ? possibleKindsOf(expr.type) : [];
  const text = expr ? plainText(expr) : termText(value);
  const isInteger = expr?.type.numeric === 'int' && kinds.length === 1;
  if (verb === '%v' || (verb === '%d' && isInteger)) return text;

  if (kinds.includes('number')) {
    if (isInteger && verb === '%s') return formatted('%%!s(int=%s)', [text]);
    return approximate(verb === '%q' ? quoted(formatted('%s', [text])) : text);
  }

  if (verb === '%s') return text;
  if (verb === '%q') return quoted(formatted('%s', [text]));
  return /^%[dtfg]$/.test(verb) ? formatted(`%%!${verb.charAt(1)}(string=%s)`, [text]) : approximate(text);
}

/**
 * Translates a format of Go, where each verb becomes `%s`. Missing and extra arguments print Go's complaints, such as
 * `%!s(MISSING)`.
 */
function sprintf(pattern: string, args: readonly RegoValue[]): IrExpr {
  const remaining = [...args];
  const parts: IrExpr[] = [];
  const whole = pattern.replace(/%[-+# 0]*[\d.]*(.?)/gs, (verb, letter: string) => {
    if (letter === '%') return '%%';
    if (letter === '[' || letter === '*') refuse('`sprintf` with `%[n]` or `%*` has no translation');
    const value = letter === '' ? undefined : remaining.shift();
    parts.push(value ? verbText(verb, value) : literal(letter === '' ? '%!(NOVERB)' : `%!${letter}(MISSING)`));
    return '%s';
  });
  if (remaining.length === 0) return formatted(whole, parts);

  const extra = remaining.map((value) => {
    const isNumber = value.kind === 'computed' && value.expr.type.kind === 'number';
    return formatted(`${isNumber ? 'int' : 'string'}=%s`, [verbText('%v', value)]);
  });

  return formatted(`${whole}%s`, [...parts, approximate(enclosed('%%!(EXTRA ', extra, ')'))]);
}

function marshalled(value: RegoValue): IrExpr {
  const array = isSet(value) ? computed(membersAsList(value, 'order')) : value;
  if (isConstant(array)) return literal(goJson(toCel(array).value ?? null));
  return approximate(formatted('%s', [termText(array)]));
}

/** Calls `build` with the items of `sprintf`'s array of arguments. Refuses an array of unknown length. */
function withItems(args: RegoValue, build: (items: readonly RegoValue[]) => IrExpr): Flow<RegoValue> {
  return mapLeaves(asArray(args), (array) => {
    if (array.kind !== 'tuple') return refuse('the number of the arguments of `sprintf` must be known');
    return computed(build(array.items));
  });
}

export const TEXTS: Builtins = {
  sprintf: onValues(['format', 'values'], ([format, args]) =>
    bind(asKind(format, 'string'), (pattern) =>
      withItems(args, (items) => sprintf(requireConstantString(pattern, 'the format of `sprintf`'), items)),
    ),
  ),
  'json.marshal': onValues(['value'], ([value]) => single(computed(marshalled(value)))),
};
