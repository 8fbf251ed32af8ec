import { expect, it } from 'vitest';
import { withLookUpsByValue } from '#importer/ir/by-value.ts';
import { call, identifier, literal, method, node, select, TRUE } from '#importer/ir/expr.ts';
import { and, buildComparison } from '#importer/ir/logic.ts';
import { every, some } from '#importer/ir/loops.ts';
import { printCel } from '#importer/ir/print.ts';
import { BOOL, DYN, type IrExpr, listType, STRING } from '#importer/ir/types.ts';

const OBJECT = identifier('object');
const ITEMS = select(call('resource.List', DYN, 'v1', 'pods', ''), 'items', listType(DYN));
const trimmed = (text: IrExpr): IrExpr => method(text, 'trim', STRING);

it.each<[string, IrExpr, (item: IrExpr) => IrExpr, string]>([
  [
    'keeps its guard',
    node('has', '', [OBJECT, 'a'], BOOL),
    () => trimmed(select(OBJECT, 'a')),
    'resource.ListBy("v1", "pods", "", "b", has(object.a) ? [object.a.trim()] : [])',
  ],
  ['is not a constant', TRUE, () => literal('Running'), 'resource.List('],
  ['does not read the listed object', TRUE, (item) => trimmed(select(item, 'c')), 'resource.List('],
  [
    'needs no listing itself',
    TRUE,
    () => trimmed(select(select(ITEMS, 0), 'c')),
    'resource.List("v1", "pods", "").items.exists(',
  ],
])('a computed value that is looked up %s', (_, guard, value, expected) => {
  const search = some(ITEMS, (item) => and(guard, buildComparison(select(item, 'b', STRING), '==', value(item))));
  expect(printCel(withLookUpsByValue(search)).slice(0, expected.length)).toBe(expected);
});

it('`all` over a list of the stored object needs a whole listing, because it holds for an empty list', () => {
  const hasHost = (rule) => buildComparison(select(rule, 'host', STRING), '==', trimmed(select(OBJECT, 'host')));
  const lookUp = (loop) =>
    printCel(withLookUpsByValue(some(ITEMS, (item) => loop(select(item, 'rules', listType(DYN)), hasHost))));

  expect(lookUp(some)).toContain('resource.ListBy(');
  expect(lookUp(every)).toContain('resource.List(');
});
