/** A client whose lists come from mirrors, so that a snapshot costs the API server nothing. */
import { type ClusterClient, type PodApi, podClient } from '#authoring/cluster';
import { type MirrorTimes, type ReadMirror, startMirror } from './mirror.ts';

export interface MirroredClient {
  /** The first `list` of a query starts its mirror. `watch` reports the changes of all mirrors. */
  readonly client: ClusterClient;
  /** Stops the mirrors that no `list` has asked for since the last call. */
  dropUnused(): void;
}

/** All mirrors end with the signal. */
export function mirroredClient(api: PodApi, signal: AbortSignal, times?: MirrorTimes): MirroredClient {
  const mirrors = new Map<string, { readonly read: ReadMirror; readonly stop: AbortController }>();
  const used = new Set<string>();
  const listeners = new Set<() => void>();
  const onChange = (): void => {
    for (const listener of listeners) listener();
  };
  const dropUnused = (): void => {
    for (const [key, { stop }] of mirrors) {
      if (used.has(key)) continue;
      stop.abort();
      mirrors.delete(key);
    }
    used.clear();
  };
  signal.addEventListener('abort', () => {
    used.clear();
    dropUnused();
  });

  const list: ClusterClient['list'] = async (query) => {
    signal.throwIfAborted();
    const key = JSON.stringify(query);
    const stop = new AbortController();
    const mirror = mirrors.get(key) ?? { stop, read: startMirror(api, query, onChange, stop.signal, times) };
    mirrors.set(key, mirror);
    used.add(key);
    return mirror.read();
  };

  const watch: ClusterClient['watch'] = (_, listener, until) =>
    new Promise((resolve) => {
      const own = (): void => listener();
      listeners.add(own);
      own();
      until.addEventListener('abort', () => {
        listeners.delete(own);
        resolve();
      });
    });

  return { client: { ...podClient(api), list, watch }, dropUnused };
}
