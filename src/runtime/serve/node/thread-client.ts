/**
 * The main thread's end of one worker thread: it turns calls of the worker's decider into messages, and the replies
 * into promises. `thread.ts` is the other end, and `threads.ts` manages the set of threads.
 */
import { Worker } from 'node:worker_threads';
import { BundleError, type BundleErrorCode } from '#runtime/bundle';
import type { DeciderCall, DeciderReply, ThreadData } from './thread.ts';

/** The thread was stuck or crashed. */
export class ThreadEnded extends Error {
  override readonly message = 'the thread that decides ended';
}

export interface Thread {
  /** Ids of the bundles and snapshots that it was sent. `pool.ts` and `threads.ts` keep this up to date. */
  readonly loaded: Set<string>;
  /**
   * Calls a method of the thread's decider with `values`, which are copied. `onWait` is called when the thread waits
   * for a cluster's API. Rejects with `ThreadEnded`, or with the method's error (see `errorOf`).
   */
  call(method: DeciderCall['method'], values: readonly unknown[], onWait?: () => void): Promise<unknown>;
  /** Terminates the thread. Its pending calls reject with `ThreadEnded`. */
  end(): Promise<unknown>;
}

interface PendingCall {
  resolve(value: unknown): void;
  reject(error: Error): void;
  readonly onWait: (() => void) | undefined;
}

/**
 * Starts a worker thread. `file` is the built module of `thread.ts`. `onExit` is called when it ends for any reason.
 */
export function startThread(file: URL, workerData: ThreadData, onExit: () => void): Thread {
  const worker = new Worker(file, { workerData });
  const calls = new Map<number, PendingCall>();
  let nextId = 0;
  let hasEnded = false;

  worker.on('message', (reply: DeciderReply) => {
    const call = calls.get(reply.id);
    if ('isWaiting' in reply) return call?.onWait?.();
    calls.delete(reply.id);
    if ('error' in reply) call?.reject(errorOf(reply.error));
    else call?.resolve(reply.value);
  });

  // Without a listener, a worker's error would end the process. Its exit follows, which is handled below.
  worker.on('error', () => undefined);
  worker.once('exit', () => {
    hasEnded = true;
    onExit();
    for (const call of calls.values()) call.reject(new ThreadEnded());
  });

  return {
    loaded: new Set(),
    call: (method, values, onWait) =>
      new Promise((resolve, reject) => {
        if (hasEnded) return reject(new ThreadEnded());
        nextId += 1;
        calls.set(nextId, { resolve, reject, onWait });
        worker.postMessage({ id: nextId, method, arguments: values } satisfies DeciderCall);
      }),
    end: () => worker.terminate(),
  };
}

/** Rebuilds an error from a reply. Only a `BundleError` gets its class back. */
function errorOf({ name, message, code }: { name: string; message: string; code?: string }): Error {
  return name === 'BundleError' ? new BundleError(code as BundleErrorCode, message) : new Error(message);
}
