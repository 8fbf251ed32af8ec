/** `sync` and `status` ask `holdsScope` whether the facts that a revision needs have arrived. */
import { expect, it } from 'vitest';
import { holdsScope } from '#runtime/facts';

const keeping = (annotations) => ({
  namespaces: true,
  access: false,
  params: [],
  ...(annotations && { narrowing: { namespaces: annotations } }),
});

it.each([
  { kept: undefined, needed: undefined, holds: true },
  { kept: undefined, needed: ['team'], holds: true },
  { kept: ['team', 'tier'], needed: ['team'], holds: true },
  { kept: ['team'], needed: ['team', 'tier'], holds: false },
  { kept: ['team'], needed: undefined, holds: false },
  { kept: [], needed: undefined, holds: false },
])('a snapshot with the annotations $kept holds a scope that needs $needed: $holds', ({ kept, needed, holds }) => {
  expect(holdsScope(keeping(kept), keeping(needed))).toBe(holds);
});
