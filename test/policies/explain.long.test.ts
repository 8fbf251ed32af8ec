/** The explanations of all policies that ship, for all their tests. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { findTests } from '#authoring/files/input.ts';
import { explainerOf } from '#authoring/simulate/explained.ts';
import { runSuite } from '#authoring/testing/test-suite.ts';
import { formatCelValue } from '#compiler/explain';
import { testIo } from '../support/fake-io.ts';

it('each expression as the sum of its parts has the value and the cost that the engine found', async () => {
  const wrong = new Set<string>();
  let count = 0;
  const files = await findTests([fileURLToPath(new URL('../../policies', import.meta.url))]);
  await runSuite(files, testIo(), {
    load: (compiled) => {
      const explainer = explainerOf(compiled);
      return {
        admit: (...question) => {
          const answer = explainer.admit(...question);
          const story = answer.kind === 'outcome' ? explainer.explain(answer) : [];
          for (const { policy, field, result, cost, part } of story.flatMap(({ steps }) => steps)) {
            count += 1;
            const found =
              part?.result !== undefined && formatCelValue(part.result, 10_000) === formatCelValue(result, 10_000);
            if (!found || part.cost !== cost) wrong.add(`${policy} ${field}: ${part?.cost} instead of ${cost}`);
          }
          return answer;
        },
      };
    },
  });
  expect([...wrong]).toEqual([]);
  expect(count).toBeGreaterThan(1_000);
});
