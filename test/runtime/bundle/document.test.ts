import { expect, it } from 'vitest';
import { parseDocument, toBytes } from '#runtime/bundle/document.ts';

it.each([1, 3])('a reader of version 3 reads version %i', (version) => {
  expect(parseDocument(toBytes(`{"note":${version},"a":1}`), 'note', 3)).toEqual({ a: 1 });
});

it.each([
  { text: '{"note":4}', code: 'newer-format', message: 'note version 4 is newer than 3' },
  { text: '{"note":0}', code: 'corrupt', message: 'does not say its version' },
  { text: '{"note":1.5}', code: 'corrupt', message: 'does not say its version' },
  { text: '{"note":"1"}', code: 'corrupt', message: 'does not say its version' },
  { text: '[]', code: 'corrupt', message: 'is not a JSON object' },
  { text: '{', code: 'corrupt', message: 'is not JSON' },
])('$text is refused as $code', ({ text, code, message }) => {
  expect(() => parseDocument(toBytes(text), 'note', 3)).toThrow(
    expect.objectContaining({ code, message: expect.stringContaining(message) }),
  );
});

it('a document with a byte that is not UTF-8 is refused, and not repaired', () => {
  const bytes = toBytes('{"note":1,"a":"?"}').map((byte) => (byte === 0x3f ? 0xff : byte));
  expect(() => parseDocument(bytes, 'note', 3)).toThrow('is not JSON');
});
