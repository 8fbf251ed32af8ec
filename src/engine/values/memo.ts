/**
 * A cache of at most `size` computed results, which is emptied when it is full. The key must hold all that a result depends on.
 * Answers from outside, which expire, have the cache of `runtime/facts`.
 */
export function memo<T>(size: number): (key: string, make: () => T) => T {
  const results = new Map<string, T>();
  return (key, make) => {
    if (results.has(key)) return results.get(key) as T;
    if (results.size >= size) results.clear();
    const result = make();
    results.set(key, result);
    return result;
  };
}

/**
 * One such cache for each object that never changes, such as a bundle. The key must hold all else that a result depends on. The results
 * are freed together with their object.
 */
export function memoFor<T>(size = 64): (owner: object, key: string, make: () => T) => T {
  const caches = new WeakMap<object, ReturnType<typeof memo<T>>>();
  return (owner, key, make) => {
    let cache = caches.get(owner);
    if (!cache) {
      cache = memo<T>(size);
      caches.set(owner, cache);
    }
    return cache(key, make);
  };
}

/** The value of a key. If the map has none, it gets a new one. */
export function orNew<T>(map: Map<string, T>, key: string, make: () => T): T {
  const known = map.get(key);
  if (known !== undefined) return known;
  const made = make();
  map.set(key, made);
  return made;
}
