/** Builds the console's table of clusters and policies: what each policy does in each cluster of a fleet. */

import pMap from 'p-map';
import { allPolicies, type CompiledPolicies, type CompiledPolicy, namesPolicy, viewOf } from '#engine/policy';
import { type Channel, type Cluster, canonicalJson, digestFor } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { readClusters } from '../documents/clusters.ts';
import { wantedLabelsOf } from '../documents/connection.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import type { ClusterStatus, FleetStatus } from '../health/status.ts';
import { type Enforced, readEnforced } from './enforced-now.ts';
import { reminders } from './reminders.ts';

export interface MatrixCell {
  readonly policy: string;
  /**
   * What the cluster enforces now: the strongest action of its bindings. It is `none` while only a revision that the
   * cluster lacks has them, and `suspended` during a suspension.
   */
  readonly action: 'deny' | 'warn' | 'audit' | 'mutate' | 'none' | 'suspended';
  /** Whether it is a MutatingAdmissionPolicy. `action` does not always show that. */
  readonly isMutating: boolean;
  /** Set if the channel has another version of the policy than the cluster. It is the action of that version. */
  readonly pending?: 'deny' | 'warn' | 'audit' | 'mutate' | 'none';
  /** The API server runs it too. */
  readonly native: boolean;
  /** The exceptions that now turn some of the policy's denials into warnings, or skip its mutation. */
  readonly exceptions: readonly { readonly name: string; readonly owner: string; readonly expires: string }[];
}

export interface MatrixRow extends ClusterStatus {
  /** The policies with a binding for this cluster. Empty when it is not connected, or its bundle cannot be read. */
  readonly cells: readonly MatrixCell[];
  /** The Git commit of the bundle that it runs, if that was published from a repository. */
  readonly commit?: string | undefined;
}

export interface FleetMatrix extends FleetStatus {
  readonly clusters: readonly MatrixRow[];
  /** What somebody has to do soon, in the lines that `postern status` prints. */
  readonly reminders: readonly string[];
}

/** Adds the policies to each cluster of a status. Rejects with `StoreError`. */
export async function policyMatrix(fleet: Fleet, status: FleetStatus): Promise<FleetMatrix> {
  const { clusters } = await readClusters(fleet.store);
  const rowOf = async (row: ClusterStatus): Promise<MatrixRow> => {
    const cluster = clusters.get(row.name);
    const channel = status.channels[row.channel];
    if (!cluster || !channel || 'problem' in channel) return { ...row, cells: [] };

    const enforced = await unlessLost(readEnforced(fleet, [row.name, cluster], channel, row));
    const cells = enforced && (await unlessLost(cellsOf(fleet, row.name, cluster, channel, enforced)));
    return { ...row, cells: cells ?? [], commit: row.revision === undefined ? undefined : enforced?.commit };
  };
  return {
    ...status,
    clusters: await pMap(status.clusters, rowOf, IN_PARALLEL),
    reminders: reminders(status, fleet.project, fleet.now()),
  };
}

/**
 * Builds a cluster's cells by comparing two views. `wanted` is its channel's bundle with the labels of postern.yaml,
 * and `served` is what it enforces.
 */
async function cellsOf(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
  enforced: Enforced,
): Promise<MatrixCell[]> {
  const viewpoint = { cluster: name, now: fleet.now(), labels: wantedLabelsOf(fleet.project, name, cluster) };
  const wanted = boundPolicies(viewOf(await fleet.archive.policies(digestFor(channel, name)), viewpoint));
  const served = boundPolicies(enforced.policies);

  return [...new Map([...wanted, ...served])].map(([key, { content, compiled, ...cell }]): MatrixCell => {
    const next = wanted.get(key);
    if (!served.has(key)) return { ...cell, action: 'none', exceptions: [], native: false, pending: cell.action };

    const suspension = enforced.isSuspended(compiled) && { action: 'suspended' as const };
    const change = content !== next?.content && { pending: next?.action ?? ('none' as const) };
    return { ...cell, ...suspension, native: enforced.isNative(compiled), ...change };
  });
}

/** `content` changes with the policy, its bindings, its exceptions and the params of its kind. */
interface BoundCell extends Omit<MatrixCell, 'action' | 'native' | 'pending'> {
  readonly action: 'deny' | 'warn' | 'audit' | 'mutate';
  readonly content: string;
  readonly compiled: CompiledPolicy;
}

/**
 * Returns a cell for each policy that has a binding. The key has the phase too, because a validating and a mutating
 * policy can share a name.
 */
function boundPolicies({
  validating,
  mutating,
  params,
  activeExceptions = [],
}: CompiledPolicies): Map<string, BoundCell> {
  const found = new Map<string, BoundCell>();
  for (const policy of allPolicies({ validating, mutating }).filter(({ bindings }) => bindings.length > 0)) {
    const action = strongestAction(
      policy.bindings.flatMap((binding) => ('validationActions' in binding ? binding.validationActions : [])),
    );
    const exceptions = activeExceptions.filter(
      (exception) => (action === 'deny' || action === 'mutate') && namesPolicy(exception, policy),
    );
    const content = canonicalJson([policy, exceptions, params.filter(({ kind }) => kind === policy.paramKind?.kind)]);
    const isMutating = action === 'mutate';
    found.set(`${isMutating ? 'mutate' : 'validate'} ${policy.name}`, {
      policy: policy.name,
      action,
      isMutating,
      exceptions: exceptions.map(({ name, owner, expires }) => ({ name, owner, expires })),
      content,
      compiled: policy,
    });
  }
  return found;
}

/** Picks the strongest of a policy's validation actions. A mutating policy has none. */
function strongestAction(actions: readonly unknown[]): BoundCell['action'] {
  if (actions.includes('Deny')) return 'deny';
  if (actions.includes('Warn')) return 'warn';
  return actions.includes('Audit') ? 'audit' : 'mutate';
}
