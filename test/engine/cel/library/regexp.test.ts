import { describe, expect, it } from 'vitest';
import { cachingRegexpCompiler, compileRegexp, type Regexp } from '#engine/cel/library/regexp.ts';
import { someWork } from '../../../support/rows.ts';

function compiled(pattern: string): Regexp {
  const regexp = compileRegexp(pattern, someWork());
  if ('error' in regexp) throw new Error(regexp.error);
  return regexp;
}

describe('matching', () => {
  it.each<readonly [string, string, string, boolean]>([
    ['a match can be anywhere', 'b', 'abc', true],
    ['$ is only the end of the text', 'a$', 'a\n', false],
    ['\\w only matches ASCII', '^\\w$', 'é', false],
    ['\\s does not match a vertical tab', '\\s', '\v', false],
    ['. matches one code point', '^.$', '😀', true],
    ['. does not match a line break', '.', '\n', false],
    ['a negated class matches a line break', '[^a]', '\n', true],
    ['k without case matches the Kelvin sign', '(?i)^k$', '\u212a', true],
    ['{,2} is text', 'a{,2}', 'a{,2}', true],
    ['a group can have a name', '(?P<a>x)(?<b>y)', 'xy', true],
    ['two groups can have the same name', '(?P<a>x)(?P<a>y)', 'xy', true],
    ['the name of a group can start with a digit', '(?P<1>a)', 'a', true],
    ['the name of a group can be `constructor`', '(?P<constructor>a)', 'a', true],
    ['quoted text has no special characters', '\\Qa.b\\E', 'axb', false],
    ['Unicode classes can have long names', '^\\p{Uppercase_Letter}$', 'A', true],
    ['the names of Unicode classes ignore case', '^[\\p{ASCII}\\pl]$', 'A', true],
  ])('%s', (_rule, pattern, text, matches) => {
    expect(compiled(pattern).test(text, someWork())).toBe(matches);
  });

  it('find returns the leftmost match, by the first alternative', () => {
    expect(compiled('a|ab').find('xab', someWork())).toBe('a');
    expect(compiled('z').find('xab', someWork())).toBe('');
  });

  it.each<readonly [string, string, number, readonly string[]]>([
    ['[0-9]*', 'abc 123', -1, ['', '', '', '', '123']],
    ['a|', 'baa', -1, ['', 'a', 'a']],
    ['', 'é😀', -1, ['', '', '']],
    ['a', 'aaa', 2, ['a', 'a']],
    ['a', 'aaa', 0, []],
    ['z', 'aaa', -1, []],
  ])('findAll of /%s/ in `%s` with the limit %d', (pattern, text, limit, matches) => {
    expect(compiled(pattern).findAll(text, limit, someWork())).toEqual(matches);
  });
});

describe('the error of', () => {
  it.each<readonly [string, string]>([
    ['(', 'missing closing ): `(`'],
    ['(?P<n>a(?P<n>b', 'missing closing ): `(?P<n>a(?P<n>b`'],
    ['a)', 'unexpected ): `a)`'],
    ['x[a', 'missing closing ]: `[a`'],
    ['*', 'missing argument to repetition operator: `*`'],
    ['a**', 'invalid nested repetition operator: `**`'],
    ['a{1001}', 'invalid repeat count: `{1001}`'],
    ['(a{100}){100}', 'invalid repeat count: `{100}`'],
    ['(a{1,1000}){1,1000}', 'invalid repeat count: `{1,1000}`'],
    ['[b-a]', 'invalid character class range: `b-a`'],
    ['\\p{Foo}', 'invalid character class range: `\\p{Foo}`'],
    ['[[:foo:]]', 'invalid character class range: `[:foo:]`'],
    ['\\8', 'invalid escape sequence: `\\8`'],
    ['\\u0041', 'invalid escape sequence: `\\u`'],
    ['a\\', 'trailing backslash at end of expression: ``'],
    ['(?=a)', 'invalid or unsupported Perl syntax: `(?=`'],
    ['(?<=a)', 'invalid named capture: `(?<=a)`'],
    ['(?P<', 'invalid or unsupported Perl syntax: `(?P`'],
    ['(?P<a', 'invalid named capture: `(?P<a`'],
    ['(?P<a b>c)', 'invalid named capture: `(?P<a b>`'],
  ])('%s', (pattern, message) => {
    expect(compileRegexp(pattern, someWork())).toEqual({ error: `error parsing regexp: ${message}` });
  });

  it('more than a thousand levels', () => {
    const pattern = `${'('.repeat(1001)}${')'.repeat(1001)}`;
    const error = `error parsing regexp: expression nests too deeply: \`${pattern}\``;
    expect(compileRegexp(pattern, someWork())).toEqual({ error });
  });
});

it('a caching compiler keeps the last patterns that fit, and always the last one', () => {
  const space = 2 * (500 + compiled('a').size);
  const compiler = cachingRegexpCompiler(space);
  const compile = (pattern: string) => compiler(pattern, someWork());
  const first = compile('a');
  expect(compile('a')).toBe(first);
  compile('b');
  expect(compile('a')).toBe(first);
  const long = compile('c{1000}');
  expect(compile('c{1000}')).toBe(long);
  expect(compile('a')).not.toBe(first);
});
