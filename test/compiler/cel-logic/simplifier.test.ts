/** The shared rules, on the nodes of both the prefilter and the importer. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { simplify, simplifyInOrder } from '#compiler/prefilter/passes/simplify.ts';
import { BUILDER, NODES } from '#compiler/prefilter/tree/logic.ts';
import { call, constant, ident } from '#compiler/prefilter/tree/node.ts';
import { identifier, literal } from '#importer/ir/expr.ts';
import * as importer from '#importer/ir/logic.ts';
import { printCel } from '#importer/ir/print.ts';
import { assuming } from '#importer/ir/simplify.ts';

const PREFILTER = {
  builder: BUILDER,
  name: ident,
  test: (subject, symbol, value) => call(symbol === 'in' ? '@in' : `_${symbol}_`, subject, constant(value)),
  nodes: NODES,
  print: ({ text }) => text,
};
const KINDS = {
  prefilter: { ...PREFILTER, simplified: simplify },
  'finished prefilter': { ...PREFILTER, simplified: simplifyInOrder },
  importer: {
    builder: importer.BUILDER,
    name: identifier,
    test: (subject, symbol, value) => importer.NODES.operation(symbol, [subject, literal(value)]),
    nodes: importer.NODES,
    print: printCel,
    simplified: (tree) => assuming(literal(true), tree),
  },
};

/** A condition is a name, `['!', a]`, `['&&', …]`, `['||', …]`, or a test of `n` such as `['in', [1, 2]]`. */
function built(kind, condition) {
  if (typeof condition === 'string') return kind.name(condition);
  const [symbol, ...parts] = condition;
  if (symbol === '!') return kind.builder.not(built(kind, parts[0]));
  if (symbol !== '&&' && symbol !== '||') return kind.test(kind.name('n'), symbol, parts[0]);
  const terms = parts.map((part) => built(kind, part));
  return kind.builder.joined(symbol, terms);
}

/** CEL's logic, with `undefined` for an error. */
function result(symbol, values) {
  const [a, b] = values;
  if (symbol === '&&' || symbol === '||') {
    const decisive = symbol === '||';
    if (values.includes(decisive)) return decisive;
    return values.includes(undefined) ? undefined : !decisive;
  }
  if (a === undefined) return undefined;
  if (symbol === '!') return !a;
  return symbol === 'in' ? b.includes(a) : (a === b) === (symbol === '==');
}

function expected(condition, names) {
  if (typeof condition === 'string') return names[condition];
  const [symbol, ...parts] = condition;
  const isTest = ['==', '!=', 'in'].includes(symbol);
  return result(symbol, isTest ? [names.n, parts[0]] : parts.map((part) => expected(part, names)));
}

function evaluated(kind, tree, names) {
  const symbol = kind.nodes.operatorOf(tree);
  if (symbol === undefined) return tree.value ?? names[tree.name];
  const values = tree.args.map((part) => evaluated(kind, part, names));
  return result(symbol, values);
}

const SCALAR = fc.constantFrom(1, 2, 3, '1');
const { condition: CONDITION } = fc.letrec((tie) => ({
  condition: fc.oneof(
    { maxDepth: 4 },
    fc.oneof(
      fc.constantFrom('a', 'b'),
      fc.tuple(fc.constantFrom('==', '!='), SCALAR),
      fc.tuple(fc.constant('in'), fc.uniqueArray(SCALAR, { minLength: 2 })),
    ),
    fc.tuple(fc.constant('!'), tie('condition')),
    fc.tuple(fc.constantFrom('&&', '||'), tie('condition'), tie('condition'), tie('condition')),
  ),
}));
const BOOLS = [true, false, undefined];
const WORLDS = BOOLS.flatMap((a) => BOOLS.flatMap((b) => [1, 2, 3, 4, '1', undefined].map((n) => ({ a, b, n }))));

describe.each(Object.entries(KINDS))('the nodes of the %s', (_, kind) => {
  it.each([
    ['a && b', ['&&', 'a', ['||', ['!', 'a'], 'b']]],
    ['false', ['&&', 'a', 'b', ['!', 'a']]],
    ['!a || n != 1', ['!', ['&&', 'a', ['==', 1], 'a']]],
    ['n == 1', ['&&', ['==', 1], ['in', [1, 2]]]],
    ['n in [1, 2] && a', ['&&', ['in', [1, 2]], ['||', ['==', 3], 'a']]],
    ['n != 1 && n != 2 && a', ['&&', ['!=', 1], ['!=', 2], ['||', ['in', [1, 2]], 'a']]],
    ['n in [1, 2] && n != 1', ['&&', ['in', [1, 2]], ['!=', 1], ['==', 2]]],
    ['n in [1, 2] && n == 1', ['&&', ['in', [1, 2]], ['==', 1]]],
  ])('%s', (text, condition) => {
    expect(kind.print(kind.simplified(built(kind, condition)))).toBe(text);
  });

  it('a rule may turn an error into a value, and never changes a value', () => {
    const keepsValues = fc.property(CONDITION, (condition) => {
      const tree = kind.simplified(built(kind, condition));
      const withValue = WORLDS.filter((names) => expected(condition, names) !== undefined);
      expect(withValue.filter((names) => evaluated(kind, tree, names) !== expected(condition, names))).toEqual([]);
    });
    fc.assert(keepsValues, { seed: 1, numRuns: 1_000 });
  });
});
