/**
 * The latency of creating a Pod in each mode. A shared machine changes its speed within the seconds that it takes to
 * apply a mode. So all modes are in force at once, each for the Pods with its own label, and they take short turns.
 */
import { NO_POLICIES } from '../../scripts/bench/cluster-tables.ts';
import type { Client } from '../compiler/webhook/api-client.ts';
import { type Random, random } from '../support/random.ts';
import type { Setting } from './cluster-modes.ts';
import { callsSoFar, send, untilWarned } from './cluster-pods.ts';
import { median } from './measuring.ts';

interface Options {
  readonly turns: number;
  progress(text: string): void;
}

/** More than one, because the first request of a turn finds the function idle. */
const REQUESTS_IN_A_TURN = 5;

/** Resolves to a look-up of the median latency in milliseconds, with one request at a time. It leaves all modes in force. */
export async function measureLatencies(
  client: Client,
  settings: readonly Setting[],
  pods: readonly string[],
  { turns, progress }: Options,
): Promise<(mode: string, pod: string) => number> {
  const modes = settings.map((setting, index) => ({ ...setting, labels: { mode: String(index) } }));
  for (const { start, labels } of modes) await start(labels);
  // The mode without policies comes last: it gets a warning if another mode ignores its label.
  for (const { mode, labels } of modes.toReversed()) await untilWarned(client, mode !== NO_POLICIES, labels);

  const series = modes.flatMap(({ mode, labels }) => pods.map((pod) => ({ mode, labels, pod, times: [] as number[] })));
  const order = random(1);
  for (let turn = 1; turn <= turns; turn++) {
    progress(`turn ${turn} of ${turns}`);
    // In a fixed order, one mode would always meet the garbage collection that the mode before it has caused.
    for (const { pod, labels, times } of shuffled(series, order))
      times.push(...(await send(client, pod, REQUESTS_IN_A_TURN, 1, labels)));
  }

  // This throws if a call has failed.
  await callsSoFar(client);
  return (mode, pod) => median(series.find((one) => one.mode === mode && one.pod === pod).times);
}

function shuffled<T>(items: readonly T[], { int }: Random): readonly T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(int(left.length), 1));
}
