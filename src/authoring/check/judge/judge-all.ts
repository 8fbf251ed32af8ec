/** Judges many objects in their order. Evaluating policies takes most of the time, so large runs use more cores. */
import { availableParallelism } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import type { Io } from '#authoring/output';
import type { ObjectResult, ObjectToJudge, SkippedInput } from '../results.ts';
import { believingRealPods } from '../stored/real-pods.ts';
import type { Targets } from '../targets.ts';
import { type JudgePolicies, judgeEach, judgeFor, setupFor } from './judge.ts';
import { type JudgeThread, startJudgeThread } from './threads.ts';

export interface Parallelism {
  /** The number of worker threads, besides the main thread. */
  readonly threads: number;
  /** The number of objects after which the workers start. */
  readonly after: number;
}

interface Batch {
  readonly subjects: readonly (ObjectToJudge | SkippedInput)[];
  readonly results: Promise<readonly ObjectResult[]>;
  isDone: boolean;
}

const BATCH_SIZE = 25;
/** How many batches a thread may hold, so that it has work while the main thread is busy. */
const PER_THREAD = 3;
/** How many batches may wait for an earlier one before reading pauses. */
const MAX_WAITING = 64;

/**
 * Chooses how many worker threads to use, and when. A thread costs a second and about 100 MB, which pays only for many
 * objects and many policies.
 */
function parallelismFor({ compiled: { validating, mutating } }: JudgePolicies): Parallelism {
  return {
    threads: validating.length + mutating.length < 10 ? 0 : Math.min(availableParallelism() - 1, 3),
    after: 500,
  };
}

/**
 * Judges the targets, and yields their results in batches, in the order of the objects. A batch runs on the main thread
 * if no worker has room, or if its worker fails. Throws `InputError`.
 */
export async function* judgeAll(
  targets: Targets,
  policies: JudgePolicies,
  io: Io,
  parallelism: Parallelism = parallelismFor(policies),
): AsyncGenerator<readonly ObjectResult[]> {
  const setup = await setupFor(targets, policies);
  const judge = judgeFor(setup, io.err);
  // Lets a cluster's real Pods refute findings about simulated ones. It must see all results in their order, so it runs
  // here and not in the threads.
  const correctByRealPods = believingRealPods();

  // The facts of a running cluster or of registries cannot be sent to a thread.
  const mostThreads = setup.facts || setup.images ? 0 : parallelism.threads;
  const threads: JudgeThread[] = [];
  const waiting: Batch[] = [];
  const nextResults = async (): Promise<readonly ObjectResult[]> => {
    const { subjects = [], results = [] } = waiting.shift() ?? {};
    return (await results).map((result, index) => correctByRealPods(subjects[index], result));
  };

  let count = 0;
  try {
    for await (const batch of batchesOf(targets)) {
      io.progress(`checked ${count} objects`);
      while (batch.length > 0 && count >= parallelism.after && threads.length < mostThreads)
        threads.push(startJudgeThread(setup, io));
      count += batch.length;

      const thread = threads.find((candidate) => candidate.pending() < PER_THREAD);
      const onMainThread = (): Promise<readonly ObjectResult[]> => judgeEach(judge, batch);
      const entry = {
        subjects: batch,
        results: thread ? thread.judge(batch).catch(onMainThread) : onMainThread(),
        isDone: false,
      };
      const finish = (): void => {
        entry.isDone = true;
      };
      entry.results.then(finish, finish);
      waiting.push(entry);

      // Yield to the event loop, so that the workers' replies arrive. Then pass on the batches that are done, in order.
      await setImmediate();
      while (waiting[0]?.isDone || waiting.length > MAX_WAITING) yield await nextResults();
    }
    while (waiting.length > 0) yield await nextResults();
  } finally {
    await Promise.all(threads.map((thread) => thread.stop()));
  }
}

async function* batchesOf(targets: Targets): AsyncGenerator<readonly (ObjectToJudge | SkippedInput)[]> {
  const batch: (ObjectToJudge | SkippedInput)[] = [];
  for await (const subject of targets.subjects()) {
    batch.push(subject);
    if (batch.length === BATCH_SIZE) yield batch.splice(0);
  }
  yield batch;
}
