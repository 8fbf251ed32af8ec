/** `POSTERN_TEST_STEPS` and `POSTERN_TEST_SEED` make it longer, or another one. */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { controlThreads } from '../fleet-simulation/scheduler.ts';
import { simulate } from './simulate.ts';

const steps = Number(process.env.POSTERN_TEST_STEPS ?? (RUNS_ALL ? 4_000 : 2_000));
const seed = Number(process.env.POSTERN_TEST_SEED ?? 2);

beforeAll(controlThreads);

/** In real time, the speed of the machine would change a run. So would the jitter of a backoff. */
function useVirtualTimers() {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const sleep = vi.spyOn(timers, 'setTimeout').mockImplementation((milliseconds) => {
    return new Promise((resolve) => setTimeout(resolve, milliseconds));
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    sleep.mockRestore();
    vi.useRealTimers();
    syncBuiltinESMExports();
  });

  vi.spyOn(Math, 'random').mockReturnValue(0.5);
  vi.spyOn(AbortSignal, 'timeout').mockImplementation((milliseconds) => {
    const timer = new AbortController();
    setTimeout(() => timer.abort(new DOMException('timed out', 'TimeoutError')), milliseconds);
    return timer.signal;
  });
}

it('facts never go back, and a Secret never leaves unsealed', { timeout: 300_000 + 30 * steps }, async () => {
  useVirtualTimers();

  const counts = await simulate({ steps, seed });

  console.log(JSON.stringify(counts));
  const faults = ['restore', 'new policy', 'lost call or answer', 'backlog', 'corrected clock'];
  const results = [
    'base',
    'answer by an old source',
    'old absence',
    'answer after a late read',
    'comparison with a new instance',
  ];
  for (const what of [...faults, ...results]) expect(counts[what], what).toBeGreaterThan(0);
});
