/**
 * The guard `failingPolicy` for each cluster of a sync. It compares what a cluster enforces with what it will, so it
 * also sees the harm of a new label, another channel or `failClosed`.
 */

import pMap from 'p-map';
import { someOf } from '#authoring/output';
import type { ClusterReader } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { viewOf } from '#engine/policy';
import { groupBy } from '#engine/values';
import { type DeclaredCluster, modeOf, type SyncDelivery, wayOf, webhookSettingsOf } from '#fleet/project';
import { type Channel, type Cluster, readChannel } from '#runtime/bundle';
import { unlessLost, type View } from '../bundles/archive.ts';
import { connectionOf, namespacesWithoutPolicies } from '../documents/connection.ts';
import { defaultsForSync } from '../documents/defaults.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { probeCluster } from '../observe/probe.ts';
import { isInIncident } from '../plan/incident.ts';
import { isInOutage } from '../plan/outage.ts';
import type { Plan } from '../plan/plan.ts';
import { secretsFor } from '../plan/secrets.ts';
import { failureError } from '../publish/failing-policies.ts';
import { guardStops } from '../publish/guards.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, isSameView, wantedView } from '../rollout/views.ts';
import { targetOf } from '../target/target.ts';
import { type Enforcement, findLostParams, findNewErrors, type Refusal } from './cluster-refusals.ts';
import { type PlannedChannels, type SyncJob, syncWayOf } from './plan-channels.ts';
import type { ClusterSelection } from './select-clusters.ts';
import { findUnrenewedFacts } from './unrenewed-facts.ts';

/** A cluster whose channel the sync has planned. */
export interface ClusterChange {
  readonly name: string;
  /** Its document in the store. Absent for a new cluster. */
  readonly cluster: Cluster | undefined;
  /** Absent if the sync leaves the cluster's settings and webhooks alone, so that it only follows its channel. */
  readonly settings: DeclaredCluster | undefined;
  /** The channel that it follows now. For a new cluster, it is the project's channel. */
  readonly present: Channel | undefined;
  readonly next: Channel;
}

/** What `guardNewRefusals` has found that does not stop the whole sync. */
export interface NewRefusals {
  readonly warnings: readonly string[];
  /** Why a cluster would newly close on facts that nobody renews, by its name. Pass it to `refuseUnrenewedFacts`. */
  readonly unrenewed: ReadonlyMap<string, string>;
}

/**
 * Throws `InputError` if a cluster would begin to refuse all requests of some kind. Returns warnings instead where that
 * is in doubt, and for a sync that publishes nothing: it may be what completes a rollback.
 */
export async function guardNewRefusals(
  fleet: Fleet,
  request: SyncJob,
  selection: ClusterSelection,
  { channels, plans }: PlannedChannels,
): Promise<NewRefusals> {
  if (request.allowFailing || !guardStops('failingPolicy', syncWayOf(request)))
    return { warnings: [], unrenewed: new Map() };

  const findIn = async (change: ClusterChange) =>
    (await findRefusals(fleet, request, change)).map(({ text, isCertain, isUnrenewed }) => ({
      name: change.name,
      text: `${text}${promotionAdvice(fleet, change)}`,
      isCertain,
      // A rollback restores what the cluster has run before, so it must not be held up.
      holdsBack: isUnrenewed && change.next.restored === undefined,
    }));
  const refusals = (await pMap(await listChanges(fleet, selection, channels), findIn, IN_PARALLEL)).flat();

  const isWithheld = plans.some(({ withheld }) => withheld) && plans.every(({ move }) => move?.isUnchanged ?? true);
  const certain = refusals.filter(({ isCertain }) => isCertain);
  if (certain.length > 0 && !request.noPublish && !isWithheld) throw failureError(refusalLines(certain));

  const unrenewed = new Map(certain.filter(({ holdsBack }) => holdsBack).map(({ name, text }) => [name, text]));
  return { warnings: refusalLines(refusals), unrenewed };
}

/** Throws `InputError` to leave a cluster alone that `unrenewed` names, unless the sync is needed in an incident. */
export async function refuseUnrenewedFacts(
  fleet: Fleet,
  plan: Plan,
  unrenewed: NewRefusals['unrenewed'],
): Promise<void> {
  const problem = unrenewed.get(plan.request.name);
  if (problem === undefined || (await isInIncident(fleet, plan))) return;
  throw new InputError(`it was left alone, because ${problem}. To update it anyway, add \`--allow-failing\``);
}

/**
 * Says why the delivery of a promotion must leave a cluster alone: it would close it on facts that nobody renews.
 * Rejects with `StoreError`.
 */
export async function unrenewedFactsProblem(
  fleet: Fleet,
  change: ClusterChange & { readonly cluster: Cluster; readonly settings: DeclaredCluster },
): Promise<string | undefined> {
  const { name, cluster, next } = change;
  const failClosed = connectionOf(name, cluster).failClosed === true;
  const load = (view: View): Promise<Enforcement> => loadEnforcement(fleet, view, failClosed);

  const before = await unlessLost(Promise.all((await listFormerViews(fleet, change)).map(load)));
  const after = await unlessLost(load(wantedView(next, name, firstLabels(name, cluster))));
  if (!before || !after) return undefined;
  return (await findUnrenewedFacts(fleet, { kind: 'apply' }, change, before, after))[0]?.text;
}

async function loadEnforcement(
  { archive }: Fleet,
  { digest, labels }: View,
  failClosed: boolean,
): Promise<Enforcement> {
  return { view: viewOf(await archive.policies(digest), { labels }), failClosed };
}

/** A correction in Git does not reach a channel that gets its policies by promotion, so the way out is a rollback. */
function promotionAdvice({ project }: Fleet, { settings }: ClusterChange): string {
  const { channel = project.channel } = settings ?? {};
  if (channel === project.channel) return '';

  return `. If a promotion has just brought this to the channel \`${channel}\`, run \`postern rollback ${channel}\``;
}

/** Formats one line for each text, with its clusters. */
function refusalLines(refusals: readonly (Refusal & { readonly name: string })[]): readonly string[] {
  return [...groupBy(refusals, ({ text }) => text)].map(([text, group]) => {
    const names = group.map(({ name }) => name);
    return `in ${someOf(names, 'clusters')}, ${text}`;
  });
}

/** Lists each stored or declared cluster whose next channel is among the planned `channels`. */
export async function listChanges(
  { project, store }: Fleet,
  { all, selected, stored }: ClusterSelection,
  channels: ReadonlyMap<string, Channel>,
): Promise<readonly ClusterChange[]> {
  const followed = new Set([project.channel, ...[...stored.values()].map(({ channel }) => channel)]);
  const presentChannels = new Map<string, Channel | undefined>();
  for (const name of followed) presentChannels.set(name, (await unlessLost(readChannel(store, name)))?.channel);

  const settingsByName = new Map(selected);
  return Object.keys(all).flatMap((name) => {
    const cluster = stored.get(name);
    const settings = settingsByName.get(name);
    const nextName = settings ? (settings.channel ?? project.channel) : cluster?.channel;
    const next = nextName === undefined ? undefined : channels.get(nextName);
    const present = presentChannels.get(cluster?.channel ?? project.channel);
    return next ? [{ name, cluster, settings, present, next }] : [];
  });
}

async function findRefusals(fleet: Fleet, job: SyncJob, change: ClusterChange): Promise<readonly Refusal[]> {
  const { delivery } = job;
  const { name, cluster, settings, next } = change;
  const wasClosed = cluster !== undefined && connectionOf(name, cluster).failClosed === true;
  const defaults = defaultsForSync(name, cluster, job).values;
  const failClosed = settings ? webhookSettingsOf(fleet.project, settings, defaults).failClosed : wasClosed;

  const first = cluster ? firstLabels(name, cluster) : (settings?.labels ?? {});
  const nextView = wantedView(next, name, first);
  const formerViews = await listFormerViews(fleet, change);
  // With the same policies, a cluster can still lose its live facts.
  const isUnchanged = failClosed === wasClosed && formerViews.some((view) => isSameView(view, nextView));
  if (isUnchanged && cluster?.facts?.source !== 'live') return [];

  const after = await unlessLost(loadEnforcement(fleet, nextView, failClosed));
  const before = await unlessLost(Promise.all(formerViews.map((view) => loadEnforcement(fleet, view, wasClosed))));
  // Nobody can tell what a lost bundle had, and this sync may be the one that restores it.
  if (!before || !after) return [];

  const findErrors = async (state: Enforcement, reader: ClusterReader | undefined): Promise<readonly Refusal[]> => [
    ...(await findNewErrors(before, state, reader)),
    ...(settings ? await findUnrenewedFacts(fleet, delivery, { name, cluster, settings }, before, state) : []),
  ];

  const target = targetOf(fleet, delivery, name, settings?.context);
  const reader = settings && target.client;
  const excluded = settings ? namespacesWithoutPolicies(fleet.project, settings) : [];
  const lostParams = await findLostParams(before, after, reader, excluded);

  // Look for a proof only if something is at stake, because a cluster that does not answer takes long.
  let errors = await findErrors(after, reader);
  if (errors.length > 0 && failClosed && (await staysOpen(fleet, delivery, change)))
    errors = await findErrors({ ...after, failClosed: false }, reader);
  if (cluster) return [...errors, ...lostParams];

  // The params of a new cluster often arrive after postern does. If the store has only lost the cluster, nobody can
  // tell what it ran, and it is without enforcement until this sync ends.
  const inDoubt = (refusal: Refusal): Refusal => ({ ...refusal, isCertain: false });
  const isLost = errors.length > 0 && (await target.hasWebhooks()) !== false;
  return [...(isLost ? errors.map(inDoubt) : errors), ...lostParams.map(inDoubt)];
}

/** Whether a cluster that should fail closed does not do so after this sync. An outage postpones the default. */
async function staysOpen(fleet: Fleet, delivery: SyncDelivery, change: ClusterChange): Promise<boolean> {
  const { name, cluster, settings } = change;
  const closesByDefault = cluster && !connectionOf(name, cluster).failClosed && settings?.failClosed === undefined;
  if (closesByDefault && (await isFunctionDown(fleet, delivery, change, cluster))) return true;
  return lacksProof(fleet, delivery, change);
}

async function isFunctionDown(
  fleet: Fleet,
  delivery: SyncDelivery,
  { name, settings = {} }: ClusterChange,
  cluster: Cluster,
): Promise<boolean> {
  const request = { name, settings, ...modeOf(fleet.project, settings, delivery) };
  return isInOutage(fleet, cluster, { request, secrets: await secretsFor(fleet, request, cluster, {}) });
}

/**
 * Whether `failClosed` has no effect on an exported cluster, because neither a sender nor this machine can prove that it
 * reaches the function. plan/observation.ts makes the same probe later.
 */
async function lacksProof(
  fleet: Fleet,
  delivery: SyncDelivery,
  { name, cluster, settings }: ClusterChange,
): Promise<boolean> {
  const { record } = connectionOf(name, cluster);
  const mayGetProof = settings?.sender || settings?.failClosedWithoutProof || record.hasSender || record.mayFailClosed;
  if (wayOf(delivery).proof === 'own-probe' || mayGetProof) return false;

  const probed = cluster && (await probeCluster(fleet.cluster(settings?.context ?? name), 'installed'));
  return probed?.kind !== 'answered' || probed.report.cluster !== name;
}

/**
 * Lists the views whose refusals are not the work of this sync. That is the one which the cluster runs. It is also its
 * channel's present one if a rollback has chosen that, or if the sync does not decide when the cluster gets it.
 */
async function listFormerViews(
  { archive }: Fleet,
  { name, cluster, settings, present }: ClusterChange,
): Promise<readonly View[]> {
  if (!cluster) {
    // An earlier `publish` has judged the bundle for each declared cluster.
    const listed = present?.labels?.find((entry) => entry.cluster === name);
    return present && listed ? [wantedView(present, name, listed.labels)] : [];
  }

  const running = (await presentPins(archive, present, name, cluster)).slice(-1);
  const countsChannel = running.length === 0 || !settings || present?.restored !== undefined;
  return present && countsChannel ? [...running, wantedView(present, name, firstLabels(name, cluster))] : running;
}
