import { expect, it } from 'vitest';
import { patienceFor } from '#runtime/serve/clusters/patience.ts';

const START = 100_000;
const [BUSY, IDLE] = [{ checkedAt: START - 20_000 }, { checkedAt: START - 20_001 }];

it.each([
  { review: 'in a busy instance', held: BUSY, waits: [2_000, 4_000] },
  { review: 'in an idle instance', held: IDLE, waits: [3_500, 4_000] },
  { review: 'that has little time', held: IDLE, budgetMs: 600, waits: [300, 600] },
  { review: 'that has waited for its turn', held: BUSY, waitedMs: 200, waits: [2_200, 4_000] },
  { review: 'that has waited for long', held: IDLE, waitedMs: 900, waits: [4_000, 4_000] },
  { review: 'whose clock was set back', held: BUSY, waitedMs: -900, waits: [2_000, 4_000] },
  { review: 'after a failed check', held: { ...IDLE, failure: { at: START } }, waits: [2_000, 2_000] },
  { review: 'after a failed snapshot', held: { ...IDLE, facts: { failure: 'down' } }, waits: [3_500, 2_000] },
])('a review $review waits $waits ms for the documents and the snapshot', (row) => {
  const { held, budgetMs = 4_000, waitedMs = 0, waits } = row;
  const { documentsMs, snapshotMs } = patienceFor(held, { startedAt: START, budgetMs }, 10_000, START + waitedMs);
  expect([documentsMs, snapshotMs]).toEqual(waits);
});
