import { expect, it } from 'vitest';
import { cachedReadLimit } from '#sender/read-limit.ts';

it("the function's limit is used for five minutes, and for longer while the function does not answer", async () => {
  let [time, text] = [0, 'Bad Gateway'];
  const readLimit = cachedReadLimit({ now: () => time, call: async () => ({ text }) });
  const after = (minutes, answer) => {
    time += minutes * 60_000;
    text = JSON.stringify(answer);
    return readLimit();
  };

  expect(await readLimit()).toBeUndefined();
  expect(await after(0, { documents: 11, maxFactsBytes: 1 })).toEqual({ maxBytes: 1 });
  expect(await after(4, { documents: 11, maxFactsBytes: 2 })).toEqual({ maxBytes: 1 });
  expect(await after(2, { message: 'Too Many Requests' })).toEqual({ maxBytes: 1 });
  expect(await after(6, { documents: 11 })).toEqual({});
});
