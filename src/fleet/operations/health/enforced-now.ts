/** Says what a cluster enforces now: its revision, its exceptions and its suspensions. The console's pages all ask here. */

import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, type CompiledPolicy, type CompiledValidatingBinding, viewOf } from '#engine/policy';
import { type Channel, type Cluster, digestFor, isInEffect, readChannel, readRevision } from '#runtime/bundle';
import { auditViews, type EnforcedView, loadViewPolicies } from '../audit/audit-views.ts';
import { readCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { wantedNativeCopies } from '../installation/native-copies.ts';
import { installedIn } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { commitOfBundle } from '../publish/restored-commit.ts';
import { readServedView } from './served-view.ts';
import type { ClusterStatus } from './status.ts';

/** What was seen in the cluster itself. What is absent comes from the store, which does not know of `postern suspend <cluster>`. */
type Observed = Pick<ClusterStatus, 'revision' | 'suspended' | 'remainingBindings'>;

export interface Enforced {
  readonly revision: number;
  /** The Git commit of its bundle. During a canary, the clusters of one revision have two. */
  readonly commit: string | undefined;
  readonly view: EnforcedView;
  /** The policies of the view with the exceptions that hold now, whether or not they are suspended. */
  readonly policies: CompiledPolicies;
  /** Whether the API server has a copy of a policy. */
  isNative(policy: CompiledPolicy): boolean;
  /** Whether a suspension keeps a policy from denying or patching. That of one policy does not stop its native copy. */
  isSuspended(policy: CompiledPolicy): boolean;
}

/** Rejects with `StoreError` or `BundleError`. */
export async function readEnforced(
  fleet: Fleet,
  [name, cluster]: readonly [string, Cluster],
  channel: Channel,
  observed: Observed,
): Promise<Enforced> {
  const { store, archive } = fleet;
  const now = fleet.now();
  const { pin } = await readServedView(archive, channel, [name, cluster], now);
  const revision = observed.revision ?? pin?.revision ?? channel.revision;
  const stored = revision === channel.revision ? channel : await readRevision(store, cluster.channel, revision);

  // The revision that has answered a probe counts more than the webhooks that the store knows of.
  const wanted = auditViews(name, cluster, channel).present;
  const probed = observed.revision !== undefined && stored ? digestFor(stored, name) : undefined;
  const view = { ...wanted, digest: probed ?? pin?.digest ?? wanted.digest, labels: pin?.labels ?? wanted.labels };
  const policies = viewOf(await archive.policies(view.digest), { cluster: name, labels: view.labels, now });

  const copies = await wantedNativeCopies(fleet, name, cluster, view);
  const hasCopy = (policy: CompiledPolicy): boolean =>
    'mutations' in policy
      ? copies.mutations.some((copy) => copy.policy.name === policy.name)
      : copies.policies.includes(policy.name);
  // `postern suspend <cluster>` deletes the bindings of the copies, but a suspension through Git can leave some.
  const isNative = (policy: CompiledPolicy): boolean =>
    hasCopy(policy) && (!observed.suspended || observed.remainingBindings !== undefined);
  const suspended = (cluster.suspensions ?? []).filter((suspension) => isInEffect(suspension, now));

  return {
    revision,
    commit: stored?.candidate
      ? await commitOfBundle(store, cluster.channel, { ...stored, digest: view.digest })
      : stored?.commit,
    view,
    policies,
    isNative,
    isSuspended: (policy) =>
      !isNative(policy) && (observed.suspended === true || suspended.some((one) => one.policy === policy.name)),
  };
}

/** What one cluster does to a request now. */
export interface RunningPolicies {
  readonly cluster: Cluster;
  readonly channel: Channel;
  readonly enforced: Enforced;
  /** A suspended validation only warns, and a suspended mutation has no binding. In a suspended cluster, neither has one. */
  readonly compiled: CompiledPolicies;
  /** Sentences that say which revision that is, and what is suspended. */
  readonly description: string;
}

/** Reads the store, and asks the cluster whether it is suspended. Throws `InputError` if the store lacks the cluster. */
export async function readRunningPolicies(fleet: Fleet, name: string): Promise<RunningPolicies> {
  const cluster = await readCluster(fleet.store, name);
  const { channel } = (cluster && (await readChannel(fleet.store, cluster.channel))) ?? {};
  if (!cluster || !channel) throw new InputError(`the store has no policies for the cluster ${name}`);

  const isOff = await isClusterSuspended(fleet, name, cluster);
  const enforced = await readEnforced(fleet, [name, cluster], channel, isOff ? { suspended: true } : {});
  const loaded = await loadViewPolicies(fleet, name, enforced.view, cluster, connectionOf(name, cluster));

  const suspended = [...loaded.validating, ...loaded.mutating]
    .filter(enforced.isSuspended)
    .map((policy) => policy.name);
  const description = [
    `${name} has revision ${enforced.revision} of the channel ${cluster.channel}.`,
    isOff === undefined && 'Whether the whole cluster is suspended could not be checked.',
    isOff && 'It is suspended, so it admits everything.',
    !isOff && suspended.length > 0 && `Suspended there: ${[...new Set(suspended)].join(', ')}.`,
  ];
  return {
    cluster,
    channel,
    enforced,
    compiled: withSuspensions(loaded, enforced, isOff === true),
    description: description.filter(Boolean).join(' '),
  };
}

/** `undefined` if this machine cannot read the cluster's webhooks. */
async function isClusterSuspended(fleet: Fleet, name: string, cluster: Cluster): Promise<boolean | undefined> {
  try {
    return isSuspended(await installedIn(fleet.cluster(contextOf(fleet.project, name, cluster)), name));
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

function withSuspensions(compiled: CompiledPolicies, enforced: Enforced, isClusterOff: boolean): CompiledPolicies {
  const warning = (binding: CompiledValidatingBinding): CompiledValidatingBinding => ({
    ...binding,
    validationActions: [...new Set(binding.validationActions.map((action) => (action === 'Deny' ? 'Warn' : action)))],
  });
  return {
    ...compiled,
    validating: compiled.validating.map((policy) =>
      enforced.isSuspended(policy) ? { ...policy, bindings: isClusterOff ? [] : policy.bindings.map(warning) } : policy,
    ),
    mutating: compiled.mutating.map((policy) => (enforced.isSuspended(policy) ? { ...policy, bindings: [] } : policy)),
  };
}
