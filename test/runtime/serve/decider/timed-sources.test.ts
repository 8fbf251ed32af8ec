import { expect, it } from 'vitest';
import { withTimedSources } from '#runtime/serve/decider/timed-sources.ts';

it.each([
  { has: [], waited: undefined },
  { has: ['source'], waited: { lookup: 0.1 } },
  { has: ['images'], waited: { registry: 0.2 } },
  { has: ['source', 'images'], waited: { lookup: 0.1, registry: 0.2 } },
])('a decision that asks $has has waited $waited seconds', async ({ has, waited }) => {
  let time = 0;
  const taking = (milliseconds, result) => async () => {
    time += milliseconds;
    return result;
  };
  const all = { source: { answer: taking(100, 'source') }, images: { fetch: taking(200, 'images') } };
  const question = Object.fromEntries(has.map((name) => [name, all[name]]));

  const askEach = async ({ source, images }) => ({
    got: [await source?.answer(), await images?.fetch()].filter(Boolean),
  });
  expect(await withTimedSources(question, () => time, askEach)).toEqual({ got: has, waited });
});
