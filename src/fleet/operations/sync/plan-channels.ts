/** Plans what a sync publishes, and runs every guard that needs no cluster. It writes nothing. */

import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Selector } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import type { SyncDelivery } from '#fleet/project';
import { type Channel, type Cluster, type EncodedBundle, readChannel } from '#runtime/bundle';
import { type Transition, transitionOf } from '../audit/audit-views.ts';
import { candidateText, isHoldingChannel } from '../documents/channels.ts';
import { declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { guardStops, type Way } from '../publish/guards.ts';
import { type ChannelMember, channelMembers } from '../publish/members.ts';
import { planMove } from '../publish/move.ts';
import { WaitsForReaders } from '../publish/older-readers.ts';
import { type ChannelPlan, planOrWithhold, planRelabel } from '../publish/relabel.ts';
import { type Gains, gainsOf, lostDenials, refuseLostDenials } from '../rollout/gains.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, sideView, wantedView } from '../rollout/views.ts';

export interface SyncRequest {
  readonly compiled: CompiledPolicies;
  readonly bundle: EncodedBundle;
  /** Selects the only clusters that change. For them, new policies are a canary. */
  readonly selector?: Selector | undefined;
  /** The names of the only clusters that change. It needs `noPublish`. */
  readonly only?: readonly string[];
  /** Creates no native binding of a suspended policy. Nobody watches a scheduled sync. */
  readonly keepsSuspensions?: boolean;
  readonly isDryRun?: boolean;
  /** The policies become a shadow: they are compared, and decide nothing. */
  readonly isShadow?: boolean;
  /** Publishes nothing. The clusters get the webhooks for what their channels have, so a candidate stays one. */
  readonly noPublish?: boolean;
  /**
   * The candidate of the project's channel stays, because these policies have nothing to do with it. `syncFleet`
   * decides that.
   */
  readonly keepsCandidate?: boolean;
  /** `--allow-any-loss`: policies may be removed, and a cluster may lose Deny bindings by its labels or channel. */
  readonly allowAnyLoss?: boolean;
  /** Allows only a part of what `allowAnyLoss` does: policies and bindings that are no longer in the files. */
  readonly allowDeletion?: boolean;
  /** Publishes a policy although it would refuse every request that it applies to. */
  readonly allowFailing?: boolean;
  /** Goes on although the checkout lacks the published commit. */
  readonly allowStale?: boolean;
  /** Publishes what a rollback took back. */
  readonly republishes?: boolean;
  /** Gives each cluster with derived credentials a new token. */
  readonly rotates?: boolean;
  /** Replaces the webhooks of another project. */
  readonly takesOver?: boolean;
  /** `--forget-previous`: the webhooks need not cover the previous revision, so a rollback may need another sync. */
  readonly forgets?: boolean;
  /** A folder for manifests. The clusters are then not touched. */
  readonly out?: string | undefined;
}

/** A request in which `out` has been resolved to a `delivery`. */
export interface SyncJob extends Omit<SyncRequest, 'out'> {
  readonly delivery: SyncDelivery;
}

/** Returns the column of `GUARDS` that applies to a sync. */
export function syncWayOf({ isShadow }: SyncJob): Way {
  return isShadow ? 'shadow' : 'publish';
}

export interface PlannedChannels {
  readonly plans: readonly ChannelPlan[];
  /** The channels by name, as they will be after the moves. */
  readonly channels: ReadonlyMap<string, Channel>;
  /** What each selected cluster gains, by its name. */
  readonly gains: ReadonlyMap<string, Gains>;
  /** Each cluster's views before and after. For a shadow, the view after is what the shadow would enforce. */
  readonly transitions: readonly Transition[];
}

/**
 * Plans the move of each channel that the sync concerns, and finds what its selected clusters gain and lose. The
 * policies go to the project's channel, and to channels that do not exist yet. Other channels get only labels. Throws
 * `InputError` if a guard refuses.
 */
export async function planChannels(
  fleet: Fleet,
  request: SyncJob,
  selected: readonly string[],
  clusters: ReadonlyMap<string, Cluster>,
): Promise<PlannedChannels> {
  const { project, store, archive } = fleet;
  const channels = new Map<string, Channel>();
  const gains = new Map<string, Gains>();
  const plans: ChannelPlan[] = [];
  const transitions: Transition[] = [];

  const followed = selected.map((name) => declaredIn(project, name)?.channel ?? project.channel);
  const channelNames = new Set(request.selector ? followed : [project.channel, ...followed]);
  for (const name of channelNames) {
    const current = (await readChannel(store, name))?.channel;
    const members = channelMembers(project, name, clusters).filter(
      (member) => member.declared && selected.includes(member.name),
    );
    const plan = await planChannel(fleet, name, current, members, request).catch(withholdForReaders);
    // INVARIANT: a channel that does not exist gets a move
    const channel = (plan.move?.channel ?? current) as Channel;
    plans.push(plan);
    channels.set(name, channel);

    // Find what each of its clusters gains and loses.
    for (const member of members) {
      const cluster = clusters.get(member.name);
      const changesChannel = cluster && cluster.channel !== name;
      const old = changesChannel ? (await readChannel(store, cluster.channel))?.channel : current;
      const before = cluster && (await presentPins(archive, old, member.name, cluster)).at(-1);
      const after = wantedView(channel, member.name, member.first);

      // A cluster that changes its channel must not lose Deny bindings. Check two views: while a revision is pending,
      // the cluster runs one and is meant to run another.
      if (changesChannel && guardStops('lostByChannel', syncWayOf(request)) && !request.allowAnyLoss) {
        const meantBefore = old && wantedView(old, member.name, firstLabels(member.name, cluster));
        // A cluster that returns from a holding channel may lose bindings that were deleted, since those have passed
        // their own guard. It must not lose any through its labels or their selectors.
        const countsDeleted = !isHoldingChannel(cluster.channel);
        for (const view of [before, meantBefore])
          if (view) refuseLostDenials(member.name, after, await lostDenials(fleet, view, after, countsDeleted));
      }

      gains.set(member.name, await gainsOf(fleet, member.name, before, after));
      const shadow =
        request.isShadow && channel.candidate?.shadow && sideView(channel.candidate, member.name, after.labels);
      transitions.push(transitionOf(project, member.name, cluster, before, shadow || after));
    }
  }

  return { plans, channels, gains, transitions };
}

function withholdForReaders(error: unknown): ChannelPlan {
  if (error instanceof WaitsForReaders) return { withheld: error.message };
  throw error;
}

async function planChannel(
  fleet: Fleet,
  name: string,
  current: Channel | undefined,
  members: readonly ChannelMember[],
  request: SyncJob,
): Promise<ChannelPlan> {
  const { isShadow, noPublish } = request;
  if (!current && (isShadow || noPublish))
    throw new InputError(
      `the channel \`${name}\` does not exist, and making it would enforce these policies: first sync the policies that should be enforced`,
    );

  const isProjectChannel = name === fleet.project.channel;
  if (noPublish || (isShadow && !isProjectChannel)) return {};
  if (current && isShadow) return planShadow(fleet, name, current, request);
  return current && !isProjectChannel
    ? planRelabel(fleet, name, current, members, { ...request, command: 'sync' })
    : planPublish(fleet, name, current, members, request);
}

/**
 * Plans to publish the bundle as a shadow. A shadow enforces nothing, so it may lack policies, and may contain what a
 * rollback took back. Throws `InputError` if it would replace a canary.
 */
async function planShadow(fleet: Fleet, name: string, current: Channel, { bundle }: SyncJob): Promise<ChannelPlan> {
  if (bundle.digest === current.digest)
    return { warnings: [`${name} enforces these policies already, so they make no shadow`] };
  if (current.candidate && !current.candidate.shadow)
    throw new InputError(`${name} has a canary, which a shadow would replace: promote it or roll it back first`);
  return {
    move: await planMove(fleet, {
      kind: 'publish',
      command: 'sync',
      channel: name,
      bundle,
      candidate: { shadow: true },
    }),
  };
}

/**
 * Plans to publish the bundle, as a canary if the sync has a selector. Without `republishes`, it withholds a change
 * that a rollback took back.
 */
async function planPublish(
  fleet: Fleet,
  name: string,
  current: Channel | undefined,
  members: readonly ChannelMember[],
  {
    bundle,
    selector,
    allowAnyLoss = false,
    allowDeletion = false,
    allowFailing = false,
    republishes = false,
    keepsCandidate = false,
    delivery,
  }: SyncJob,
): Promise<ChannelPlan> {
  const names = members.map((member) => member.name);
  const candidate = selector && current ? canaryFor(current, bundle.digest, names) : undefined;
  // Without a canary, the labels of the other clusters must stay as they are.
  const relabelled = selector && !candidate ? names : undefined;
  // With a selector, the guard does not compare the other clusters' labels, so the rollbacks stay noted.
  const settlesRollbacks = republishes || !selector;
  const kept = keepsCandidate ? current?.candidate : undefined;
  const lacking = kept && bundle.digest !== current?.digest ? ', without the changes of this sync' : '';

  const overrides = { allowAnyLoss, allowDeletion, allowFailing, republishes };
  const content = { bundle, candidate, relabelled, settlesRollbacks, keepsCandidate };
  const intent = { kind: 'publish', command: 'sync', channel: name, ...content, ...overrides } as const;
  const plan = await planOrWithhold(fleet, intent, delivery);
  if (!kept || !plan.move) return plan;

  const stays = `the candidate ${candidateText(kept)} stays${lacking}: merge its change, or end it with \`postern rollback\``;
  return { ...plan, warnings: [stays] };
}

/**
 * Returns the clusters of the canary after this sync, or `undefined` if the bundle is already the active one. A channel
 * has only one canary, so it throws `InputError` if unselected clusters would lose theirs.
 */
function canaryFor(
  { digest: active, candidate }: Channel,
  digest: string,
  selected: readonly string[],
): { readonly clusters: readonly string[] } | undefined {
  const unselected = (candidate?.clusters ?? []).filter((name) => !selected.includes(name));
  if (unselected.length > 0 && candidate?.digest !== digest)
    throw new InputError(
      `${someOf(unselected, 'clusters')} would lose the canary: select them too, or promote it or roll it back first`,
    );
  return digest === active ? undefined : { clusters: [...unselected, ...selected].sort() };
}
