/** An error that the compiler calls certain is one that the evaluator gives. */
import { expect, it } from 'vitest';
import { objectTypes } from '#compiler/compile/kinds/object-types.ts';
import { findTypeError, listReachedNodes } from '#compiler/compile/warnings/certain-errors.ts';
import { evaluate } from '../../../engine/cel/evaluate.ts';

const policyWith = (source) => ({ variables: [], validations: [{ expression: { source } }] });

it.each([
  ['FAILS && false', false],
  ['FAILS || true', false],
  ['optional.of(1).or(optional.of(FAILS)).hasValue()', false],
  ['optional.of(1).orValue(FAILS)', false],
  ['true ? 1 : FAILS', false],
  ['object.?absent[FAILS].hasValue()', false],
  ['object.?absent[?FAILS].hasValue()', false],
  ['[].all(item, FAILS)', false],
  ['FAILS ? 1 : 2', true],
  ['FAILS[0]', true],
  ['FAILS.all(item, true)', true],
  ['1 == FAILS', true],
  ['1 in [dyn(1), FAILS]', true],
  ["'a'.startsWith(FAILS)", true],
])('an error in %s is that of the whole expression: %s', (template, fails) => {
  const source = template.replace('FAILS', 'object.missing');
  const reached = listReachedNodes(policyWith(source)).get(source);

  expect(evaluate(source, '{}').error).toEqual(fails ? 'no such key: missing' : undefined);
  expect(reached.some((node) => node.kind === 'select' && node.field === 'missing')).toBe(fails);
});

const TYPES = objectTypes({ kinds: new Map() }, []);
const SCALARS = ['true', '1.5', '1', "'a'"];

it.each([
  ...['<', '<=', '>', '>=', '+', '-', '*', '/', '%', '==', '!='].map((operator) => `A ${operator} B`),
  ...['startsWith', 'endsWith', 'contains', 'matches'].map((method) => `(A).${method}(B)`),
  ...['A in [B]', '!A', 'size(A)'],
])('%s has a certain type error only for scalars on which it fails', (template) => {
  const calls = SCALARS.flatMap((a) =>
    SCALARS.map((b) => (wrap) => template.replace('A', wrap(a)).replace('B', wrap(b))),
  );
  const refused = calls.filter((call) => findTypeError(policyWith(call(String)), undefined, TYPES));

  // `dyn` hides the types from the checker, as the fields of an object do.
  const passing = refused.map((call) => call((value) => `dyn(${value})`)).filter((source) => !evaluate(source).error);
  expect([refused.length > 0, passing]).toEqual([!/[=!]=| in /.test(template), []]);
});
