import { expect, it } from 'vitest';
import { isNestedWithin, JsonError, parseDeepJson, parseJson, stringifyJson } from '#engine/values';

const nested = (levels, [open, close] = ['{"a":', '}']) => `${open.repeat(levels)}"]}\\"["${close.repeat(levels)}`;

it.each([
  ['maps', nested(10_000), '1'],
  ['lists', nested(10_000, ['[', ']']), '1'],
  ['maps beside a number that needs our own reader', nested(10_000), '12345678901234567890.5'],
  ['maps that only just exceed the limit', nested(600), '1'],
])('deep %s leave the values beside them, and still count as too deep', (_, deep, number) => {
  const { items } = parseDeepJson(`{"items":[{"deep":${deep},"name":"a"},{"name":"b","number":${number}}]}`);

  expect(items.map(({ name }) => name)).toEqual(['a', 'b']);
  expect(items.map((item) => isNestedWithin(item))).toEqual([false, true]);
  expect(parseJson(stringifyJson({ items, fraction: 1.5 })).items).toHaveLength(2);
});

it('a value within the limit stays whole', () => {
  expect(stringifyJson(parseDeepJson(nested(500)))).toBe(nested(500));
});

it.each(['{"a":', nested(2_000).slice(0, -700), nested(2_000).slice(0, 9_000)])(
  'a text that is cut short is an error (%#)',
  (text) => {
    expect(() => parseDeepJson(text)).toThrow(JsonError);
  },
);
