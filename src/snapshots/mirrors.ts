/**
 * Starts and stops the mirrors of a sender: one for each list that its snapshots need (`mirror.ts`). A snapshot is then
 * made from memory, without listing anything again.
 */
import { type ClusterClient, ClusterError, KUBE_SYSTEM, type PodApi, type Query } from '#cluster-client';
import { objectAt } from '#engine/values';
import { Budget } from './budget.ts';
import { isLasting } from './contents.ts';
import type { ListReader } from './listing.ts';
import type { FactList } from './lists.ts';
import { type Mirror, type MirrorOptions, startMirror } from './mirror.ts';
import { fromByteText } from './table.ts';

export interface Mirrors extends ListReader {
  /**
   * A client for small lists beside the facts. The first `list` of a query starts its mirror, which keeps only each
   * object's `name` and `deletionTimestamp`. `watch` ignores its query, and reports the changes of all mirrors.
   */
  readonly client: ClusterClient;
  /**
   * Stops each mirror that was not read since the last call. Call it only after a send that succeeded: one that failed
   * may not have reached all its lists.
   */
  dropUnused(): void;
  /** Whether each mirror is either watching or reports an error, so that any change of a working list is noticed. */
  isWatching(): boolean;
}

export interface MirrorsOptions extends Omit<MirrorOptions, 'onChange' | 'budget'> {
  readonly maxBytes: number;
}

/**
 * Creates the set of mirrors. Each starts when its list is first read. All share a budget of `maxBytes` of JSON, and
 * end with the signal. `direct` serves the calls that need no mirror.
 */
export function startMirrors(api: PodApi, direct: ClusterClient, options: MirrorsOptions): Mirrors {
  const { signal, maxBytes } = options;
  const budget = new Budget(maxBytes);
  const mirrors = new Map<string, Mirror & { readonly stop: AbortController }>();
  const usedIds = new Set<string>();
  const listeners = new Set<() => void>();

  const onChange = (): void => {
    for (const listener of listeners) listener();
  };

  const dropUnused = (): void => {
    for (const [id, { stop }] of mirrors) {
      if (usedIds.has(id)) continue;
      stop.abort();
      mirrors.delete(id);
    }
    usedIds.clear();
  };
  signal.addEventListener('abort', () => {
    usedIds.clear();
    dropUnused();
  });

  /** Returns the mirror of a list, starts it if there is none, and marks it as used. Throws after the signal. */
  const mirrorOf = (list: FactList): Mirror => {
    signal.throwIfAborted();
    const stop = new AbortController();
    const mirror = mirrors.get(list.id) ?? {
      stop,
      ...startMirror(api, list, { ...options, budget, onChange, signal: stop.signal }),
    };
    mirrors.set(list.id, mirror);
    usedIds.add(list.id);
    return mirror;
  };

  /**
   * Lists from a mirror. After a failure that may pass, it returns the last copy. It throws if there is none, or after
   * a lasting error.
   */
  const list: ClusterClient['list'] = async (query) => {
    // Read the namespace kube-system directly: the account may not watch it, and its uid never changes.
    if (query === KUBE_SYSTEM) return direct.list(query);

    const mirror = mirrorOf(namesOnlyList(query));
    await mirror.started;
    const { tables: [table] = [], error } = mirror.state();
    if (!table || (error && isLasting(error)))
      throw error ?? new ClusterError('other', `${query.resource} are still being listed`);
    return [...table.entries()].map(([, text]) => fromByteText(text));
  };

  /** Calls `listener` at once, and after each change of any mirror. Resolves when `until` aborts. */
  const watch: ClusterClient['watch'] = (_, listener, until) =>
    new Promise((resolve) => {
      // Wrap the listener, so that each watch has its own entry in the set even if several pass the same function.
      const subscription = (): void => listener();
      listeners.add(subscription);
      subscription();
      until.addEventListener('abort', () => {
        listeners.delete(subscription);
        resolve();
      });
    });

  return {
    maxBytes,
    client: { ...direct, list, watch },
    dropUnused,
    isWatching: () => [...mirrors.values()].every((mirror) => mirror.isWatching() || mirror.state().error),
    async read(lists, since = 0) {
      const needed = lists.map(mirrorOf);
      await Promise.all(needed.flatMap(({ started, confirm }) => [started, confirm(since)]));
      return needed.map((mirror) => mirror.state());
    },
  };
}

/**
 * Builds a list that keeps only the names of the objects, and whether they are being deleted. It goes into no snapshot,
 * so its `subject` is only a stand-in, whatever the resource.
 */
function namesOnlyList(query: Query): FactList {
  const cut: FactList['parts'][number]['cut'] = (object) => {
    const { name = '', deletionTimestamp = '' } = objectAt(object, 'metadata') ?? {};
    return { metadata: { name, deletionTimestamp } };
  };
  return {
    id: JSON.stringify(query),
    query,
    parts: [{ subject: { kind: 'namespaces' }, source: query.resource, cut }],
  };
}
