/**
 * Translates the functions on regular expressions and globs. OPA and CEL both use RE2, so `regex.match(p, x)` is
 * `x.matches(p)`. An invalid pattern is undefined in Rego, but an error in CEL.
 */

import { RE2JS } from 're2js';
import { refuse } from '../../input.ts';
import { EMPTY_LIST, literal, local, method, stringLiteralOf, typed } from '../../ir/expr.ts';
import { choose, concat, not } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { BOOL, type IrExpr, listType, STRING } from '../../ir/types.ts';
import { all, bind, combineFlows, type Flow, leavesOf, NO_SOLUTION, provided, single, when } from '../flow/flow.ts';
import { asKind, iterateValues } from '../values/access.ts';
import { computed, fromJson, isConstant, type RegoValue, stringIn, tuple } from '../values/value.ts';
import { type Builtins, onKinds, onValues, requireConstantString } from './builtin.ts';
import { submatches } from './regex-parts.ts';
import { escapedInClass, lengthOf, offset, split, stringMethod } from './strings.ts';

function isValid(pattern: string): boolean {
  try {
    RE2JS.compile(pattern);
    return true;
  } catch {
    return false;
  }
}

function escaped(text: string): string {
  return text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');
}

/** ../parameters.ts looks for these two notes, to decide whether a pattern may become a variable. */
export const COMPUTED_PATTERN = 'a regular expression is computed: if it is not valid, the request is denied';
export const INVALID_PATTERN = 'a regular expression is not valid, so no text matches it, as in Gatekeeper';

const MATCH = onKinds(['string', 'string'], ([pattern, text], note) => {
  const known = stringLiteralOf(pattern);
  if (known === undefined) note(COMPUTED_PATTERN);
  if (known === '') return literal(true);
  if (known === undefined || isValid(known)) return stringMethod(text, 'matches', BOOL, pattern);
  note(`${INVALID_PATTERN}: \`${known}\``);
  return NO_SOLUTION;
});

/** Returns the class of all other characters, if the pattern is one class with a `+`: `[^,;]` for `[,;]+`. */
function complementOf(pattern: string): string | undefined {
  const [, letter] = /^\\([dswDSW])\+$/.exec(pattern) ?? [];
  if (letter) return `[^\\${letter}]`;
  const [, negation, members] = /^\[(\^?)((?!\^)(?:\\.|[^[\]\\])+)\]\+$/.exec(pattern) ?? [];
  return members && `[${negation ? '' : '^'}${members}]`;
}

/**
 * Splits a text at the runs of a class, by finding the runs of the `others`. A separator at an end of the text has an
 * empty part beside it.
 */
function splitByClass(pattern: string, others: string, text: IrExpr): RegoValue {
  const emptyIf = (end: string): IrExpr => choose(stringMethod(text, 'matches', BOOL, end), literal(['']), EMPTY_LIST);
  const runs = method(text, 'findAll', listType(STRING), `${others}+`);
  return computed(typed(concat(emptyIf(`^(?:${pattern}|$)`), runs, emptyIf(`${pattern}$`)), listType(STRING)));
}

/**
 * Translates `regex.split`, which CEL lacks, for three forms of pattern: a plain text, a run of the characters of one
 * class, or one character with optional white space around it, such as `\s*,\s*`. Refuses any other.
 */
function splitBy(pattern: string, text: IrExpr): RegoValue {
  if (/^(?:[^\\.+*?()|[\]{}^$]|\\[^\w\s])+$/.test(pattern))
    return split(text, literal(pattern.replace(/\\(.)/g, '$1')));

  const others = complementOf(pattern);
  if (others) return splitByClass(pattern, others, text);

  const [, separator] = /^\\s\*([,;:=/])\\s\*$/.exec(pattern) ?? [];
  if (separator === undefined) return refuse(`CEL cannot split by the regular expression \`${pattern}\``);

  // White space at the two ends of the text is beside no separator, and must stay. A character around the text protects
  // it.
  const part = local('part', STRING);
  const parts = method(concat('<', text, '>'), 'split', listType(STRING), separator);
  const trimmed = loop('map', parts, [part], [method(part, 'find', STRING, '(?s)\\S(?:.*\\S)?')], listType(STRING));
  const whole = method(trimmed, 'join', STRING, separator);
  return split(method(whole, 'substring', STRING, 1, offset(lengthOf(whole), '-', literal(1))), literal(separator));
}

/**
 * Converts a glob to a regular expression. The syntax is that of github.com/gobwas/glob: `*`, `**`, `?`, `[a-c]`,
 * `[!a]` and `{a,b}`. `*` and `?` match none of the `delimiters`. Throws `Unsupported`.
 */
function globSource(glob: string, delimiters: string): string {
  const nonDelimiter = delimiters === '' ? '.' : `[^${escapedInClass(delimiters)}]`;
  let depth = 0;
  const source = glob.replace(/\*\*|\\.|\[!?(?:\w-\w|\w+)\]|./gsu, (part) => {
    // `depth` counts the open braces. A bracket, a closing brace or a backslash by itself is not valid.
    if (part === '{') depth++;
    else if (part === '}' && depth > 0) depth--;
    else if (/^[[\]}\\]$/.test(part)) refuse(`the glob \`${glob}\` has no translation`);

    if (part.startsWith('[')) return part.replace('[!', '[^');
    const special = {
      '**': '.*',
      '*': `${nonDelimiter}*`,
      '?': nonDelimiter,
      '{': '(?:',
      '}': ')',
      ',': depth > 0 ? '|' : ',',
    };
    return new Map(Object.entries(special)).get(part) ?? escaped(part.replace(/^\\/, ''));
  });

  return depth === 0 ? `(?s)^${source}$` : refuse(`the glob \`${glob}\` has no translation`);
}

/** Translates `glob.match`. The delimiters are single characters. An empty array means `.`, and `null` means none. */
function globMatch(pattern: RegoValue, delimiters: RegoValue, subject: RegoValue): Flow<RegoValue> {
  if (!isConstant(delimiters)) refuse('the delimiters of a glob must be constants');

  const given = leavesOf(iterateValues(delimiters, 'members')).map(stringIn);
  const isNull = delimiters.kind === 'computed' && delimiters.expr.value === null;
  if (!isNull && (delimiters.kind !== 'tuple' || given.some((delimiter) => [...(delimiter ?? '')].length !== 1)))
    return NO_SOLUTION;

  const characters = isNull ? '' : given.join('') || '.';
  return bind(combineFlows([asKind(pattern, 'string'), asKind(subject, 'string')]), ([glob, text]) =>
    glob && text
      ? single(
          computed(stringMethod(text, 'matches', BOOL, globSource(requireConstantString(glob, 'a glob'), characters))),
        )
      : NO_SOLUTION,
  );
}

/**
 * Continues with `next` if the pattern is valid, and is undefined otherwise. Throws `Unsupported` if it is not a
 * constant.
 */
function withPattern(expr: IrExpr, next: (pattern: string) => Flow<RegoValue>): Flow<RegoValue> {
  const pattern = requireConstantString(expr, 'this regular expression');
  return provided(literal(isValid(pattern)), () => next(pattern));
}

export const PATTERNS: Builtins = {
  'regex.match': MATCH,
  re_match: MATCH,
  'regex.is_valid': onKinds(['string'], ([pattern]) =>
    literal(isValid(requireConstantString(pattern, 'this regular expression'))),
  ),
  'regex.split': onKinds(['string', 'string'], ([expr, text]) =>
    withPattern(expr, (pattern) => single(splitBy(pattern, text))),
  ),
  'regex.find_n': onKinds(['string', 'string', 'integer'], ([expr, text, limit]) =>
    withPattern(expr, (pattern) => single(computed(method(text, 'findAll', listType(STRING), pattern, limit)))),
  ),
  'regex.find_all_string_submatch_n': onKinds(['string', 'string', 'integer'], ([expr, text, limit]) =>
    withPattern(expr, (pattern) => {
      if (limit.kind !== 'literal') refuse('the number of matches must be a constant');
      const isFound = limit.value === 0 ? literal(false) : stringMethod(text, 'matches', BOOL, pattern);
      const found = provided(isFound, () => single(tuple([tuple(submatches(text, pattern).map(computed))])));
      return all([found, when(not(isFound), single(fromJson([])))]);
    }),
  ),
  'glob.match': onValues(['pattern', 'delimiters', 'text'], (args) => globMatch(...args)),
};
