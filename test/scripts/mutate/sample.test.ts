import { expect, it } from 'vitest';
import { drawSample } from '../../../scripts/mutate/sample.ts';

/** Each even line up to 100 has two mutants. */
const countMutants = async () => new Map(Array.from({ length: 50 }, (_, index) => [2 * index + 2, 2]));

async function draw(count, seed, ranges = [{ file: 'src/a.ts', from: 1, to: 100 }]) {
  return (await drawSample(ranges, { count, seed }, countMutants)).map(({ from }) => from);
}

it('a sample has just enough lines, and each has mutants', async () => {
  expect((await draw(9, 1)).map((line) => line % 2)).toEqual([0, 0, 0, 0, 0]);
  expect(await draw(10, 1)).toHaveLength(5);
});

it('a seed repeats its sample, and another seed draws another', async () => {
  expect(await draw(20, 1)).toEqual(await draw(20, 1));
  expect(await draw(20, 1)).not.toEqual(await draw(20, 2));
});

it('a sample that is larger than the ranges has each of their lines once', async () => {
  const ranges = [
    { file: 'src/a.ts', from: 2, to: 4 },
    { file: 'src/a.ts', from: 4, to: 6 },
  ];
  expect((await draw(1_000, 1, ranges)).sort()).toEqual([2, 4, 6]);
});
