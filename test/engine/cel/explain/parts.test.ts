/** The value and cost of each part of an expression, as authors see them. */
import { expect, test } from 'vitest';
import { formatCelValue, type Outline, outlineOf, type Part, partEvaluator } from '#engine/cel';
import { type EncodedExpression, functionTable, standardLibraries } from '#engine/cel/runtime.ts';
import { kubernetesLibraries } from '#engine/policy/library';
import { patchStructs } from '#engine/policy/mutating/object-values.ts';
import { parseJson } from '#engine/values';
import { codeOf } from '../evaluate.ts';

const OPTIONS = {
  slots: ['object'],
  functions: functionTable([...standardLibraries, ...kubernetesLibraries]),
  structs: patchStructs,
};

function outlined(source: string): Outline {
  const outline = outlineOf(source, codeOf(source) as EncodedExpression, {});
  if (!outline) throw new Error(`\`${source}\` has no outline`);
  return outline;
}

/** One line for each part: its text and value, indented below the part around it. */
function lines({ outline, result, parts, turns }: Part, indent = ''): readonly string[] {
  const value = result === undefined ? 'not needed' : formatCelValue(result, 60);
  return [
    `${indent}${outline.text} → ${value}`,
    ...parts.filter((part) => !part.outline.isObvious).flatMap((part) => lines(part, `${indent}  `)),
    ...turns.flatMap((turn) => [
      `${indent}  ${turn.variables.map(([name, item]) => `${name} = ${formatCelValue(item, 60)}`).join(', ')}`,
      ...turn.parts.flatMap((part) => lines(part, `${indent}    `)),
    ]),
  ];
}

test.each<[rule: string, source: string, object: string, parts: readonly string[]]>([
  [
    'a chain of && ends at the first false term',
    'object.a == 1 && object.b == 2 && object.c == 3',
    '{"a": 1, "b": 0}',
    [
      '  object.a == 1 → true',
      '    object.a → 1',
      '  object.b == 2 → false',
      '    object.b → 0',
      '  object.c == 3 → not needed',
    ],
  ],
  [
    'a chain of || goes on after an error',
    'object.a || object.b',
    '{"b": true}',
    ['  object.a → error: no such key: a', '  object.b → true'],
  ],
  [
    'only one branch of ?: is needed',
    'has(object.a) ? object.a : object.b + 1',
    '{"b": 1}',
    ['  has(object.a) → false', '  object.a → not needed', '  object.b + 1 → 2', '    object.b → 1'],
  ],
  [
    'orValue needs its argument only without a value',
    'object.?a.orValue(object.b)',
    '{"a": 1}',
    ['  object.?a → optional.of(1)', '  object.b → not needed'],
  ],
  [
    'all ends at the first item that is false',
    'object.all(c, c.n < 2)',
    '[{"n": 1}, {"n": 2}, {"n": 3}]',
    ['  c = {"n": 1}', '    c.n < 2 → true', '      c.n → 1', '  c = {"n": 2}', '    c.n < 2 → false', '      c.n → 2'],
  ],
  [
    'exists ends at the first item that is true',
    "object.exists(k, k == 'a')",
    '{"a": 1, "b": 2}',
    ['  k = "a"', "    k == 'a' → true"],
  ],
  [
    'a macro with two variables',
    'object.transformList(i, x, x > 1, i + x)',
    '[1, 2]',
    [
      '  i = 0, x = 1',
      '    x > 1 → false',
      '    i + x → not needed',
      '  i = 1, x = 2',
      '    x > 1 → true',
      '    i + x → 3',
    ],
  ],
  [
    'optMap binds its variable to the value',
    'object.?a.optMap(v, v + 1)',
    '{"a": 1}',
    ['  object.?a → optional.of(1)', '  v = 1', '    v + 1 → 2'],
  ],
  [
    'an inner variable hides the outer one with its name',
    'object.map(x, x.map(x, x + 1))',
    '[[1]]',
    ['  x = [1]', '    x.map(x, x + 1) → [2]', '      x = 1', '        x + 1 → 2'],
  ],
  [
    'a part in parentheses is shown without them',
    '(object.a || object.b) && object.a',
    '{"a": false, "b": false}',
    ['  object.a || object.b → false', '    object.a → false', '    object.b → false', '  object.a → not needed'],
  ],
])('%s', (_rule, source, object, parts) => {
  const [, ...inner] = lines(partEvaluator(outlined(source), OPTIONS, 1_000_000)([parseJson(object)]));
  expect(inner).toEqual(parts);
});

test('a part costs as much as the API server counts for it', () => {
  const { cost, parts } = partEvaluator(
    outlined('object.a == 1 && object.b == 2'),
    OPTIONS,
    1_000_000,
  )([{ a: 1, b: 2 }]);
  expect([cost, ...parts.map((part) => part.cost)]).toEqual([6, 3, 3]);
});

test.each([
  ["size(object.a) > 0 && 'x' in object.b", ['size(object.a) > 0', "'x' in object.b"]],
  ['!(object.a == [1, 2]) && -1 < object.b', ['!(object.a == [1, 2])', '-1 < object.b']],
  ['((object.a)) && object.b[object.c]', ['object.a', 'object.b[object.c]']],
  [
    "optional.of(object.a).hasValue() && object.b.f('(')".replace('.f(', '.contains('),
    ['optional.of(object.a).hasValue()', "object.b.contains('(')"],
  ],
])('the text of a part is what the author wrote: %s', (source, texts) => {
  expect(outlined(source).parts.map(({ start, end }) => source.slice(start, end))).toEqual(texts);
});

test.each<[value: string, most: number, text: string]>([
  ['{"name": "app", "image": "app:1", "ports": []}', 30, '{"name": "app", …}'],
  ['[1, 2, 3, 4, 5, 6, 7, 8]', 16, '[1, 2, 3, 4, …]'],
  ['"a long text without an end"', 10, '"a long t…'],
])('long values are shown by their beginning: %s', (value, most, text) => {
  expect(formatCelValue(parseJson(value), most)).toBe(text);
});
