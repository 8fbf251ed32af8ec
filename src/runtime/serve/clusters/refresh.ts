/** Keeps a state fresh without reading its documents: by the head of the store, and by reading its snapshot alone. */
import { timeSince } from '#engine/values';
import { after } from '../deadline.ts';
import { createPrefetch, type PrefetchParts } from './prefetch.ts';
import { readFacts } from './read-facts.ts';
import type { LoadInTurn, LoadOnce } from './shared-load.ts';
import { type ClusterState, clusterOf, type FactsState, factsCheckedAt, freshAt, isFailing } from './state.ts';

export interface SnapshotRead {
  /** A read that began less than this time ago will do. */
  readonly maxAgeMs: number;
  readonly budgetMs: number;
  /** A longer time, which counts unless the store has let such a wait pass since its last answer. */
  readonly patientMs?: number;
  /** The snapshot is read in any case, and also if it has not changed. */
  readonly isEvicted: boolean;
}

export interface RefreshParts extends PrefetchParts {
  readonly loadOnce: LoadOnce;
  readonly loadInTurn: LoadInTurn;
  readonly peek: (name: string) => ClusterState | undefined;
  readonly onConfirmed: (name: string) => void;
}

/** None of these rejects. */
export interface Refresh {
  /**
   * The state, no older than `maxAgeMs`; `undefined` when its documents must be read. The head and the snapshots of
   * other clusters get `budgetMs`, and its own snapshot `snapshotMs`.
   */
  confirm(name: string, maxAgeMs: number, budgetMs: number, snapshotMs?: number): Promise<ClusterState | undefined>;
  /** The facts of a cluster, after a recent read of its snapshot. */
  recentFacts(name: string, read: SnapshotRead): Promise<FactsState | undefined>;
}

export function createRefresh(parts: RefreshParts): Refresh {
  const { store, cache, head, now, loadOnce, loadInTurn, peek, keep, onConfirmed } = parts;
  const prefetch = createPrefetch(parts);
  /** By cluster: when a patient wait for its snapshot last ended without an answer. */
  const timedOutAt = new Map<string, number>();

  const isStoreDown = (name: string): boolean => {
    const state = peek(name) ?? {};
    const sinceAnswerMs = timeSince(state.facts?.seenInStoreAt ?? 0, now());
    return isFailing(state) || timeSince(timedOutAt.get(name) ?? Number.NEGATIVE_INFINITY, now()) < sinceAnswerMs;
  };

  const loadSnapshot = async (name: string, isEvicted: boolean, signal: AbortSignal): Promise<void> => {
    const held = peek(name);
    const cluster = clusterOf(held);
    if (!held || !cluster) return;

    // Without an etag, the store sends the snapshot also if it has not changed.
    const known = isEvicted ? { ...held.facts, etag: '' } : held.facts;
    const factsReadAt = now();
    const facts = await readFacts({ store, cache, now }, name, cluster, known, signal);

    const latest = peek(name);
    if (!facts || !latest) return;

    // Reads can overlap, and the one that began last has the newest snapshot.
    const isNewest = latest.facts === held.facts || factsCheckedAt(latest) <= factsReadAt;
    // Another document of the cluster can trust other keys than those that verified this snapshot.
    const hasSameDocument = latest.document?.etag === held.document?.etag;
    if (isNewest && hasSameDocument) keep(name, { ...latest, facts, factsReadAt }, isEvicted);
  };

  /** Callers at the same time share one read. After a failure the state stays as it is, and grows older. */
  const readSnapshot = (name: string, signal: AbortSignal, isEvicted = false): Promise<void> => {
    const key = `facts ${name} ${isEvicted}`;
    return loadOnce(key, signal, (own) => loadSnapshot(name, isEvicted, own)).catch(() => undefined);
  };

  return {
    async confirm(name, maxAgeMs, budgetMs, snapshotMs = budgetMs) {
      const held = peek(name);
      if (!held || head.confirmedAt(held) === undefined) return undefined;

      const mustBeFreshAt = now() - maxAgeMs;
      const signal = after(budgetMs);

      // Whoever sends snapshots may write nothing else, so the head says nothing about them.
      const otherSnapshots = prefetch(name, maxAgeMs, budgetMs);
      // With those of other clusters, this one and the head are read early. All are then due together the next time.
      const allowedAgeMs = otherSnapshots ? 0 : maxAgeMs;
      const isSnapshotDue = factsCheckedAt(held) < now() - allowedAgeMs;
      const ownSnapshot = isSnapshotDue ? readSnapshot(name, after(snapshotMs)) : undefined;
      await Promise.all([head.refresh(allowedAgeMs, signal), ownSnapshot, otherSnapshots]);

      const latest = peek(name);
      const confirmedAt = latest && head.confirmedAt(latest);
      if (confirmedAt === undefined) return undefined;

      const state = keep(name, { ...latest, confirmedAt });
      if ((freshAt(state) ?? 0) < mustBeFreshAt) return undefined;

      onConfirmed(name);
      return state;
    },

    async recentFacts(name, { maxAgeMs, budgetMs, patientMs, isEvicted }) {
      const askedAt = now();
      const checkedAt = (): number => factsCheckedAt(peek(name) ?? {});
      if (!isEvicted && timeSince(checkedAt(), askedAt) < maxAgeMs) return peek(name)?.facts;

      const isPatient = patientMs !== undefined && !isStoreDown(name);
      const signal = after(isPatient ? patientMs : budgetMs);
      const read = (): Promise<void> =>
        loadInTurn(`facts ${name} ${isEvicted}`, budgetMs / 2, () => readSnapshot(name, signal, isEvicted));

      await read();
      // It has shared a slow read, which began too long ago to have the newest snapshot.
      if (isPatient && !signal.aborted && checkedAt() < askedAt - maxAgeMs) await read();

      if (isPatient && signal.aborted) timedOutAt.set(name, now());
      return peek(name)?.facts;
    },
  };
}
