/**
 * A cluster's mode: how its objects get there, who makes its credentials, and where its facts come from. Several
 * settings and flags decide each of these. They are read here, once. ways.ts says what each delivery can do.
 */

import type { ClusterCredential } from './credentials.ts';
import type { Project } from './project.ts';
import type { DeclaredCluster } from './schema.ts';

export interface ClusterMode {
  readonly delivery: DeliveryMode;
  readonly credentials: CredentialsMode;
  readonly facts: FactsMode;
}

/** How `postern sync` delivers. */
export type SyncDelivery =
  /** The command applies the objects itself. */
  | { readonly kind: 'apply' }
  /** The command writes manifests for Flux or Argo CD. `folder` is from the working folder, and has one for each cluster. */
  | { readonly kind: 'export'; readonly folder: string };

export type DeliveryMode =
  | SyncDelivery
  /**
   * `connect` and `rotate`: a person reads the warnings and applies the webhooks. The command reads the cluster, unless
   * it is `withoutCluster`.
   */
  | { readonly kind: 'by-hand'; readonly withoutCluster?: boolean };

export type CredentialsMode =
  /** From the signing key. `isExplicit`: the cluster has `credentials: []`, the way back from `joined`. */
  | { readonly kind: 'derived'; readonly isExplicit: boolean }
  /** The cluster has made its own with `postern join`. `all` ends with `newest`. */
  | { readonly kind: 'joined'; readonly all: readonly ClusterCredential[]; readonly newest: ClusterCredential };

/** What the settings allow. A cluster whose policies read no fact has no source, whatever its mode. */
export type FactsMode =
  /** `facts: live`. */
  | { readonly kind: 'live' }
  /** The cluster keeps its source. That is live at first, with snapshots as the fallback if the function cannot reach it. */
  | { readonly kind: 'detected' }
  /** `whyNotLive` is present if another setting overrules `facts: live`. */
  | { readonly kind: 'snapshot'; readonly whyNotLive?: string };

/** Whether the command reads and writes the cluster. */
export function hasAccess(delivery: DeliveryMode): boolean {
  return delivery.kind !== 'export' && !isWithoutCluster(delivery);
}

/** Whether the user has given `--without-cluster`. Unlike an export, such a command never tries a context. */
export function isWithoutCluster(delivery: DeliveryMode): boolean {
  return delivery.kind === 'by-hand' && delivery.withoutCluster === true;
}

/** `out` is the flag `--out`, or the field of postern.yaml. */
export function deliveryTo(out: string | undefined): SyncDelivery {
  return out === undefined ? { kind: 'apply' } : { kind: 'export', folder: out };
}

export function modeOf(project: Project, settings: DeclaredCluster, delivery: DeliveryMode): ClusterMode {
  return { delivery, credentials: credentialsModeOf(settings), facts: factsModeOf(project, settings) };
}

export function credentialsModeOf({ credentials }: DeclaredCluster): CredentialsMode {
  const newest = credentials?.at(-1);
  if (credentials && newest) return { kind: 'joined', all: credentials, newest };
  return { kind: 'derived', isExplicit: credentials !== undefined };
}

export function factsModeOf(project: Project, settings: DeclaredCluster): FactsMode {
  const obstacle = obstacleToLiveFacts(project, settings);

  switch (settings.facts ?? 'detected') {
    case 'snapshot':
      return { kind: 'snapshot' };
    case 'live':
      return obstacle === undefined ? { kind: 'live' } : { kind: 'snapshot', whyNotLive: obstacle };
    case 'detected':
      return { kind: obstacle === undefined ? 'detected' : 'snapshot' };
  }
}

/** The credentials for live facts are sealed, and only the function has the key that opens them. */
function obstacleToLiveFacts({ sealingKey }: Project, { localCopy }: DeclaredCluster): string | undefined {
  if (localCopy) return 'a local copy cannot use them';
  if (sealingKey === undefined) return 'they need a `sealingKey` in postern.yaml: docs/deploy/aws.md#the-unsealing-key';
  return undefined;
}
