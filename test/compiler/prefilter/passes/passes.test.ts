/** Each pass of the prefilter's compiler, as CEL before and after. */

import { expect, it } from 'vitest';
import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { evaluatorIn } from '#compiler/prefilter/binding-filter.ts';
import { joinLoops } from '#compiler/prefilter/join-loops.ts';
import { CLAUSE_PASSES, CONDITION_PASSES, FAMILY_PASSES } from '#compiler/prefilter/passes/index.ts';
import {
  BOOL_SHAPE,
  listShape,
  NOTHING,
  optionalField,
  requiredField,
  STRING_SHAPE,
  withFields,
} from '#compiler/prefilter/shapes.ts';
import { translator } from '#compiler/prefilter/translate/translate.ts';
import { and, not, or } from '#compiler/prefilter/tree/logic.ts';
import { constant, isCall, mapArgs, TooComplex, unknown } from '#compiler/prefilter/tree/node.ts';
import { readTree } from '#compiler/prefilter/tree/read.ts';
import { types } from '#engine/cel';

const PASSES = { ...CLAUSE_PASSES, ...FAMILY_PASSES, ...CONDITION_PASSES };
const NAMES = ['a', 'b', 'c', 'fact', 'object', 'pod', 'old'];
const ENV = { ...wholeLanguage(), variables: new Map(NAMES.map((name) => [name, types.DYN])) };
const ITEMS = withFields(NOTHING, {
  items: requiredField(listShape(() => STRING_SHAPE)),
  more: optionalField(listShape(() => STRING_SHAPE)),
});
const roots = new Map([
  ['object', ITEMS],
  ['b', BOOL_SHAPE],
]);
const CONTEXT = { roots, limit: 1_000_000, evaluator: evaluatorIn('1.36') };
const LONG = `[${Array.from({ length: 60 }, (_, index) => `'${index}/'`).join(', ')}]`;
const ALL = 'pod.spec.containers + pod.spec.?initContainers.orValue(dyn([]))';

/** As the translation builds trees: chains are flat, constants are folded, and `fact` is unknown. */
function treeOf(text) {
  const built = (tree) => {
    if (tree.text === 'fact') return unknown('it reads a fact');
    if (tree.kind === 'list' && tree.args.every(({ kind }) => kind === 'const'))
      return constant(tree.args.map(({ value }) => value));
    const inner = mapArgs(tree, built);
    if (isCall(inner, '!_')) return not(inner.args[0]);
    return isCall(inner, '_&&_') ? and(...inner.args) : isCall(inner, '_||_') ? or(...inner.args) : inner;
  };
  return built(readTree(text, ENV, []).tree);
}

const ROWS = [
  ['simplify', 'a && (!a || b)', 'a && b'],
  ['simplify', 'has(a.b) && (has(a.b) ? a.b : c) == 1', 'has(a.b) && a.b == 1'],
  ['sendInDoubt', '!fact && a', 'a'],
  ['nameTemplates', 'object.spec.template.spec.hostPID', 'pod.spec.hostPID', { template: ['spec', 'template'] }],
  ['cheapFirst', "!old.exists(o, o == a) && a != 'ok'", "a != 'ok' && !old.exists(x0, x0 == a)"],
  ['factor', 'a && b || a && c', 'a && (b || c)'],
  ['factor', 'a.exists(i, i.b) || a.exists(j, j.c)', 'a.exists(x0, x0.b || x0.c)'],
  [
    'factor',
    "a && c.startsWith('a/long/shared/prefix') || b && c.startsWith('a/long/shared/prefix')",
    "(a || b) && c.startsWith('a/long/shared/prefix')",
  ],
  [
    'splitConstants',
    "['a/', 'b', 'c/'].exists(p, a.startsWith(p) && (p.endsWith('/') || b))",
    "['a/', 'c/'].exists(x0, a.startsWith(x0)) || b && ['b'].exists(x0, a.startsWith(x0))",
  ],
  ['simplifyInOrder', 'c in [1, 2] && (a || c == 3)', 'c in [1, 2] && a'],
  ['simplify', '(!has(a.b) || a.b == c) && has(a.b)', 'a.b == c && has(a.b)'],
  ['simplifyInOrder', '(!has(a.b) || a.b == c) && has(a.b)', '(!has(a.b) || a.b == c) && has(a.b)'],
  ['joinChoices', 'c == 1 || a || c in [2, 3]', 'c in [1, 2, 3] || a'],
  ['joinChoices', "a.exists(i, i != 'x' && 'y' != i)", "a.exists(x0, !(x0 in ['x', 'y']))"],
  ['joinChoices', "c == 1 || c == 'x' || c != 2", "c == 1 || c == 'x' || c != 2"],
  ['comparePrefixes', "a.exists(i, i.startsWith('ab'))", "a.exists(x0, x0 >= 'ab' && x0 < 'ac')"],
  [
    'hoist',
    "object.items.exists(i, has(object.more) && !(i in object.more.map(m, m + 'a')))",
    "[has(object.more) ? object.more.map(x0, x0 + 'a') : []].exists(x1, object.items.exists(x0, has(object.more) && !(x0 in x1)))",
  ],
  ['shorten', 'has(a.b) && has(a.b.c)', 'has(a.?b.c)'],
  ['shorten', '(has(a.b) ? a.b : c) == 1', 'a.?b.orValue(c) == 1'],
  [
    'guardSizes',
    "object.items.exists(i, i == 'b')",
    "size(object.items) * 60 > 9900000 || object.items.exists(x0, x0 == 'b')",
  ],
  [
    'guardSizes',
    "b && object.items.exists(i, i.endsWith('b'))",
    '(size(object.items) > 64 || object.items.exists(x0, size(x0) > 2048)) && ' +
      '[size(object.items) * 150].exists(spent, spent > 9900000 || ' +
      'spent + (size(object.items) * 60 + object.items.map(x0, size(x0)).sum()) > 9900000) ' +
      "? b : b && object.items.exists(x0, x0.endsWith('b'))",
  ],
  [
    'shareContainers',
    `(${ALL}).exists(i, i.a) && (${ALL}).exists(i, i.b)`,
    '[pod.?spec.containers.orValue(dyn([])) + pod.?spec.initContainers.orValue(dyn([]))].exists(l0, l0.exists(x0, x0.a) && l0.exists(x0, x0.b))',
  ],
  ['shareConstants', `a in ${LONG} || b in ${LONG}`, `[dyn(${LONG})].exists(k0, a in k0 || b in k0)`],
  [
    'dropCasts',
    "object.?a.b.orValue(dyn([])).exists(i, dyn(i.?name.orValue('')) == b) && dyn(c) in [1, 2]",
    "object.?a.b.orValue([]).exists(x0, x0.?name.orValue('') == b) && c in [1, 2]",
  ],
  [
    'dropCasts',
    "['a', 'b'].exists(i, dyn(i) == 1) && dyn(object.?a) == 1",
    "['a', 'b'].exists(x0, dyn(x0) == 1) && dyn(object.?a) == 1",
  ],
];

it.each(ROWS)('%s: %s', (pass, before, after, context = CONTEXT) => {
  expect(PASSES[pass](treeOf(before), context).text).toBe(after);
});

it('each pass has a row', () => {
  expect([...new Set(ROWS.map(([pass]) => pass))]).toEqual(Object.keys(PASSES));
});

it('a size test leaves room for its cheap question', () => {
  // The room is rounded down to 10,000. Asking costs about 500 here, and all else that is constant less than 300.
  const tree = treeOf("object.items.exists(i, i.endsWith('b'))");
  expect(PASSES.guardSizes(tree, { ...CONTEXT, limit: 1_000_300 }).text).toContain('spent > 9900000 ');
});

it('there is no size test if the constant costs take most of the limit', () => {
  const tree = treeOf("object.items.exists(i, i.endsWith('b'))");
  expect(() => PASSES.guardSizes(tree, { ...CONTEXT, limit: 100 })).toThrow(TooComplex);
});

it('a translation is used again only where the names that it read have the same shapes', () => {
  const [tree, earlier] = [treeOf('size(object.items) > 1'), new Map()];
  const translated = (shape) => translator(new Map([['object', shape]]), new Map(), CONTEXT.evaluator, earlier)(tree);
  const mayLackItems = withFields(NOTHING, { items: optionalField(listShape(() => STRING_SHAPE)) });
  expect(translated(ITEMS)).toBe(translated(ITEMS));
  expect([ITEMS, mayLackItems].map((shape) => translated(shape).ok.text)).toEqual(['true', 'has(object.items)']);
});

const badIn = (item) => `${item}.matches('a long pattern, which is well worth writing only once, and not twice')`;
const [BAD, IS_NEW] = [badIn('i'), '!(i in old)'];

it.each([
  [
    'a create and an update share their test',
    ['c == 0', `a.exists(i, ${BAD})`, 'c == 1', `b && a.exists(i, ${BAD} && ${IS_NEW})`],
    [`c == 0 || c == 1: a.exists(x0, ${badIn('x0')} && (c == 0 || c == 1 && b && !(x0 in old)))`],
  ],
  ['loops over other lists stay', ['c == 0', `a.exists(i, ${BAD})`, 'c == 1', `b.exists(i, ${BAD})`]],
  ['a later test stays behind', ['c == 0', `a.exists(i, ${BAD})`, 'c == 1', `a.exists(i, ${IS_NEW} && ${BAD})`]],
  ['a short test stays', ['c == 0', 'a.exists(i, i.b)', 'c == 1', `a.exists(i, i.b && ${IS_NEW})`]],
])('joinLoops: %s', (_, texts, after = undefined) => {
  const trees = texts.map(treeOf);
  const before = [0, 2].map((index) => ({ when: trees[index], objection: trees[index + 1] }));
  const written = (all) => all.map(({ when, objection }) => `${when.text}: ${objection.text}`);
  expect(written(joinLoops(before))).toEqual(after ?? written(before));
});
