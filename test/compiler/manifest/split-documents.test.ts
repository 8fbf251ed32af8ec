import fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitDocuments } from '#compiler/manifest';

it('finds the same documents wherever the chunks end', () => {
  const part = fc.constantFrom('{"a":"}\\""}', '{"items":[{},{}]}', '{', '\n', '\n---\n', 'a: b', '--');
  fc.assert(
    fc.property(fc.array(part), (parts) => {
      expect([...splitDocuments(parts.join('').split(''))]).toEqual([...splitDocuments([parts.join('')])]);
    }),
    { seed: 1, numRuns: 500 },
  );
});

function* endless(first: string, rest: string): Generator<string> {
  yield first;
  for (;;) yield rest;
}

it.each(['{"a": 1}', '---\na: 1\n'])('does not wait for the end of the input: %j', (text) => {
  const [, second] = splitDocuments(endless('', text));
  expect(second?.text).toContain('1');
});

it.each([
  ['a: ', 'YAML document is larger than the limit of 32 MiB'],
  ['{"a": "', 'JSON document is larger than the limit of 128 MiB'],
])('refuses a document that never ends: %s', { timeout: 60_000 }, (start, message) => {
  expect(() => [...splitDocuments(endless(start, 'x'.repeat(2 ** 20)))]).toThrow(message);
});

it.each(['"}', '\\', '\\"}', '\\\\', ''])('finds the end of the JSON string %j', (a) => {
  const documents = [...splitDocuments([JSON.stringify({ a }).repeat(2)])];
  expect(documents.map(({ json }) => json?.value)).toEqual([{ a }, { a }]);
});
