/** A merge by lines must leave a valid file valid. */
import { expect, it } from 'vitest';
import { withSyntaxCheck } from '#fleet/scaffold/upgrade/syntax.ts';

const check = (name, yours, text) => withSyntaxCheck(name, yours, { text, hasConflict: false });

it.each([
  ['a repeated table', 'a.toml', '[a]\nb = 1\n', '[a]\nb = 2\n[a]\nb = 1\n'],
  ['a missing comma', 'package.json', '{\n"a": 1\n}\n', '{\n"a": 1\n"b": 2\n}\n'],
  ['a repeated key', 'package.json', '{\n\t"a": 1\n}\n', '{\n\t"a": 2,\n\t"a": 1\n}\n'],
])('%s in %s is a conflict', (_, name, yours, text) => {
  expect(check(name, yours, text)).toEqual({ hasConflict: true, text: expect.stringMatching(/^=======$/m) });
});

it.each([
  ['a valid result', 'a.toml', 'a = 1\n', 'a = 1\nb = 2\n'],
  ['a file that was invalid before', 'a.toml', 'a =\n', 'a =\nb = 2\n'],
  ['a file of another format', '.gitignore', '', '[a\n'],
])('%s is merged', (_, name, yours, text) => {
  expect(check(name, yours, text)).toEqual({ hasConflict: false, text });
});
