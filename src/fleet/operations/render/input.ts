/** All that `render` needs, as plain values. `plan/` reads them from the project, the store and the cluster. */

import type { TestText } from '#authoring/simulate/samples';
import type { Labels } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import {
  type ClusterMode,
  type DeclaredCluster,
  type Project,
  type WebhookSettings,
  webhookSettingsOf,
} from '#fleet/project';
import type { Channel, Cluster, ClusterRouting } from '#runtime/bundle';
import type { FactsScope } from '#runtime/facts';
import type { LoadedView, MakeRouting } from '../bundles/archive.ts';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Defaults } from '../documents/defaults.ts';
import type { ObjectWrite } from '../installation/own-denials.ts';
import type { Installed } from '../objects/installed.ts';
import type { Observation } from '../observe/observation.ts';
import type { CopyReserve } from '../pods/copy-reserve.ts';

export interface RenderInput {
  readonly request: ClusterRequest;
  readonly project: Project;
  /** The certificate of the function, in PEM. Absent for one of a public authority. */
  readonly certificate: string | undefined;
  readonly published: PublishedState;
  readonly observed: Observation;
  /** The reserve in the cluster's local copy, or for an export in its files. Absent if there is no local copy yet. */
  readonly presentCopy?: CopyReserve | undefined;
  /** The new reserve that a delivery has made to replace `presentCopy`. */
  readonly freshReserve?: CopyReserve;
  readonly given: Preconditions;
  readonly defaults: Defaults;
  readonly secrets: Secrets;
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly makeRouting: MakeRouting;
  readonly testedObjects?: readonly TestText[] | undefined;
  /** Set if the server that the webhooks call is not known to understand guards (plan/guard-support.ts). */
  readonly lacksGuards?: 'too-old' | 'not-reported' | undefined;
  /** Leaves the prefilter uncompiled, for a pass that only asks which facts the routing needs (`withoutFilters`). */
  readonly skipsFilters?: true;
}

/** Returns the settings that a cluster should get. Its connection lacks those that have to wait. */
export function wantedSettings({ project, request, defaults }: RenderInput): WebhookSettings {
  return webhookSettingsOf(project, request.settings, defaults.values);
}

/** What the user asks for. The mode is from `modeOf`, for these settings. */
export interface ClusterRequest extends ClusterMode {
  readonly name: string;
  readonly settings: DeclaredCluster;
  /** Only the plan is wanted. Its account may lack the right to read Secrets. */
  readonly isDryRun?: boolean;
  /** The user has named the context just now, so it may be another cluster than before. */
  readonly isNewContext?: boolean;
  /** Makes a new token. */
  readonly rotates?: boolean;
  /** A random suffix, which the URLs get if they are due for a new one. Without it, they keep the newest. */
  readonly newSuffix?: string;
  /** `--no-publish`. Such a sync gives the cluster no new default (documents/defaults.ts). */
  readonly noPublish?: boolean;
  /** `connect -o json`: the user writes the webhooks by hand. */
  readonly asksForUrls?: boolean;
  /** `--allow-any-loss`: webhooks that are newer than the store may be replaced (plan/restored-store.ts). */
  readonly allowAnyLoss?: boolean;
  /** The command publishes the checkout's policies to the cluster's channel. */
  readonly isChannelPublished?: boolean;
  /** A direct sync creates no native binding of a suspended policy. */
  readonly keepsSuspensions?: boolean;
  /** Replaces the webhooks of another project. */
  readonly takesOver?: boolean;
  /** `--forget-previous`: the webhooks need not cover the previous revision. */
  readonly forgets?: boolean;
  /**
   * The function answers, so a sender can read and write the store through its store routes. A new sender then
   * needs no access to the bucket.
   */
  readonly hasStoreRoutes?: boolean;
}

/** The part of a cluster's document that its exported files can restore. */
export type RestorableFields = Pick<Cluster, 'tokens' | 'keys' | 'facts' | 'connection'>;

/** What the store has for a cluster. */
export interface PublishedState {
  readonly documents: ClusterDocuments;
  readonly channelName: string;
  readonly channel: Channel;
  /** The labels with which the cluster joined the channel, or joins it now. Revisions that list none for it use them. */
  readonly labelsAtJoin: Labels;
  readonly views: PublishedViews;
  /** The routings of the stored document, the newest last, each pinned to the newest revision of `channel` that it covers. */
  readonly pins: readonly ClusterRouting[];
  /** The pins of retired routings that the cluster uses again, for example after a restore from a backup. */
  readonly restored: readonly ClusterRouting[];
  /** What the newest routing was made from. */
  readonly recipe?: Parameters<MakeRouting>[3];
}

/** What is known of a cluster's document before this command changes it. */
export interface ClusterDocuments {
  /** The document in the store. Absent for a new cluster. */
  readonly before: Cluster | undefined;
  /** `before`, or what earlier files say of a cluster that the store has lost. */
  readonly last: RestorableFields | undefined;
}

/** The versions of the policies that matter for a cluster. An optional one is also absent if its bundle is lost. */
export interface PublishedViews {
  /** What the cluster should run. That is `stable`, or `candidate` if the cluster is in a canary. */
  readonly wanted: LoadedView;
  /** The channel's own bundle. */
  readonly stable?: LoadedView | undefined;
  /** The channel's canary or shadow. */
  readonly candidate?: LoadedView | undefined;
  /** What a rollback would go back to. */
  readonly rollback?: LoadedView | undefined;
  /** What answers the cluster's present webhooks. */
  readonly running?: CompiledPolicies | undefined;
}

/**
 * What `render` may assume to hold when its objects take effect. A sync with access to the cluster probes and provides
 * the facts itself, so it promises both. An export can promise only what it has seen, so a risky change takes it two
 * syncs. plan/observation.ts fills this in for each.
 */
export interface Preconditions {
  /** A probe through the cluster's API server has passed, with facts. */
  readonly isProved: boolean;
  /** The facts that the function can get. `any`: whichever the objects need. */
  readonly facts: 'any' | { readonly scope: FactsScope; readonly isStale: boolean } | undefined;
  /** The webhooks of an export's last render, and their routing. */
  readonly lastRendered?: { readonly installed: Installed; readonly routing: FleetRouting | undefined };
  /** The namespaces in which an export's last render has Roles. */
  readonly exportedRoles?: readonly string[];
  /** The native copies of an export's last render. */
  readonly exportedNatives?: Observation['natives'];
  /**
   * Changes of postern's own objects that the cluster would refuse, and that must stay out of an export's files.
   * `waitsFor` completes "it waits for …", and is set if a later sync can see that they will pass.
   */
  readonly heldBack?: { readonly writes: readonly ObjectWrite[]; readonly waitsFor: string | undefined };
  /** The namespaces that need a Role, and that the cluster does not have. Known only with access to it. */
  readonly absentNamespaces?: readonly string[];
  /**
   * The kubeconfig has another certificate authority for the cluster than the stored credentials for live facts have.
   */
  readonly hasNewAuthority?: boolean;
}

/** What is derived from the signing key, or read from the cluster. */
export interface Secrets {
  /** The token in the URLs of the webhooks. Where the command cannot know it, this is its digest. */
  readonly token: string;
  /** The token with which this machine probes the function. For a joined cluster it is not the cluster's. */
  readonly callerToken: string;
  /** Digests of the derived tokens that the function should accept, the newest last. */
  readonly tokens: readonly string[];
  /** Digests of the unknown tokens in the cluster's webhooks, if `token` is new because of them. */
  readonly replacedTokens?: readonly string[] | undefined;
  /** The random text from which, with the signing key, the tokens are derived. The cluster's record keeps it. */
  readonly salt: string;
  /** The bearer token that lets a probe come from outside `sourceRanges`. */
  readonly probeToken: string;
  readonly senderKey: string;
  /**
   * The sender's private key, and its salt. Absent when only the cluster has that key: a joined cluster makes its own,
   * and a key that was derived from an earlier signing key cannot be derived again.
   */
  readonly derivedKey?: { readonly salt: string; readonly pem: string } | undefined;
}
