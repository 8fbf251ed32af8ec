/**
 * Keeps concurrent requests from decoding the same object side by side, for `object-cache.ts`. Requests that have
 * waited for one download get its bytes in the same moment, and each would unpack and index them.
 *
 * It polls, because on Workers a request cannot await another's promise.
 */

/** Runs `work` once no other work for `id` is running. Rejects as `work` does. */
export type DecodeTurns = <T>(id: string, work: () => Promise<T>) => Promise<T>;

const POLL_MS = 5;
/**
 * After so many pauses for one turn, that turn counts as abandoned: on Workers, it can stop with its request. Pauses
 * are counted in place of time, because they hardly pass while the other request keeps the CPU busy.
 */
const MAX_POLLS = 200;

export function createDecodeTurns(sleep: (milliseconds: number) => Promise<unknown>): DecodeTurns {
  const turns = new Map<string, object>();

  return async (id, work) => {
    let watched = turns.get(id);
    for (let polls = 0; watched && polls < MAX_POLLS; polls++) {
      await sleep(POLL_MS);

      // Another request that has waited can have taken the next turn. Then wait for that one.
      if (turns.get(id) !== watched) polls = 0;
      watched = turns.get(id);
    }

    const turn = {};
    turns.set(id, turn);
    try {
      return await work();
    } finally {
      if (turns.get(id) === turn) turns.delete(id);
    }
  };
}
