/**
 * The stored form of a checked expression: nested JSON arrays, each with an operation as its first element. It comes
 * from a bundle and is not trusted: reading refuses what does not have this form.
 */
import { Double, double, MAX_INT64, MAX_UINT64, MIN_INT64, normalizeInt } from '#engine/values';
import { Uint, type Value } from '../values/values.ts';

export type Code = null | boolean | number | string | readonly Code[];

export type EncodedExpression = readonly [version: number, node: Code];

/** The version that is written and read. */
export const AST_VERSION = 1;

/** The operations, each with the elements that follow it. */
export const OP = {
  /** value, or a pair for what JSON cannot hold: `i` int, `u` uint, `d` double as text, `b` bytes as numbers */
  const: 0,
  /** name */
  ident: 1,
  /** operand, field */
  select: 2,
  /** operand, field */
  has: 3,
  /** function, overload id or 0, arguments… */
  call: 4,
  /** function, overload id or 0, target, arguments… */
  method: 5,
  /** elements[, indexes of optional ones] */
  list: 6,
  /** [key, value, …][, indexes of optional entries] */
  map: 7,
  /** type name, [field, value, …][, indexes of optional fields] */
  struct: 8,
  /** range, variable, second variable or 0, accumulator, init, condition, step, result */
  comprehension: 9,
  /** type name used as a value */
  type: 10,
} as const;

/** Whether code has the identifier `name`, or a qualified one below it, such as `authorizer.requestResource`. */
export function hasIdentifier(code: unknown, name: string): boolean {
  if (!Array.isArray(code)) return false;
  if (code[0] === OP.ident && typeof code[1] === 'string') return code[1].split('.').includes(name);
  return code.some((part) => hasIdentifier(part, name));
}

/** Whether code calls the function `name`: as a method, alone, or in a namespace such as `images.inScope`. */
export function hasCall(code: unknown, name: string): boolean {
  if (!Array.isArray(code)) return false;

  const isCall = (code[0] === OP.call || code[0] === OP.method) && typeof code[1] === 'string';
  return (isCall && code[1].split('.').at(-1) === name) || code.some((part) => hasCall(part, name));
}

/** The code does not have the stored form, or cannot become a program. `message` says why. */
export class PlanError extends Error {}

export function malformed(code: Code | undefined): PlanError {
  return new PlanError(`expression code is malformed at \`${JSON.stringify(code ?? null).slice(0, 60)}\``);
}

export function readCodeText(code: Code | undefined): string {
  if (typeof code !== 'string') throw malformed(code);
  return code;
}

export function readOverload(code: Code | undefined): string | undefined {
  return code === 0 ? undefined : readCodeText(code);
}

export function readList(code: Code | undefined): readonly Code[] {
  if (!Array.isArray(code)) throw malformed(code);
  return code;
}

export function readIndexes(code: Code | undefined): ReadonlySet<number> {
  if (code === undefined) return new Set();
  const list = readList(code);
  if (!list.every((index) => typeof index === 'number')) throw malformed(code);
  return new Set(list as readonly number[]);
}

export function readConstant(code: Code | undefined): Value {
  if (code === undefined) throw malformed(code);
  if (!Array.isArray(code)) return code as Value;
  const [tag, written] = code as readonly Code[];
  if (tag === 'b') return readBytes(readList(written));
  const digits = readCodeText(written);
  if (tag === 'd') {
    const value = Number(digits);
    return Object.is(value, -0) ? new Double(value) : double(value);
  }
  if (!/^-?\d{1,20}$/.test(digits)) throw malformed(code);
  const value = BigInt(digits);
  if (tag === 'i' && value >= MIN_INT64 && value <= MAX_INT64) return normalizeInt(value);
  if (tag === 'u' && value >= 0n && value <= MAX_UINT64) return new Uint(value);
  throw malformed(code);
}

function readBytes(code: readonly Code[]): Uint8Array {
  if (!code.every((byte) => typeof byte === 'number')) throw malformed(code);
  return Uint8Array.from(code as readonly number[]);
}

/** Keys with their values, from a list in which they alternate. */
export function pairs<T>(items: readonly T[]): readonly (readonly [T, T])[] {
  if (items.length % 2 !== 0) throw new PlanError('expression code has a key without a value');
  const result: (readonly [T, T])[] = [];
  for (let index = 0; index < items.length; index += 2) result.push([items[index] as T, items[index + 1] as T]);
  return result;
}
