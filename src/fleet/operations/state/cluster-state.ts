/**
 * The state of a cluster: what was observed of it, and what the store says it should have. Its conditions are computed
 * from this alone.
 */
import type { MissedResource } from '#compiler/webhook';
import type { Phase } from '#engine/policy';
import type { Project, SyncDelivery } from '#fleet/project';
import type { Channel, Cluster, Pin } from '#runtime/bundle';
import type { View } from '../bundles/archive.ts';
import type { ClusterOutage } from '../installation/outage.ts';
import type { Observation } from '../observe/observation.ts';
import type { OutageRisks } from '../render/outage-risks.ts';
import type { Drift } from './drift.ts';
import type { SourceReaders } from './source-problems.ts';

/** The part of the state that a plan has too. It is enough for the conditions that a sync cannot repair. */
export interface ObservedCluster {
  readonly name: string;
  readonly cluster: Cluster;
  /** How the last sync delivered to it. */
  readonly delivery: SyncDelivery;
  readonly observed: Observation;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** The command that updates its webhooks, like "run `postern sync`". */
  readonly fix: string;
  /** Why this machine or the function itself says that the function does not work. */
  readonly functionProblem?: string | undefined;
  /** The policies that read each source of facts. Present only while the facts have a problem. */
  readonly sourceReaders?: SourceReaders | undefined;
}

/**
 * The whole state, from `readState`. If that sets `storeProblem`, it leaves out the results of its comparison, such as
 * `newest` and `drift`. So an absent field does not prove that all is well.
 */
export interface ObservedClusterState extends ObservedCluster {
  readonly project: Project;
  readonly channel: Channel;
  /** What its channel has for it: a bundle's digest, and the labels by which bindings and params select clusters. */
  readonly wanted: Required<View>;
  /** Why the store cannot give the function that revision, or the webhooks cannot be compared with it. */
  readonly storeProblem?: string | undefined;
  /** The pin of its newest routing: the revision that it runs once it has the last sync's webhooks. */
  readonly newest?: Pin | undefined;
  /** The native policies that were last applied or exported are not those of `wanted`. */
  readonly areNativeCopiesDue?: boolean;
  /** Its webhooks or native copies were made for another revision, or for exceptions that have ended since. */
  readonly isBehind?: boolean;
  /** What an outage would admit for that reason, such as "violators of no-host-network". */
  readonly admittedInOutage?: readonly string[];
  /** Present when its webhooks were read, and still follow the channel. */
  readonly drift?: Drift | undefined;
  /** What the policies match, and the webhooks' `rules` do not send. Only if all its webhooks are hand-written. */
  readonly missedRules?: Readonly<Record<Phase, readonly MissedResource[]>> | undefined;
  /** Set if postern's field manager keeps Flux or Argo CD from removing fields. It has the repair. */
  readonly leftoverProblem?: string | undefined;
  /** What an outage of the function would do with the cluster's present routing, if that has a prefilter. */
  readonly outage?: ClusterOutage | undefined;
  /** The count of its `Deny` bindings and a plan's warnings about outages, for `status`. */
  readonly risks?: OutageRisks;
  /** Set if it calls a function that is too old for this command. It has the fix. */
  readonly olderFunction?: string | undefined;
  /** Flux or Argo CD has not yet applied the webhooks of its newest files. Another sync would then change nothing. */
  readonly lacksFiles: boolean;
}
