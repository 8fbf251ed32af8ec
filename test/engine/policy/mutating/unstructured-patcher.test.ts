/** Mutations of custom resources, which the API server holds as unstructured data. */

import { describe, expect, test } from 'vitest';
import { type Json, objectAt } from '#engine/values';
import {
  apply,
  decide,
  jsonPatch,
  mutating,
  neverReinvoked,
  policies,
  request,
  verdict,
  widgets,
} from '../../../support/fixtures/policies.ts';

const DEFINITION = widgets(`
  tags: {type: array, x-kubernetes-list-type: set, items: {type: string}},
  more: {type: array, x-kubernetes-list-type: set, items: {type: string}, default: [d]},
  free: {type: object, x-kubernetes-preserve-unknown-fields: true},
  ratio: {type: number},
  note: {type: string}`);

const EMPTY = apply('Object{spec: Object.spec{tags: []}}');
const TOUCH = jsonPatch('[JSONPatch{op: "add", path: "/metadata/labels", value: {"a": "b"}}]');
const FAILING_TEST = jsonPatch('[JSONPatch{op: "test", path: "/kind", value: "Gadget"}]');
const NO_OPERATIONS = jsonPatch('true ? [] : [JSONPatch{op: "remove", path: "/spec"}]');
const WHOLE = apply('Object{spec: Object.spec{ratio: 1.0}}');

function note(expression: string): string {
  return apply(`Object{spec: Object.spec{note: ${expression}}}`);
}

const FORM = note('object.spec.tags == null ? "null" : string(object.spec.tags.size())');
const NUMBER = note('type(object.spec.ratio) == double ? "double" : "int"');

test.each<{ readonly name: string; readonly mutations: readonly string[]; readonly spec: Json }>([
  { name: 'an empty list literal is null in the result', mutations: [EMPTY], spec: { more: ['d'], tags: null } },
  {
    name: 'an empty list literal is a list for later expressions',
    mutations: [EMPTY, FORM],
    spec: { more: ['d'], tags: null, note: '0' },
  },
  {
    name: 'a copy of an empty list literal is a list for later expressions too',
    mutations: [
      EMPTY,
      apply('Object{spec: Object.spec{free: Object.spec.free{l: object.spec.tags}}}'),
      note('string(object.spec.free.l.size())'),
    ],
    spec: { more: ['d'], tags: null, free: { l: null }, note: '0' },
  },
  {
    name: 'after a JSON Patch, an empty list literal is null for later expressions',
    mutations: [EMPTY, TOUCH, FORM],
    spec: { more: ['d'], tags: null, note: 'null' },
  },
  {
    name: 'after a JSON Patch without operations, an empty list literal is null too',
    mutations: [EMPTY, NO_OPERATIONS, FORM],
    spec: { more: ['d'], tags: null, note: 'null' },
  },
  {
    name: 'after a JSON Patch whose test fails, an empty list literal is still a list',
    mutations: [EMPTY, FAILING_TEST, FORM],
    spec: { more: ['d'], tags: null, note: '0' },
  },
  {
    name: 'a field with a default gets it in place of an empty list literal',
    mutations: [apply('Object{spec: Object.spec{more: []}}'), note('string(object.spec.more.size())')],
    spec: { more: ['d'], note: '1' },
  },
  {
    name: 'items can be merged into an empty list literal',
    mutations: [EMPTY, apply('Object{spec: Object.spec{tags: ["a"]}}')],
    spec: { more: ['d'], tags: ['a'] },
  },
  {
    name: 'a whole double is a double for later expressions',
    mutations: [WHOLE, NUMBER],
    spec: { more: ['d'], ratio: 1, note: 'double' },
  },
  {
    name: 'after a JSON Patch, a whole double is an integer',
    mutations: [WHOLE, TOUCH, NUMBER],
    spec: { more: ['d'], ratio: 1, note: 'int' },
  },
  {
    name: 'a whole double in a JSON Patch is an integer for later expressions',
    mutations: [jsonPatch('[JSONPatch{op: "add", path: "/spec/ratio", value: 2.0}]'), NUMBER],
    spec: { more: ['d'], ratio: 2, note: 'int' },
  },
])('$name', ({ mutations, spec }) => {
  const rule = '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}';
  const set = policies(DEFINITION + mutating({ rule, spec: neverReinvoked(...mutations) }));
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'web' }, spec: { more: ['d'] } };
  const { verdict, object } = decide(set, 'mutate', request(widget));
  expect(verdict.status?.message).toBeUndefined();
  expect(objectAt(object, 'spec')).toEqual(spec);
});

describe('a JSON Patch that changes the kind or version of a custom resource', () => {
  const rule = '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}';
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'web' } };

  test.each([
    [
      'to a list',
      '{op: "replace", path: "", value: [1]}',
      `couldn't get version/kind; json parse error: json: cannot unmarshal array into Go value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }`,
    ],
    ['to null', '{op: "replace", path: "", value: null}', "Object 'Kind' is missing in 'null'"],
    [
      'to a number',
      '{op: "add", path: "/kind", value: 5}',
      "couldn't get version/kind; json parse error: json: cannot unmarshal number into Go struct field .kind of type string",
    ],
    [
      'to an invalid apiVersion',
      '{op: "add", path: "/apiVersion", value: "a/b/c"}',
      'unexpected GroupVersion string: a/b/c',
    ],
    [
      'to an unknown version',
      '{op: "add", path: "/apiVersion", value: "example.com/v2"}',
      'failed to convert object: request to convert CR from an invalid group/version: example.com/v2',
    ],
    [
      'to another group',
      '{op: "add", path: "/apiVersion", value: "v1"}',
      'failed to convert object: /v1, Kind=Widget is unstructured and is not suitable for converting to "example.com/v1"',
    ],
  ])('%s denies the request', (_change, operation, error) => {
    const mutation = jsonPatch(`[JSONPatch${operation}]`);
    const set = policies(DEFINITION + mutating({ rule, spec: neverReinvoked(mutation) }));
    expect(verdict(set, 'mutate', request(widget))).toBe(`500 Internal error occurred: ${error}`);
  });
});
