/** The steps of `npm run deploy`. Each keeps what exists, so a run that was killed is finished by the next. */
import { relative } from 'node:path';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { declareFields, findSigner, loadProject, type Project } from '#fleet/project';
import { clusterNameForContext } from '#fleet/scaffold/project-file.ts';
import { announce, OUTAGE_NOTICE } from './announce.ts';
import { openAws } from './aws.ts';
import type { BucketAge, Cloud } from './cloud.ts';
import { openCloudflare } from './cloudflare.ts';
import {
  changeSettings,
  createProject,
  fromProject,
  PROJECT_FOLDER,
  requireOwnBucket,
  SETTINGS_FILE,
} from './project.ts';
import { CommandFailed, type Shell } from './shell.ts';
import { awaitAddress, describePendingAddress, isAddressPending, NotReady } from './waiting.ts';
import { hasUnseenCluster, needFacts, refuseFacts, UNSEEN_CLUSTER, writeWebhooks } from './webhooks-file.ts';

/** The addresses that the clouds hand out. Any other `url` is the user's own, and stays. */
const GENERATED_URL = /\.(?:workers\.dev|on\.aws)$/;

interface Request {
  readonly isLambda: boolean;
  readonly context: string | undefined;
  /** From the root of the clone. */
  readonly policies: readonly string[];
  /** That of an earlier run. */
  readonly project: Project | undefined;
}

/** Throws `InputError`, `StoreError`, `CommandFailed` or `NotReady`. */
export async function deploy(request: Request, shell: Shell, io: Io): Promise<void> {
  const { project, policies } = request;
  const hasContexts = project !== undefined && Object.keys(project.clusters).length > 0 && !hasUnseenCluster(project);
  const reachesClusters = Boolean(request.context) || hasContexts;

  // Checks, which change nothing.
  const cloud = await openCloud(request, shell, io);
  shell.read(['postern', 'compile', ...policies]);
  if (!reachesClusters) await refuseFacts(policies, io);
  cloud.requireOwnFunction(project?.publicKeys ?? []);
  const hasBucket = cloud.hasBucket();
  if (hasBucket) {
    await cloud.awaitBucket?.();
    await requireOwnBucket(cloud.store, project?.publicKeys ?? [], shell.env);
  }
  announce(cloud, io);

  // The keys come first: by them, the next run recognises what a killed one has made.
  const publicKeys = project?.publicKeys ?? (shell.isDryRun ? ['<new key>'] : await createProject(cloud.store, io));
  if (!shell.isDryRun) await changeSettings({ policies: policies.map(fromProject) }, io);
  if (!hasBucket) await cloud.createBucket();
  cloud.expireRecords?.(findBucketAge(hasBucket, project));

  const deployedUrl = await cloud.deployFunction(publicKeys);
  const url = project?.url && !GENERATED_URL.test(project.url) ? project.url : deployedUrl;
  if (!shell.isDryRun) {
    if (!url)
      throw new InputError(`the deployment has named no URL: set \`url\` in ${SETTINGS_FILE}, and deploy again`);
    await changeSettings({ url }, io);
    io.out(`the function is at ${url}\n`);

    if (!hasBucket) await cloud.awaitBucket?.();
    if (url !== project?.url) await awaitAddress(url, io);
  }

  try {
    if (reachesClusters) await sync(request, shell, io);
    else await writeWebhooks(shell, io);
  } catch (error) {
    if (error instanceof CommandFailed && url && url === deployedUrl && (await isAddressPending(url)))
      throw new NotReady(describePendingAddress(url));
    throw error;
  }

  io.out(`${OUTAGE_NOTICE}\n`);
  if (cloud.lastWarning) io.err(`warning: ${cloud.lastWarning}\n`);
}

/** A project gets its `url` only after its function is deployed, so a killed first run has none. */
function findBucketAge(hasBucket: boolean, project: Project | undefined): BucketAge {
  if (!hasBucket) return 'just-created';
  return project?.url ? 'existing' : 'first-deployment';
}

/** Throws one `InputError` with all that is missing. */
async function openCloud({ isLambda, context, project }: Request, shell: Shell, io: Io): Promise<Cloud> {
  const cloud = isLambda ? openAws(shell, project?.store) : await openCloudflare(shell, io, project?.store);
  const missing = 'missing' in cloud ? [...cloud.missing] : [];

  if (project && !(await findSigner(project, io, false)))
    missing.push(
      `the signing key of ${SETTINGS_FILE}: restore ${relative('.', project.signingKey)}, or export POSTERN_SIGNING_KEY`,
    );
  if (context !== undefined) {
    const name = clusterNameForContext(context);
    const { isOk, errors } = shell.ask([
      'kubectl',
      `--context=${context}`,
      '--request-timeout=20s',
      'get',
      '--raw=/version',
    ]);
    if (!isOk)
      missing.push(`kubectl with access to ${name}: \`kubectl config get-contexts\` lists your contexts (${errors})`);
  }
  if ('missing' in cloud || missing.length > 0)
    throw new InputError(`nothing was changed, because the deployment needs:\n- ${missing.join('\n- ')}`);

  if (project && project.store !== cloud.store)
    throw new InputError(
      `${SETTINGS_FILE} is for ${project.store}, not ${cloud.store}. Change its \`store\`, or use another clone`,
    );
  return cloud;
}

async function sync({ context, policies }: Request, shell: Shell, io: Io): Promise<void> {
  if (context && !shell.isDryRun) await declareCluster(await loadProject(PROJECT_FOLDER), context);
  if (!shell.isDryRun) await acceptSnapshots(await loadProject(PROJECT_FOLDER), policies, io);
  shell.change(['postern', 'sync', '--project', PROJECT_FOLDER]);
}

/**
 * Writes `facts: snapshot` where the policies need facts and the project has no live ones. The function is deployed by
 * now, so a missing sender should not stop the sync. It then says when refusals begin.
 */
async function acceptSnapshots(project: Project, policies: readonly string[], io: Io): Promise<void> {
  if (project.sealingKey !== undefined || !(await needFacts(policies, io))) return;

  for (const [name, { facts }] of Object.entries(project.clusters))
    if (facts === undefined) await declareFields(await loadProject(PROJECT_FOLDER), name, { facts: 'snapshot' });
}

async function declareCluster(project: Project, context: string): Promise<void> {
  // The first context is that of the cluster which has got the file.
  if (hasUnseenCluster(project)) {
    await declareFields(project, UNSEEN_CLUSTER, { context });
    return;
  }
  if (Object.entries(project.clusters).some(([name, cluster]) => (cluster.context ?? name) === context)) return;

  const name = clusterNameForContext(context);
  if (Object.hasOwn(project.clusters, name))
    throw new InputError(
      `${SETTINGS_FILE} has another cluster named ${name}: add this one there under a name of its own`,
    );
  await declareFields(project, name, { context });
}
