import { describe, expect, it } from 'vitest';
import { Duration, Uint } from '#engine/cel/runtime.ts';
import { comparableLists } from '#engine/policy/library/comparable-lists.ts';
import { Double } from '#engine/values';
import { error, rows } from '../../../support/rows.ts';

const run = rows(comparableLists);
const none = error('no such overload');

type Row = readonly [rule: string, id: string, args: readonly unknown[], result: unknown];

const TABLE: readonly Row[] = [
  ['equal neighbours are sorted', 'list_int_is_sorted_bool', [[1, 1, 2]], true],
  ['a smaller element after a larger one is not sorted', 'list_int_is_sorted_bool', [[2, 1]], false],
  ['an empty list is sorted', 'list_int_is_sorted_bool', [[]], true],
  ['neighbours of different types are sorted', 'list_int_is_sorted_bool', [[1, 'a']], true],
  ['an element that has no order is an error', 'list_int_is_sorted_bool', [[1, null]], none],

  ['the sum of ints', 'list_int_sum_int', [[1, 2]], 3],
  ['the sum of no doubles is the double 0', 'list_double_sum_double', [[]], new Double(0)],
  ['the sum of durations', 'list_duration_sum_duration', [[new Duration(1n), new Duration(2n)]], new Duration(3n)],
  ['a sum of ints can overflow', 'list_int_sum_int', [[9223372036854775807n, 1]], error('integer overflow')],
  [
    'a sum of uints can overflow',
    'list_uint_sum_uint',
    [[new Uint(2n ** 64n - 1n), new Uint(1n)]],
    error('unsigned integer overflow'),
  ],
  ['the sum of an int and a double is an error', 'list_int_sum_int', [[1, 2.5]], none],

  ['the maximum of several number types', 'list_int_max_int', [[1, 2.5, new Uint(0n)]], 2.5],
  ['the minimum', 'list_int_min_int', [[3, 1, 2]], 1],
  ['an empty list has no maximum', 'list_int_max_int', [[]], error('max called on empty list')],
  ['an empty list has no minimum', 'list_int_min_int', [[]], error('min called on empty list')],
  ['the maximum is NaN if that is first', 'list_double_max_double', [[Number.NaN, 1.5]], Number.NaN],
  ['the maximum ignores NaN later', 'list_double_max_double', [[1.5, Number.NaN]], 1.5],
  ['the maximum ignores an element of another type', 'list_int_max_int', [[1, 'a']], 1],
  ['the maximum of an element that has no order is an error', 'list_int_max_int', [[1, null]], none],

  ['indexOf finds an equal number of another type', 'list_a_index_of_int', [['a', 1], new Double(1)], 1],
  ['indexOf is -1 for a missing element', 'list_a_index_of_int', [[1], 2], -1],
  ['lastIndexOf finds the last one', 'list_a_last_index_of_int', [[1, 2, 1], 1], 2],
];

describe('lists', () => {
  it.each(TABLE)('%s (%s)', (_rule, id, args, result) => {
    expect(run(id, ...args)).toEqual(result);
  });

  it('the first overload of sum is that of ints, so that the sum of an empty list of unknown type is an int', () => {
    expect(comparableLists.overloads.find(({ name }) => name === 'sum')?.id).toBe('list_int_sum_int');
  });
});
