/** Adds batches up as they are read, so that memory follows the number of different violations. */
import type { Violation, ViolationBatch } from '#runtime/bundle';

export interface BatchMerger {
  add(batch: ViolationBatch): void;
  /** Equal violations of one day are one, with the earliest time. */
  result(): ViolationBatch;
}

export function createMerger(): BatchMerger {
  const violations = new Map<string, Violation>();
  const matched = new Map<string, number>();
  /** Many objects get the same message. One copy of it is kept. */
  const messages = new Map<string, string>();
  let [reviews, dropped, throttled] = [0, 0, 0];

  const addViolation = (violation: Violation): void => {
    const { time, count, policy, binding, check, action, operation, resource, namespace, name } = violation;
    const message = messages.get(violation.message) ?? violation.message;
    messages.set(message, message);
    const key = JSON.stringify([
      time.slice(0, 10),
      policy,
      binding,
      check,
      action,
      message,
      operation,
      resource,
      namespace,
      name,
    ]);
    const known = violations.get(key);
    const first = known && known.time < time ? known.time : time;
    violations.set(key, { ...violation, time: first, message, count: count + (known?.count ?? 0) });
  };

  return {
    add(batch) {
      reviews += batch.reviews;
      dropped += batch.dropped;
      throttled += batch.throttled ?? 0;
      for (const [policy, count] of batch.matched) matched.set(policy, count + (matched.get(policy) ?? 0));
      batch.violations.forEach(addViolation);
    },
    result: () => ({
      reviews,
      dropped,
      ...(throttled > 0 && { throttled }),
      matched,
      violations: [...violations.values()],
    }),
  };
}
