/** The result of `render`. */

import type { CommentedDocument, WebhookAddress } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import type { Cluster, ClusterRouting } from '#runtime/bundle';
import type { View } from '../bundles/archive.ts';
import type { Connection } from '../documents/connection.ts';
import type { FactsSource } from '../installation/installation.ts';
import type { WantedNativeCopies } from '../installation/native-copies.ts';
import type { WantedReserve } from './local-copy.ts';
import type { Stage } from './stages.ts';

/**
 * All that a cluster should have after a sync. `diff/` compares it with what the cluster has, and `deliver/` makes it
 * so.
 */
export interface WantedState extends Stage {
  /**
   * The cluster's next document. It lists old objects too until they are deleted, so a run that is killed loses none.
   */
  readonly document: Cluster;
  /** The field `connection` of `document`, parsed. */
  readonly connection: Connection;
  /** Routings that leave the document. */
  readonly retired: readonly ClusterRouting[];
  /** The cluster may have had routings that the store does not know. */
  readonly hasLostRoutings: boolean;
  /** What the cluster enforces once it has the webhooks. */
  readonly served: { readonly routing: string; readonly revision: number } & Required<View>;
  /** Where the webhooks send their requests. */
  readonly address: WebhookAddress;
  /** Whether that is the address of a local copy. */
  readonly callsCopy: boolean;
  /** The reserve of the cluster's local copy, if it has one. */
  readonly reserve: WantedReserve | undefined;
  /** The objects come in this order: those for facts, the webhooks, the native policies. */
  readonly facts: WantedFacts;
  readonly configurations: readonly CommentedDocument[];
  readonly nativeCopies: WantedNativeCopies;
  /** Bindings name Secrets, and the cluster does not allow that. */
  readonly lacksSecrets: boolean;
  readonly diagnostics: readonly Diagnostic[];
}

export interface WantedFacts {
  /** Namespaces that get no Role yet, because the cluster may lack them. */
  readonly unseenNamespaces: readonly string[];
  readonly source: FactsSource;
  /** Accounts, roles, the sender and the local copy. */
  readonly objects: readonly JsonObject[];
  /**
   * The Secret with the sender's key, if postern derives that. It is not among `objects`, which an export puts into
   * Git.
   */
  readonly secrets: readonly JsonObject[];
  /** Whether the objects have a sender. */
  readonly hasSender: boolean;
  /**
   * Whether `sync` applies or exports `objects`. False if the user must apply them: for a sender without an `image`, or
   * with `connect`.
   */
  readonly areDelivered: boolean;
  /**
   * The same objects with the old rights too, when read rights are taken away. Those must hold until the cluster's
   * document stops promising the facts, because a backup can bring back any of its routings.
   */
  readonly interim?: readonly JsonObject[] | undefined;
}
