/**
 * How the function gets the facts of a cluster, and what runs in the cluster: the account for facts, the sender and the
 * local copy.
 */

import { type ObjectReference, referenceOf } from '#cluster-client';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import type { DeclaredCluster, Project } from '#fleet/project';
import { isAddress } from '#fleet/project';
import type { Cluster, ClusterRouting } from '#runtime/bundle';
import type { FactsScope } from '#runtime/facts';
import { isEmptyScope } from '#runtime/facts';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';
import type { ReportAccess } from '../audit/report-rights.ts';
import type { Connection } from '../documents/connection.ts';
import { canDeploySender } from '../documents/connection.ts';
import { priorityObjects } from '../facts/priority.ts';
import { FACTS_ACCOUNT, liveRights } from '../facts/rights.ts';
import { providedScope } from '../facts/send.ts';
import { marked } from '../objects/objects.ts';
import type { CopyReserve } from '../pods/copy-reserve.ts';
import { COPY_NAME, localCopyManifests } from '../pods/local-copy.ts';
import { priorityQuota } from '../pods/pod-template.ts';
import { senderAccount, senderKey, senderManifests } from '../pods/sender.ts';
import type { AcceptedCredentials } from './credentials.ts';
import type { RenderInput } from './input.ts';

export type FactsSource = 'none' | 'live' | 'snapshot';

/**
 * All that determines which objects postern installs in a cluster, except the scope of the facts. roles/roles.ts builds
 * one too, to find the rights that a sync needs. So a field that adds objects must be switched on there.
 */
export interface Installation {
  readonly project: Project;
  readonly name: string;
  readonly settings: DeclaredCluster;
  readonly source: FactsSource;
  /**
   * `senderKey` is the sender's public key, and `derivedKey` its private one if postern delivers that. `keys` is set if
   * the sender writes through the function. Otherwise it needs a store that is a bucket (`isAddress`).
   */
  readonly credentials: Pick<AcceptedCredentials, 'senderKey' | 'derivedKey' | 'keys'>;
  /** The function's certificate, in PEM. */
  readonly certificate?: string | undefined;
  /** What postern has made in the cluster so far. */
  readonly made: readonly ObjectReference[] | undefined;
  /** The views that the sender must be able to audit, if it audits. */
  readonly audited: readonly CompiledPolicies[] | undefined;
  readonly reports: ReportAccess | undefined;
  /**
   * Whether the account that reads facts gets its own level in API Priority and Fairness. If the command lacks the
   * rights for that, guards.ts warns, but only for a cluster with facts.
   */
  readonly hasPriority: boolean;
  /** The cluster's minor version. */
  readonly kubernetes: string;
  /** Whether the cluster gets a local copy, or keeps one that its webhooks may still call. */
  readonly hasCopy: boolean;
  readonly reserve?: CopyReserve | undefined;
  /**
   * The command's role, from an older release, does not allow the Pods' ResourceQuota or the local copy's
   * NetworkPolicy. Both are then left out, and the Pods get no default priority class.
   */
  readonly lacksPodRights?: boolean | undefined;
}

/** Decides how the function gets the cluster's facts. `routings` are those of the cluster's next document. */
export function factsSource(
  input: RenderInput,
  connection: Connection,
  routings: readonly ClusterRouting[],
): FactsSource {
  if (!routings.some(({ facts }) => facts)) return 'none';
  if (usesSnapshots(input, connection)) return 'snapshot';
  // Secrets are provided only with `secretParams`, so there may be nothing left to read.
  return isEmptyScope(providedScope(routings, connection.secretParams)) ? 'none' : 'live';
}

/**
 * Whether facts, if any are needed, come in snapshots. Live facts need the token of a service account, which only a
 * command with access to the cluster can fetch. So an export keeps live facts if the cluster has them, but cannot start
 * them.
 */
export function usesSnapshots({ request, published: { last }, given }: RenderInput, connection: Connection): boolean {
  // `any` means that this command has access to the cluster.
  const hasToken = given.facts === 'any' || last?.facts?.source === 'live';

  switch (request.facts.kind) {
    case 'live':
      return !hasToken;
    case 'detected':
      return !hasToken || connection.facts === 'snapshot';
    case 'snapshot':
      return true;
  }
}

/**
 * Returns the field `facts` of the cluster's next document. It is `undefined` without facts, and for live facts whose
 * credentials the delivery must first fetch from the cluster.
 */
export function factsField(
  { published: { last }, given }: RenderInput,
  { source, credentials }: Installation,
): Cluster['facts'] {
  if (source === 'snapshot') return { source, maxAgeSeconds: FACTS_MAX_AGE_SECONDS, key: credentials.senderKey };

  const keepsCredentials = source === 'live' && last?.facts?.source === 'live' && !given.hasNewAuthority;
  return keepsCredentials ? last.facts : undefined;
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

  // Without its quota, GKE would refuse a Pod with the default priority class.
  const pod = installation.lacksPodRights ? { priorityClassName: '', ...settings.pod } : settings.pod;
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
  ].filter((object) => !(installation.lacksPodRights && needsPodRights(object)));
}

/** Whether an object is one that the roles of 0.4.0 and before do not allow. */
export function needsPodRights(object: JsonObject): boolean {
  const { kind, name } = referenceOf(object);
  return kind === 'ResourceQuota' || (kind === 'NetworkPolicy' && name === COPY_NAME);
}

/** The Secret with the sender's key, unless only the cluster has that key. */
export function installedSecrets(installation: Installation): readonly JsonObject[] {
  const { derivedKey } = installation.credentials;
  return derivedKey && hasSenderManifests(installation) ? [senderKey(derivedKey.pem)] : [];
}
