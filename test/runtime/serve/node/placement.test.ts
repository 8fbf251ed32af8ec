import { expect, it } from 'vitest';
import { createPlacement } from '#runtime/serve/node/placement.ts';

/** Places a review whose first try is cut short with this verdict, and whose worker thread then fails. */
function withFailingThread(kind) {
  const place = createPlacement({
    inMain: async () => ({ isCutShort: true, kind }),
    inThread: () => Promise.reject(new Error('the snapshot does not fit')),
    backlog: () => 0,
    size: 2,
  });
  return place({ cluster: 'prod', text: '{}' }, { cluster: 'prod', deadline: Number.POSITIVE_INFINITY });
}

it('keeps the denial of the main thread when the worker thread fails', async () => {
  expect(await withFailingThread('denied')).toMatchObject({ kind: 'denied' });
});

it('does not admit by a try that was cut short when the worker thread fails', async () => {
  await expect(withFailingThread('allowed')).rejects.toThrow('the snapshot does not fit');
});
