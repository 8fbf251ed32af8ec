/**
 * Proves that a watch has delivered every change up to some time: it asks the API server for the list's present
 * `resourceVersion`, and waits until the watch has reached that by an event or a bookmark.
 *
 * The end of a watch proves nothing. The API server ends one on time also with changes in its queue. A bookmark alone
 * is not enough either: a watch that is at the newest version gets none.
 *
 * For example, at 12:00:05 the list has version 900, and the watch is at 880. Once the watch reaches 900, the list is
 * confirmed for 12:00:05: the time of the question, not that of the answer.
 */
import type { VersionKind } from '#cluster-client';

export interface DeliveryOptions {
  /** The version of the listing that the watch continues. */
  readonly listedVersion: string;
  /** Asks the API server for the list's present version. */
  readonly askVersion: (kind: VersionKind) => Promise<string>;
  readonly now: () => number;
  /**
   * Called when every change before `time`, in milliseconds since the epoch, has been delivered. `agoMs` is how long
   * ago that time was, by a monotonic clock.
   */
  readonly onConfirmed: (time: number, agoMs: number) => void;
}

export interface DeliveryCheck {
  /** Call it after an event or a bookmark has been applied. */
  onDelivered(version: string): void;
  /**
   * Asks for the present version, of etcd (`stored`) or of the watch cache (`cached`), and awaits it in place of any
   * earlier one. Resolves to whether the watch had reached the version of the latest `ask` when the answer came. If
   * not, `onConfirmed` is called as soon as it does. Never rejects.
   */
  ask(kind: VersionKind): Promise<boolean>;
  /** How long ago the awaited version was asked for. `undefined` if none is awaited. */
  awaitedForMs(): number | undefined;
}

interface VersionQuestion {
  readonly time: number;
  /** By `performance.now()`. */
  readonly startedAt: number;
  /** Absent until the API server has answered. */
  version?: string | undefined;
}

/** Creates the check for the watches that follow one listing. It awaits at most one version at a time. */
export function createDeliveryCheck({ listedVersion, askVersion, now, onConfirmed }: DeliveryOptions): DeliveryCheck {
  let delivered = listedVersion;
  let awaited: VersionQuestion | undefined;

  const confirmIfReached = (): void => {
    if (awaited?.version === undefined || !hasReached(delivered, awaited.version)) return;

    const { time, startedAt } = awaited;
    awaited = undefined;
    onConfirmed(time, performance.now() - startedAt);
  };

  return {
    awaitedForMs: () => awaited && performance.now() - awaited.startedAt,

    onDelivered(version) {
      delivered = version;
      confirmIfReached();
    },

    async ask(kind) {
      const question: VersionQuestion = { time: now(), startedAt: performance.now() };
      awaited = question;

      // If the call fails, the question stays open without a version. Unless a later one replaces it,
      // `confirmed-watch.ts` sees it in `awaitedForMs`, and lists again.
      question.version = await askVersion(kind).catch(() => undefined);

      confirmIfReached();
      return awaited === undefined;
    },
  };
}

/**
 * Whether a watch at the resource version `delivered` has reached `wanted`. Kubernetes' own servers count versions up.
 * Those of another server are opaque, so only an equal one is reached.
 */
function hasReached(delivered: string, wanted: string): boolean {
  const areNumbers = /^\d+$/.test(delivered) && /^\d+$/.test(wanted);
  return areNumbers ? BigInt(delivered) >= BigInt(wanted) : wanted !== '' && delivered === wanted;
}
