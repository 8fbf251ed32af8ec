/**
 * Translates `lower` and `upper`, in two steps, because CEL only changes the case of ASCII letters.
 *
 * A call first becomes a *limited call*, which fails for a text with other letters to change:
 * `{true: x.lowerAscii()}[!x.lowerAscii().matches(<such a letter>)]`. On the finished validation, `withExactCase` then
 * removes that limit wherever the result is only compared with constants, so `lower(x) == "a"` ends as
 * `x.lowerAscii() == "a"`.
 */

import { isList, once } from '#engine/values';
import { type NoteDifference, refuse } from '../../input.ts';
import {
  arg,
  identifier,
  isOperator,
  itemsOf,
  literal,
  mapOf,
  method,
  select,
  stringLiteralOf,
  typed,
  unnamed,
} from '../../ir/expr.ts';
import { not } from '../../ir/logic.ts';
import { BOOL, type IrExpr, STRING } from '../../ir/types.ts';
import { usesOf } from '../flow/measure.ts';
import { CASE_CHANGES } from '../values/equality.ts';
import { type Builtin, type Builtins, onKinds } from './builtin.ts';

type Direction = 'lower' | 'upper';

/** Finds each character that the function changes: letters, Roman numerals and letters in circles. */
const CHANGING: Readonly<Record<Direction, string>> = {
  lower: String.raw`[\p{Lu}\p{Lt}Ⅰ-ⅯⒶ-Ⓩ]`,
  upper: String.raw`[\p{Ll}\p{Lt}\x{345}ⅰ-ⅿⓐ-ⓩ]`,
};

/**
 * Changes the case of a character as Go does, which maps one character to one. JavaScript makes two of some: `ß`
 * becomes `SS`, and `İ` an `i` with a separate dot.
 */
function changedCharacter(character: string, direction: Direction): string {
  const [first = character, second] = direction === 'lower' ? character.toLowerCase() : character.toUpperCase();
  return second === undefined || direction === 'lower' ? first : character;
}

/** Greek letters with an iota below, whose capital JavaScript writes as two letters and Go as one. */
const WITH_IOTA = /[\u1f80-\u1fff]/;
/** No later character has a case (UnicodeData.txt). */
const LAST_CASED = 0x1e943;

/** The characters beyond ASCII that change, each with its result. */
function changesOf(direction: Direction): readonly (readonly [from: string, to: string])[] {
  return Array.from({ length: LAST_CASED - 0x7f }, (_, index) => String.fromCodePoint(0x80 + index))
    .map((character) => [character, changedCharacter(character, direction)] as const)
    .filter(([from, to]) => from !== to);
}

const CHANGES = { lower: once(() => changesOf('lower')), upper: once(() => changesOf('upper')) };

function isAscii(text: string): boolean {
  return /^[\0-\x7f]*$/.test(text);
}

/** Declares `lower` or `upper`. A constant is folded, and a text that is known to be ASCII needs no limit. */
function changeOfCase(direction: Direction): Builtin {
  return onKinds(['string'], ([text]) => {
    const known = stringLiteralOf(text);
    if (known !== undefined) {
      if (WITH_IOTA.test(known)) refuse(`\`${direction}\` of \`${known}\` has no translation`);
      return literal([...known].map((character) => changedCharacter(character, direction)).join(''));
    }

    const changed = method(text, `${direction}Ascii`, STRING);
    const { choices } = text.type;
    if (choices?.every(isAscii))
      return typed(changed, { ...STRING, choices: choices.map(CASE_CHANGES[`${direction}Ascii`]) });
    if (text.type.isAscii) return changed;

    // Reading a key that the map lacks is an error, so no text is judged wrongly.
    return select(mapOf([[true, changed]]), not(method(changed, 'matches', BOOL, CHANGING[direction])), STRING);
  });
}

export const LETTER_CASE: Builtins = { lower: changeOfCase('lower'), upper: changeOfCase('upper') };

/** Recognises a limited call, and returns the `lowerAscii` or `upperAscii` in it. Otherwise it returns `undefined`. */
export function limitedCall(given: IrExpr): IrExpr | undefined {
  const expr = unnamed(given);
  const call = arg(arg(expr, 0), 1);
  const isLimited = expr.kind === 'select' && arg(expr, 0).kind === 'map' && arg(arg(expr, 0), 0).value === true;
  return isLimited && /^(?:lower|upper)Ascii$/.test(call.name) ? call : undefined;
}

function directionOf({ name }: IrExpr): Direction {
  return name === 'lowerAscii' ? 'lower' : 'upper';
}

/** The strings that each variable of a loop over constants can be. */
type Constants = ReadonlyMap<symbol | undefined, readonly string[]>;

/**
 * Returns the strings of a constant string or list, or those that a loop variable can be. `undefined` if they are not
 * known.
 */
function stringsOf(given: IrExpr, loops: Constants): readonly string[] | undefined {
  const { id, value } = unnamed(given);
  if (id) return loops.get(id);
  const items = isList(value) ? value : [value];
  return items.every((item) => typeof item === 'string') ? items : undefined;
}

function withLoopVariable(expr: IrExpr, loops: Constants): Constants {
  const strings = expr.arity === 1 ? stringsOf(arg(expr, 0), loops) : undefined;
  return strings ? new Map(loops).set(arg(expr, 1).id, strings) : loops;
}

/** A pattern without these treats all characters beyond ASCII alike. */
const BEYOND_ASCII = /[^\0-\x7f]|\\[pPx0-7]/;

/**
 * Returns the characters that `test` compares its argument at `index` with. The case of no other character can change
 * its result. Returns `undefined` unless it compares that argument with constants.
 */
function comparedCharacters(test: IrExpr, index: number, loops: Constants): string | undefined {
  const isSearch = test.kind === 'method' && ['contains', 'startsWith', 'endsWith'].includes(test.name);
  const isEquality = ['==', '!=', 'in'].some((name) => isOperator(test, name));
  const isMatch = test.kind === 'method' && test.name === 'matches' && index === 0;
  const others = isSearch || isEquality || isMatch ? stringsOf(arg(test, 1 - index), loops)?.join('') : undefined;
  if (others === undefined || !isMatch) return others;
  // Only these ASCII letters are the result of a character beyond ASCII.
  return BEYOND_ASCII.test(others) ? undefined : 'ikIS';
}

/** Joins `comparedCharacters` of all uses of a variable. Returns `undefined` if any use is not such a comparison. */
function charactersOfUses(expr: IrExpr, variable: IrExpr, outer: Constants): string | undefined {
  if (usesOf(expr, variable) === 0) return '';
  if (expr.id) return undefined;
  const loops = withLoopVariable(expr, outer);
  const parts = expr.args.map((part, index) =>
    part.id === variable.id ? comparedCharacters(expr, index, loops) : charactersOfUses(part, variable, loops),
  );
  return parts.includes(undefined) ? undefined : parts.join('');
}

/**
 * Extends a change of case to the non-ASCII letters that matter for these characters. For the characters `café`:
 * `text.lowerAscii().replace("É", "é")`. Any other character differs from these in both of its cases.
 */
function exactFor(call: IrExpr, characters: string): IrExpr {
  // The Kelvin sign looks like a `K`.
  const written = (from: string): IrExpr => (from === '\u212a' ? identifier('"\\u212a"', STRING) : literal(from));
  return CHANGES[directionOf(call)]()
    .filter((pair) => pair.some((character) => characters.includes(character)))
    .reduce((text, [from, to]) => method(text, 'replace', STRING, written(from), to), call);
}

/** Makes each change of case exact whose result is only compared with constants, and notes the others. */
export function withExactCase(expr: IrExpr, note: NoteDifference, outer: Constants = new Map()): IrExpr {
  const loops = withLoopVariable(expr, outer);
  const exact = (part: IrExpr, characters: () => string | undefined): IrExpr => {
    const call = limitedCall(part);
    const compared = call && characters();
    if (!call || compared === undefined || WITH_IOTA.test(compared)) return withExactCase(part, note, loops);
    return exactFor(withExactCase(call, note, loops), compared);
  };

  const limited = limitedCall(expr);
  if (limited)
    note(
      `CEL has \`${directionOf(limited)}\` only for ASCII: if the verdict depends on another letter that it would change, the request is denied`,
    );
  const args = expr.args.map((part, index) => {
    // `[value].exists(name, …)` binds a name.
    const [bound, second] = index === 0 && expr.arity === 1 && expr.name !== 'filter' ? (itemsOf(part) ?? []) : [];
    if (bound && !second && limitedCall(bound))
      return { ...part, args: [exact(bound, () => charactersOfUses(arg(expr, 2), arg(expr, 1), loops))] };
    return exact(part, () => comparedCharacters(expr, index, loops));
  });
  return { ...expr, args };
}
