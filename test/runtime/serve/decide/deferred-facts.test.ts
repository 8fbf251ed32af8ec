import { expect, it } from 'vitest';
import { unbounded } from '#engine/values';
import { deferringAnswerer, withDeferredFacts } from '#runtime/serve/decide/deferred-facts.ts';
import { review } from '../../../support/fixtures/served.ts';

const NONE = { kind: 'needs', namespaces: [], params: [], access: [] };
const allowing = (warning) => ({
  kind: 'outcome',
  verdict: { allowed: true, warnings: [warning], rawWarnings: [warning], auditAnnotations: {} },
  patch: [],
  decisions: [],
});

/** The response to a review, and what the main thread fetched for it in each round. */
async function answer(admit) {
  const [answerOrDefer, rounds] = [deferringAnswerer(), []];
  const fetchers = {
    images: async (needs) => needs.map(({ key }) => rounds.at(-1).push(key) && { digest: key }),
    objects: async ({ key }) => rounds.at(-1).push(key) && { kind: 'found', value: `[{"name": "${key}"}]` },
  };
  const question = {
    engine: { admit: (_phase, _request, facts) => admit(facts) },
    phase: 'validate',
    text: review(),
    work: unbounded(),
    images: { known: () => undefined },
    source: { answer: () => expect.unreachable('a decider makes no look-up') },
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
