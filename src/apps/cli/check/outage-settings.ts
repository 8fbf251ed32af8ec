/** Chooses the settings of the webhooks for `check --outage`, where postern.yaml alone does not tell them. */
import type { Io } from '#authoring/output';
import { parseCluster } from '#authoring/simulate';
import { contextNames } from '#cluster-client';
import { PREFILTER_SINCE } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { DEFAULT_VERSION, minorOf } from '#engine/kubernetes';
import { readCluster, readClusters } from '#fleet/operations/documents/clusters.ts';
import { connectionOf, declarationOf } from '#fleet/operations/documents/connection.ts';
import {
  CONNECT_DEFAULTS,
  findProject,
  openProjectStore,
  type Project,
  type WebhookSettings,
  webhookSettingsOf,
} from '#fleet/project';
import { BundleError, StoreError } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import type { JudgingCluster } from './judging-cluster.ts';

/** A cluster with the settings that its next `sync` or `connect` gives it. */
interface Candidate extends WebhookSettings {
  readonly name: string;
  readonly context: string;
  readonly kubernetes: string | undefined;
}

/**
 * Returns the settings of the cluster that the flags name. Without such a cluster, they are those under which an outage
 * refuses whatever it refuses in some cluster of the project. It is empty if `judging` has the right ones already.
 */
export async function outageSettings(
  args: Arguments<'context' | 'project'>,
  judging: JudgingCluster,
  io: Io,
): Promise<Partial<WebhookSettings>> {
  const project = (await findProject(args.text('project'))) ? await readChosenProject(args) : undefined;
  const { cluster: name = '' } = parseCluster(judging.view);
  if (!project) return {};
  // A sync can use the context that this command reads.
  const staysOpen = async (cluster: string) => !args.given('context') && (await cannotClose(project, cluster, io));
  if (Object.hasOwn(project.clusters, name)) return (await staysOpen(name)) ? { failClosed: false } : {};

  // The check of a pull request often has no access to the store, so that is read only if it is needed.
  const declared: Candidate[] = [];
  for (const cluster of declaredClusters(project))
    declared.push((await staysOpen(cluster.name)) ? { ...cluster, failClosed: false } : cluster);
  const needsStore = declared.length === 0 || name !== '' || args.text('context') !== undefined;
  const connected = needsStore ? await connectedClusters(project, io) : [];

  const all = [...declared, ...connected];
  const named = all.filter((cluster) => cluster.name === name || cluster.context === args.text('context'));
  return strictest(named.length > 0 ? named : all, judging.kubernetes);
}

/**
 * Whether a declared cluster should fail closed, but no sync can close it, and then says so. An export waits for a
 * probe, which needs a sender or a context (plan/observation.ts). In doubt a cluster counts as closed.
 */
async function cannotClose(project: Project, name: string, io: Io): Promise<boolean> {
  const settings = project.clusters[name] ?? {};
  const mayGetProof = settings.sender || settings.localCopy || settings.context || settings.failClosedWithoutProof;
  if (project.out === undefined || mayGetProof || !webhookSettingsOf(project, settings).failClosed) return false;
  if ((await contextNames(io))?.has(name)) return false;

  try {
    const { record } = connectionOf(name, await readCluster(await openProjectStore(project, io), name));
    if (record.hasSender || record.mayFailClosed) return false;
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
    return false;
  }

  io.err(
    `${name} is judged as failing open, because no sync can close an export that has neither a sender nor a context. An outage there stores objects without their patches. If a sync gives it a sender, because a policy reads cluster data, run this check again\n`,
  );
  return true;
}

function declaredClusters(project: Project): readonly Candidate[] {
  return Object.entries(project.clusters).map(([name, settings]) => {
    const { context = name, kubernetes } = settings;
    return { name, context, kubernetes, ...webhookSettingsOf(project, settings) };
  });
}

/** Lists the clusters that only the store knows. If it cannot be read, that is only a note. */
async function connectedClusters(project: Project, io: Io): Promise<readonly Candidate[]> {
  try {
    const { clusters } = await readClusters(await openProjectStore(project, io));
    const undeclared = [...clusters].filter(([name]) => !Object.hasOwn(project.clusters, name));
    return undeclared.map(([name, cluster]) => ({
      name,
      context: connectionOf(name, cluster).context,
      kubernetes: cluster.kubernetes,
      ...webhookSettingsOf(project, declarationOf(project, name, cluster), CONNECT_DEFAULTS),
    }));
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
    io.err(`the clusters of \`postern connect\` are not checked: ${error.message}\n`);
    return [];
  }
}

/** `given` is the version from the flags. */
function strictest(clusters: readonly Candidate[], given: string | undefined): Partial<WebhookSettings> {
  const all = clusters.map(({ failClosed, prefilter, mutateFirst, kubernetes }) => {
    const isTooOld = minorOf(given ?? kubernetes ?? DEFAULT_VERSION) < PREFILTER_SINCE;
    return { failClosed, prefilter: prefilter && !isTooOld, mutateFirst };
  });

  const closed = all.filter(({ failClosed }) => failClosed);
  const withPrefilter = all.find(({ prefilter }) => prefilter);
  return closed.find(({ prefilter }) => !prefilter) ?? closed[0] ?? withPrefilter ?? all[0] ?? {};
}
