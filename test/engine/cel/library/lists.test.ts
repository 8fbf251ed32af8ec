import { describe, expect, it } from 'vitest';
import { sortedIndices } from '#engine/cel/library/go-sort.ts';
import { lists } from '#engine/cel/library/lists.ts';
import { sets } from '#engine/cel/library/sets.ts';
import { CelError, Uint, type Value } from '#engine/cel/runtime.ts';
import { Double } from '#engine/values';
import { error, rows, someWork } from '../../../support/rows.ts';

const run = rows(lists);
const runSets = rows(sets);

type Row = readonly [rule: string, id: string, args: readonly unknown[], result: unknown];

const TABLE: readonly Row[] = [
  ['slice returns the elements from start to end', 'list_slice', [[1, 2, 3], 1, 3], [2, 3]],
  [
    'slice refuses negative indexes first',
    'list_slice',
    [[1, 2, 3], -1, 4],
    error('cannot slice(-1, 4), negative indexes not supported'),
  ],
  [
    'then a start after the end',
    'list_slice',
    [[1, 2, 3], 5, 4],
    error('cannot slice(5, 4), start index must be less than or equal to end index'),
  ],
  ['then an end after the list', 'list_slice', [[1, 2, 3], 0, 4], error('cannot slice(0, 4), list is length 3')],

  ['flatten removes one level', 'list_flatten', [[1, [2, [3]]]], [1, 2, [3]]],
  ['flatten(n) removes n levels', 'list_flatten_int', [[1, [2, [3, [4]]]], 2], [1, 2, 3, [4]]],
  ['flatten(0) removes nothing', 'list_flatten_int', [[1, [2]], 0], [1, [2]]],
  ['flatten refuses a negative level', 'list_flatten_int', [[1], -1], error('level must be non-negative')],
  ['flatten refuses an int', 'list_flatten', [5], error('no such overload: int.flatten()')],
  ['flatten refuses a map', 'list_flatten_int', [{}, 1], error('no such overload: map(dyn, dyn).flatten(int)')],

  ['range counts from zero', 'lists_range', [3], [0, 1, 2]],
  ['the range of a negative number is empty', 'lists_range', [-1], []],
  [
    'a range that exceeds the cost limit is not built',
    'lists_range',
    [1_000_000],
    error('operation cancelled: actual cost limit exceeded'),
  ],

  ['reverse returns the last element first', 'list_reverse', [[1, 2]], [2, 1]],
  [
    'distinct keeps the first of equal elements',
    'list_distinct',
    [[1, new Double(1), new Uint(1n), '1', null, null]],
    [1, '1', null],
  ],
  ['distinct keeps every NaN', 'list_distinct', [[Number.NaN, Number.NaN]], [Number.NaN, Number.NaN]],

  [
    'sort orders strings by code point',
    'list_string_sort',
    [['b', 'a', '\u{10000}', '\uffff']],
    ['a', 'b', '\uffff', '\u{10000}'],
  ],
  ['sort refuses several types', 'list_int_sort', [[1, 'a']], error('list elements must have the same type')],
  ['sort refuses int with uint', 'list_int_sort', [[1, new Uint(1n)]], error('list elements must have the same type')],
  ['sort refuses null', 'list_int_sort', [[null]], error('list elements must be comparable')],
  ['sort does not move NaN', 'list_double_sort', [[1.5, Number.NaN, 0.5]], [1.5, Number.NaN, 0.5]],
  [
    'sortBy orders by the keys',
    'list_int_sortByAssociatedKeys',
    [
      ['a', 'b', 'c'],
      [3, 1, 2],
    ],
    ['b', 'c', 'a'],
  ],
];

describe('lists', () => {
  it.each(TABLE)('%s (%s)', (_rule, id, args, result) => {
    expect(run(id, ...args)).toEqual(result);
  });

  it('distinct does not run when its cost exceeds the limit', () => {
    expect(run('list_distinct', new Array(1000).fill('a'))).toEqual(
      error('operation cancelled: actual cost limit exceeded'),
    );
  });
});

describe('sort', () => {
  it('is stable up to twelve elements', () => {
    expect(sortedIndices(12, () => false)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
  });

  it('leaves equal elements in the order of Go', () => {
    const order = sortedIndices(20, (left, right) => left % 3 < right % 3);
    expect(order).toEqual([9, 18, 15, 3, 12, 0, 6, 10, 7, 4, 13, 16, 1, 19, 8, 5, 11, 14, 2, 17]);
  });

  it.each([13, 50, 51, 257, 1000])('orders %d elements', (length) => {
    const keys = Array.from({ length }, (_, index) => (index * 7919) % 101);
    const sorted = sortedIndices(length, (left, right) => (keys[left] ?? 0) < (keys[right] ?? 0));
    expect(new Set(sorted).size).toBe(length);
    expect(sorted.map((index) => keys[index])).toEqual(keys.toSorted((left, right) => left - right));
  });

  it('orders 3,000 elements with only two keys', () => {
    const length = 3000;
    const sorted = sortedIndices(length, (left, right) => left % 2 < right % 2);
    expect(sorted.map((index) => index % 2)).toEqual(Array.from({ length }, (_, index) => (index < 1500 ? 0 : 1)));
  });
});

describe('costs', () => {
  it.each<readonly [string, string, readonly Value[], Value, number]>([
    ['slice costs the size of its result', 'list_slice', [[1, 2, 3], 0, 2], [1, 2], 13],
    ['range costs its number', 'lists_range', [5], [0, 1, 2, 3, 4], 16],
    ['flatten costs the size times the levels', 'list_flatten_int', [[1, [2]], 3], [1, 2], 17],
    ['sort costs twice the square of the size', 'list_int_sort', [[3, 1, 2]], [1, 2, 3], 29],
    ['sort costs more for strings', 'list_string_sort', [['b', 'a', 'c']], ['a', 'b', 'c'], 29],
    ['sortBy costs the size of the keys', 'list_int_sortByAssociatedKeys', [['a'], [1, 2]], ['a'], 19],
  ])('%s (%s)', (_rule, id, args, result, cost) => {
    expect(lists.overloads.find((row) => row.id === id)?.cost?.(args, result, id, someWork())).toBe(cost);
  });

  it('an error as the result has the size 1', () => {
    const slice = lists.overloads.find((row) => row.id === 'list_slice');
    expect(slice?.cost?.([[1], 2, 1], new CelError('cannot'), 'list_slice', someWork())).toBe(12);
  });
});

describe('sets', () => {
  it.each<readonly [string, string, readonly [unknown, unknown], unknown]>([
    ['contains is true when all elements are in the list', 'list_sets_contains_list', [[1, 2], [new Double(1)]], true],
    ['contains is false when an element is not in the list', 'list_sets_contains_list', [[1], [1, 2]], false],
    ['the empty list contains the empty list', 'list_sets_contains_list', [[], []], true],
    ['equivalent ignores repeated elements', 'list_sets_equivalent_list', [[1, 1], [1]], true],
    ['equivalent needs the elements of both lists', 'list_sets_equivalent_list', [[1, 2], [1]], false],
    [
      'intersects is true for one common element',
      'list_sets_intersects_list',
      [
        [1, 2],
        [2, 3],
      ],
      true,
    ],
    ['intersects is false for an empty list', 'list_sets_intersects_list', [[1], []], false],
  ])('%s (%s)', (_rule, id, args, result) => {
    expect(runSets(id, ...args)).toBe(result);
  });

  it.each<readonly [string, number]>([
    ['list_sets_contains_list', 7],
    ['list_sets_intersects_list', 7],
    ['list_sets_equivalent_list', 13],
  ])('%s costs the product of the sizes', (id, cost) => {
    const lengths = [
      [1, 2, 3],
      [1, 2],
    ];
    expect(sets.overloads.find((row) => row.id === id)?.cost?.(lengths, true, id, someWork())).toBe(cost);
  });
});
