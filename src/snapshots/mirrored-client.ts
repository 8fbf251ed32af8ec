/** A client whose lists come from mirrors, so that a snapshot costs the API server nothing. */
import { type ClusterClient, KUBE_SYSTEM, type PodApi } from '#cluster-client';
import { type Mirror, type MirrorOptions, startMirror } from './mirror.ts';

export interface MirroredClient {
  /** The first `list` of a query starts its mirror. `watch` reports the changes of all mirrors. */
  readonly client: ClusterClient;
  /** Stops the mirrors that no `list` has asked for since the last call. */
  dropUnused(): void;
  /** What `list` gives from now on has every change before this time, in milliseconds since the epoch. */
  confirmedAt(): number;
}

/** `direct` does all that needs no mirror. All mirrors end with the signal. */
export function mirroredClient(
  api: PodApi,
  direct: ClusterClient,
  options: Omit<MirrorOptions, 'onChange'>,
): MirroredClient {
  const { signal, now } = options;
  const mirrors = new Map<string, Mirror & { readonly stop: AbortController }>();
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
    // The account may not watch it, and its uid never changes.
    if (query === KUBE_SYSTEM) return direct.list(query);
    const key = JSON.stringify(query);
    const stop = new AbortController();
    const mirror = mirrors.get(key) ?? {
      stop,
      ...startMirror(api, query, { ...options, onChange, signal: stop.signal }),
    };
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

  const confirmedAt = (): number => Math.min(now(), ...[...mirrors.values()].map((one) => one.confirmedAt()));

  return { client: { ...direct, list, watch }, dropUnused, confirmedAt };
}
