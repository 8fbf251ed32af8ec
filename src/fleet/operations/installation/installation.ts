/** What postern installs in a cluster besides webhooks: the account for facts, the sender and the local copy. */

import { type ObjectReference, referenceOf } from '#cluster-client';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { type DeclaredCluster, isAddress, type Project } from '#fleet/project';
import type { FactsScope } from '#runtime/facts';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import type { ReportAccess } from '../audit/report-rights.ts';
import { canDeploySender } from '../documents/connection.ts';
import { priorityObjects } from '../facts/priority.ts';
import { liveRights } from '../facts/rights.ts';
import { marked } from '../objects/objects.ts';
import type { CopyReserve } from '../pods/copy-reserve.ts';
import { localCopyManifests } from '../pods/local-copy.ts';
import { priorityQuota } from '../pods/pod-template.ts';
import { senderAccount, senderKey, senderManifests } from '../pods/sender.ts';

export type FactsSource = 'none' | 'live' | 'snapshot';

/**
 * All that determines which objects postern installs in a cluster, except the scope of the facts. Code that needs all
 * possible objects builds a `Required<Installation>`, so the compiler asks there for a new field.
 */
export interface Installation {
  readonly project: Pick<Project, 'store' | 'url' | 'publicKeys' | 'sealingKey' | 'image'>;
  readonly name: string;
  readonly settings: DeclaredCluster;
  readonly source: FactsSource;
  /**
   * `senderKey` is the sender's public key, and `derivedKey` its private one if postern delivers that. `keys` is set if
   * the sender writes through the function. Otherwise it needs a store that is a bucket (`isAddress`).
   */
  readonly credentials: {
    readonly senderKey: string;
    readonly derivedKey?: { readonly pem: string; readonly salt: string } | undefined;
    readonly keys?: readonly string[] | undefined;
  };
  /** The function's certificate, in PEM. */
  readonly certificate?: string | undefined;
  /** What postern has made in the cluster so far. */
  readonly made: readonly ObjectReference[] | undefined;
  /** The views that the sender must be able to audit, if it audits. */
  readonly audited: readonly CompiledPolicies[] | undefined;
  readonly reports: ReportAccess | undefined;
  /** Whether the account that reads facts gets its own level in API Priority and Fairness. */
  readonly hasPriority: boolean;
  /** The cluster's minor version. */
  readonly kubernetes: string;
  /** Whether the cluster gets a local copy, or keeps one that its webhooks may still call. */
  readonly hasCopy: boolean;
  readonly reserve?: CopyReserve | undefined;
}

/**
 * Whether there are manifests for a sender. Those for snapshots are also made without an `image`, for `connect` to
 * write.
 */
export function hasSenderManifests({ project, settings, source, credentials: { keys } }: Installation): boolean {
  if (source === 'snapshot') return keys !== undefined || isAddress(project.store);
  return settings.sender === true && canDeploySender(project, keys !== undefined);
}

/**
 * Builds what postern installs besides webhooks, native copies and Secrets, in the order in which to apply it. The
 * roles allow reading `scope`, and nothing else of the facts.
 */
export function installedObjects(installation: Installation, scope: FactsScope): readonly JsonObject[] {
  return unmarkedObjects(installation, scope).map(marked);
}

/** Returns references to the objects of `installedObjects`, without computing their marks. */
export function installedReferences(installation: Installation, scope: FactsScope): readonly ObjectReference[] {
  return unmarkedObjects(installation, scope).map(referenceOf);
}

function unmarkedObjects(installation: Installation, scope: FactsScope): readonly JsonObject[] {
  const { project, name, settings, source, credentials, certificate, made, audited, hasPriority } = installation;
  const hasKeys = credentials.keys !== undefined;
  // `made` shows which account the sender has. It keeps that if it can, because a cloud role can be bound to the name.
  const account = senderAccount({ hasKeys, isLive: source === 'live', installed: made });
  const probes = settings.sender === true && canDeploySender(project, hasKeys);
  const priority = (reader: string): readonly JsonObject[] => (hasPriority ? priorityObjects(reader) : []);

  const { pod } = settings;
  const sender = (): readonly JsonObject[] => [
    ...senderManifests({
      project,
      cluster: name,
      credentials: hasKeys ? { kind: 'own', certificate } : { kind: 'derived', publicKey: credentials.senderKey },
      account,
      pod,
      scope: source === 'snapshot' ? scope : undefined,
      probes,
      audited: probes ? audited : undefined,
      hasInventory: settings.inventory,
      reports: probes ? installation.reports : undefined,
    }),
    ...(source === 'snapshot' ? priority(account) : []),
  ];

  const workloads = [
    ...(hasSenderManifests(installation) ? sender() : []),
    ...(installation.hasCopy ? localCopyManifests({ ...installation, pod }) : []),
  ];
  return [
    ...(source === 'live' ? [...liveRights(scope), ...priority(FACTS_ACCOUNT.name)] : []),
    ...(workloads.length > 0 ? priorityQuota(pod) : []),
    ...workloads,
  ];
}

/** The Secret with the sender's key, unless only the cluster has that key. */
export function installedSecrets(installation: Installation): readonly JsonObject[] {
  const { derivedKey } = installation.credentials;
  return derivedKey && hasSenderManifests(installation) ? [senderKey(derivedKey.pem)] : [];
}
