import { expect, it } from 'vitest';
import { sharesOf } from '#runtime/serve/decider/memory.ts';

it("the shares of a Worker's 64 MB leave room for the rest", () => {
  expect(sharesOf(64)).toEqual({ bodies: 8, compressed: 20, decoding: 4, decoded: 20, images: 2 });
});
