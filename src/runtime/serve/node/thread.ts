/**
 * The program of a worker thread. It has its own decider, runs the method that each message names, and replies under
 * the message's id. `thread-client.ts` is the other end.
 *
 * Loading this module starts the decider and lowers the thread's priority, so import only types from it.
 */
import { setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { BundleError } from '#runtime/bundle';
import { createDecider } from '../decider/decider.ts';
import { liveSources } from '../decider/fact-sources.ts';
import { clusterApi } from './cluster-api.ts';

export interface DeciderCall {
  readonly id: number;
  readonly method: 'loadBundle' | 'checkBundle' | 'loadFacts' | 'retain' | 'decideOrDefer';
  readonly arguments: readonly unknown[];
}

/** What a thread gets when it starts. */
export interface ThreadData {
  readonly unsealingKey: string | undefined;
  readonly memoryBytes: number;
}

/** The reply to a call. An error is sent as plain fields, because it would lose its class between threads. */
export type DeciderReply = { readonly id: number } & (
  | { readonly value: unknown }
  /** The call waits for the API of a cluster. Its value follows. */
  | { readonly isWaiting: true }
  | { readonly error: { readonly name: string; readonly message: string; readonly code?: string } }
);

// Lower the priority, so that the main thread's small reviews go first. Only on Linux does that affect this thread
// alone, and not the whole process.
if (process.platform === 'linux') setPriority(10);

const { unsealingKey, memoryBytes }: ThreadData = workerData;
const keys = unsealingKey === undefined ? {} : { live: liveSources(clusterApi(unsealingKey), Date.now), unsealingKey };
const decider = createDecider({ ...keys, memoryBytes });
const methods: Readonly<Record<DeciderCall['method'], (...values: never[]) => unknown>> = decider;

parentPort?.on('message', async ({ id, method, arguments: values }: DeciderCall) => {
  const onWait = (): void => parentPort?.postMessage({ id, isWaiting: true } satisfies DeciderReply);
  const extra = method === 'decideOrDefer' ? [onWait as never] : [];
  try {
    parentPort?.postMessage({
      id,
      value: await methods[method](...(values as never[]), ...extra),
    } satisfies DeciderReply);
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    const code = error instanceof BundleError ? { code: error.code } : {};
    parentPort?.postMessage({ id, error: { name, message, ...code } } satisfies DeciderReply);
  }
});
