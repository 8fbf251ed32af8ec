/**
 * Describes the clusters' states for `/status` and `/metrics` (`http/operator-routes.ts`): the bundle of each, its age,
 * and its last failure. It shows only what this instance has in memory, and does not read the store.
 *
 * The arguments `now` and `startedAt` are in milliseconds since the epoch.
 *
 * Users' scripts and dashboards rely on the names of the fields and gauges. A cluster can have several routings in use,
 * each with its own revision. Only one is shown: see `mainServing`.
 */
import { type ClusterState, freshAt, mainServing } from '../clusters/state.ts';
import { RELEASE } from '../release.ts';
import type { Gauge } from './metrics.ts';

type NamedStates = readonly (readonly [string, ClusterState])[];

/** The document of `/status`. It shows the last success and the last failure of each cluster. */
export function statusDocument(states: NamedStates, startedAt: number, now: number): object {
  return {
    version: RELEASE,
    startedAt: iso(startedAt),
    clusters: Object.fromEntries(states.map(([name, state]) => [name, clusterStatus(state, now)])),
  };
}

function clusterStatus(state: ClusterState, now: number) {
  const { document, channel, failure, facts } = state;
  const checkedAt = freshAt(state);
  const { revision, digest, loadedAt } = mainServing(state) ?? {};
  return {
    ...(document && 'removed' in document.value ? { removed: true } : {}),
    channel: channel?.name ?? null,
    revision: revision ?? null,
    digest: digest ?? null,
    loadedAt: iso(loadedAt),
    checkedAt: iso(checkedAt),
    checkedSecondsAgo: checkedAt === undefined ? null : (now - checkedAt) / 1000,
    lastFailure: failure ? { at: iso(failure.at), message: failure.message } : null,
    facts: facts ? { time: iso(facts.time), ...(facts.failure ? { failure: facts.failure } : {}) } : null,
  };
}

/** The gauges of `/metrics`. */
export function gaugesOf(states: NamedStates, now: number): readonly Gauge[] {
  /** Returns one sample for each cluster for which `value` gives a number. */
  const samplesOf = (value: (state: ClusterState) => number | undefined): Gauge['values'] =>
    states.flatMap(([cluster, state]) => {
      const found = value(state);
      return found === undefined ? [] : [{ labels: { cluster }, value: found }];
    });

  return [
    {
      name: 'postern_bundle_check_age_seconds',
      help: 'Time since the last successful check of the store.',
      values: samplesOf((state) => {
        const checkedAt = freshAt(state);
        return checkedAt === undefined ? undefined : (now - checkedAt) / 1000;
      }),
    },
    {
      name: 'postern_facts_age_seconds',
      help: 'Age of the snapshot of facts that this instance has of the cluster.',
      values: samplesOf(({ facts }) => (facts?.time === undefined ? undefined : (now - facts.time) / 1000)),
    },
    {
      name: 'postern_bundle_ready',
      help: 'Whether the cluster has a bundle.',
      values: samplesOf((state) => (mainServing(state) ? 1 : 0)),
    },
    {
      name: 'postern_channel_revision',
      help: 'Revision of the channel that the cluster runs.',
      values: samplesOf((state) => mainServing(state)?.revision),
    },
  ];
}

function iso(time: number | undefined): string | null {
  return time === undefined ? null : new Date(time).toISOString();
}
