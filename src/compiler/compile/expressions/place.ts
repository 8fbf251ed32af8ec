/** Which part of an expression an issue points at. */

/** A part of an expression, as UTF-16 offsets. */
export interface ExpressionRange {
  readonly start: number;
  readonly end: number;
}

const TOKEN = /[bBrR]{0,2}(?:"[^"\n]*"|'[^'\n]*')|[\w$]+|[=!<>]=|=>|&&|\|\||\.\s*\w+|./suy;

/**
 * The place of an issue: the token at its offset, or the whole expression when it has none. A call, a struct literal
 * and its fields have the offset of the bracket or colon; their place is the name before it.
 */
export function offsetToRange(source: string, offset: number | undefined): ExpressionRange {
  if (offset === undefined) return { start: 0, end: source.length };
  const name = /[({:]/.test(source.charAt(offset)) ? /(\w+)\s*$/.exec(source.slice(0, offset)) : null;
  if (name?.[1]) return { start: name.index, end: name.index + name[1].length };
  TOKEN.lastIndex = offset;
  return { start: offset, end: offset + (TOKEN.exec(source)?.[0].length ?? 0) };
}
