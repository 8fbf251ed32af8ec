import { expect, it } from 'vitest';
import { sendingNulls } from '#compiler/webhook/null-metadata.ts';

const isNull = (...paths) => paths.map((path) => `o.?metadata${path}.orValue(dyn(0)) == null`).join(' || ');

it.each([
  ['the name, once', 'object.metadata.name != oldObject.metadata.name', isNull("[?'name']")],
  ['a label and its map', "object.metadata.labels.app == 'a'", isNull("[?'labels'][?'app']", "[?'labels']")],
])('an object with a null in %s is sent', (_, expression, test) => {
  expect(sendingNulls({ name: 'a', expression })).toEqual({
    name: 'a',
    expression: `${expression} || [object, oldObject].exists(o, ${test})`,
  });
});

it.each([
  ['reads only the request', "request.userInfo.username == 'a'"],
  ['reads nothing below the metadata', 'object.metadata != null'],
  ['does not parse', 'object.metadata.name =='],
])('a condition that %s stays as it is', (_, expression) => {
  expect(sendingNulls({ name: 'a', expression })).toEqual({ name: 'a', expression });
});
