import { expect, it } from 'vitest';
import { decide, isDenial } from '#runtime/admission';
import { FactError } from '#runtime/facts';

const NEEDS = { kind: 'needs', namespaces: [], params: [], access: [] };
const NAMESPACES = { ...NEEDS, namespaces: ['a', 'b'] };
const DENIAL = { kind: 'outcome', verdict: { allowed: false } };
const OUT_OF_TIME = { kind: 'undecided', message: 'out of time' };

/** Decides with an engine that gives these answers in turn, and then the last one again and again. */
function decideByAnswers(answers, more = {}) {
  let round = 0;
  const engine = { admit: () => answers[Math.min(round++, answers.length - 1)] };
  return decide({ engine, phase: 'validate', request: {}, ...more });
}

it.each([
  { name: 'runs out of time', answers: [NAMESPACES, OUT_OF_TIME], result: OUT_OF_TIME },
  {
    name: 'runs out of time after a denial',
    answers: [{ ...NAMESPACES, denial: DENIAL }, NAMESPACES, OUT_OF_TIME],
    result: { kind: 'decided', outcome: DENIAL, rounds: 2 },
  },
  {
    name: 'never stops asking for facts',
    answers: [NAMESPACES],
    result: { kind: 'undecided', message: 'the policies still need namespace `a`, namespace `b` after 64 rounds' },
  },
  {
    name: 'never stops asking after a denial',
    answers: [{ ...NAMESPACES, denial: DENIAL }, NAMESPACES],
    result: { kind: 'decided', outcome: DENIAL, rounds: 64 },
  },
  {
    name: 'never stops asking about images',
    answers: [{ ...NEEDS, images: [] }],
    result: { kind: 'undecided', message: 'the policies still ask about images after 64 rounds', cause: 'excessive' },
  },
])('a decision ends, and keeps a denial, if the engine $name', async ({ answers, result }) => {
  expect(await decideByAnswers(answers)).toEqual(result);
});

/** Returns the facts that an engine has after it has asked for `needs`. */
async function factsAfter(needs, more) {
  const answers = [needs];
  const engine = { admit: (_phase, _request, facts) => answers.shift() ?? { kind: 'outcome', facts } };
  return (await decide({ engine, phase: 'validate', request: { namespace: 'shop' }, ...more })).outcome.facts;
}

const FOUND = { kind: 'found', value: {} };
const factsOf = (names) => ({
  namespaces: new Map(names.map((name) => [name, FOUND])),
  params: new Map(),
  access: new Map(),
});

/** A source that fails whenever it is asked for the namespace `b`. */
const failingForB = (error) => ({
  answer: async ({ namespaces }) => (namespaces.includes('b') ? Promise.reject(error) : factsOf(namespaces)),
});

it.each([
  { code: 'not-covered', a: 'found' },
  { code: 'too-large', a: 'found' },
  { code: 'stale', a: 'found' },
  { code: 'unavailable', a: 'unknown' },
])('if one fact is $code, another one is $a', async ({ code, a }) => {
  const { namespaces } = await factsAfter(NAMESPACES, { source: failingForB(new FactError(code, 'why')) });
  expect(Object.fromEntries(namespaces)).toMatchObject({ a: { kind: a }, b: { kind: 'unknown', message: 'why' } });
});

it('a fault in the code of a source is not taken for a missing fact', async () => {
  const fault = Object.assign(new TypeError('a bug'), { code: 'stale' });
  const source = {
    answer: async ({ namespaces }) => (namespaces.length > 1 ? Promise.reject(fault) : factsOf(namespaces)),
  };
  await expect(factsAfter(NAMESPACES, { source })).rejects.toBe(fault);
});

it('without a source, each kind of fact is unknown', async () => {
  const needs = {
    ...NEEDS,
    namespaces: ['n'],
    params: [{ key: 'p' }],
    objects: [{ key: 'o' }],
    access: [{ key: 'a' }],
  };
  const { namespaces, params, objects, access } = await factsAfter(needs, {});

  const unknown = { kind: 'unknown', message: expect.stringMatching(/and the cluster has no facts$/) };
  expect([...namespaces, ...params, ...objects, ...access]).toEqual(['n', 'p', 'o', 'a'].map((key) => [key, unknown]));
});

it('the engine gets the facts at hand, the carried answers, and the images of the source, without a read', async () => {
  const source = {
    atHand: (namespace) => factsOf([namespace]),
    answer: () => Promise.reject(new Error('no fact was needed')),
    images: { known: () => undefined, fetch: async () => ['signed'] },
  };
  const access = new Map([['may', FOUND]]);
  const facts = await factsAfter({ ...NEEDS, images: [{ key: 'app' }] }, { source, access });

  expect([...facts.namespaces.keys()]).toEqual(['shop']);
  expect([...facts.access.keys()]).toEqual(['may']);
  expect(facts.images({ key: 'app' })).toBe('signed');
});

it.each([
  [{}, false],
  [{ cause: 'excessive' }, true],
  [{ cause: 'untrusted' }, true],
  [{ cause: 'caused-by-user' }, true],
])('an undecided result with %j is a denial: %s', (cause, expected) => {
  expect(isDenial({ kind: 'undecided', message: 'why', ...cause })).toBe(expected);
});
