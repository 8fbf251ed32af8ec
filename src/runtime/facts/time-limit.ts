/**
 * Waits for `work` for at most `ms` milliseconds. After that it calls `late`, and settles with what that returns or
 * throws. The work is not cancelled, and its later result or error is ignored.
 */
export function orAfter<T>(ms: number, work: Promise<T>, late: () => T | Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(Promise.resolve().then(late)), Math.max(0, ms));
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
