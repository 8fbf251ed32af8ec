/** Writes data as a literal of CEL. */

import { CelMap, mapEntries, typeName, type Value } from '#engine/cel/runtime.ts';
import { Double, isObject } from '#engine/values';
import { type Doc, flatText } from './layout.ts';
import { callDoc, listDoc, mapDoc } from './syntax.ts';

/** Texts that are in clusters already must not change, so each writer of CEL keeps its spelling. */
export interface LiteralStyle {
  readonly string: (text: string) => string;
  /** Writes a double that has no fraction, such as `1.0`. */
  readonly wholeDouble: (number: number) => string;
  /** k8s: the items of a literal must have one static type. Where this says that they may not, each is wrapped in `dyn`. */
  readonly isUniform: (items: readonly Value[]) => boolean;
}

function areScalarsOfOneType(items: readonly Value[]): boolean {
  return items.every((item) => typeof item !== 'object' && typeName(item) === typeName(items[0] ?? null));
}

/** Escapes only what CEL requires. */
export function singleQuoted(text: string): string {
  return `'${text.replace(/[\\']/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}'`;
}

/** ASCII only, and without a `$` that the variable substitution of a GitOps tool would read. */
function asciiQuoted(text: string): string {
  const escaped = text.replace(/['\\]|\$(?=[$({\w])|[^ -~]/gu, (character) => {
    if (character === "'" || character === '\\') return `\\${character}`;
    if (character === '\n') return '\\n';
    const code = (character.codePointAt(0) ?? 0).toString(16);
    return code.length > 4 ? `\\U${code.padStart(8, '0')}` : `\\u${code.padStart(4, '0')}`;
  });
  return `'${escaped}'`;
}

/** The style for webhook configurations. */
export const PORTABLE: LiteralStyle = {
  string: asciiQuoted,
  wholeDouble: (number) => `${Object.is(number, -0) ? '-' : ''}${number.toExponential()}`,
  isUniform: areScalarsOfOneType,
};

/** The style for policies that people read. */
export const READABLE: LiteralStyle = {
  string: (text) => JSON.stringify(text),
  wholeDouble: (number) => String(number).replace(/^-?\d+$/, '$&.0'),
  isUniform: (items) => {
    const isListOfStrings = (item: Value): boolean =>
      Array.isArray(item) && item.length > 0 && item.every((part) => typeof part === 'string');
    const areDoubles = items.every((item) => item instanceof Double);
    return items.length < 2 || areScalarsOfOneType(items) || areDoubles || items.every(isListOfStrings);
  },
};

/** The style for a stand-in of an object that the API server reads: no part has a static type, and `1.0` is `1`. */
export const UNTYPED: LiteralStyle = { ...READABLE, wholeDouble: String, isUniform: () => false };

/** The entries of a map; `undefined` for other values. */
export function mapEntriesOf(value: Value | undefined): readonly (readonly [Value, Value])[] | undefined {
  return value instanceof CelMap || isObject(value) ? mapEntries(value) : undefined;
}

/** The value must be JSON data. An integer beyond 64 bits becomes a double. */
export function literalDoc(value: Value, style: LiteralStyle): Doc {
  if (typeof value === 'string') return style.string(value);
  if (value instanceof Double) return style.wholeDouble(value.value);
  if (typeof value === 'bigint' && BigInt.asIntN(64, value) !== value) return style.wholeDouble(Number(value));
  if (Array.isArray(value)) return listDoc(itemDocs(value, style));
  const entries = mapEntriesOf(value);
  if (!entries) return String(value);
  const items = itemDocs(
    entries.map(([, item]) => item),
    style,
  );
  return mapDoc(entries.map(([key], index) => [literalDoc(key, style), items[index] ?? '']));
}

function itemDocs(items: readonly Value[], style: LiteralStyle): readonly Doc[] {
  const docs = items.map((item) => literalDoc(item, style));
  return style.isUniform(items) ? docs : docs.map((doc) => callDoc('dyn', [doc]));
}

/** Writes a value as a CEL literal on one line. */
export function literalText(value: Value, style: LiteralStyle = READABLE): string {
  return flatText(literalDoc(value, style));
}

/**
 * The replacements, innermost first, that turn a glob into the inside of `\Q…\E`, which RE2 takes literally. The
 * importer writes them, and the prefilter recognises them.
 */
export const GLOB_QUOTING: readonly (readonly [string, string])[] = [
  ['\\E', '\\E\\\\E\\Q'],
  ['*', '\\E.*\\Q'],
  ['?', '\\E.\\Q'],
];
