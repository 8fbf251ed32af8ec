/** A worker thread that decides reviews: a decider behind messages. */
import { setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { BundleError } from '#runtime/bundle';
import { createDecider } from '../decide/decider.ts';
import { clusterApi } from './cluster-api.ts';

/** A call of one of the decider's methods. */
export interface DeciderCall {
  readonly id: number;
  readonly method: 'loadBundle' | 'checkBundle' | 'loadFacts' | 'retain' | 'decide';
  readonly arguments: readonly unknown[];
}

/** What a thread gets when it starts. */
export interface ThreadData {
  readonly unsealingKey: string | undefined;
  readonly memoryBytes: number;
}

/** Errors lose their class on the way between threads. */
export type DeciderReply = { readonly id: number } & (
  | { readonly value: unknown }
  /** The call waits for the API of a cluster. Its value follows. */
  | { readonly isWaiting: true }
  | { readonly error: { readonly name: string; readonly message: string; readonly code?: string } }
);

// On Linux this is the priority of this thread alone: the main thread, with its small reviews, does not wait for this
// one.
if (process.platform === 'linux') setPriority(10);

const { unsealingKey, memoryBytes }: ThreadData = workerData;
const keys = unsealingKey === undefined ? {} : { connectApi: clusterApi(unsealingKey), unsealingKey };
const decider = createDecider({ ...keys, memoryBytes });
const methods: Readonly<Record<DeciderCall['method'], (...values: never[]) => unknown>> = decider;

parentPort?.on('message', async ({ id, method, arguments: values }: DeciderCall) => {
  const onWait = (): void => parentPort?.postMessage({ id, isWaiting: true } satisfies DeciderReply);
  const extra = method === 'decide' ? [onWait as never] : [];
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
