/**
 * Both ends of a worker thread that judges objects. The thread runs `postern.mjs`, the command itself, and no script of
 * its own, because users copy only that one file.
 *
 * The command calls `runJudgeThread` when it starts in a worker. Replies have no ids, so the worker must answer the
 * batches in their order. judge-all.ts judges a batch itself if its thread fails.
 */

import { on } from 'node:events';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import type { Io } from '#authoring/output';
import { decidingLike, statedVersion } from '#engine/policy';
import { type ObjectResult, type ObjectToJudge, reportCopy, type SkippedInput } from '../results.ts';
import { judgeEach, judgeFor, type Setup } from './judge.ts';

export interface JudgeThread {
  /** Judges a batch in the thread. Rejects when the thread fails. */
  judge(batch: readonly (ObjectToJudge | SkippedInput)[]): Promise<readonly ObjectResult[]>;
  /** The number of batches that it has not answered. */
  pending(): number;
  stop(): Promise<unknown>;
}

/** A note for standard error, or the results of the oldest batch. */
type JudgeReply = string | readonly ObjectResult[];

/** Starts a worker that judges batches with this setup. The setup must be plain data, without `facts` or `images`. */
export function startJudgeThread(setup: Setup, io: Io): JudgeThread {
  const worker = new Worker(new URL('postern.mjs', io.built), {
    // Cloning loses the Kubernetes version that `compiled` decides by, so it is sent beside it, and restored below.
    workerData: { ...setup, ...statedVersion(setup.compiled) },
  });

  const unanswered: { resolve(results: readonly ObjectResult[]): void; reject(error: unknown): void }[] = [];
  let failure: unknown;
  worker.on('message', (reply: JudgeReply) => {
    if (typeof reply === 'string') io.err(reply);
    else unanswered.shift()?.resolve(reply);
  });
  worker.on('error', (error) => {
    failure = error;
    for (const { reject } of unanswered.splice(0)) reject(error);
  });

  return {
    judge: (batch) =>
      new Promise((resolve, reject) => {
        if (failure) return reject(failure);
        unanswered.push({ resolve, reject });
        worker.postMessage(batch);
      }),
    pending: () => unanswered.length,
    stop: () => worker.terminate(),
  };
}

/**
 * The worker's end: judges each batch that the main thread posts, and replies in order. Runs until it is terminated.
 */
export async function runJudgeThread(): Promise<void> {
  if (!parentPort) return;
  const reply = (message: JudgeReply): void => parentPort?.postMessage(message);
  const { compiled, kubernetes, celCosts, ...setup } = workerData as Setup & ReturnType<typeof statedVersion>;
  const judge = judgeFor({ ...setup, compiled: decidingLike(compiled, kubernetes, celCosts) }, reply);
  for await (const [batch] of on(parentPort, 'message'))
    reply((await judgeEach(judge, batch)).map((result) => reportCopy(result)));
}
