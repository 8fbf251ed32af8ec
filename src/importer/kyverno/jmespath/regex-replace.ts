/**
 * Translates `regex_replace_all`, for a pattern that is anchored at one end and so matches at most once, as those that
 * rewrite the registry of an image are. The result is
 * `text.matches(pattern) ? <before> + <replacement> + <after> : text`.
 *
 * CEL finds only whole matches, so a group must follow from the match: it has single characters beside it, or it is the
 * rest of the string, as in `^(docker\.io|quay\.io)/(.*)$`.
 */
import { RE2JS } from 're2js';
import { refuse } from '../../input.ts';
import { literal, method, stringLiteralOf } from '../../ir/expr.ts';
import { choose, concat, termsOf } from '../../ir/logic.ts';
import { BOOL, type IrExpr, STRING } from '../../ir/types.ts';
import { submatches } from '../../rego/builtins/regex-parts.ts';
import { lengthOf, offset, stringMethod } from '../../rego/builtins/strings.ts';

/** One character or one group at the top level of a pattern, with its quantifier. */
interface Item {
  readonly source: string;
  readonly isOneCharacter: boolean;
  /** The number of its group, if that is all of its match. */
  readonly group?: number;
}

/** A class, an escape, the start of a group, a quantifier or any other character. */
const TOKEN = /\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\\.|\((?:\?:)?|(?:[*+?]|\{\d+(?:,\d*)?\})\??|./gsu;
const QUANTIFIER = /^(?:[*+?]|\{\d)/;
/** Flags, named groups, and escapes that match no character or take several. */
const UNREAD = /\(\?(?!:)|\\[AbBCpPQxz\d]/;

/** Splits a pattern into its items. Returns `undefined` if it has `|` at its top level. */
function itemsOf(pattern: string): readonly Item[] | undefined {
  const items: Item[] = [];
  let [depth, groups] = [0, 0];
  for (const token of pattern.match(TOKEN) ?? []) {
    if (depth === 0 && token === '|') return undefined;
    if (token === '(') groups++;

    // A token inside a group, or a quantifier, continues the last item.
    const { source = '', group } = (depth > 0 || QUANTIFIER.test(token) ? items.pop() : undefined) ?? {};
    const itemGroup = source === '' && token === '(' ? groups : group;
    // A repeated group keeps only its last match.
    const isRepeated = depth === 0 && QUANTIFIER.test(token) && !token.startsWith('?');
    const isOneCharacter = source === '' && !/^[($^]/.test(token);
    items.push({
      source: source + token,
      isOneCharacter,
      ...(itemGroup !== undefined && !isRepeated && { group: itemGroup }),
    });

    depth += Number(token.startsWith('(')) - Number(token === ')');
  }

  return items;
}

/**
 * Builds the text with its match replaced. With `isLiteral`, a `$` in the replacement is a plain character. Throws
 * `Unsupported`.
 */
export function regexReplaced(regex: IrExpr, text: IrExpr, replacement: IrExpr, isLiteral: boolean): IrExpr {
  const pattern = stringLiteralOf(regex) ?? refuse('a replacement by a regular expression needs a constant pattern');
  const all = UNREAD.test(pattern) ? undefined : itemsOf(pattern);
  const [isAtStart, isAtEnd] = [all?.[0]?.source === '^', all?.at(-1)?.source === '$'];
  if (!all || !(isAtStart || isAtEnd))
    refuse(`a replacement by \`${pattern}\` has no translation: it must begin with ^ or end with $, and have no flags`);

  const groupCount = countGroups(pattern);
  const match = stringMethod(text, 'find', STRING, pattern);
  const items = all.slice(Number(isAtStart), all.length - Number(isAtEnd));
  const groupOf = (number: number): IrExpr => {
    if (number === 0) return match;
    if (number > groupCount) return literal('');
    return groupIn(match, items, number) ?? submatches(text, pattern)[number] ?? literal('');
  };

  const before = isAtStart ? '' : cut(text, literal(0), lengthOf(match));
  const after = isAtEnd ? '' : stringMethod(text, 'substring', STRING, lengthOf(match));
  const replaced = concat(before, isLiteral ? replacement : expanded(replacement, groupOf), after);
  return choose(method(text, 'matches', BOOL, pattern), replaced, text);
}

function countGroups(pattern: string): number {
  try {
    return RE2JS.compile(pattern).groupCount();
  } catch {
    return refuse(`\`${pattern}\` is not a regular expression`);
  }
}

/** Builds a text without `start` characters at its start, and `end` characters at its end. */
function cut(text: IrExpr, start: IrExpr, end: IrExpr): IrExpr {
  if (end.value === 0) return start.value === 0 ? text : stringMethod(text, 'substring', STRING, start);
  return stringMethod(text, 'substring', STRING, start, offset(lengthOf(text), '-', end));
}

/**
 * Builds the text of a group, from the string that all `items` have matched. Returns `undefined` if that does not show
 * it.
 */
function groupIn(match: IrExpr, items: readonly Item[], number: number): IrExpr | undefined {
  const index = items.findIndex(({ group }) => group === number);
  const [before, after] = [items.slice(0, index), items.slice(index + 1)];
  if (index < 0) return undefined;
  if ([...before, ...after].every(({ isOneCharacter }) => isOneCharacter))
    return cut(match, literal(before.length), literal(after.length));

  const [, repeat] = /^\(?\.([*+])\)?$/.exec(items.at(-1)?.source ?? '') ?? [];
  if (repeat === undefined) return undefined;

  // The rest takes anything, so the items before it match as they would alone. `.+` only needs one character left.
  const first = items.slice(0, -1);
  const sources = first.map(({ source }) => source).join('');
  const found = stringMethod(match, 'find', STRING, `^${sources}${repeat === '+' ? '.' : ''}`);
  const head = cut(found, literal(0), literal(Number(repeat === '+')));
  return after.length === 0 ? cut(match, lengthOf(head), literal(0)) : groupIn(head, first, number);
}

/** Go's `Regexp.Expand`: a name is as long as possible, so `$1x` is the empty group `1x`. */
const REFERENCE = /(\$\$|\$\w+|\$\{\w+\})/;

/**
 * Replaces references such as `$1` and `${1}` in the constant parts of a replacement. Two dollar signs give one. A
 * named group is empty, since no pattern with one is translated.
 */
function expanded(replacement: IrExpr, groupOf: (number: number) => IrExpr): IrExpr {
  const parts = termsOf(replacement, '+');
  const expand = (piece: string, index: number): IrExpr => {
    if (index % 2 === 0) return literal(piece);
    if (piece === '$$') return literal('$');
    const name = piece.replace(/[${}]/g, '');
    return /^(?:0|[1-9]\d*)$/.test(name) ? groupOf(Number(name)) : literal('');
  };

  return concat(
    ...parts.flatMap((part, index) => {
      const text = stringLiteralOf(part);
      if (text === undefined) return [part];
      if (index < parts.length - 1 && /\$\{?\w*$/.test(text))
        refuse('a variable directly after a `$` in a replacement has no translation');
      return text.split(REFERENCE).map(expand);
    }),
  );
}
