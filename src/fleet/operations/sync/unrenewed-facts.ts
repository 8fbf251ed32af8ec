/**
 * Finds a cluster that a sync would close on facts that nobody renews. The sync uploads one snapshot, so all looks well
 * until that is old, and the cluster then refuses compliant requests while the function is up.
 */
import { someOf } from '#authoring/output';
import { planRouting } from '#compiler/webhook';
import type { CompiledPolicies } from '#engine/policy';
import { type DeclaredCluster, modeOf, type SyncDelivery, wayOf, webhookSettingsOf } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import type { FactsScope } from '#runtime/facts';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';
import { canDeploySender, connectionOf, namespacesWithoutPolicies } from '../documents/connection.ts';
import { refusingForOldFacts } from '../facts/refusing-policies.ts';
import type { Fleet } from '../fleet.ts';
import { isRecent } from '../observe/by-sender.ts';
import { observeInStore } from '../observe/in-store.ts';
import { isStale } from '../observe/snapshot.ts';
import type { Enforcement, Refusal } from './cluster-refusals.ts';

interface SyncedCluster {
  readonly name: string;
  /** Its document in the store. Absent for a new cluster. */
  readonly cluster: Cluster | undefined;
  readonly settings: DeclaredCluster;
}

/**
 * Returns a refusal if the cluster refuses requests for old facts in `after` and in none of `before`, while no sender is
 * installed, due or uploading. Whoever has written `facts: snapshot` has chosen to see to the uploads.
 */
export async function findUnrenewedFacts(
  fleet: Fleet,
  delivery: SyncDelivery,
  synced: SyncedCluster,
  before: readonly Enforcement[],
  after: Enforcement,
): Promise<readonly Refusal[]> {
  const { name, cluster, settings } = synced;
  if (!after.failClosed || settings.facts === 'snapshot') return [];
  if (!getsSnapshots(fleet, delivery, synced) || expectsSender(fleet, synced)) return [];

  const refusing = refusingIn(fleet, synced, after.view);
  const hasRefused = ({ view, failClosed }: Enforcement): boolean =>
    failClosed && cluster?.facts?.source === 'snapshot' && refusingIn(fleet, synced, view).length > 0;
  if (refusing.length === 0 || before.some(hasRefused) || (await isUploading(fleet, synced))) return [];

  const text = [
    `${someOf(refusing, 'policies')} would refuse compliant requests from ${FACTS_MAX_AGE_SECONDS / 60} minutes after a sync, because no sender renews the cluster's facts.`,
    'Let postern run a sender (docs/guides/facts.md#snapshots), or use live facts (docs/guides/facts.md#live-facts),',
    `or write \`facts: snapshot\` for the cluster and keep \`postern facts watch ${name}\` running,`,
    'or give those policies `failurePolicy: Ignore`',
  ].join(' ');
  return [{ text, isCertain: true, isUnrenewed: true }];
}

/** Whether it is certain that any facts come in snapshots. A first test of live facts can still end with them too. */
function getsSnapshots(
  { project }: Fleet,
  delivery: SyncDelivery,
  { name, cluster, settings }: SyncedCluster,
): boolean {
  const { kind } = modeOf(project, settings, delivery).facts;
  const canBeLive = wayOf(delivery).fetchesCredentials !== 'never' || cluster?.facts?.source === 'live';
  const hasFailedTest = kind === 'detected' && connectionOf(name, cluster).facts === 'snapshot';
  return kind === 'snapshot' || !canBeLive || hasFailedTest;
}

/** Whether the cluster has declared a sender, has got one before, or gets one with its snapshots. */
function expectsSender({ project }: Fleet, { name, cluster, settings }: SyncedCluster): boolean {
  const isJoined = Boolean(settings.credentials?.length);
  return Boolean(settings.sender || connectionOf(name, cluster).record.hasSender || canDeploySender(project, isJoined));
}

/** Whether a sender that the user runs, such as `postern facts watch`, has just stored a snapshot or a report. */
async function isUploading(fleet: Fleet, { name, cluster }: SyncedCluster): Promise<boolean> {
  if (!cluster) return false;

  const { snapshot, sender } = (await observeInStore(fleet, name, cluster)).stored;
  const isWatched =
    snapshot?.kind === 'stored' && snapshot.delayMs !== undefined && !isStale(snapshot.time, cluster, fleet.now());
  return isWatched || (sender !== undefined && isRecent(sender.time, fleet.now()));
}

/** Plans the cluster's entries without their filters, and names the policies that refuse requests for old facts. */
function refusingIn({ project }: Fleet, synced: SyncedCluster, view: CompiledPolicies): readonly string[] {
  const { name, cluster, settings } = synced;
  const { prefilter, mutateFirst } = webhookSettingsOf(project, settings);
  const excludedNamespaces = namespacesWithoutPolicies(project, settings);
  const kubernetes = cluster?.kubernetes ?? settings.kubernetes;
  const options = { prefilter, mutateFirst, excludedNamespaces, kubernetes, failClosed: true, skipsFilters: true };

  // At a provider, the API server answers most access checks itself.
  const provider = settings.provider ?? connectionOf(name, cluster).provider ?? 'self-managed';
  const certain = (needed: FactsScope): FactsScope =>
    provider === 'self-managed' ? needed : { ...needed, access: false };
  return refusingForOldFacts(planRouting([view], options).routing, view, certain);
}
