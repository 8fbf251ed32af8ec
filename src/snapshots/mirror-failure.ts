/**
 * Tracks whether a mirror is failing, and decides when its users learn of that. One lost connection stays hidden.
 *
 * A "lasting" error would come again on a retry, such as a missing right (`isLasting`), and shows at once. Any other is
 * "passing". To "announce" a failure is to call `onChange`: the sender then makes a snapshot, which reads
 * `visibleError` and marks the source as old.
 */
import { isBrokenConnection } from '#runtime/retry';
import { isLasting } from './contents.ts';

/** A series of failures without a success between them. */
interface Failure {
  /** The latest error. */
  readonly error: Error;
  /** When the series began, by `performance.now()`. */
  readonly since: number;
  /** When the latest error came, in milliseconds since the epoch. */
  readonly at: number;
}

interface MirrorFailureOptions {
  /** How long a passing failure stays hidden. */
  readonly graceMs: number;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Whether a listing has ever succeeded, so that there is a copy to go on with. */
  readonly hasCopy: () => boolean;
  /** Called for each failure with its `at`, before any `onChange`. */
  readonly onFailure: (time: number) => void;
  /** Called when a series of failures is announced, and when a page ends one. */
  readonly onChange: () => void;
}

export interface MirrorFailure {
  /** Returns the present series of failures, also while it is hidden. */
  current(): Failure | undefined;
  /** Returns the error that users should see. A passing one shows only after `graceMs`, or if there is no copy. */
  visibleError(): Error | undefined;
  /**
   * Records a failure. The first of a series is announced at once if it is lasting or there is no copy yet, and
   * otherwise only if the mirror still fails after `graceMs`.
   */
  record(error: Error): void;
  /**
   * Clears the failure of a broken connection when a page arrives: a source that is listing again is not failing. An
   * error that the server has sent stays, because it can come again with a later page.
   */
  onPage(): void;
  /** Ends the series of failures, without calling `onChange`. */
  clear(): void;
}

/** Creates the failure record of one mirror, which begins as not failing. Its timer does not keep a process alive. */
export function createMirrorFailure(options: MirrorFailureOptions): MirrorFailure {
  const { graceMs, now, hasCopy, onFailure, onChange } = options;
  let failure: Failure | undefined;
  const showsAtOnce = (error: Error): boolean => isLasting(error) || !hasCopy();

  return {
    current: () => failure,

    visibleError() {
      if (!failure) return undefined;

      const isPastGrace = performance.now() - failure.since >= graceMs;
      return isPastGrace || showsAtOnce(failure.error) ? failure.error : undefined;
    },

    record(error) {
      const isNew = failure === undefined;
      failure = { error, since: failure?.since ?? performance.now(), at: now() };
      onFailure(failure.at);
      if (!isNew) return;

      // A timer can fire a little early, and `visibleError` must show the error by then: hence the extra millisecond.
      if (showsAtOnce(error)) onChange();
      else setTimeout(() => failure && onChange(), graceMs + 1).unref();
    },

    onPage() {
      if (!failure || !isBrokenConnection(failure.error)) return;
      failure = undefined;
      onChange();
    },

    clear() {
      failure = undefined;
    },
  };
}
