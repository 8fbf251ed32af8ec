/** A document that is parsed in pieces is the one that `parseJson` gives, wherever its chunks end. */
import { expect, it } from 'vitest';
import { JsonError, parseJson } from '#engine/values';
import { createPieceParser } from '#runtime/facts';
import { random } from '../../support/random.ts';

const LEAVES = ['0', '1.0', '9007199254740993', 'null', '""', '"[{,"', '"\\"]"', '"\\\\"', '"€😀"', '[]', '{}'];
const LONG = `"${'x'.repeat(33_000)}"`;

function parseInChunks(text, chunkLength) {
  const parser = createPieceParser();
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + chunkLength();
    parser.write(text.slice(start, end));
  }
  return parser.end();
}

it('for random documents', () => {
  const { pick, int, chance } = random(1);
  const jsonOf = (depth) => {
    if (depth === 0 || chance(0.2)) return chance(0.03) ? LONG : pick(LEAVES);
    const items = Array.from({ length: int(5) }, () => pick(['', '', ' ']) + jsonOf(depth - 1));
    const members = items.map((item, at) => `"${pick(['a', '[', '__proto__'])}${at || ''}":${item}`);
    return chance(0.5) ? `[${items}]` : `{${members}}`;
  };

  for (let count = 0; count < 500; count++) {
    const text = jsonOf(4);
    const longest = pick([3, 50, 100_000]);
    expect(parseInChunks(text, () => 1 + int(longest))).toEqual(parseJson(text));
  }
});

it.each([
  '{"a":[1',
  '{"a":[1}]}',
  '{"a":[{]}}',
  '{"a":[[1]}',
  '{"a":[1]]}',
  '{"a":"[',
  '{"a":[LONG,]}',
  '{"a":[LONG,,1]}',
  '',
])('refuses %s', (text) => {
  expect(() => parseInChunks(text.replace('LONG', LONG), () => 7)).toThrow(JsonError);
});
