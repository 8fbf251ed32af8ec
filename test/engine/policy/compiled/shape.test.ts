import { expect, test } from 'vitest';
import {
  eitherShape,
  listOfShape,
  mapOfShape,
  number,
  object,
  oneOfValues,
  optionalMember,
  string,
} from '#engine/policy/compiled/shape.ts';

const point = object({ x: number, names: optionalMember(listOfShape(string)) });

test.each<[string, unknown, string | undefined]>([
  ['accepts data of its type', { x: 1, names: ['a'] }, undefined],
  ['accepts data without an optional member', { x: 1 }, undefined],
  ['names the place of a fault in a list', { x: 1, names: ['a', 2] }, 'point.names[1] is not a string'],
  ['refuses data without a required member', {}, 'point.x is missing'],
  ['refuses an unknown member', { x: 1, y: 2 }, 'point has an unknown field y'],
  ['refuses a member of another type', { x: '1' }, 'point.x is not a number'],
])('a shape %s', (_rule, data, fault) => {
  expect(point(data, 'point')).toBe(fault);
});

test('a map names the place of a fault, and `either` accepts both types', () => {
  const map = mapOfShape(eitherShape(string, oneOfValues(1, 2)));
  expect(map({ a: 'x', b: 2 }, 'map')).toBeUndefined();
  expect(map({ a: 'x', b: 3 }, 'map')).toBe('map.b is not a string');
});
