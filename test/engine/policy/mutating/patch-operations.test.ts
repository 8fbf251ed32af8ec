import { expect, test } from 'vitest';
import { Duration, Timestamp, Uint, type Value } from '#engine/cel/runtime.ts';
import { nativeLists } from '#engine/policy/mutating/native-lists.ts';
import { JsonPatchValue, ObjectValue } from '#engine/policy/mutating/object-values.ts';
import { patchOperations } from '#engine/policy/mutating/patch-operations.ts';
import { Double } from '#engine/values';

const container = new ObjectValue('Object.spec.containers', new Map<string, Value>([['name', 'app']]));

test.each<[string, Value, unknown]>([
  ['an int is a number', 5, 5],
  ['an int beyond 2^53 is a string', 2n ** 60n, '1152921504606846976'],
  ['a uint beyond 2^53 is a string', new Uint(2n ** 60n), '1152921504606846976'],
  ['a whole double is a number', new Double(2), 2],
  ['bytes are in base64', Uint8Array.from([97]), 'YQ=='],
  ['a duration is in seconds', new Duration(5_400_000_000_000n), '5400s'],
  ['a negative duration has a fraction', new Duration(-1_000_001_000n), '-1.000001s'],
  ['a very short duration has no exponent', new Duration(1n), '0.000000001s'],
  ['a timestamp is in UTC', new Timestamp(1_672_531_200_500_000_000n, 0), '2023-01-01T00:00:00.5Z'],
  [
    'a timestamp keeps its offset',
    new Timestamp(1_672_527_600_123_456_789n, 7200),
    '2023-01-01T01:00:00.123456789+02:00',
  ],
  ['a timestamp before 1970 keeps its fraction', new Timestamp(-1n, -5400), '1969-12-31T22:29:59.999999999-01:30'],
  [
    'the first timestamp has four digits for its year',
    new Timestamp(-62_135_596_800_000_000_000n, 0),
    '0001-01-01T00:00:00Z',
  ],
  ['an Object is a map', container, { name: 'app' }],
  ['an Object in a list is a map', [container], [{ name: 'app' }]],
])('in the value of a JSONPatch, %s', (_rule, value, json) => {
  const patch = new JsonPatchValue({ op: 'add', path: '/a', from: '' }, value);
  expect(patchOperations([patch], nativeLists([]))).toEqual({ operations: [{ op: 'add', path: '/a', value: json }] });
});
