/**
 * A lease that lets only one command at a time change the fleet.
 *
 * The holder renews a note in the store, and reads it before each write. A waiter counts how long it has slept while
 * the note stayed the same, so the machines' clocks need not agree. A write that was under way when the lease was lost
 * is stopped by its own precondition: an etag or a `resourceVersion`.
 */
import * as v from 'valibot';
import { oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Read } from '#engine/schema';
import { timeSince } from '#engine/values';
import { StoreError } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { iso } from './channels.ts';
import { readNote, type StoredNote } from './notes.ts';

/** The note `notes/lease.json`. Commands of different releases share it, so a new field must be optional. */
const LEASE = v.object({
  id: v.string(),
  holder: v.string(),
  command: v.string(),
  since: v.string(),
  /** No waiter compares this with its clock. It makes each renewal change the note, and so its etag. */
  expires: v.string(),
  released: v.exactOptional(v.literal(true)),
});
type Lease = Read<typeof LEASE>;

/** A waiter assumes that the holder is dead after this time without a renewal. That is four missed renewals. */
const LEASE_MS = 40_000;
const RENEW_MS = 10_000;
const POLL_MS = 1_000;
/**
 * How many writes in a row the store may refuse although the note has not changed. After that the store is at fault.
 */
const MOST_REFUSALS = 5;

/** Another command has changed the fleet, or has taken the lease. */
export class Overtaken extends InputError {}

/**
 * Takes the lease, runs `work`, and releases the lease, also after an error or a signal. `work` gets a fleet whose
 * writes throw `Overtaken` once the lease is lost. The command `rollback` takes the lease without waiting for its
 * holder. Commands come here through `publish/gate.ts`. `nextStep` is what the user does after an `Overtaken`.
 */
export async function withLease<Result>(
  fleet: Fleet,
  command: string,
  work: (fleet: Fleet) => Promise<Result>,
  nextStep = 'run it again',
): Promise<Result> {
  const { author: holder = 'somebody' } = await fleet.origin();
  const lease = createLease(fleet, holder, command, nextStep);
  const stopListening = fleet.onSignal(lease.release);
  let stopRenewing = (): void => undefined;

  try {
    await acquire(fleet, lease, command === 'rollback');
    stopRenewing = fleet.every(RENEW_MS, lease.renew);
    return await work(fenced(fleet, lease));
  } finally {
    stopRenewing();
    await lease.release();
    stopListening();
  }
}

/** This command's side of the lease. */
interface LeaseHandle {
  /** Takes the lease by replacing a note that was read. Returns false if somebody else has changed it since. */
  take(note: StoredNote<Lease>): Promise<boolean>;
  /** Rejects with `Overtaken` unless this command holds the lease. */
  require(): Promise<unknown>;
  /**
   * Extends the lease. It never rejects, nor do `keepUp` and `release`: the next renewal repeats a failed write, or the
   * lease expires.
   */
  renew(): Promise<unknown>;
  /** Renews the lease if that is due, and waits for a renewal that is under way. */
  keepUp(): Promise<unknown>;
  release(): Promise<unknown>;
}

function createLease(fleet: Fleet, holder: string, command: string, nextStep: string): LeaseHandle {
  const id = crypto.randomUUID();
  let since: string | undefined;
  let renewedAt = 0;
  let isReleased = false;

  // Queue the writes, because the store would refuse the second of two with the same etag.
  let queue: Promise<unknown> = Promise.resolve();
  const enqueue = <Result>(write: () => Promise<Result>): Promise<Result> => {
    const result = queue.then(write);
    queue = result.catch(() => undefined);
    return result;
  };

  const content = (): Lease => ({ id, holder, command, since: since ?? '', expires: iso(fleet.now() + LEASE_MS) });
  const stopError = (why: string): Overtaken =>
    new Overtaken(`this ${command} stopped, because ${why}; see \`postern status\`, then ${nextStep}`);
  const readHeldNote = async (): Promise<StoredNote<Lease>> => {
    const note = await readLease(fleet);
    if (note.value?.id === id && !note.value.released) return note;
    throw stopError(note.value ? `${holderText(note.value)} took over` : 'its lease is gone');
  };

  const update = (changes: Partial<Lease>): Promise<unknown> => {
    renewedAt = fleet.now();
    return enqueue(async () => (await readHeldNote()).replace({ ...content(), ...changes })).catch(() => undefined);
  };
  const keepUp = (): Promise<unknown> => (timeSince(renewedAt, fleet.now()) >= RENEW_MS ? update({}) : queue);

  return {
    take(note) {
      if (isReleased) throw stopError('it was interrupted');
      since = iso(fleet.now());
      renewedAt = fleet.now();
      return enqueue(() => note.replace(content()));
    },
    async require() {
      await keepUp();
      await readHeldNote();
      if (isReleased) throw stopError('it was interrupted');
    },
    renew: () => update({}),
    keepUp,
    release() {
      isReleased = true;
      return since === undefined ? queue : update({ released: true });
    },
  };
}

/** Waits until the lease is free or its holder is dead, and takes it. Rejects with `StoreError`. */
async function acquire(fleet: Fleet, lease: LeaseHandle, isUrgent: boolean): Promise<void> {
  let lastNote: StoredNote<Lease> | undefined;
  // Both count since the note last changed.
  let sleptMs = 0;
  let refusals = 0;

  for (;;) {
    const note = await readLease(fleet);
    const { value: otherLease } = note;
    if (note.etag !== lastNote?.etag) {
      sleptMs = 0;
      refusals = 0;
    }

    const isHeld = otherLease && !otherLease.released && sleptMs < LEASE_MS;
    if (isHeld && !isUrgent) {
      if (lastNote?.value?.id !== otherLease.id)
        fleet.notify(
          `waiting for ${holderText(otherLease)}, which holds the lease; if it was killed, this takes ${LEASE_MS / 1000} seconds`,
        );
      await fleet.sleep(POLL_MS);
      sleptMs += POLL_MS;
    } else {
      if (refusals === MOST_REFUSALS)
        throw new StoreError(
          'unavailable',
          'the store refuses to write `notes/lease.json`, although nobody else changes it: check `store` in postern.yaml, and that the bucket supports conditional writes',
        );
      if (refusals > 0) await fleet.sleep(POLL_MS);
      if (await lease.take(note)) return;
      refusals += 1;
    }
    lastNote = note;
  }
}

/**
 * Wraps a fleet so that each write to the store, a file or a cluster first checks the lease.
 *
 * Each `store.get` first waits for a renewal that is due. Planning many clusters keeps the processor so busy that a
 * renewal in the background could take longer than the lease lasts.
 */
function fenced(fleet: Fleet, { require: requireLease, keepUp }: LeaseHandle): Fleet {
  const { store } = fleet;
  const checked =
    <Item, Rest extends unknown[]>(write: (items: readonly Item[], ...rest: Rest) => Promise<void>) =>
    async (items: readonly Item[], ...rest: Rest): Promise<void> => {
      if (items.length > 0) await requireLease().then(() => write(items, ...rest));
    };
  return {
    ...fleet,
    requireLease,
    writeFile: (...args) => requireLease().then(() => fleet.writeFile(...args)),
    removeFile: (path) => requireLease().then(() => fleet.removeFile(path)),
    store: {
      ...store,
      get: (...args) => keepUp().then(() => store.get(...args)),
      putIfAbsent: (...args) => requireLease().then(() => store.putIfAbsent(...args)),
      putIfMatch: (...args) => requireLease().then(() => store.putIfMatch(...args)),
    },
    cluster(context) {
      const client = fleet.cluster(context);
      return { ...client, apply: checked(client.apply), delete: checked(client.delete) };
    },
  };
}

function readLease({ store }: Fleet): Promise<StoredNote<Lease>> {
  return readNote(store, 'lease', LEASE);
}

function holderText({ holder, command, since }: Lease): string {
  return oneLine(`the ${command} of ${holder} (since ${since})`);
}
