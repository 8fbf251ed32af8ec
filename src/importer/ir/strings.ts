/**
 * Builds string operations in the IR (expr.ts): conversion, matching of globs, and comparison as quantities or
 * durations. In a glob, `*` stands for any text and `?` for one character.
 */

import { RE2JS } from 're2js';
import { GLOB_QUOTING } from '#compiler/cel-text';
import { compareQuantities, parseQuantity } from '#engine/kubernetes';
import { goJson, memo, stringifyJson } from '#engine/values';
import { refuse } from '../input.ts';
import { arg, call, exprOf, FALSE, literal, method, NULL, type Operand, same, stringLiteralOf, TRUE } from './expr.ts';
import { and, buildComparison, choose, concat, holdsFor, isIn, or, termsOf } from './logic.ts';
import { BOOL, DYN, type IrExpr, NUMBER, PLAIN, STRING } from './types.ts';
import { perBranch } from './value.ts';

/** An import matches the same few globs against each known kind, and compiling one costs more than a match. */
const compiledGlobs = memo<RE2JS>(256);

export function hasWildcard(text: string): boolean {
  return /[*?]/.test(text);
}

/** Converts a glob to a regular expression: `a.*` becomes `^a\..*$`. */
function globSource(glob: string): string {
  const escaped = glob.replace(/[.+^${}()|[\]\\]/g, '\\$&');
  return `^${escaped.replace(/\*+/g, '.*').replace(/\?/g, '.')}$`;
}

/** Matches a glob now, during the import. `like` builds the CEL that does it for a request. */
export function globMatches(glob: string, text: string): boolean {
  return compiledGlobs(glob, () => RE2JS.compile(`(?s)${globSource(glob)}`)).matches(text);
}

/**
 * Builds the conversion of a scalar to a string. Refuses a list or a map, unless it is a literal, which becomes JSON.
 */
export function stringOf(expr: IrExpr): IrExpr {
  return perBranch(expr, (branch) => {
    const { kind } = branch.type;
    if (kind === 'string') return branch;
    if (branch.value !== undefined) return literal(goJson(branch.value));
    if (kind === 'list' || kind === 'map' || kind === 'virtual')
      refuse('a list or a map is used as a string here, and CEL cannot write one as JSON');
    return call('string', kind === 'dyn' ? STRING : PLAIN, branch);
  });
}

/** Builds `text.replace(from, to)` for each pair, in order. */
export function replaceAllPairs(text: IrExpr, ...pairs: readonly (readonly [string, string])[]): IrExpr {
  return pairs.reduce((result, [from, to]) => method(result, 'replace', STRING, from, to), text);
}

/**
 * Builds the condition that a string matches a glob, in its simplest form: `nginx:*` gives `text.startsWith("nginx:")`,
 * and `a?c` gives `text.matches("(?s)^a.c$")`.
 */
export function like(text: IrExpr, pattern: Operand): IrExpr {
  const glob = stringLiteralOf(exprOf(pattern));
  if (glob === undefined) return likeComputed(text, exprOf(pattern));
  if (typeof text.value === 'string') return literal(globMatches(glob, text.value));
  if (glob === '*') return TRUE;
  if (glob === '?*' || glob === '*?') return buildComparison(text, '!=', '');

  const [, leadingStar, core, trailingStar] = /^(\*?)([^*?]*)(\*?)$/.exec(glob) ?? [];
  if (core === undefined) return method(text, 'matches', BOOL, `(?s)${globSource(glob)}`);
  if (leadingStar && trailingStar) return method(text, 'contains', BOOL, core);
  if (leadingStar) return method(text, 'endsWith', BOOL, core);
  if (trailingStar) return method(text, 'startsWith', BOOL, core);
  return buildComparison(text, '==', core);
}

/** Like `like`, for a glob that is computed from the request. A part whose type `isPlain` has no wildcards. */
function likeComputed(text: IrExpr, glob: IrExpr): IrExpr {
  if (glob.type.isPlain) return buildComparison(text, '==', glob);
  const parts = termsOf(glob, '+');
  const last = stringLiteralOf(parts.at(-1) ?? NULL) ?? '';
  const prefix = concat(...parts.slice(0, -1), last.slice(0, -1));
  if (last.endsWith('*') && prefix.type.isPlain) return method(text, 'startsWith', BOOL, prefix);
  return matchesPattern(text, glob);
}

/** Builds the CEL that converts a glob to a regular expression at run time, and matches it. */
function matchesPattern(text: IrExpr, glob: IrExpr): IrExpr {
  return method(text, 'matches', BOOL, concat('(?s)^\\Q', replaceAllPairs(glob, ...GLOB_QUOTING), '\\E$'));
}

/** Recognises the result of `matchesPattern`, and returns its text and its glob. Otherwise it returns `undefined`. */
export function comparedByLike(test: IrExpr): readonly [text: IrExpr, pattern: IrExpr] | undefined {
  const quoted = arg(arg(test, 1), 1);
  const text = arg(test, 0);
  // Unwrap one `replace` for each pair.
  const pattern = GLOB_QUOTING.reduce((expr) => arg(expr, 0), quoted);
  return same(test, matchesPattern(text, pattern)) ? [text, pattern] : undefined;
}

/** Builds the condition that a string matches at least one of the globs. */
export function likeAny(text: IrExpr, globs: readonly string[]): IrExpr {
  const exact = globs.filter((glob) => !hasWildcard(glob));
  return or(isIn(text, literal(exact)), ...globs.filter(hasWildcard).map((glob) => like(text, glob)));
}

const DURATION = '^[-+]?([0-9]*[.]?[0-9]+(ns|us|ms|s|m|h))+$';

/**
 * Builds the condition that a string is a duration, such as `1h30m`. A quantity field never counts: its `5m` is no
 * time.
 */
export function isDuration(text: IrExpr): IrExpr {
  if (typeof text.value === 'string') return literal(RE2JS.matches(DURATION, text.value));
  return text.type.isQuantity ? FALSE : method(text, 'matches', BOOL, DURATION);
}

export function isQuantity(text: IrExpr): IrExpr {
  if (typeof text.value === 'string') return literal(!('error' in parseQuantity(text.value)));
  return text.type.isQuantity && text.kind === 'select' ? TRUE : call('isQuantity', BOOL, text);
}

export function compareAsDurations(left: IrExpr, operator: string, right: IrExpr): IrExpr {
  return buildComparison(call('duration', DYN, left), operator, call('duration', DYN, right));
}

export function compareAsQuantities(left: IrExpr, operator: string, right: IrExpr): IrExpr {
  const [a, b] = [parseQuantity(stringLiteralOf(left) ?? ''), parseQuantity(stringLiteralOf(right) ?? '')];
  if (!('error' in a || 'error' in b)) return literal(holdsFor(operator, compareQuantities(a, b)));
  return buildComparison(
    method(call('quantity', DYN, left), 'compareTo', NUMBER, call('quantity', DYN, right)),
    operator,
    0,
  );
}

/** Builds a comparison of two strings: as durations if both are, else as quantities if both are, else `otherwise`. */
export function compareAmounts(left: IrExpr, operator: string, right: IrExpr, otherwise: IrExpr): IrExpr {
  return choose(
    and(isDuration(left), isDuration(right)),
    compareAsDurations(left, operator, right),
    choose(and(isQuantity(left), isQuantity(right)), compareAsQuantities(left, operator, right), otherwise),
  );
}

/** Returns the number in a literal such as `5` or `"2.5"`, and `undefined` for any other expression. */
export function numberInLiteral(expr: IrExpr): number | undefined {
  const text = stringLiteralOf(expr) ?? stringifyJson(expr.value ?? null);
  return /^[-+]?\d{1,15}(\.\d+)?$/.test(text) ? Number(text) : undefined;
}
