/** The process of `postern facts watch`: its three loops, which start again when its settings change. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Io } from '#authoring/output';
import type { Audit, Fleet, SentFacts } from '#fleet/operations/for-sender.ts';
import { startMirrors } from '#snapshots';
import { startHeartbeat } from './heartbeat.ts';
import { watchAudits, watchFacts, watchProbes } from './loops.ts';
import { factsBudget } from './memory.ts';
import { createReadiness, type Readiness } from './readiness.ts';
import type { SentProbe } from './send-probe.ts';
import { readSenderSettings, type SenderSettings, type SenderTarget } from './settings.ts';

export interface SenderRun extends SenderTarget {
  /** The interval between the turns of each loop while nothing changes. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
  onSnapshot(result: SentFacts | Error): void;
  onProbe(result: SentProbe | undefined | Error): void;
  onAudit(result: Audit | undefined | Error): void;
  onReports(failure: string | undefined): void;
}

/** How often the settings are read. The kubelet takes up to a minute to update a volume. */
const SETTINGS_MS = 5_000;

/** One set of settings, and the store and cluster opened with them. The loops run with it until the settings change. */
interface Session {
  readonly settings: SenderSettings;
  readonly fleet: Fleet;
}

/**
 * Runs the sender's loops until the signal, and restarts them when the settings change. Rejects with `InputError` if
 * the first settings cannot be used. If later ones cannot, that is logged, and the last good ones stay in use.
 */
export async function runSender(run: SenderRun, io: Io): Promise<void> {
  const readiness = createReadiness(io, startHeartbeat(io, run));
  const settings = await readSenderSettings(run, io);

  let session: Session | undefined = { settings, fleet: await settings.open() };
  while (session) {
    const stop = new AbortController();
    const loops = runLoops(session, { ...run, signal: stop.signal }, readiness);

    // The old loops run until the new settings are open. They must end before new ones start, or both would write.
    session = await nextSession(session.settings, run, readiness, io);
    stop.abort();
    await loops;
  }
}

/** Polls the settings until they change, and opens the new ones. Resolves to `undefined` after the signal. */
async function nextSession(
  current: SenderSettings,
  run: SenderRun,
  readiness: Readiness,
  io: Io,
): Promise<Session | undefined> {
  /** Resolves to false if the signal has ended the pause. */
  const pause = (): Promise<boolean> => sleep(SETTINGS_MS, true, { signal: run.signal }).catch(() => false);

  while (await pause()) {
    try {
      // `isWorking` says whether the signing key is still accepted. The job `reports` writes to the cluster and not to
      // the store, so its failure says nothing about the key.
      const isWorking = Object.keys(readiness.failures()).every((job) => job === 'reports');
      const settings = await readSenderSettings(run, io, { key: current.key, isWorking });
      if (settings.id === current.id) continue;
      const fleet = await settings.open();
      io.err(`the settings have changed${settings.key === current.key ? '' : `; the key is now ${settings.key}`}\n`);
      return { settings, fleet };
    } catch (error) {
      io.err(`postern: the last settings stay in use: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
  return undefined;
}

/** Runs the snapshot, probe and audit loops side by side until the signal, and passes their results to `readiness`. */
async function runLoops({ settings: { api }, fleet }: Session, run: SenderRun, readiness: Readiness): Promise<void> {
  const { name, context, everyMs, signal } = run;
  const options = { context, everyMs, signal };

  // Only a sender in a Pod has `api`, and so mirrors. The empty context is the Pod's own cluster.
  const mirrors = api && startMirrors(api, fleet.cluster(''), { signal, now: fleet.now, maxBytes: factsBudget() });

  await Promise.all([
    // With the mirrors' client, the loop opens no watch of its own: it is told of each change of a mirror.
    watchFacts(mirrors ? { ...fleet, cluster: () => mirrors.client } : fleet, name, {
      ...options,
      mirrors,
      onResult(result) {
        run.onSnapshot(result);
        if (result instanceof Error) return readiness.note('snapshot', result.message);

        readiness.note('snapshot', result.failures.join('; ') || undefined);
        mirrors?.dropUnused();
      },
    }),
    watchProbes(fleet, name, {
      ...options,
      failures: readiness.failures,
      onResult(result) {
        run.onProbe(result);
        // A probe that found a fault was still reported, so the sender itself works.
        readiness.note('probe', result instanceof Error ? result.message : result?.sender?.failures.probe);
      },
    }),
    watchAudits(fleet, name, {
      ...options,
      maxFactsBytes: api && factsBudget(),
      onResult: run.onAudit,
      onReports(failure) {
        run.onReports(failure);
        const staysReady = true;
        readiness.note('reports', failure, staysReady);
      },
      onFailure: (failure) => readiness.note('audit', failure?.message, failure?.lacksOnlyRights),
    }),
  ]);
}
