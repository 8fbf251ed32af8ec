/** The pattern in `mayPanic` must find each call that can panic, however a policy writes it. */
import { expect, it } from 'vitest';
import { wholeLanguage } from '#compiler/compile/versions/language-features.ts';
import { mayPanic } from '#compiler/prefilter/translate/panics.ts';
import { readTree } from '#compiler/prefilter/tree/read.ts';
import { types } from '#engine/cel';
import { compile, judgeOf, policy, rule } from '../judge.ts';

const ENV = { ...wholeLanguage(), variables: new Map([['object', types.DYN]]) };
const isFound = (expression) => mayPanic(readTree(expression, ENV, []).tree);

const WIDGETS = { matchConstraints: { resourceRules: [rule('widgets', ['example.com'])] } };
const widget = (spec) => ({
  uid: '1',
  operation: 'CREATE',
  namespace: 'default',
  userInfo: { username: 'a' },
  kind: { group: 'example.com', version: 'v1', kind: 'Widget' },
  resource: { group: 'example.com', version: 'v1', resource: 'widgets' },
  object: { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' }, spec },
});

/** Some costs apply only if the checker knows the overload. */
const FAILING_LIST = '[string(dyn(object).missing)]';

/** Writes a call of each function of the language, with an error for each argument. Macros and operators are left out. */
function failingCalls() {
  const calls = [...ENV.functions].flatMap(([name, overloads]) =>
    overloads.flatMap(({ signature: { member, params } }) => {
      const [first, ...rest] = params.map(() => 'dyn(object).missing');
      return [first, FAILING_LIST].map((target) =>
        member ? `${target}.${name}(${rest})` : `${name}(${[target, ...rest]})`,
      );
    }),
  );
  return [...new Set(calls)].filter(
    (call) => !/[@_]\W*\(/.test(call) && compile(policy('p', `dyn(${call}) == 1`, WIDGETS)),
  );
}

it('it finds each function whose error `||` does not absorb', () => {
  const calls = [...failingCalls(), `${FAILING_LIST}.sortBy(item, item)`];
  const policies = calls.flatMap((call, index) => policy(`p${index}`, `dyn(${call}) == 1 || true`, WIDGETS));
  const { decided } = judgeOf(compile(policies, { kubernetes: '1.36' }), { prefilter: false });
  const { deniedBy } = decided(widget({}));

  const panicking = calls.filter((_, index) => deniedBy.includes(`p${index}`));
  expect(calls.length).toBeGreaterThan(100);
  expect(new Set(panicking.map((call) => /\.(\w+)\(/.exec(call)[1]))).toEqual(
    new Set(['flatten', 'sort', 'distinct', 'sortBy']),
  );
  expect(panicking.filter((call) => !isFound(call))).toEqual([]);
});

it.each([
  ['object.tags . sort ( )', true],
  ['object.tags.\n// A comment.\nsort()', true],
  ['(object.tags).distinct\t()', true],
  ['object.tags.flatten( 2 )', true],
  ['object.tags.flatten((2))', true],
  ['{"a": [size(object.lists.map(l, l.sort()))]}', true],
  ['object.tags.flatten( )', false],
  ['object.sort', false],
])('the spelling does not matter: %j', (expression, expected) => {
  expect(isFound(expression)).toBe(expected);
});

const NAME = 'object.metadata.name';
const MAP = `{'root': ${NAME}}`;

it.each([
  ['`in`', `dyn(bytes(${NAME})) in ${MAP} || ${NAME} != 'x'`],
  ['`&&`', `!(dyn(bytes(${NAME})) in ${MAP} && ${NAME} == 'x')`],
  ['a map literal', `size({dyn(bytes(${NAME})): 1}) == 1 || ${NAME} != 'x'`],
  ['a literal', `dyn(b'a') in ${MAP} || ${NAME} != 'x'`],
  ['a variable', `variables.key in ${MAP} || ${NAME} != 'x'`, [{ name: 'key', expression: `dyn(bytes(${NAME}))` }]],
  ['a loop', `[dyn(bytes(${NAME})), dyn('root')].exists(key, key in ${MAP})`],
  ['a semantic version', `dyn(semver('1.0.0')) in ${MAP} || ${NAME} != 'x'`],
  ['a named format', `dyn(format.uri()) in ${MAP} || ${NAME} != 'x'`],
])('a key that cannot be hashed is sent to the function, which denies: %s', (_, expression, variables = []) => {
  const policies = policy('p', expression, { ...WIDGETS, variables });
  const { decided, sent } = judgeOf(compile(policies, { kubernetes: '1.36' }), { failClosed: true });

  expect(decided(widget({})).isDenied).toBe(true);
  expect(sent(widget({}))).toEqual({ calls: ['fail'], errors: [] });
});

it('a policy with bytes still skips a request whose keys are strings', () => {
  const expression = `${NAME} in {'a': 1} || size(bytes(${NAME})) > 9`;
  const { sent } = judgeOf(compile(policy('p', expression, WIDGETS), { kubernetes: '1.36' }), { failClosed: true });

  expect(sent(widget({})).calls).toEqual([]);
});
