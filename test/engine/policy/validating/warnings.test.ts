import { describe, expect, test } from 'vitest';
import { filterWarnings } from '#engine/policy/validating/warnings.ts';

describe('the client gets', () => {
  test.each<[string, readonly string[], readonly string[]]>([
    ['no empty and no repeated warnings', ['a', '', 'b', 'a'], ['a', 'b']],
    ['no warnings with control characters', ['a\nb', 'a\tb', 'a\u0085b', 'c'], ['c']],
    ['all warnings in full up to 4096 runes', ['x'.repeat(4000), 'y'.repeat(96)], ['x'.repeat(4000), 'y'.repeat(96)]],
    [
      'each warning cut to 256 runes when they are longer together',
      ['x'.repeat(4000), 'y'.repeat(97)],
      ['x'.repeat(256), 'y'.repeat(97)],
    ],
    ['a single warning cut when it is too long', ['x'.repeat(5000)], ['x'.repeat(256)]],
    ['characters beyond 16 bits as one rune each', ['😀'.repeat(5000)], ['😀'.repeat(256)]],
  ])('%s', (_rule, raw, sent) => {
    expect(filterWarnings(raw)).toEqual(sent);
  });

  test('cut warnings until 4096 runes are reached', () => {
    const raw = Array.from({ length: 40 }, (_unused, index) => `${index} `.padEnd(300, 'x'));
    expect(filterWarnings(raw)).toHaveLength(16);
  });
});
