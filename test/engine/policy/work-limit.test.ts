/** Objects that a hostile user of a cluster can create. Each is decided within its steps, or ends as undecided. */
import { describe, expect, test } from 'vitest';
import type { AdmissionRequest } from '#engine/kubernetes';
import { type Answer, admit, NO_FACTS, type Phase } from '#engine/policy';
import { type Json, type JsonObject, Work } from '#engine/values';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  POD,
  policies,
  request,
  validating,
  validation,
  widgets,
} from '../../support/fixtures/policies.ts';

/** A tenth of what the server allows for a review. */
const STEPS = 10_000_000;

const WIDGETS = widgets(`
  free: {type: object, x-kubernetes-preserve-unknown-fields: true},
  note: {type: string},
  tags: {type: array, x-kubernetes-list-type: set, items: {type: string}},
  rules: {
    type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name],
    items: {type: object, properties: {
      name: {type: string}, level: {type: integer, default: 1},
      more: {type: array, items: {type: object, properties: {a: {type: string}}}}}}}`);

function widget(spec: JsonObject): AdmissionRequest {
  return request({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'web', namespace: 'shop' }, spec });
}

function list<T extends Json>(length: number, item: (index: number) => T): readonly T[] {
  return Array.from({ length }, (_, index) => item(index));
}

function map(length: number, key = 'k', value: Json = 'v'): JsonObject {
  return Object.fromEntries(list(length, (index) => `${key}${index}`).map((name) => [name, value]));
}

/** Lists around a value. */
function nested(levels: number, value: Json): Json {
  let inner = value;
  for (let level = 0; level < levels; level++) inner = [inner];
  return inner;
}

const LONG = 'x'.repeat(200_000);
const TOUCH = apply('Object{spec: Object.spec{note: "x"}}');
const RULES = apply('Object{spec: Object.spec{rules: [Object.spec.rules{name: "new"}]}}');

interface Row {
  readonly what: string;
  readonly phase: Phase;
  readonly yaml: string;
  readonly sent: () => AdmissionRequest;
  /** A part of the message, where the API server denies the object. */
  readonly denied?: string;
}

function change(what: string, mutations: readonly string[], sent: () => AdmissionRequest): Row {
  return { what, phase: 'mutate', yaml: WIDGETS + mutating({ spec: neverReinvoked(...mutations) }), sent };
}

function judge(what: string, yaml: string, sent: () => AdmissionRequest): Row {
  return { what, phase: 'validate', yaml, sent };
}

const pod = (annotations: JsonObject): AdmissionRequest =>
  request({ ...POD, metadata: { name: 'web', namespace: 'shop', annotations } });
const free = (fields: JsonObject): AdmissionRequest => widget({ free: fields });
/** One operation for each item of a list in the object. */
const each = (operation: string): string => jsonPatch(`object.spec.free.items.map(i, JSONPatch{${operation}})`);
const ITEMS = list(5_000, (index) => index);
const copyTo = (name: string): string => `JSONPatch{op: "copy", from: "/spec/free", path: "/spec/free/${name}"}`;
const MOVE =
  'JSONPatch{op: "move", from: "/spec/free/" + (i % 2 == 0 ? "m" : "n"), path: "/spec/free/" + (i % 2 == 0 ? "n" : "m")}';

/** What takes time proportional to the size of the object. */
const decided: readonly Row[] = [
  ...[30, 490].map((levels) => ({
    ...change(`a merge key that is a list nested ${levels} deep`, [RULES], () =>
      widget({ rules: [{ name: nested(levels, 'x') }] }),
    ),
    denied: 'name: expected string',
  })),
  change('10,000 items with one merge key', [RULES], () => widget({ rules: list(10_000, () => ({ name: 'a' })) })),
  change('10,000 items with merge keys', [RULES, RULES], () =>
    widget({ rules: list(10_000, (index) => ({ name: `n${index}` })) }),
  ),
  change('2,000 merge keys of 200 characters', [apply('Object{spec: Object.spec{tags: ["a"]}}')], () =>
    widget({ tags: list(2_000, (index) => `${index}${LONG.slice(0, 200)}`) }),
  ),
  change('a map of 10,000 keys', [TOUCH], () => free({ m: map(10_000) })),
  change('5,000 insertions at the front of a list', [each('op: "add", path: "/spec/free/items/0", value: i')], () =>
    free({ items: ITEMS }),
  ),
  change('copies that double an object', [jsonPatch(`[${list(12, (index) => copyTo(`x${index}`)).join()}]`)], () =>
    free({ a: [1] }),
  ),
  change(
    'a list of 20,000 numbers that all change',
    [jsonPatch('[JSONPatch{op: "replace", path: "/spec/free/l", value: object.spec.free.l.map(i, i + 1)}]')],
    () => free({ l: list(20_000, (index) => 2 * index) }),
  ),
  change(
    'a change inside lists nested 400 deep around 20,000 numbers',
    [jsonPatch(`[JSONPatch{op: "add", path: "/spec/free/l${'/0'.repeat(399)}/-", value: 1}]`)],
    () =>
      free({
        l: nested(
          399,
          list(20_000, (index) => index),
        ),
      }),
  ),
  {
    ...change(
      'a list index of 200,000 digits',
      [jsonPatch('[JSONPatch{op: "add", path: "/spec/free/items/" + object.spec.note, value: 1}]')],
      () => widget({ note: '1'.repeat(200_000), free: { items: [] } }),
    ),
    denied: 'value out of range',
  },
  change(
    'data of 500,000 characters with line breaks',
    [jsonPatch('[JSONPatch{op: "add", path: "/data/b", value: object.data.a}]')],
    () => {
      const data = { a: `${'QUJD'.repeat(16)}\n`.repeat(7_700) };
      return request({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'web', namespace: 'shop' }, data });
    },
  ),
  judge(
    '20,000 labels and 100 policies that select by them',
    list(100, (index) =>
      validating({ name: `p${index}`, spec: validation('true'), match: 'objectSelector: {matchLabels: {k1: v}}' }),
    ).join('---\n'),
    () => request({ ...POD, metadata: { name: 'web', namespace: 'shop', labels: map(20_000) } }),
  ),
  judge('lists of 1,000,000 numbers', validating({ spec: validation('has(object.spec)') }), () =>
    request({ ...POD, wide: list(1_000, () => list(1_000, (index) => index)) }),
  ),
];

/** What would take more: the number of steps, or of characters in an error or a patch, is a product of two sizes. */
const undecided: readonly Row[] = [
  change('10,000 faults in an item whose merge key has 200,000 characters', [TOUCH], () =>
    widget({ rules: [{ name: LONG, more: list(10_000, () => ({ a: 1 })) }] }),
  ),
  change(
    'items that each get the whole object in a merge',
    [
      apply(
        'Object{spec: Object.spec{free: Object.spec.free{all: object.spec.free.items.map(i, Object.spec.free.all{o: object})}}}',
      ),
    ],
    () => free({ items: ITEMS }),
  ),
  change(
    '5,000 operations that each add the whole object',
    [each('op: "add", path: "/spec/free/x", value: object')],
    () => free({ items: ITEMS }),
  ),
  change(
    '5,000 operations whose path has 200,000 characters',
    [each('op: "add", path: object.spec.note, value: i')],
    () => widget({ note: `/spec/${LONG}`, free: { items: ITEMS } }),
  ),
  change('5,000 tests of a large value', [each('op: "test", path: "/spec/free", value: object.spec.free')], () =>
    free({ items: ITEMS }),
  ),
  change(
    '5,000 copies beside a map of 5,000 keys',
    [each('op: "copy", from: "/spec/note", path: "/spec/free/m/x"')],
    () => widget({ note: 'x', free: { items: ITEMS, m: map(5_000) } }),
  ),
  change('5,000 moves of a large value', [jsonPatch(`object.spec.free.items.map(i, ${MOVE})`)], () =>
    free({ items: ITEMS, m: map(5_000) }),
  ),
  change(
    '10,000 changes below a key of 200,000 characters',
    [
      jsonPatch(
        '[JSONPatch{op: "replace", path: "/spec/free/" + object.spec.note, value: object.spec.free[object.spec.note].map(i, i + 1)}]',
      ),
    ],
    () => widget({ note: LONG, free: { [LONG]: list(10_000, (index) => 3 * index) } }),
  ),
  change(
    'a quantity of 200,000 digits',
    [
      jsonPatch(
        '[JSONPatch{op: "add", path: "/spec/containers/0/resources/limits", value: {"cpu": object.metadata.annotations.q}}]',
      ),
    ],
    () => pod({ q: '7'.repeat(200_000) }),
  ),
  judge(
    '300 messages of 200,000 spaces',
    validating({
      spec: `validations:\n${'- {expression: "false", messageExpression: "string(object.metadata.annotations.s)"}\n'.repeat(300)}`,
    }),
    () => pod({ s: ' '.repeat(200_000) }),
  ),
  judge(
    '100 warnings that quote 200,000 characters',
    validating({
      spec: `validations:\n${'- {expression: "ip(object.metadata.annotations.s).family() == 4"}\n'.repeat(100)}`,
      binding: 'validationActions: [Deny, Warn]',
    }),
    () => pod({ s: LONG }),
  ),
];

function answerTo({ phase, yaml, sent }: Row): Answer {
  return admit(policies(yaml), phase, sent(), NO_FACTS, new Work(STEPS));
}

describe('is decided', () => {
  test.each(decided)('$what', ({ denied, ...row }) => {
    const answer = answerTo(row);
    if (answer.kind !== 'outcome') throw new Error(JSON.stringify(answer));
    if (denied === undefined) expect(answer.verdict.status?.message).toBeUndefined();
    else expect(answer.verdict.status?.message).toContain(denied);
  });
});

describe('is undecided', () => {
  test.each(undecided)('$what', (row) => {
    expect(answerTo(row)).toMatchObject({
      kind: 'undecided',
      message: expect.stringMatching(/more computing|500 digits/),
      cause: 'excessive',
    });
  });
});
