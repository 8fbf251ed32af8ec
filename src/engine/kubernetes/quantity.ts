/**
 * Kubernetes quantities (`500m`, `1.5Gi`, `1e3`) with the API server's exact arithmetic and its two internal forms.
 *
 * A quantity is `value × 10^exponent`. What the upstream type keeps in an int64 is form `i`; what needed its
 * arbitrary-precision decimal is form `d`, and `d` never counts as an integer, however round it is. The form is
 * observable in CEL (`isInteger`, `asInteger`), so it is kept here too.
 *
 * API server: k8s.io/apimachinery/pkg/api/resource quantity.go, amount.go, suffix.go.
 */

import { int64Of, MAX_INT64, MIN_INT64, OutOfWork, order } from '#engine/values';

/** How a quantity was written, and how it is written again. */
export type QuantityFormat = 'DecimalSI' | 'BinarySI' | 'DecimalExponent';

/** An immutable quantity: `value × 10^exponent`. */
export interface Quantity {
  readonly form: 'i' | 'd';
  readonly value: bigint;
  readonly exponent: number;
  readonly format: QuantityFormat;
  /** The text it was read from, where the API server writes that text back as it is. */
  readonly text?: string;
}

/** The rule of versions.ts that quantities depend on. */
export interface QuantityRules {
  readonly boundedQuantities?: boolean;
}

/** The API server's error for a text that is not a quantity. */
export interface QuantityError {
  readonly error: string;
}

const ERR_FORMAT = "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
const ERR_NUMERIC = 'unable to parse numeric part of quantity';
const ERR_SUFFIX = "unable to parse quantity's suffix";

const NANO = -9;
const MAX_INT64_DIGITS = 18;
/** With `boundedQuantities`: the digits that are kept before a decimal suffix, and before a binary one. */
const KEPT_DIGITS = { 10: 29, 2: 70 } as const;

/** Larger decimal exponents are not read. The API server has no limit, and computes for minutes on some of them. */
const MAX_EXPONENT = 1_000_000;
/** Longer numbers are not computed: the time of arithmetic grows faster than the number of digits. */
const MAX_DIGITS = 500;

/** Texts that are canonical for certain. They are the common case, and need no arithmetic. */
const CANONICAL_DECIMAL = /^[1-9][0-9]{0,17}[numkMGTPE]?$/;
const THOUSANDS = /000[numkMGTPE]?$/;
const CANONICAL_BINARY = /^[1-9][0-9]{0,2}[KMGT]i$/;

/** The text that the API server writes for a text that it reads, or its error. */
export function canonicalText(text: string, rules: QuantityRules = {}): string | QuantityError {
  if (CANONICAL_DECIMAL.test(text) && !THOUSANDS.test(text)) return text;
  if (CANONICAL_BINARY.test(text)) return text;
  const quantity = parseQuantity(text, rules);
  return 'error' in quantity ? quantity : canonicalQuantity(quantity, rules);
}

interface Suffix {
  readonly base: 2 | 10;
  readonly exponent: number;
  readonly format: QuantityFormat;
}

const SUFFIXES: ReadonlyMap<string, Suffix> = new Map<string, Suffix>([
  ['n', { base: 10, exponent: -9, format: 'DecimalSI' }],
  ['u', { base: 10, exponent: -6, format: 'DecimalSI' }],
  ['m', { base: 10, exponent: -3, format: 'DecimalSI' }],
  ['', { base: 10, exponent: 0, format: 'DecimalSI' }],
  ['k', { base: 10, exponent: 3, format: 'DecimalSI' }],
  ['M', { base: 10, exponent: 6, format: 'DecimalSI' }],
  ['G', { base: 10, exponent: 9, format: 'DecimalSI' }],
  ['T', { base: 10, exponent: 12, format: 'DecimalSI' }],
  ['P', { base: 10, exponent: 15, format: 'DecimalSI' }],
  ['E', { base: 10, exponent: 18, format: 'DecimalSI' }],
  ['Ki', { base: 2, exponent: 10, format: 'BinarySI' }],
  ['Mi', { base: 2, exponent: 20, format: 'BinarySI' }],
  ['Gi', { base: 2, exponent: 30, format: 'BinarySI' }],
  ['Ti', { base: 2, exponent: 40, format: 'BinarySI' }],
  ['Pi', { base: 2, exponent: 50, format: 'BinarySI' }],
  ['Ei', { base: 2, exponent: 60, format: 'BinarySI' }],
]);

const DECIMAL_SUFFIX: ReadonlyMap<number, string> = suffixesOf(10);
const BINARY_SUFFIX: ReadonlyMap<number, string> = suffixesOf(2);

function suffixesOf(base: number): Map<number, string> {
  const found = new Map<number, string>();
  for (const [text, suffix] of SUFFIXES) if (suffix.base === base) found.set(suffix.exponent, text);
  return found;
}

/**
 * Reads a quantity. Spaces are not trimmed. Throws `OutOfWork` for numbers that take too long to compute.
 *
 * With `boundedQuantities`, an int64 of 19 digits has form `i`, digits beyond `KEPT_DIGITS` are rounded up, and an
 * exponent beyond int32 does not wrap around.
 */
export function parseQuantity(
  text: string,
  { boundedQuantities: isBounded = false }: QuantityRules = {},
): Quantity | QuantityError {
  if (text === '0') return { form: 'i', value: 0n, exponent: 0, format: 'DecimalSI', text };
  // One linear scan: a regular expression would backtrack on hostile texts.
  const start = text[0] === '+' || text[0] === '-' ? 1 : 0;
  let significant = start;
  while (text[significant] === '0') significant += 1;
  const wholeEnd = digitsEnd(text, significant);
  const pointed = text[wholeEnd] === '.';
  const fractionEnd = pointed ? digitsEnd(text, wholeEnd + 1) : wholeEnd;
  let letters = fractionEnd;
  while (letters < text.length && SUFFIX_LETTERS.includes(text.charAt(letters))) letters += 1;
  const signed = text[letters] === '+' || text[letters] === '-' ? letters + 1 : letters;
  if (text === '' || digitsEnd(text, signed) !== text.length) return { error: ERR_FORMAT };
  const suffix = parseSuffix(text.slice(fractionEnd), !isBounded || !/[1-9]/.test(text.slice(0, fractionEnd)));
  if (suffix === undefined) return { error: ERR_SUFFIX };
  const number: Written = {
    text,
    negative: text[0] === '-',
    whole: text.slice(significant, wholeEnd) || '0',
    fraction: pointed ? text.slice(wholeEnd + 1, fractionEnd) : '',
  };
  const fast = fastParse(number, suffix, isBounded);
  if (fast !== undefined) return fast;
  if (!isBounded) checkDigits(number.whole.length + number.fraction.length);
  const digits = wholeEnd - start + number.fraction.length;
  return digits === 0 ? { error: ERR_NUMERIC } : exactParse(number, suffix, isBounded); // k8s: `.k` is zero, `.Pi` is refused
}

/** The parts of a quantity's text; `whole` is `0` or has no leading zeros. */
interface Written {
  readonly text: string;
  readonly negative: boolean;
  readonly whole: string;
  readonly fraction: string;
}

const SUFFIX_LETTERS = 'eEinumkKMGTP';

/** The end of the digits that begin at an offset. */
function digitsEnd(text: string, from: number): number {
  let at = from;
  for (let code = text.charCodeAt(at); code >= 0x30 && code <= 0x39; code = text.charCodeAt(at)) at += 1;
  return at;
}

function parseSuffix(text: string, wraps: boolean): Suffix | undefined {
  const known = SUFFIXES.get(text);
  if (known !== undefined) return known;
  if (!/^[eE][+-]?[0-9]+$/.test(text)) return undefined;
  const exponent = int64Of(text.slice(1));
  if (exponent === undefined) return undefined;
  const wrapped = Number(wraps ? BigInt.asIntN(32, exponent) : exponent); // k8s: resource/suffix.go interpret, int32 of an int64
  if (Math.abs(wrapped) > MAX_EXPONENT) throw new OutOfWork(`the exponent of a quantity is beyond ${MAX_EXPONENT}`);
  return { base: 10, exponent: wrapped, format: 'DecimalExponent' };
}

function checkDigits(count: number): void {
  if (count > MAX_DIGITS) throw new OutOfWork(`a quantity has more than ${MAX_DIGITS} digits`);
}

function powerOf10(exponent: number): bigint {
  checkDigits(exponent);
  return 10n ** BigInt(exponent);
}

/** The `i` form; `undefined` for what upstream's int64 path does not accept. */
function fastParse(
  { text, negative, whole, fraction }: Written,
  suffix: Suffix,
  isBounded: boolean,
): Quantity | undefined {
  const digits = whole + fraction;
  const binary = suffix.format === 'BinarySI';
  if (binary && fraction !== '') return undefined;
  const precision = binary
    ? 15 - whole.length - Math.trunc((suffix.exponent * 3) / 10) - 1
    : MAX_INT64_DIGITS - digits.length;
  const exponent = (binary ? 0 : suffix.exponent) - fraction.length;
  const isLongest = isBounded && !binary && precision === -1;
  if ((precision < 0 && !isLongest) || exponent < NANO) return undefined;
  const count = BigInt(digits);
  const magnitude = binary ? count << BigInt(suffix.exponent) : count;
  const value = negative ? -magnitude : magnitude;
  if (!isInt64(value)) return undefined;
  const kept = binary ? (count & 7n) !== 0n : exponent % 3 === 0 && !digits.endsWith('000') && digits[0] !== '0';
  const plain: Quantity = { form: 'i', value, exponent, format: suffix.format };
  return kept && !isLongest ? { text, ...plain } : plain;
}

/** The `d` form: exact, then rounded away from zero to nano, binary ones capped to the int64 range. */
function exactParse({ negative, whole, fraction }: Written, suffix: Suffix, isBounded: boolean): Quantity {
  let [magnitude, exponent] = leadingDigits(whole + fraction, isBounded ? KEPT_DIGITS[suffix.base] : Infinity);
  exponent -= fraction.length;
  let format = suffix.format;
  if (suffix.base === 10) exponent += suffix.exponent;
  else magnitude <<= BigInt(suffix.exponent);
  if (magnitude !== 0n && !(isBounded && exponent > NANO)) [magnitude, exponent] = roundUpToNano(magnitude, exponent);
  if (format === 'BinarySI') {
    if (compareDecimal(magnitude, exponent, MAX_INT64, 0) > 0) {
      magnitude = MAX_INT64;
      exponent = 0;
    }
    if (magnitude !== 0n && compareDecimal(magnitude, exponent, 1n, 0) < 0) format = 'DecimalSI';
  }
  return { form: 'd', value: negative ? -magnitude : magnitude, exponent, format };
}

/** At most `count` significant digits, rounded up, and the number of digits that are dropped. */
function leadingDigits(digits: string, count: number): [bigint, number] {
  const significant = digits.replace(/^0+/, '');
  const dropped = significant.slice(count);
  return [BigInt(significant.slice(0, count)) + (/[1-9]/.test(dropped) ? 1n : 0n), dropped.length];
}

function roundUpToNano(magnitude: bigint, exponent: number): [bigint, number] {
  const excess = NANO - exponent;
  if (excess === 0) return [magnitude, exponent];
  // Beyond a double's range only the size matters, and a number of nanos would be needlessly large.
  if (excess < 0) return exponent > 400 ? [magnitude, exponent] : [magnitude * powerOf10(-excess), NANO];
  if (excess > magnitude.toString().length) return [1n, NANO];
  const unit = powerOf10(excess);
  return [(magnitude + unit - 1n) / unit, NANO];
}

/** The text that the API server writes for a quantity. */
export function canonicalQuantity(quantity: Quantity, { boundedQuantities }: QuantityRules = {}): string {
  if (quantity.text !== undefined) return quantity.text;
  if (quantity.value === 0n) return '0';
  if (quantity.format === 'BinarySI') {
    const whole = wholeValue(quantity);
    if (whole !== undefined && (whole <= -1024n || whole >= 1024n)) return binaryText(whole);
  }
  let [amount, exponent] = stripFactors(quantity.value, 10n, quantity.exponent);
  while (exponent % 3 !== 0) {
    amount *= 10n;
    exponent -= 1;
  }
  if (quantity.format === 'DecimalExponent') return exponent === 0 ? `${amount}` : `${amount}e${exponent}`;
  // k8s: where the table of suffixes ends, older versions drop the exponent
  return `${amount}${DECIMAL_SUFFIX.get(exponent) ?? (boundedQuantities ? `e${exponent}` : '')}`;
}

function binaryText(whole: bigint): string {
  const [amount, thousands] = stripFactors(whole, 1024n, 0);
  return `${amount}${BINARY_SUFFIX.get(thousands * 10) ?? ''}`;
}

/** The value when it is integral, whatever the form. */
function wholeValue({ value, exponent }: Quantity): bigint | undefined {
  if (exponent >= 0) return value * powerOf10(exponent);
  const unit = powerOf10(-exponent);
  return value % unit === 0n ? value / unit : undefined;
}

function stripFactors(value: bigint, factor: bigint, exponent: number): [bigint, number] {
  let amount = value;
  let count = exponent;
  while (amount !== 0n && amount % factor === 0n) {
    amount /= factor;
    count += 1;
  }
  return [amount, count];
}

/** -1, 0 or 1 by number. Form, format and text do not matter. */
export function compareQuantities(a: Quantity, b: Quantity): -1 | 0 | 1 {
  return compareDecimal(a.value, a.exponent, b.value, b.exponent);
}

function compareDecimal(a: bigint, aExponent: number, b: bigint, bExponent: number): -1 | 0 | 1 {
  if (aExponent === bExponent) return order(a, b);
  const aSign = order(a, 0n);
  const bSign = order(b, 0n);
  if (aSign !== bSign || aSign === 0) return order<number>(aSign, bSign);
  // The numbers of digits decide first, so that `1e1000000` is never written out.
  const aSize = digitCount(a) + aExponent;
  const bSize = digitCount(b) + bExponent;
  if (aSize !== bSize) return aSize > bSize === aSign > 0 ? 1 : -1;
  const low = Math.min(aExponent, bExponent);
  return order(a * powerOf10(aExponent - low), b * powerOf10(bExponent - low));
}

function digitCount(value: bigint): number {
  return (value < 0n ? -value : value).toString().length;
}

/** -1, 0 or 1. */
export function quantitySign(quantity: Quantity): -1 | 0 | 1 {
  return order(quantity.value, 0n);
}

/** `a + b`, in the format of `a` unless that is zero. Exact, never capped. */
export function addQuantities(a: Quantity, b: Quantity): Quantity {
  return sum(a, b, b.value);
}

/** `a - b`, in the format of `a` unless that is zero. Exact, never capped. */
export function subtractQuantities(a: Quantity, b: Quantity): Quantity {
  return sum(a, b, -b.value);
}

/**
 * Two quantities of form `i` have a sum of form `i` when everything fits int64. k8s: a subtraction adds the negated int64,
 * and the negated smallest int64 is itself.
 */
function sum(a: Quantity, b: Quantity, addend: bigint): Quantity {
  const format = a.value === 0n ? b.format : a.format;
  const exponent = Math.min(a.exponent, b.exponent);
  const left = a.value * powerOf10(a.exponent - exponent);
  const scale = powerOf10(b.exponent - exponent);
  if (a.form === 'i' && b.form === 'i') {
    const wrapped = BigInt.asIntN(64, addend);
    if (wrapped === 0n) return { form: 'i', value: a.value, exponent: a.exponent, format };
    if (a.value === 0n) return { form: 'i', value: wrapped, exponent: b.exponent, format };
    const right = wrapped * scale;
    if ([left, right, left + right].every(isInt64)) return { form: 'i', value: left + right, exponent, format };
  }
  return { form: 'd', value: left + addend * scale, exponent, format };
}

/** `a + b` by the rule `boundedQuantities`: an operand that is much finer than the other is rounded up first. */
export function addBounded(a: Quantity, b: Quantity): Quantity {
  const format = a.value === 0n ? b.format : a.format;
  const form = a.form === 'i' && b.form === 'i' ? 'i' : 'd';
  if (b.value === 0n) return { form, value: a.value, exponent: a.exponent, format };
  if (a.value === 0n) return { form, value: b.value, exponent: b.exponent, format };

  const finest = Math.max(a.exponent, b.exponent) - KEPT_DIGITS[10];
  return addQuantities(roundedUp(a, finest), roundedUp(b, finest));
}

/** `a - b`, like `addBounded`. The negation of the smallest int64 has form `d`. */
export function subtractBounded(a: Quantity, b: Quantity): Quantity {
  return addBounded(a, { ...b, form: b.value === MIN_INT64 ? 'd' : b.form, value: -b.value });
}

/** Rounds away from zero to a multiple of `10^exponent`. */
function roundedUp(quantity: Quantity, exponent: number): Quantity {
  if (quantity.exponent >= exponent) return quantity;
  const sign = BigInt(quantitySign(quantity));
  const unit = powerOf10(Math.min(exponent - quantity.exponent, digitCount(quantity.value)));
  return { form: 'd', value: sign * ((sign * quantity.value + unit - 1n) / unit), exponent, format: quantity.format };
}

function isInt64(value: bigint): boolean {
  return value >= MIN_INT64 && value <= MAX_INT64;
}

/** An int as a quantity. k8s: the CEL library writes such quantities with an exponent. */
export function quantityOf(value: bigint): Quantity {
  return { form: 'i', value, exponent: 0, format: 'DecimalExponent' };
}

/** The same number in form `d`. Upstream, a quantity takes this form for good when it is compared with a `d`. */
export function promoteQuantity(quantity: Quantity): Quantity {
  return quantity.form === 'd' ? quantity : { ...quantity, form: 'd' };
}

/**
 * The value as an int64; `undefined` unless the quantity has form `i`, no negative exponent and fits int64 (API server:
 * `cannot convert value to integer`).
 */
export function quantityInteger({ form, value, exponent }: Quantity): bigint | undefined {
  if (form === 'd' || exponent < 0) return undefined;
  if (value === 0n) return 0n;
  if (exponent > MAX_INT64_DIGITS) return undefined;
  const whole = value * powerOf10(exponent);
  return isInt64(whole) ? whole : undefined;
}

/** An approximate double, by the same single multiplication as upstream. It is not always the nearest one. */
export function approximateQuantity({ value, exponent }: Quantity): number {
  return exponent === 0 ? Number(value) : Number(value) * powerOfTen(exponent);
}

/** Go's math.Pow10: two table lookups and one multiplication or division. */
function powerOfTen(exponent: number): number {
  if (exponent > 308) return Number.POSITIVE_INFINITY;
  if (exponent < -323) return 0;
  const size = Math.abs(exponent);
  const high = Number(`1e${exponent < 0 ? '-' : ''}${Math.trunc(size / 32) * 32}`);
  const low = Number(`1e${size % 32}`);
  return exponent < 0 ? high / low : high * low;
}
