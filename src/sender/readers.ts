/**
 * Finds out which snapshot formats the function and the local copies read. A sender writes a newer format only when all
 * of them do.
 *
 * Only one step matters: whether they know store format 8 (`FIRST_FORMAT.sourceStates`). An older reader refuses such a
 * snapshot, so a wrong "yes" cuts it off from new facts. A wrong "no" only makes `snapshots/writer.ts` use the older
 * form.
 */

import { MINUTE_MS, timeSince } from '#engine/values';
import { connectionOf, type Fleet, formatsOf } from '#fleet/operations/for-sender.ts';
import { type Cluster, FIRST_FORMAT } from '#runtime/bundle';
import type { Readers } from '#snapshots';

/** How long an answer of the function is used. It is a billed call. */
const ANSWER_MS = 5 * MINUTE_MS;
/** How long to wait for a rolling update to end, after a probe met an older Pod. Each probe reaches only one Pod. */
const ROLLOUT_MS = 5 * MINUTE_MS;
/**
 * How long to wait if no probe has met an older Pod. The sender and the local copy get their new image together, so a
 * sender that has just started may have met only a new Pod while old ones still run.
 */
const START_MS = 2 * MINUTE_MS;

export interface ReaderWatch {
  /** What the readers of the cluster's snapshots understand; `undefined` while that is not known. */
  readers(cluster: Cluster): Promise<Readers | undefined>;
  /** Notes the store format that the answer to a probe has named. An older function names none. */
  onProbe(format: number | undefined): void;
  /** Drops the function's cached answer. Call it when the store refuses a snapshot, as it does after a rollback. */
  forget(): void;
}

/**
 * Creates the watch for the cluster `name`. Usually it asks the function. If the webhooks call a Service, that is, a
 * local copy, it goes by the answers to the probes, which `onProbe` must be given.
 */
export function watchReaders(fleet: Fleet, name: string): ReaderWatch {
  let answer: { readonly readers: Readers | undefined; readonly at: number } | undefined;
  /** From this time on, all Pods behind a Service count as new. */
  let allPodsUpgradedAt: number | undefined;
  let hasMetOlderPod = false;

  const askFunction = async (): Promise<Readers | undefined> => {
    if (answer?.readers && timeSince(answer.at, fleet.now()) < ANSWER_MS) return answer.readers;
    // If the call fails, keep the last answer.
    answer = { readers: (await formatsOf(fleet)) ?? answer?.readers, at: fleet.now() };
    return answer.readers;
  };

  return {
    async readers(cluster) {
      if (connectionOf(name, cluster).service === undefined) return askFunction();
      if (allPodsUpgradedAt === undefined || fleet.now() < allPodsUpgradedAt) return undefined;

      // The local copy decides this cluster's reviews, so the function's size limit does not count. But the function's
      // store routes check a joined cluster's snapshot, so there it must know the format too.
      return { knowFormat8: !cluster.keys || (await askFunction())?.knowFormat8 === true };
    },

    onProbe(format = 0) {
      if (format < FIRST_FORMAT.sourceStates) {
        hasMetOlderPod = true;
        allPodsUpgradedAt = undefined;
      } else {
        allPodsUpgradedAt ??= fleet.now() + (hasMetOlderPod ? ROLLOUT_MS : START_MS);
      }
    },

    forget() {
      answer = undefined;
    },
  };
}
