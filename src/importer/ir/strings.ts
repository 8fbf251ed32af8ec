/** Strings in the intermediate form: conversion, wildcards, and comparison as quantities or durations. */

import { RE2JS } from 're2js';
import { compareQuantities, parseQuantity } from '#engine/kubernetes';
import { goJson, memo, stringifyJson } from '#engine/values';
import { refuse } from '../input.ts';
import { arg, call, constant, exprOf, FALSE, literal, method, NULL, type Operand, same, TRUE } from './expr.ts';
import { and, choose, compare, concat, holdsFor, isIn, or, termsOf } from './logic.ts';
import { BOOL, DYN, type Expr, NUMBER, PLAIN, STRING } from './types.ts';
import { perBranch } from './value.ts';

/** An import matches the same few globs against each known kind, and compiling one costs more than a match. */
const compiledGlobs = memo<RE2JS>(256);

export function hasWildcard(text: string): boolean {
  return /[*?]/.test(text);
}

function globSource(glob: string): string {
  const escaped = glob.replace(/[.+^${}()|[\]\\]/g, '\\$&');
  return `^${escaped.replace(/\*+/g, '.*').replace(/\?/g, '.')}$`;
}

export function globMatches(glob: string, text: string): boolean {
  return compiledGlobs(glob, () => RE2JS.compile(`(?s)${globSource(glob)}`)).matches(text);
}

export function stringOf(expr: Expr): Expr {
  return perBranch(expr, (one) => {
    const { kind } = one.type;
    if (kind === 'string') return one;
    if (one.value !== undefined) return literal(goJson(one.value));
    if (kind === 'list' || kind === 'map' || kind === 'virtual')
      refuse('a list or a map is used as a string here, and CEL cannot write one as JSON');
    return call('string', kind === 'dyn' ? STRING : PLAIN, one);
  });
}

export function replaced(text: Expr, ...pairs: readonly (readonly [string, string])[]): Expr {
  return pairs.reduce((result, [from, to]) => method(result, 'replace', STRING, from, to), text);
}

/** Whether a string matches a pattern with `*` and `?`. */
export function like(text: Expr, pattern: Operand): Expr {
  const glob = constant(exprOf(pattern));
  if (glob === undefined) return likeComputed(text, exprOf(pattern));
  if (typeof text.value === 'string') return literal(globMatches(glob, text.value));
  if (glob === '*') return TRUE;
  if (glob === '?*' || glob === '*?') return compare(text, '!=', '');
  const [, before, core, after] = /^(\*?)([^*?]*)(\*?)$/.exec(glob) ?? [];
  if (core === undefined) return method(text, 'matches', BOOL, `(?s)${globSource(glob)}`);
  if (!before && !after) return compare(text, '==', core);
  return method(text, before && after ? 'contains' : before ? 'endsWith' : 'startsWith', BOOL, core);
}

function likeComputed(text: Expr, glob: Expr): Expr {
  if (glob.type.isPlain) return compare(text, '==', glob);
  const parts = termsOf(glob, '+');
  const last = constant(parts.at(-1) ?? NULL) ?? '';
  const prefix = concat(...parts.slice(0, -1), last.slice(0, -1));
  if (last.endsWith('*') && prefix.type.isPlain) return method(text, 'startsWith', BOOL, prefix);
  return matchesPattern(text, glob);
}

/** RE2 takes what is between \Q and \E literally. */
const QUOTING: readonly (readonly [string, string])[] = [
  ['\\E', '\\E\\\\E\\Q'],
  ['*', '\\E.*\\Q'],
  ['?', '\\E.\\Q'],
];

function matchesPattern(text: Expr, glob: Expr): Expr {
  return method(text, 'matches', BOOL, concat('(?s)^\\Q', replaced(glob, ...QUOTING), '\\E$'));
}

/** The text and the pattern, if the test is what `like` makes of a pattern that is computed. */
export function comparedByLike(test: Expr): readonly [text: Expr, pattern: Expr] | undefined {
  const quoted = arg(arg(test, 1), 1);
  const [text, pattern] = [arg(test, 0), QUOTING.reduce((expr) => arg(expr, 0), quoted)];
  return same(test, matchesPattern(text, pattern)) ? [text, pattern] : undefined;
}

export function likeAny(text: Expr, globs: readonly string[]): Expr {
  const exact = globs.filter((glob) => !hasWildcard(glob));
  return or(isIn(text, literal(exact)), ...globs.filter(hasWildcard).map((glob) => like(text, glob)));
}

const DURATION = '^[-+]?([0-9]*[.]?[0-9]+(ns|us|ms|s|m|h))+$';

export function isDuration(text: Expr): Expr {
  if (typeof text.value === 'string') return literal(RE2JS.matches(DURATION, text.value));
  return text.type.isQuantity ? FALSE : method(text, 'matches', BOOL, DURATION);
}

export function isQuantity(text: Expr): Expr {
  if (typeof text.value === 'string') return literal(!('error' in parseQuantity(text.value)));
  return text.type.isQuantity && text.kind === 'select' ? TRUE : call('isQuantity', BOOL, text);
}

export function compareAsDurations(left: Expr, operator: string, right: Expr): Expr {
  return compare(call('duration', DYN, left), operator, call('duration', DYN, right));
}

export function compareAsQuantities(left: Expr, operator: string, right: Expr): Expr {
  const [a, b] = [parseQuantity(constant(left) ?? ''), parseQuantity(constant(right) ?? '')];
  if (!('error' in a || 'error' in b)) return literal(holdsFor(operator, compareQuantities(a, b)));
  return compare(method(call('quantity', DYN, left), 'compareTo', NUMBER, call('quantity', DYN, right)), operator, 0);
}

/** Compares two strings as durations if both are, else as quantities if both are. */
export function compareAmounts(left: Expr, operator: string, right: Expr, otherwise: Expr): Expr {
  return choose(
    and(isDuration(left), isDuration(right)),
    compareAsDurations(left, operator, right),
    choose(and(isQuantity(left), isQuantity(right)), compareAsQuantities(left, operator, right), otherwise),
  );
}

/** The number in a literal such as `5` or `"2.5"`. */
export function numberIn(expr: Expr): number | undefined {
  const text = constant(expr) ?? stringifyJson(expr.value ?? null);
  return /^[-+]?\d{1,15}(\.\d+)?$/.test(text) ? Number(text) : undefined;
}
