/** The values of YAML scalars for kubectl: `yes` is true, `010` is 8, `1_000` is 1000 (go-yaml v2: resolve.go; sigs.k8s.io/yaml). */
import { decodeUtf8Lossy, MAX_INT64, MAX_UINT64, MIN_INT64, normalizeInt } from '#engine/values';

export type YamlScalar = null | boolean | number | bigint | string;

const WORDS: ReadonlyMap<string, YamlScalar> = new Map(
  (
    [
      [true, 'y Y yes Yes YES on On ON true True TRUE'],
      [false, 'n N no No NO off Off OFF false False FALSE'],
      [null, ' ~ null Null NULL'],
      [Number.NaN, '.nan .NaN .NAN'],
      [Number.POSITIVE_INFINITY, '.inf .Inf .INF +.inf +.Inf +.INF'],
      [Number.NEGATIVE_INFINITY, '-.inf -.Inf -.INF'],
    ] as const
  ).flatMap(([value, words]) => words.split(' ').map((word): [string, YamlScalar] => [word, value])),
);

const INTEGER = /^([-+]?)(0x[\da-f]{1,64}|0b[01]{1,128}|0o?[0-7]{1,64}|0|[1-9]\d{0,19})$/i;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;

/** The value of a scalar without quotes and without a tag. */
export function plainValue(text: string): YamlScalar {
  const word = text.length <= 5 ? WORDS.get(text) : undefined;
  if (word !== undefined) return word;
  if (!/^[-+.\d]/.test(text)) return text;
  // After a leading dot, Go's own rule holds: an underscore stands between two digits.
  const digits = text.replace(text.startsWith('.') ? /(?<=\d)_(?=\d)/g : /_/g, '');
  const integer = integerOf(digits);
  if (integer !== undefined) return integer > MAX_INT64 ? Number(integer) : normalizeInt(integer);
  return FLOAT.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) + 0 : text;
}

function integerOf(text: string): bigint | undefined {
  const [, sign, digits] = INTEGER.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const value = BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
  return value >= MIN_INT64 && value <= (sign === '' ? MAX_UINT64 : MAX_INT64) ? value : undefined;
}

const TAGS: Readonly<Record<string, (value: YamlScalar) => boolean>> = {
  '!!null': (value) => value === null,
  '!!bool': (value) => typeof value === 'boolean',
  '!!int': (value) => typeof value === 'bigint' || Number.isInteger(value),
  '!!float': (value) => typeof value === 'bigint' || typeof value === 'number',
};

/** The value of a scalar with a tag such as `!!int`; `undefined` when it does not fit. Unknown tags give strings. */
export function taggedValue(tag: string, text: string): YamlScalar | undefined {
  if (tag === '!!binary') return decodeBase64(text.replace(/[\r\n]/g, ''));
  const fits = TAGS[tag];
  if (!fits) return text;
  const value = plainValue(text);
  return fits(value) ? value : undefined;
}

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

function decodeBase64(text: string): string | undefined {
  const [, digits] = /^([A-Za-z\d+/]*)={0,2}$/.exec(text) ?? [];
  if (digits === undefined || text.length % 4 !== 0) return undefined;
  const sextet = (index: number): number => BASE64.indexOf(digits.charAt(index));
  const bytes = Uint8Array.from({ length: (digits.length * 3) >> 2 }, (_, index) => {
    const first = Math.floor((index * 4) / 3);
    return ((sextet(first) << 6) | sextet(first + 1)) >> (4 - 2 * (index % 3));
  });
  return decodeUtf8Lossy(bytes);
}
