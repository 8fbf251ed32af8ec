import { describe, expect, it, vi } from 'vitest';
import type { Decision } from '#engine/policy';
import { decodeViolations, type ViolationBatch } from '#runtime/bundle';
import { createViolationLog } from '#runtime/serve/telemetry/violation-log.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const pod = {
  matched: [],
  operation: 'CREATE',
  resource: 'pods',
  namespace: 'shop',
  name: 'web',
};
const decision = (action: Decision['action'], message = 'no', policy = 'tags'): Decision => ({
  policy,
  action,
  message,
});

/** A log whose clock only moves with `tick`. */
function testLog(store = memoryStore(), isFrozen = true) {
  let time = Date.parse('2026-12-17T09:59:50Z');
  const losses: unknown[] = [];
  const log = createViolationLog({ store, now: () => time, isFrozen, onLoss: (...loss) => losses.push(loss) });
  return {
    ...log,
    losses,
    tick: (seconds: number) => {
      time += seconds * 1000;
    },
    keys: () => store.list(''),
    /** All batches, the oldest hour first. */
    batches: async (): Promise<readonly ViolationBatch[]> =>
      Promise.all(
        (await store.list('')).map(async (key) => {
          const got = await store.get(key);
          return decodeViolations(got.kind === 'object' ? got.bytes : new Uint8Array());
        }),
      ),
  };
}

describe('what is kept', () => {
  it('the first violation is written at once, by cluster and hour', async () => {
    const { add, settle, keys, batches } = testLog();
    add('prod', { ...pod, matched: ['tags', 'probes'], decisions: [{ ...decision('Deny'), binding: 'all' }] });
    await settle('prod');
    expect(await keys()).toEqual([expect.stringMatching(/^violations\/prod\/2026-12-17t09\/\d{4}\.ndjson\.gz$/)]);
    const { matched: _, ...request } = pod;
    expect(await batches()).toEqual([
      {
        reviews: 1,
        dropped: 0,
        matched: new Map([
          ['tags', 1],
          ['probes', 1],
        ]),
        violations: [
          {
            time: '2026-12-17T09:59:50.000Z',
            count: 1,
            ...request,
            policy: 'tags',
            binding: 'all',
            action: 'Deny',
            message: 'no',
          },
        ],
      },
    ]);
  });

  it('the same violation again is counted, not repeated', async () => {
    const { add, flush, batches } = testLog();
    for (let index = 0; index < 5; index++) add('prod', { ...pod, decisions: [decision('Warn')] });
    await flush();
    expect(await batches()).toMatchObject([{ reviews: 5, violations: [{ action: 'Warn', count: 5 }] }]);
  });

  it('of the actions of a binding, the strongest one counts', async () => {
    const { add, flush, batches } = testLog();
    add('prod', {
      ...pod,
      decisions: [decision('Audit'), decision('Deny'), decision('Warn'), decision('Audit', 'other')],
    });
    await flush();
    expect(await batches()).toMatchObject([
      {
        violations: [
          { action: 'Deny', message: 'no' },
          { action: 'Audit', message: 'other' },
        ],
      },
    ]);
  });

  it('a request without a verdict is kept with the reason', async () => {
    const { add, flush, batches } = testLog();
    add('prod', { matched: [], undecided: 'no facts' });
    await flush();
    expect(await batches()).toMatchObject([
      { violations: [{ action: 'Undecided', message: 'no facts', resource: '' }] },
    ]);
  });

  it('a dry run counts neither as a request nor as a violation', async () => {
    const { add, flush, batches } = testLog();
    add('prod', { ...pod, dryRun: true, decisions: [decision('Deny')] });
    await flush();
    expect(await batches()).toEqual([]);
  });
});

describe('when it is written', () => {
  const report = (log, name, action = 'Warn') => {
    log.add('prod', { ...pod, name, decisions: [decision(action)] });
    return log.settle('prod');
  };

  it('where work can follow a response, at most every 20 seconds for a cluster', async () => {
    const log = testLog(memoryStore(), false);
    await report(log, 'one');
    void report(log, 'two');
    log.tick(20);
    await report(log, 'three');
    expect((await log.batches()).map(({ violations }) => violations.length)).toEqual([1, 2]);

    log.tick(-7200); // the clock was set back
    await report(log, 'four');
    expect(await log.batches()).toHaveLength(3);
  });

  it('when frozen, writes the first denial and 30 repeats at once, and keeps the other writes for new records', async () => {
    const log = testLog();
    for (let count = 0; count < 40; count++) await report(log, 'web', 'Deny');
    expect(await log.batches()).toHaveLength(31);

    await report(log, 'cart', 'Deny');
    expect(await log.batches()).toHaveLength(32);
  });

  it.each(['Warn', 'Audit'])('when frozen, a new %s at once, and its repetitions with a later call', async (action) => {
    const log = testLog();
    for (const name of ['web', 'cart', 'web', 'web']) await report(log, name, action);
    await log.catchUp();
    expect(await log.batches()).toHaveLength(2);

    log.tick(20);
    await log.catchUp();
    expect((await log.batches()).at(-1).violations).toMatchObject([{ name: 'web', count: 2 }]);
  });

  it('when frozen, a repetition at once if it is the first of its hour', async () => {
    const log = testLog();
    await report(log, 'web');
    log.tick(10);
    await report(log, 'web');

    expect(await log.batches()).toHaveLength(2);
  });

  it('when frozen, a repetition at once if the first write failed', async () => {
    const store = memoryStore();
    const log = testLog({ ...store, putIfAbsent: vi.fn(store.putIfAbsent).mockRejectedValueOnce(new Error('down')) });
    await report(log, 'web');
    await report(log, 'web');

    expect(await log.batches()).toMatchObject([{ dropped: 1, violations: [{ name: 'web' }] }]);
  });

  it('when frozen, a flood gets 300 writes, the last of which says so, and a later call writes the rest', async () => {
    const log = testLog();
    for (let index = 0; index < 350; index++) await report(log, `web-${index}`);
    const burst = await log.batches();
    expect(burst).toHaveLength(300);
    expect(burst.filter(({ throttled }) => throttled)).toMatchObject([{ violations: [{ name: 'web-299' }] }]);

    log.tick(20);
    await log.catchUp();
    expect((await log.batches()).at(-1).violations).toHaveLength(50);
  });

  it('a policy that matches for the first time is news; further matches wait for 10 minutes', async () => {
    const { add, settle, tick, batches } = testLog();
    const match = async (policy: string) => {
      add('prod', { ...pod, matched: [policy] });
      await settle('prod');
      return (await batches()).length;
    };
    expect(await match('tags')).toBe(1);
    tick(60);
    expect(await match('tags')).toBe(1);
    expect(await match('probes')).toBe(2);
    tick(599);
    expect(await match('tags')).toBe(2);
    tick(1);
    expect(await match('tags')).toBe(3);
  });

  it('a cluster without reviews costs nothing', async () => {
    const { settle, flush, keys } = testLog();
    await settle('made-up');
    await flush();
    expect(await keys()).toEqual([]);
  });
});

describe('bounds', () => {
  it('a batch has room for some text, and counts what was left out', async () => {
    const { add, flush, batches } = testLog();
    for (let index = 0; index < 1_000; index++) {
      add('prod', { ...pod, name: `web-${index}`, decisions: [decision('Deny', 'x'.repeat(1_000))] });
    }
    await flush();
    const [{ violations = [], dropped = 0 } = {}] = await batches();
    expect(violations.length).toBeGreaterThan(100);
    expect(violations.length).toBeLessThan(200);
    expect(dropped).toBe(1_000 - violations.length);
  });

  it('a noisy cluster leaves room for others', async () => {
    const { add, flush, keys } = testLog();
    for (let index = 0; index < 1_000; index++)
      add('prod', { ...pod, decisions: [decision('Deny', `${index}`.repeat(300))] });
    add('stage', { ...pod, decisions: [decision('Deny')] });
    await flush();
    expect((await keys()).map((key) => key.split('/')[1])).toEqual(['prod', 'stage']);
  });

  it('when the hour of a cluster is full, or the store fails, the next batch has the counts', async () => {
    const store = memoryStore();
    const putIfAbsent = vi.fn();
    const { add, flush, losses, batches } = testLog({ ...store, putIfAbsent }, false);

    for (const [message, put] of [
      ['one', async () => ({ kind: 'conflict' })],
      ['two', () => Promise.reject(new Error('no answer'))],
      ['three', store.putIfAbsent],
    ]) {
      putIfAbsent.mockImplementation(put);
      add('prod', { ...pod, matched: ['tags'], decisions: [decision('Deny', message)] });
      await flush();
    }
    expect(losses).toEqual([
      ['prod', 1, 'the hour has no room for more'],
      ['prod', 1, 'no answer'],
    ]);
    expect(await batches()).toMatchObject([
      { reviews: 3, dropped: 2, matched: new Map([['tags', 3]]), violations: [{ message: 'three' }] },
    ]);
  });
});
