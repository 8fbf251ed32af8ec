/**
 * Runs several commands in one process, on a virtual clock. Each call to the outside waits here until the simulation picks it. The
 * scheduler of fast-check has no clock, and leases and refreshes need one.
 */
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { vi } from 'vitest';

let inThreads = 0;

/** Work in other threads ends in any order. This makes it synchronous, or counts it. Returns how to undo that. */
export function controlThreads() {
  const { subtle } = crypto;
  const counted = [
    'importKey',
    'exportKey',
    'generateKey',
    'deriveBits',
    'deriveKey',
    'encrypt',
    'decrypt',
    'sign',
    'verify',
  ];
  for (const name of counted) {
    const original = subtle[name].bind(subtle);
    subtle[name] = (...args) => {
      inThreads++;
      return original(...args).finally(() => inThreads--);
    };
  }
  subtle.digest = async (_, bytes) => new Uint8Array(createHash('sha256').update(bytes).digest()).buffer;
  vi.stubGlobal(
    'DecompressionStream',
    class {
      chunks = [];
      writable = {
        getWriter: () => ({
          write: async (bytes) => this.chunks.push(gunzipSync(bytes)),
          close: async () => undefined,
        }),
      };
      readable = {
        getReader: () => ({
          read: async () => ({ done: this.chunks.length === 0, value: this.chunks.shift() }),
          cancel: async () => undefined,
        }),
      };
    },
  );
  return () => {
    for (const name of [...counted, 'digest']) delete subtle[name];
    vi.unstubAllGlobals();
  };
}

export async function waitForThreads() {
  do await setImmediate();
  while (inThreads > 0);
}

export function createScheduler(random) {
  let waiting = [];
  let last = null;
  const dueAt = ({ at, actor }) => Math.max(at, actor.stalledUntil ?? 0);
  const scheduler = {
    time: Date.parse('2027-01-01T00:00:00Z'),
    /** Resolves as `run` does, once the call was picked. The calls of an actor that has ended are never picked. */
    call: (actor, label, run, delayMs = 0) =>
      new Promise((resolve, reject) =>
        waiting.push({ actor, label, run, resolve, reject, at: scheduler.time + delayMs }),
      ),
    /** Picks a call, and moves the clock if none is due. `undefined` when all actors have ended. */
    async next() {
      await waitForThreads();
      waiting = waiting.filter(({ actor }) => !actor.outcome);
      if (waiting.length === 0) return undefined;
      scheduler.time = Math.max(scheduler.time, Math.min(...waiting.map(dueAt)));
      const keyOf = ({ actor, label }) => `${actor.id} ${label}`;
      const due = waiting
        .filter((one) => dueAt(one) <= scheduler.time)
        .sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en'));
      const same = due.filter(({ actor }) => actor === last);
      const picked = random.pick(same.length > 0 && random.chance(0.9) ? same : due);
      last = picked.actor;
      return picked;
    },
    /** With an `error`, the caller gets that. The call may have had its effect all the same. */
    async finish(call, error, hasEffect = true) {
      waiting = waiting.filter((one) => one !== call);
      if (error) call.reject(error);
      if (hasEffect) await (async () => call.run())().then(call.resolve, call.reject);
    },
  };
  return scheduler;
}
