import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { compileIn, environment } from '#compiler/compile/expressions/compile-expression.ts';
import { SLOTS } from '#engine/policy/evaluation/environment.ts';

interface Row {
  readonly expr: string;
  readonly error: string;
}

const rows = (name: string): Row[] =>
  readFileSync(new URL(name, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));

const ENV = environment('applyConfiguration', { params: true, variables: [] });

/** Expressions with the texts that the API server prints for them. */
describe.each(['syntax-errors.jsonl', 'check-errors.jsonl'])('%s', (name) => {
  test.each(rows(name))('$expr', ({ expr, error }) => {
    expect(errorOf(expr)).toBe(error);
  });
});

/** The API server's text, or `undefined` when the expression compiles. */
function errorOf(expr: string): string | undefined {
  const compiled = compileIn(ENV, expr, [], SLOTS);
  return compiled.ok ? undefined : compiled.error;
}

describe('within the limits of the parser', () => {
  test.each([
    ['249 nested parentheses', `${'('.repeat(249)}1${')'.repeat(249)}`],
    ['249 nested lists', `${'['.repeat(249)}1${']'.repeat(249)}`],
    ['250 operators in a row', Array(251).fill('1').join(' + ')],
    ['250 selections', `object${'.a'.repeat(250)}`],
    ['125 nested loops', nestedLoops(125)],
    ['1,000 terms of a chain of &&', Array(1000).fill('true').join(' && ')],
  ])('%s', (_rule, expr) => {
    expect(errorOf(expr)).toBeUndefined();
  });
});

describe('beyond the limits of the parser', () => {
  test.each([
    ['250 nested parentheses', `${'('.repeat(250)}1${')'.repeat(250)}`, 'expression recursion limit exceeded: 250'],
    ['251 operators in a row', Array(252).fill('1').join(' + '), 'max recursion depth exceeded'],
    ['251 selections', `object${'.a'.repeat(251)}`, 'max recursion depth exceeded'],
    [
      '100,001 characters',
      `"${'a'.repeat(99_999)}"`,
      'expression code point size exceeds limit: size: 100001, limit 100000',
    ],
  ])('%s', (_rule, expr, message) => {
    expect(errorOf(expr)).toBe(`compilation failed: ERROR: <input>:-1:0: ${message}`);
  });
});

function nestedLoops(depth: number): string {
  return Array.from({ length: depth }).reduce<string>((inner, _, index) => `[1].all(x${index}, ${inner})`, 'true');
}
