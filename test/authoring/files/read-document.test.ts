import { expect, it } from 'vitest';
import { readDocument } from '#authoring/files/read-document.ts';
import { InputError } from '#engine/diagnostics';

it('objects in a document are read as manifests', () => {
  const text = 'mode: 0400\nbase: &base {a: 9007199254740993}\nother: {<<: *base, b: yes}';
  expect(readDocument('tests.yaml', text)).toEqual({
    mode: 256,
    base: { a: 9007199254740993n },
    other: { a: 9007199254740993n, b: true },
  });
});

it.each([
  ['an unknown anchor', 'a: *nope', 'tests.yaml:1:4: error: unknown anchor `nope`'],
  ['a repeated key', 'a: 1\na: 2', 'tests.yaml:2:1: error: the key is repeated'],
  ['two documents', 'a: 1\n---\nb: 2', '`tests.yaml` has more than one document'],
])('%s is an error with its place', (_, text, message) => {
  expect(() => readDocument('tests.yaml', text)).toThrow(InputError);
  expect(() => readDocument('tests.yaml', text)).toThrow(message);
});
