/**
 * Builds the commands that messages name as their fix, because the right one depends on the set-up:
 *
 * - A cluster that postern.yaml lacks gets its webhooks from `connect`, and its user may have written them by hand. A
 *   project with only such clusters cannot sync, and uses `publish`.
 * - A cluster that gets its manifests through Git may need `sync --out`, and a commit.
 * - With `branch`, only the workflow has the exported files. A sync without them delivers nothing, and if the store has
 *   lost a cluster, it ends that cluster's token.
 * - A plain `postern sync` would replace a canary, a shadow, or a bundle that was published as a file.
 *
 * test/scenarios/printed-steps/ follows these commands in each set-up.
 */
import { shellCommand } from '#authoring/output';
import { deliveryTo, type Project, type SyncDelivery } from '#fleet/project';
import { type Channel, type Cluster, readChannel } from '#runtime/bundle';
import { connectionOf, declaredIn } from './documents/connection.ts';
import { lastSyncOf } from './documents/last-delivery.ts';
import { wasPublishedAsFile } from './documents/published-files.ts';
import type { Fleet } from './fleet.ts';

type ProjectWithStore = Pick<Fleet, 'project' | 'store'>;

type ClusterEntries = Iterable<readonly [name: string, cluster: Cluster]>;

/** With `branch` in postern.yaml, only the CI workflow has the signing key and may write that branch. */
const WORKFLOW_FIX = 'start the workflow with the action `sync`';

/** What takes the place of a sync with these flags in such a project. deploy/ci/actions.sh has the actions. */
const WORKFLOW_SYNCS: ReadonlyMap<string, string> = new Map([
  ['', "the workflow's action `sync`"],
  ['--no-publish', "the workflow's action `sync` with the input `no-publish`"],
  ['--no-publish --allow-any-loss', "the workflow's action `sync` with the inputs `no-publish` and `allow-any-loss`"],
  ['--refresh', "the workflow's action `finish`"],
  ['--republish', "the workflow's action `sync` with the input `republish`"],
  ['--shadow --impact', "the workflow's action `shadow`"],
]);

/** What to tell the user when a cluster does not answer. */
export const NO_ACCESS_FIX =
  'Check its `context` in postern.yaml, or set `sender: true` if this machine is not meant to reach it';

/** Prints the permissions that a sync or its dry run needs. It works in each set-up, because it changes nothing. */
export function rolesCommand(job: 'plan' | 'sync'): string {
  return `\`postern sync --roles ${job}\``;
}

/** The advice for a cluster whose sender does not do its job. */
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

/**
 * Says how to finish the rotation of a cluster whose webhooks postern cannot see. Ending the old token locks out each
 * webhook that still has it, so `mayBeHandWritten` should be set in doubt.
 */
export function endTokenFix(name: string, mayBeHandWritten: boolean): string {
  const fix = `once its webhooks have the new token, end the old one with \`postern rotate ${name} --end-old-token\``;
  if (!mayBeHandWritten) return fix;
  return `first give any hand-written webhooks the new URLs of ${connectCommand(name, '--without-cluster', '-o', 'json')}; ${fix}`;
}

/** Whether a cluster may have hand-written webhooks, by what commands have seen of it or were asked for. */
export function mayHaveHandWritten(project: Project, name: string, cluster: Cluster): boolean {
  return connectionOf(name, cluster).record.handWritten ?? !declaredIn(project, name);
}

/** Formats `postern connect` for a cluster, in backticks. */
export function connectCommand(name: string, ...flags: readonly string[]): string {
  return `\`${shellCommand(['postern', 'connect', name, ...flags])}\``;
}

/** Says how a cluster that postern.yaml lacks gets new webhooks. That publishes nothing. */
export function connectFix(name: string, cluster: Cluster): string {
  const command = connectCommand(name, ...(wasNeverRead(cluster) ? ['--without-cluster'] : []));
  const { handWritten } = connectionOf(name, cluster).record;

  if (handWritten === undefined) return `run ${command}, and update its webhooks`;
  return handWritten
    ? `run ${command}, and give its webhooks the \`rules\` of the file that it writes if they are hand-written, or else apply that file`
    : `run ${command}, and apply the file that it writes`;
}

/** Whether a sync has anything to work on. Without a declared cluster it stops, unless it has `--adopt`. */
export function declaresClusters({ clusters, broken }: Project): boolean {
  return Object.keys(clusters).length > 0 || broken !== undefined;
}

/** Formats the command that publishes the project's sources, in backticks: a sync, unless that has no cluster. */
export function publishCommand(project: Project, ...flags: readonly string[]): string {
  if (declaresClusters(project)) return syncCommand(project, deliveryTo(project.out), ...flags);
  return `\`${shellCommand(['postern', 'publish', ...flags])}\``;
}

/** Says how an edit of the project's policies reaches its clusters, such as "run `postern sync`". */
export function publishFix(project: Project): string {
  if (project.branch !== undefined) return 'commit it, and merge it';

  const delivery = deliveryTo(declaresClusters(project) ? project.out : undefined);
  return `run ${publishCommand(project)}${AFTER_SYNC[delivery.kind]}`;
}

/** Says how to preview an edit of the project's policies. Only a sync can judge the objects in the clusters. */
export function previewFix(project: Project, edit: string): string {
  return declaresClusters(project)
    ? `${publishCommand(project, '--dry-run', '--impact')} shows what ${edit} would deny`
    : `${publishCommand(project, '--dry-run')} shows what ${edit} would change`;
}

/** Says how a store without clusters gets its first one. Never rejects. */
export async function firstClusterFix(fleet: ProjectWithStore): Promise<string> {
  const { project } = fleet;
  if (declaresClusters(project))
    return `${publishCommand(project, ...(await keepingFlags(fleet)))} adds those of postern.yaml`;
  return project.clusterFolder === undefined ? 'add one with `postern connect`' : 'add one with `postern join`';
}

/**
 * Says how clusters get their webhooks or settings again, for a caller that has not read the store. The command
 * publishes nothing, so it is right whatever the channel has.
 */
export function deliverFix(project: Project, delivery: SyncDelivery = deliveryTo(project.out)): string {
  if (project.branch !== undefined) return WORKFLOW_FIX;

  const flags = declaresClusters(project) ? [] : ['--adopt'];
  return `run ${syncCommand(project, delivery, ...flags, '--no-publish')}${AFTER_SYNC[delivery.kind]}`;
}

/** Formats the command that adds the connected clusters to postern.yaml, in backticks. Never rejects. */
export async function adoptCommand(fleet: Fleet, delivery: SyncDelivery): Promise<string> {
  return syncCommand(fleet.project, delivery, '--adopt', ...(await keepingFlags(fleet)));
}

/** Returns the flags with which a sync keeps what the project's channel has beside its sources. Never rejects. */
async function keepingFlags(fleet: ProjectWithStore): Promise<readonly string[]> {
  const found = await readChannel(fleet.store, fleet.project.channel).catch(() => undefined);
  return (await syncWouldReplace(fleet, found?.channel)) ? ['--no-publish'] : [];
}

/** Says how to store a bundle again that is missing or damaged. Never rejects. */
export async function restoreBundleFix({ project, store }: Fleet, channel: string, digest: string): Promise<string> {
  const isFile = await wasPublishedAsFile(store, channel, digest).catch(() => false);
  return isFile ? 'publish its file again to restore it' : `run ${publishCommand(project)} to restore it`;
}

/** What to tell the user when new webhooks wait for facts. The rights to read these are in the cluster's files. */
export const CHECK_FILES = 'first check that Flux or Argo CD has applied its newest files';

/** What to tell the user when a cluster needs a sender, and postern deploys none there. */
export const NO_SENDER_FIX = 'start its sender (docs/guides/facts.md#snapshots)';

/** How the next sync should deliver to these clusters: as postern.yaml says, or else as the last one did. */
export function deliveryFor(project: Project, clusters: ClusterEntries): SyncDelivery {
  const declared = deliveryTo(project.out);
  if (declared.kind === 'export') return declared;

  const recorded = [...clusters].map(([name, cluster]) => lastSyncOf(project, name, cluster));
  return recorded.find(({ kind }) => kind === 'export') ?? declared;
}

/**
 * Formats the `postern sync` command for a delivery, in backticks. It has `--out` only for a folder that postern.yaml
 * does not name. In a project with `branch`, it names the workflow's action instead, if there is one for the `flags`.
 */
export function syncCommand(project: Project, delivery: SyncDelivery, ...flags: readonly string[]): string {
  const folder = delivery.kind === 'export' && delivery.folder !== project.out ? ['--out', delivery.folder] : [];
  const inWorkflow = project.branch === undefined ? undefined : WORKFLOW_SYNCS.get(flags.join(' '));
  return inWorkflow ?? `\`${shellCommand(['postern', 'sync', ...folder, ...flags])}\``;
}

/**
 * Whether a plain sync would replace something in the project's channel that is not from the checkout: a canary, a
 * shadow, or a bundle that was published as a file. Never rejects.
 */
export async function syncWouldReplace(
  { project, store }: ProjectWithStore,
  channel: Pick<Channel, 'digest' | 'candidate'> | undefined,
): Promise<boolean> {
  if (!channel) return false;
  return (
    channel.candidate !== undefined || wasPublishedAsFile(store, project.channel, channel.digest).catch(() => false)
  );
}

/** What the user does after a sync, to complete "run `postern sync`". */
const AFTER_SYNC: Readonly<Record<SyncDelivery['kind'], string>> = { apply: '', export: ', and commit its files' };

interface FixOptions {
  /** The clusters only lack what their channel has, so the sync must not publish the checkout. */
  readonly keepsChannel?: boolean;
  /** The channel of the clusters, if the caller has read it. */
  readonly followed?: Channel | undefined;
}

/**
 * Returns the fix that gives these clusters what is published, such as "run `postern sync`". If `syncWouldReplace`
 * says so, or with `keepsChannel`, the command has `--no-publish`. Never rejects.
 */
export async function syncFix(
  { project, store }: Fleet,
  clusters: ClusterEntries,
  { keepsChannel: mustKeep, followed }: FixOptions = {},
): Promise<string> {
  // A sync publishes to the project's channel, so that is the one whose candidate it could end.
  const isProjectChannel = followed && [...clusters].every(([, cluster]) => cluster.channel === project.channel);
  const channel = isProjectChannel
    ? followed
    : (await readChannel(store, project.channel).catch(() => undefined))?.channel;
  const delivery = deliveryFor(project, clusters);
  const keepsChannel = mustKeep || (await syncWouldReplace({ project, store }, channel));

  if (project.branch !== undefined && !keepsChannel) return WORKFLOW_FIX;
  const command = syncCommand(project, delivery, ...(keepsChannel ? ['--no-publish'] : []));
  return `run ${command}${project.branch === undefined ? AFTER_SYNC[delivery.kind] : ''}`;
}

/** Returns the fix that updates one cluster's webhooks. */
export async function fixFor(fleet: Fleet, name: string, cluster: Cluster, options?: FixOptions): Promise<string> {
  if (declaredIn(fleet.project, name)) return syncFix(fleet, [[name, cluster]], options);

  switch (lastSyncOf(fleet.project, name, cluster).kind) {
    case 'apply':
      // A store of format 1, which has no routings, is upgraded by one sync for all its clusters.
      return cluster.routings ? connectFix(name, cluster) : `run ${await adoptCommand(fleet, { kind: 'apply' })}`;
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
