/** One cluster's reviews, recorded by the real code of several instances. The clock is simulated. */
import { createViolationLog } from '#runtime/serve/telemetry/violation-log.ts';
import { random } from './random.ts';

/** A sender calls the function 7,300 times a day. */
const SENDER_EVERY_SECONDS = 12;
/** k8s: the characters of generated names. */
const SUFFIX_CHARACTERS = [...'bcdfghjklmnpqrstvwxz2456789'];

/** The record of a Pod of the Deployment `app-<index>` that a mutation has changed. */
export const patchedPod = (index) => ({
  matched: ['defaults'],
  revision: 1,
  operation: 'CREATE',
  resource: 'pods',
  namespace: 'shop',
  name: `app-${index}-5d8f7c9b6d-*`,
  workload: `Deployment/app-${index}`,
  patches: [{ policy: 'defaults', paths: ['/spec/containers/0/resources'] }],
});

/** The same for one that a policy denies. `source` chooses its name. */
export const deniedPod = (index, source) => ({
  ...patchedPod(index),
  matched: ['latest-tag'],
  name: `app-${index}-5d8f7c9b6d-${Array.from({ length: 5 }, () => source.pick(SUFFIX_CHARACTERS)).join('')}`,
  patches: undefined,
  decisions: [
    { policy: 'latest-tag', binding: 'latest-tag', action: 'Deny', message: 'the image needs a tag other than latest' },
  ],
});

/** `reviewsAt(second, source)` gives the records of one second. Each goes to a random instance. */
export function recordedTraffic({ store, cluster = 'prod', start, instances = 1, isFrozen = false, reviewsAt }) {
  const source = random(1);
  const timers = new Set();
  let second = 0;
  const now = () => start + second * 1_000;
  const logs = Array.from({ length: instances }, () => createViolationLog({ store, now, isFrozen, onLoss() {} }));

  /** A log that waits for its next write asks for a timeout at once. */
  const settle = async (log) => {
    const [{ timeout }, controller] = [AbortSignal, new AbortController()];
    let dueAt: number | undefined;
    AbortSignal.timeout = (milliseconds) => {
      dueAt = now() + milliseconds;
      return controller.signal;
    };
    const written = log.settle(cluster);
    AbortSignal.timeout = timeout;

    if (dueAt === undefined) await written;
    else timers.add({ dueAt, controller, written });
  };

  const fireTimers = async () => {
    for (const timer of [...timers].filter(({ dueAt }) => dueAt <= now())) {
      timers.delete(timer);
      timer.controller.abort();
      await timer.written;
    }
  };

  return {
    now,
    async runHour() {
      for (const end = second + 3_600; second < end; second++) {
        if (timers.size > 0) await fireTimers();
        for (const review of reviewsAt(second, source)) {
          const log = source.pick(logs);
          log.add(cluster, review);
          await settle(log);
        }
        if (isFrozen && second % SENDER_EVERY_SECONDS === 0) await source.pick(logs).catchUp(true);
      }
    },
  };
}

/** The store with a count of its requests. */
export function counting(store) {
  const counts = { reads: 0, lists: 0, writes: 0 };
  const counted =
    (kind, method) =>
    (...args) => {
      counts[kind] += 1;
      return store[method](...args);
    };
  return {
    counts,
    get: counted('reads', 'get'),
    list: counted('lists', 'list'),
    putIfAbsent: counted('writes', 'putIfAbsent'),
    putIfMatch: counted('writes', 'putIfMatch'),
  };
}
