/**
 * Extracts the groups of a regular expression in CEL, which only finds whole matches.
 *
 * That is possible where the text of the match shows where a group begins and ends: what stands beside the group has a
 * fixed length, or a fixed number of a character that borders on the group. In `^v(\d+)\.\d+$`, the group begins after
 * one character and ends at the last dot.
 */

import { RE2JS } from 're2js';
import { refuse } from '../../input.ts';
import { literal } from '../../ir/expr.ts';
import { type IrExpr, STRING } from '../../ir/types.ts';
import { escapedInClass, lengthOf, offset, stringMethod } from './strings.ts';

/** What matches one character, with its quantifier. */
interface Atom {
  readonly source: string;
  readonly isRepeated: boolean;
}

const ATOM = /\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\\[dDsSwW]|\\[^A-Za-z0-9]|[^\\[()|^$*+?{]/y;
const QUANTIFIER = /(?:[*+?]|\{\d+(?:,\d*)?\})\??/y;

function matchAt(pattern: RegExp, text: string, position: number): string {
  pattern.lastIndex = position;
  return pattern.exec(text)?.[0] ?? '';
}

interface Parts {
  readonly atoms: readonly Atom[];
  /** For each group, the index of its first atom and that after its last. */
  readonly groups: readonly (readonly [number, number])[];
}

/**
 * Parses a pattern. Returns `undefined` unless it is ASCII, and is `^`, a row of atoms and plain groups of atoms, and
 * perhaps `$`.
 */
function partsOf(pattern: string): Parts | undefined {
  const atoms: Atom[] = [];
  const groups: (readonly [number, number])[] = [];
  let start: number | undefined;
  if (!pattern.startsWith('^') || /[^\0-\x7f]/.test(pattern)) return undefined;

  for (let position = 1; position < pattern.length; ) {
    const source = matchAt(ATOM, pattern, position);
    const quantifier = source && matchAt(QUANTIFIER, pattern, position + source.length);
    const character = pattern.charAt(position);
    if (source) atoms.push({ source, isRepeated: quantifier !== '' });
    else if (character === '(' && start === undefined) start = atoms.length;
    else if (character === ')' && start !== undefined) {
      groups.push([start, atoms.length]);
      start = undefined;
    } else if (character !== '$' || position < pattern.length - 1) return undefined;

    position += source.length + quantifier.length || 1;
  }

  return { atoms, groups };
}

/**
 * Builds the length of what the atoms match at one end of `match`. `atoms` run from the group to that end. Returns
 * `undefined` if the length does not follow from the match.
 */
function lengthBeside(match: IrExpr, atoms: readonly Atom[], end: 'start' | 'finish'): IrExpr | undefined {
  if (atoms.every(({ isRepeated }) => !isRepeated)) return literal(atoms.length);

  // The atom beside the group must be one literal character, and the atoms must match that a fixed number of times.
  const [, border] = /^\\?([^\w.[])$|^\\(\.)$|^(\w)$/.exec(atoms[0]?.source ?? '')?.filter(Boolean) ?? [];
  if (border === undefined) return undefined;
  const hits = atoms.filter(({ source }) => RE2JS.matches(source, border));
  if (hits.some(({ source, isRepeated }) => isRepeated || source !== atoms[0]?.source)) return undefined;
  const set = escapedInClass(border);
  const pattern =
    end === 'start' ? `^(?:[^${set}]*[${set}]){${hits.length}}` : `(?:[${set}][^${set}]*){${hits.length}}$`;
  return lengthOf(stringMethod(match, 'find', STRING, pattern));
}

/**
 * Builds the whole match and each group, for a text that matches. The pattern is anchored, so it matches at most once.
 * Throws `Unsupported`.
 */
export function submatches(text: IrExpr, pattern: string): readonly IrExpr[] {
  const fail = (): never =>
    refuse(
      `CEL finds no groups of a regular expression, and those of \`${pattern}\` do not follow from the whole match`,
    );

  const { atoms, groups } = partsOf(pattern) ?? fail();
  const match = stringMethod(text, 'find', STRING, pattern);
  const texts = groups.map(([start, end]) => {
    const before = lengthBeside(match, atoms.slice(0, start).reverse(), 'start') ?? fail();
    const after = lengthBeside(match, atoms.slice(end), 'finish') ?? fail();
    return stringMethod(match, 'substring', STRING, before, offset(lengthOf(match), '-', after));
  });

  return [match, ...texts];
}
