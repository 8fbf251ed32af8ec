/** A plan, its sync and the sync of one cluster compile filters in different orders. They must agree on the text of each. */
import { expect, it } from 'vitest';
import { freshVariable } from '#compiler/prefilter/tree/node.ts';
import { shippedDenying } from '../../support/fixtures/workloads.ts';
import { compile, judgeOf } from './judge.ts';

it('a filter does not depend on how many were compiled before it', () => {
  const webhooks = (kubernetes) => judgeOf(compile(shippedDenying(['ingress-snippets'], 0)), { kubernetes }).webhooks;
  const first = webhooks('1.35');
  const names = Array.from({ length: 100_000 }, () => freshVariable().name);
  expect([new Set(names).size, new Set(names.map(({ length }) => length))]).toEqual([100_000, new Set([6])]);
  // For the same version, the filter would come from a cache.
  expect(webhooks('1.36')).toEqual(first);
});
