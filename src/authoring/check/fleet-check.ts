/** `postern check --all`: runs a check in many clusters at once, and names each cluster that could not be checked. */

import pMap from 'p-map';
import { type ExitCode, type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { exitCodeFor, type ResultStatus } from './results.ts';

/** The result of one cluster, or why it has none. */
export type InCluster<Found> =
  | { readonly cluster: string; readonly found: Found }
  | { readonly cluster: string; readonly failure: string };

/** How many clusters are checked at once. `sync` works on as many. */
const CONCURRENCY = 8;

/**
 * Runs `work` in several clusters at once, and returns the results in the order of `clusters`. An `InputError` becomes
 * that cluster's `failure`. `work` gets streams whose notes begin with the name of its cluster.
 */
export async function inClusters<Found>(
  clusters: readonly string[],
  work: (cluster: string, io: Io) => Promise<Found>,
  io: Io,
): Promise<readonly InCluster<Found>[]> {
  let done = 0;
  const workIn = async (cluster: string): Promise<InCluster<Found>> => {
    const clusterIo: Io = {
      ...io,
      err: (text) => io.err(`${cluster}: ${text}`),
      progress: (text) => io.progress(`${done} of ${plural(clusters.length, 'cluster')}; ${cluster}: ${text}`),
    };
    try {
      return { cluster, found: await work(cluster, clusterIo) };
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      return { cluster, failure: error.message };
    } finally {
      done++;
    }
  };
  return pMap(clusters, workIn, { concurrency: CONCURRENCY });
}

/** One line for each cluster without a result. */
export function failuresText(all: readonly InCluster<unknown>[]): string {
  return all
    .map((outcome) => ('failure' in outcome ? `${outcome.cluster} was not checked: ${oneLine(outcome.failure)}\n` : ''))
    .join('');
}

/** Returns the exit code for the results of all clusters together. A cluster without a result counts as unchecked. */
export function fleetExitCode(all: readonly InCluster<{ readonly statuses: ReadonlySet<ResultStatus> }>[]): ExitCode {
  return exitCodeFor(
    new Set(all.flatMap((outcome) => ('failure' in outcome ? ['unchecked' as const] : [...outcome.found.statuses]))),
  );
}
