import { expect, it } from 'vitest';
import { identifier } from '#importer/ir/expr.ts';
import { and, buildComparison } from '#importer/ir/logic.ts';
import { NUMBER } from '#importer/ir/types.ts';
import { isImpossible } from '#importer/rego/values/contradictions.ts';

it('a proof that needs too many steps is given up', () => {
  const last = identifier('last', NUMBER);
  const after = (length) => {
    const others = Array.from({ length }, (_, index) => buildComparison(identifier(`x${index}`, NUMBER), '==', 1));
    return and(...others, buildComparison(last, '==', 1), buildComparison(last, '>', 2));
  };

  expect([isImpossible(after(2)), isImpossible(after(20))]).toEqual([true, false]);
});
