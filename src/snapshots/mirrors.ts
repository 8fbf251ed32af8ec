/** All mirrors of a sender. With them, a snapshot costs the API server nothing. */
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
  /** Stops each mirror that was not used since the last call. */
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
  const used = new Set<string>();
  const listeners = new Set<() => void>();

  const onChange = (): void => {
    for (const listener of listeners) listener();
  };

  const dropUnused = (): void => {
    for (const [id, { stop }] of mirrors) {
      if (used.has(id)) continue;
      stop.abort();
      mirrors.delete(id);
    }
    used.clear();
  };
  signal.addEventListener('abort', () => {
    used.clear();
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
    used.add(list.id);
    return mirror;
  };

  const list: ClusterClient['list'] = async (query) => {
    // Read the namespace kube-system directly: the account may not watch it, and its uid never changes.
    if (query === KUBE_SYSTEM) return direct.list(query);

    const mirror = mirrorOf(plainList(query));
    await mirror.started;
    const { tables: [table] = [], error } = mirror.state();
    if (!table || (error && isLasting(error)))
      throw error ?? new ClusterError('other', `${query.resource} are still being listed`);
    return [...table.entries()].map(([, text]) => fromByteText(text));
  };

  const watch: ClusterClient['watch'] = (_, listener, until) =>
    new Promise((resolve) => {
      // Wrap the listener, so that each watch has its own entry in the set even if several pass the same function.
      const own = (): void => listener();
      listeners.add(own);
      own();
      until.addEventListener('abort', () => {
        listeners.delete(own);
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
function plainList(query: Query): FactList {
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
