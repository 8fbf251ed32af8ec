/**
 * Builds the commands that messages name as their fix. A plain `postern sync` is not always right: it fails in a
 * project whose clusters get their manifests through Git, and it would promote or drop a canary or shadow that is being
 * tried.
 */
import { shellCommand } from '#authoring/output';
import { deliveryTo, type Project, type SyncDelivery } from '#fleet/project';
import { type BundleStore, type Channel, type Cluster, readChannel } from '#runtime/bundle';
import { declaredIn, lastDeliveryOf } from './documents/connection.ts';
import { wasPublishedAsFile } from './documents/published-files.ts';
import type { Fleet } from './fleet.ts';

type ClusterEntries = Iterable<readonly [name: string, cluster: Cluster]>;

/** What to tell the user when a cluster does not answer. */
export const NO_ACCESS_FIX =
  'Check its `context` in postern.yaml, or set `sender: true` if this machine is not meant to reach it';

/** The fix for a cluster that the store has, and that postern.yaml does not declare. */
export const ADOPT_FIX = 'run `postern sync --adopt`';

/** For a cluster whose sender does not do its job. */
export const SENDER_LOGS = '`kubectl -n postern logs deployment/postern-facts` in the cluster says why';

/** Ends a message about old facts. */
export const OLD_FACTS_RUNBOOK = '(docs/operate/troubleshooting.md#facts-are-old)';

/**
 * The fix for a sender that has stopped. A joined cluster's key exists only in its namespace, so no apply restores it.
 */
export function silentSenderFix(name: string, { keys }: Cluster): string {
  return keys ? `${SENDER_LOGS}. If that namespace was deleted, run \`postern join ${name}\`, and sync` : SENDER_LOGS;
}

/** Returns the fix, as a whole sentence, for a cluster whose `uid` is not the one that the store has for it. */
export function rebuiltFix(name: string, uid: string): string {
  return `If ${name} was rebuilt, declare \`uid: ${uid}\` for it, and sync`;
}

/** Says how to finish the rotation of a cluster whose webhooks postern cannot see. */
export function endTokenFix(name: string): string {
  return `once its webhooks have the new token, end the old one with \`postern rotate ${name} --end-old-token\``;
}

/** What to tell the user when new webhooks wait for facts. The rights to read these are in the cluster's files. */
export const CHECK_FILES = 'first check that Flux or Argo CD has applied its newest files';

/** What to tell the user when a cluster needs a sender, and postern deploys none there. */
export const NO_SENDER_FIX = 'start its sender (docs/guides/facts.md#snapshots)';

/** How the next sync should deliver to these clusters: as postern.yaml says, or else as the last one did. */
export function deliveryFor(project: Project, clusters: ClusterEntries): SyncDelivery {
  const declared = deliveryTo(project.out);
  if (declared.kind === 'export') return declared;

  const recorded = [...clusters].map(([name, cluster]) => lastDeliveryOf(project, name, cluster));
  return recorded.find(({ kind }) => kind === 'export') ?? declared;
}

/**
 * Formats the `postern sync` command for a delivery, in backticks. It has `--out` only for a folder that postern.yaml
 * does not name.
 */
export function syncCommand(project: Project, delivery: SyncDelivery, ...flags: readonly string[]): string {
  const folder = delivery.kind === 'export' && delivery.folder !== project.out ? ['--out', delivery.folder] : [];
  return `\`${shellCommand(['postern', 'sync', ...folder, ...flags])}\``;
}

/**
 * Whether a plain sync would replace something in the project's channel that is not from the checkout: a canary, a
 * shadow, or a bundle that was published as a file. Never rejects.
 */
export async function syncWouldReplace(
  store: BundleStore,
  channel: Pick<Channel, 'digest' | 'candidate'> | undefined,
): Promise<boolean> {
  if (!channel) return false;
  return channel.candidate !== undefined || wasPublishedAsFile(store, channel.digest).catch(() => false);
}

/** What the user does after a sync, to complete "run `postern sync`". */
const AFTER_SYNC: Readonly<Record<SyncDelivery['kind'], string>> = { apply: '', export: ', and commit its files' };

interface FixOptions {
  /** The channel was rolled back, so the sync must not publish the checkout, which may still have the bad change. */
  readonly isRolledBack?: boolean;
  /** The channel of the clusters, if the caller has read it. */
  readonly followed?: Channel | undefined;
}

/**
 * Returns the fix that gives these clusters what is published, such as "run `postern sync`". If `syncWouldReplace`
 * says so, or with `isRolledBack`, the command has `--no-publish`. Never rejects.
 */
export async function syncFix(
  { project, store }: Fleet,
  clusters: ClusterEntries,
  { isRolledBack, followed }: FixOptions = {},
): Promise<string> {
  // A sync publishes to the project's channel, so that is the one whose candidate it could end.
  const isProjectChannel = followed && [...clusters].every(([, cluster]) => cluster.channel === project.channel);
  const channel = isProjectChannel
    ? followed
    : (await readChannel(store, project.channel).catch(() => undefined))?.channel;
  const delivery = deliveryFor(project, clusters);
  const keepsChannel = isRolledBack || (await syncWouldReplace(store, channel));

  // With `branch` in postern.yaml, only the CI workflow has the signing key and may write that branch.
  if (project.branch !== undefined && !keepsChannel) return 'start the workflow with the action `sync`';
  const command = syncCommand(project, delivery, ...(keepsChannel ? ['--no-publish'] : []));
  return `run ${command}${AFTER_SYNC[delivery.kind]}`;
}

/**
 * Returns the fix that updates one cluster's webhooks. After a rollback its command has `--no-publish`, because Git may
 * still have the bad change.
 */
export async function fixFor(fleet: Fleet, name: string, cluster: Cluster, options?: FixOptions): Promise<string> {
  if (declaredIn(fleet.project, name)) return syncFix(fleet, [[name, cluster]], options);

  switch (lastDeliveryOf(fleet.project, name, cluster).kind) {
    case 'apply':
      return wasNeverRead(cluster)
        ? `run \`postern connect ${name} --without-cluster\`, and update its webhooks`
        : ADOPT_FIX;
    case 'export':
      return `declare it again, or ${leavingFix(name)}`;
  }
}

/** Each command that reads a cluster stores its version. Store format 1, which has no routings, is left out. */
function wasNeverRead({ routings, kubernetes }: Cluster): boolean {
  return routings !== undefined && kubernetes === undefined;
}

/** Says how to finish removing a cluster that got its manifests through Git, and is no longer declared. */
export function leavingFix(name: string): string {
  return `end its token with \`postern disconnect ${name} --force\` once you have deleted its webhooks (docs/operate/teardown.md)`;
}

/** What `status` and `doctor` say of an exported cluster that is no longer declared. */
export function removedText(name: string): string {
  return `it was removed from the project; declare it again, or ${leavingFix(name)}`;
}
