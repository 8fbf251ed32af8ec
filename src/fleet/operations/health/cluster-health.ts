/** Whether a cluster enforces what its channel has. Only a probe through its API server gives `enforcing`. */

import { referenceOf, referenceText } from '#authoring/cluster';
import { PROBE_WEBHOOK } from '#compiler/webhook';
import { type Channel, type Cluster, pinFor } from '#runtime/bundle';
import type { ProbeReport } from '#runtime/review';
import { readRetired } from '#runtime/serve';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { fixFor } from '../hints.ts';
import { hasAksExemptions } from '../objects/aks.ts';
import { isBackstopDue } from '../objects/backstop.ts';
import { failsClosed, type Installed, installedIn } from '../objects/installed.ts';
import { type ClusterOutage, outageIn } from '../objects/outage.ts';
import { isSuspended } from '../objects/suspend.ts';
import { type Probed, SETTLE_MS } from '../observe/probe.ts';
import { explainFailure } from '../observe/probe-cause.ts';
import { storeProblem, withFactsInUse } from '../observe/store-problem.ts';
import { isWitness, type Silence, type Witness } from '../observe/witness.ts';
import { compareCluster } from '../plan/compare.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, isSameLabels, isSameView, wantedView } from '../rollout/views.ts';
import { hasOldWebhooks, oldWebhooksProblem } from './older-webhooks.ts';

export interface Health {
  readonly state: 'enforcing' | 'pending' | 'failing' | 'not verified';
  /** The revision that answered the probe. */
  readonly revision?: number;
  /** Why it is not enforcing, and the fix. */
  readonly reason?: string;
  /** By the entries in the cluster. Absent when they were not read. */
  readonly failClosed?: boolean;
  /** By the routing in the cluster, if that has a prefilter. */
  readonly outage?: ClusterOutage;
  /** For a cluster that is enforcing: what brings an `outdated` outage up to date. */
  readonly fix?: string;
  /** After `postern suspend`. The state is `failing`. */
  readonly suspended?: true;
  /** Its webhooks are too old to have a probe entry. */
  readonly lacksProbe?: true;
  /** Present when this machine cannot reach the cluster, and its sender should tell instead. `time` is that of its last report. */
  readonly sender?: { readonly isSilent: boolean; readonly time?: string };
}

export interface ExaminedCluster {
  readonly name: string;
  readonly cluster: Cluster;
  readonly channel: Channel;
  /** From `findWitness`. Without one nothing is probed. */
  readonly witness: Witness | Silence | undefined;
  /** From `fixFor`. */
  readonly fix: string;
}

const NO_WITNESS = 'this machine cannot reach it, and it has no sender: set `sender: true` in postern.yaml';

/** Never rejects. */
export async function healthOf(fleet: Fleet, given: ExaminedCluster): Promise<Health> {
  const { witness } = given;
  const installed = isWitness(witness) ? witness.installed : undefined;
  const lacksFiles = installed !== undefined && lacksNewestFiles(given, installed);
  const examined = lacksFiles ? { ...given, fix: APPLY_FILES } : given;
  const { fix } = examined;
  const mode = { ...(installed && { failClosed: failsClosed(installed.configurations) }), ...senderState(witness) };
  if (installed && isSuspended(installed))
    return {
      ...mode,
      state: 'failing',
      suspended: true,
      reason: `it admits everything since \`postern suspend\`: ${fix}`,
    };
  const health = {
    ...mode,
    ...(await installedOutage(fleet, examined, installed)),
    ...(await stateOf(fleet, examined, installed)),
  };
  if (health.state !== 'enforcing' || !health.outage?.outdated) return health;
  const reason = `its webhooks are of an earlier sync, which matters in an outage: ${fix}`;
  if (lacksFiles) return { ...health, state: 'pending', reason };
  return { ...health, fix: await fixFor(fleet, given.name, given.cluster, given.channel.restored !== undefined) };
}

const APPLY_FILES = 'commit its newest files, and let Flux or Argo CD apply them';

/** Whether `sync --out` has written other webhooks than the cluster has. Another sync would then change nothing. */
function lacksNewestFiles({ name, cluster }: ExaminedCluster, { routings }: Installed): boolean {
  const { out, unwritten } = connectionOf(name, cluster).record;
  const newest = cluster.routings?.at(-1);
  return out !== undefined && unwritten === undefined && newest !== undefined && !routings.includes(newest.routing);
}

function senderState(witness: ExaminedCluster['witness']): Pick<Health, 'sender'> {
  if (isWitness(witness)) return witness.proof ? { sender: { isSilent: false, time: witness.proof.time } } : {};
  return witness ? { sender: { isSilent: true, ...(witness.proof && { time: witness.proof.time }) } } : {};
}

/** For a cluster that was not read: the routing that was last written to a file, or else last seen. */
export function lastRouting(name: string, cluster: Cluster): string | undefined {
  const newest = cluster.routings?.at(-1);
  return newest?.exportedAt ? newest.routing : connectionOf(name, cluster).record.applied;
}

async function installedOutage(
  fleet: Fleet,
  { name, cluster, channel }: ExaminedCluster,
  installed: Installed | undefined,
): Promise<Pick<Health, 'outage'>> {
  const routing = installed ? installed.routings.at(-1) : lastRouting(name, cluster);
  if (routing === undefined) return {};
  const served =
    pinFor(channel, name, cluster, routing) ??
    (await readRetired(fleet.store, channel, name, cluster, routing).catch(() => undefined));
  const { outage } =
    (served && (await outageIn(fleet, name, cluster, { ...served, routing }).catch(() => undefined))) ?? {};
  // A sync that cannot reach the function opens the webhooks in place.
  const isOpened =
    installed &&
    !failsClosed(installed.configurations) &&
    (outage?.refusesViolators.length || outage?.refusesAll.length);
  if (!outage || isOpened) return {};
  return { outage: installed ? outage : { ...outage, isAssumed: true } };
}

async function stateOf(fleet: Fleet, examined: ExaminedCluster, seen: Installed | undefined): Promise<Health> {
  try {
    const problem = await storeProblem(
      fleet,
      examined.name,
      withFactsInUse(examined.name, examined.cluster, seen),
      examined.channel,
    );
    if (problem !== undefined) return { state: 'failing', reason: problem };
    const { witness, fix } = examined;
    if (!isWitness(witness)) return await unverified(fleet, examined, witness?.silence ?? 'no probe was made');
    if (!seen && connectionOf(examined.name, examined.cluster).record.out !== undefined)
      return await unverified(fleet, examined, NO_WITNESS);
    if (seen && isExempting(seen, examined))
      return {
        state: 'failing',
        reason: `AKS exempts each namespace with the label control-plane=true from its webhooks: ${fix}`,
      };
    if (seen && hasOldWebhooks(seen)) return await withoutProbe(fleet, examined, seen);
    const probed = await probeSettled(fleet, examined, witness);
    if (probed.kind === 'failed')
      return {
        state: 'failing',
        reason: await explainFailure(fleet, examined.name, examined.cluster, probed, {
          token: seen?.tokens[0],
          routing: seen?.routings.at(-1),
        }),
      };
    if (probed.kind === 'unknown') return await unverified(fleet, examined, probed.reason);
    const installed = seen ?? (await installedIn(witness.reader, examined.name));
    if (probed.kind === 'answered')
      return { ...(await judge(fleet, examined, witness, probed.report, installed)), revision: probed.report.revision };
    return { state: 'failing', reason: `the cluster has no validating webhook of postern: ${fix}` };
  } catch (error) {
    return { state: 'failing', reason: error instanceof Error ? error.message : String(error) };
  }
}

/** Without a probe entry, the selector of a policy could look the same. */
function isExempting({ configurations }: Installed, { name, cluster }: ExaminedCluster): boolean {
  const isAks = connectionOf(name, cluster).provider === 'aks';
  return configurations.some(
    (one) => hasAksExemptions(one) && (isAks || one.webhooks?.some((entry) => entry.name === PROBE_WEBHOOK)),
  );
}

async function withoutProbe(fleet: Fleet, examined: ExaminedCluster, installed: Installed): Promise<Health> {
  const { cluster, fix } = examined;
  const problem = oldWebhooksProblem(fleet.project, cluster, installed);
  if (problem !== undefined) return { state: 'failing', reason: `${problem}: ${fix}` };
  const reason = `its webhooks are of an older postern, and have no probe: ${fix}`;
  return { ...(await unverified(fleet, examined, reason)), lacksProbe: true };
}

/** The function may have read the store, and the API server its webhooks, a moment before they changed. */
async function probeSettled(fleet: Fleet, { cluster, channel }: ExaminedCluster, witness: Witness): Promise<Probed> {
  const probed = await witness.probe();
  if (witness.proof || probed.kind === 'failed' || probed.kind === 'unknown') return probed;
  const report = probed.kind === 'answered' ? probed.report : undefined;
  if (report?.revision === channel.revision && report.routing === cluster.routings?.at(-1)?.routing) return probed;
  await fleet.sleep(SETTLE_MS);
  return witness.probe();
}

/** The store alone can show that a cluster is behind, and never that it is not. */
async function unverified(
  fleet: Fleet,
  { name, cluster, channel, fix }: ExaminedCluster,
  reason: string,
): Promise<Health> {
  const wanted = wantedView(channel, name, firstLabels(name, cluster));
  const newest = (await presentPins(fleet.archive, channel, name, cluster)).at(-1);
  if (newest && !isSameView(newest, wanted))
    return { state: 'pending', reason: `revision ${channel.revision} needs new webhooks: ${fix}` };
  if (await isBackstopDue(fleet, name, cluster, wanted))
    return { state: 'pending', reason: `its native policies are out of date: ${fix}` };
  return { state: 'not verified', reason };
}

async function judge(
  fleet: Fleet,
  examined: ExaminedCluster,
  witness: Witness,
  report: ProbeReport,
  installed: Installed,
): Promise<Health> {
  const { name, cluster, channel, fix } = examined;
  const failing = (reason: string): Health => ({ state: 'failing', reason });
  const pending = (reason: string): Health => ({ state: 'pending', reason });
  if (report.cluster !== name) return failing(`its context points to the cluster \`${report.cluster}\``);
  if (report.store !== undefined) return failing(`the function cannot read the store: ${report.store}`);
  if (report.facts !== undefined) {
    const cause = cluster.facts?.source === 'live' ? `; after a new address, certificate or token, ${fix}` : '';
    return failing(`the function lacks facts: ${report.facts}${cause}`);
  }
  if (installed.routings.length > 1)
    return pending(`its two webhook configurations are of different revisions: ${fix}`);

  const pin = pinFor(channel, name, cluster, report.routing);
  if (!pin) return pending(`its webhooks are old ones, which no longer follow the channel: ${fix}`);
  const connection = connectionOf(name, cluster);
  const seen = {
    name,
    cluster,
    channel,
    routing: report.routing,
    installed,
    reader: witness.reader,
    kubernetes: await witness.kubernetes(),
  };
  const { settings, webhooks, native } = await compareCluster(fleet, seen);
  const isMoving = settings.some(({ setting }) => setting === 'address' || setting === 'certificate');
  const [edited] = [...webhooks.apply.map(referenceOf), ...webhooks.prune];
  if (edited && !isMoving) return failing(`its ${edited.kind} was changed or deleted: ${fix}`);

  const wanted = wantedView(channel, name, firstLabels(name, cluster));
  const newest = (await presentPins(fleet.archive, channel, name, cluster)).at(-1);
  if (!isSameView(pin, wanted))
    return pending(
      connection.record.out !== undefined && newest && isSameView(newest, wanted) && !connection.record.unwritten
        ? `revision ${channel.revision} needs its newest files: commit them, and let Flux or Argo CD apply them`
        : `revision ${channel.revision} needs new webhooks: ${fix}`,
    );
  if (report.digest !== wanted.digest || (channel.labels && report.revision < pin.revision))
    return pending(
      witness.proof
        ? `its sender has not seen revision ${channel.revision} yet, and probes again within a minute`
        : `the function switches to revision ${channel.revision} within seconds`,
    );
  const difference = settings.find((one) => one.pending)?.pending;
  if (difference) return pending(`${difference}: ${fix}`);
  const declared = declaredIn(fleet.project, name);
  if (declared && !isSameLabels(declared.labels, wanted.labels))
    return pending(`it has other labels than postern.yaml: ${fix}, or after a rollback revert them in Git`);
  const [stale] = [...native.apply.map(referenceOf), ...native.prune];
  return stale ? pending(`${referenceText(stale)} is out of date in the cluster: ${fix}`) : { state: 'enforcing' };
}
