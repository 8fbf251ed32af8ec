import { expect, it } from 'vitest';
import { NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { deferringAnswerer, withDeferredFacts } from '#runtime/serve/decider/deferred-facts.ts';
import { review } from '../../../support/fixtures/served.ts';

const NONE = { kind: 'needs', namespaces: [], params: [], access: [] };
const allowing = (warning) => ({
  kind: 'outcome',
  verdict: { allowed: true, warnings: [warning], rawWarnings: [warning], auditAnnotations: {} },
  patch: [],
  decisions: [],
});

/** The response to a review, and what the main thread fetched for it in each round. */
async function answer(admit, { source, looksUp = true } = {}) {
  const [answerOrDefer, rounds] = [deferringAnswerer(), []];
  const fetchers = {
    images: async (needs) => needs.map(({ key }) => rounds.at(-1).push(key) && { digest: key }),
    objects: async ({ key }) => rounds.at(-1).push(key) && { kind: 'found', value: `[{"name": "${key}"}]` },
    ...(!looksUp && { objects: undefined }),
  };
  const question = {
    engine: { admit: (_phase, _request, facts) => admit(facts) },
    phase: 'validate',
    text: review(),
    work: unbounded(),
    images: { known: () => undefined },
    source: source ?? { answer: () => expect.unreachable('a decider makes no look-up') },
  };
  const { body } = await withDeferredFacts(question.text, fetchers, (fetched) => {
    rounds.push([]);
    return answerOrDefer(question, fetched);
  });
  return { response: JSON.parse(body).response, rounds };
}

/** An engine that needs so many images, one after the other. */
const chain = (length) => (facts) => {
  const needs = Array.from({ length }, (_, index) => ({ key: `${index}` }));
  const missing = needs.find((need) => !facts.images(need));
  return missing ? { ...NONE, images: [missing] } : allowing(needs.map((need) => facts.images(need).digest).join());
};

it('a review keeps the answers of its earlier rounds', async () => {
  expect((await answer(chain(3))).response).toMatchObject({ allowed: true, warnings: ['0,1,2'] });
});

it('too many rounds are a denial, not an error', async () => {
  expect((await answer(chain(15))).response).toMatchObject({ allowed: true });
  expect((await answer(chain(16))).response).toMatchObject({ allowed: false, status: { code: 413 } });
});

it('images and look-ups are fetched in one round', async () => {
  const { response, rounds } = await answer(({ images, objects }) =>
    objects.has('list')
      ? allowing(`${images({ key: 'image' }).digest} ${objects.get('list').value[0].name}`)
      : { ...NONE, images: [{ key: 'image' }], objects: [{ key: 'list' }] },
  );
  expect([response.warnings, rounds]).toEqual([['image list'], [['image', 'list'], []]]);
});

it('rounds with only look-ups do not count against that limit', async () => {
  const { response } = await answer(({ objects }) =>
    objects.size < 20 ? { ...NONE, objects: [{ key: `${objects.size}` }] } : allowing(objects.get('19').value[0].name),
  );
  expect(response).toMatchObject({ allowed: true, warnings: ['19'] });
});

const FOUND = { kind: 'found', value: [{ name: 'own' }] };

it.each([
  { name: 'a look-up in a snapshot', looksUp: false, needs: { objects: [{ key: 'a' }] }, kind: 'objects' },
  { name: 'a param', looksUp: true, needs: { params: [{ key: 'a' }] }, kind: 'params' },
])('a decider gets $name by itself, beside what its source has at hand', async ({ looksUp, needs, kind }) => {
  const source = {
    atHand: (name) => ({ ...NO_FACTS, namespaces: new Map([[name, FOUND]]) }),
    answer: async () => ({ ...NO_FACTS, [kind]: new Map([['a', FOUND]]) }),
  };
  const admit = (facts) =>
    facts[kind]?.has('a') ? allowing([...facts.namespaces.keys()].join()) : { ...NONE, ...needs };

  expect(await answer(admit, { source, looksUp })).toMatchObject({ response: { warnings: ['default'] }, rounds: [[]] });
});

it('a fault of the engine is no deferral', async () => {
  await expect(answer(() => expect.unreachable('a bug'))).rejects.toThrow('a bug');
});

it('the reviews of a burst share the four lists that were parsed last, and a failed look-up stays one', async () => {
  const answerOrDefer = deferringAnswerer();
  async function factFor(fetched) {
    let seen = null;
    const admit = (_phase, _request, { objects }) => {
      seen = objects.get('list');
      return allowing('');
    };
    await answerOrDefer({ engine: { admit }, text: review(), source: {} }, { objects: new Map([['list', fetched]]) });
    return seen;
  }
  const parse = async (...numbers) => {
    const lists = [];
    for (const number of numbers) lists.push((await factFor({ kind: 'found', value: `[${number}]` })).value);
    return lists;
  };

  const [first, second] = await parse(1, 2, 3, 4, 4, 4);
  const [firstAgain, , secondAgain] = await parse(1, 5, 2);
  expect(firstAgain).toBe(first);
  expect(secondAgain).not.toBe(second);
  expect(secondAgain).toEqual([2]);
  expect(await factFor({ kind: 'unknown', message: 'why' })).toEqual({ kind: 'unknown', message: 'why' });
});
