/** Makes the folder of a fleet. Nothing is overwritten, and `postern.yaml` comes last, so a run that was killed can be repeated. */
import { existsSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { recordCopy } from '#authoring/catalog';
import { InputError } from '#engine/diagnostics';
import { namesOf, PROJECT_FILE, releasedImage, repositoryOf, SECRETS } from '#fleet/project';
import { BUCKET_FORMS } from '#runtime/settings/schemes.ts';
import { chooseName } from './choose-name.ts';
import { includePipeline, stageFor } from './ci/gitlab-root.ts';
import { detectCi } from './ci/systems.ts';
import { writeNew } from './disk.ts';
import { copyBuilt, renderTemplates, WRANGLER_NODE, WRANGLER_VERSION } from './files.ts';
import { CLUSTERS_README, clusterFolderBeside, DENYING_POLICY, FIRST_BINDING, gitOpsSteps, OUT } from './gitops.ts';
import { requiredHostsOf, writeKeys } from './keys.ts';
import type { PlatformName, PlatformScaffold } from './platforms/platform.ts';
import { platformOf } from './platforms/platforms.ts';
import { projectText } from './project-file.ts';
import { writeRecord } from './record.ts';
import { refuseSiblingStore } from './siblings.ts';
import { chooseStore, ignoreStoreFolder } from './store-folder.ts';
import {
  type CiName,
  type DeploymentTarget,
  deploymentTargetOf,
  type ProjectValues,
  type SetupStep,
  subfolderOf,
} from './values.ts';

export interface CreateOptions {
  /** The folder of the package. */
  readonly source: string;
  /** The address of a bucket, or the path of a folder. By default, the store is the project's folder `store`. */
  readonly store: string | undefined;
  readonly url: string | undefined;
  /** By default none, unless the repository has a project already. */
  readonly name?: string | undefined;
  /** By default it follows from the store and the URL. */
  readonly platform?: PlatformName | undefined;
  /** By default it follows from the repository. */
  readonly ci?: CiName | undefined;
  /** What Git and the environment variables say. */
  readonly detected: Pick<ProjectValues, 'defaultBranch' | 'gitHost' | 'region' | 'googleProject' | 'googleRegion'>;
  /** The version of the Node that runs, such as `20.19.0`. */
  readonly nodeVersion: string;
  readonly contexts: readonly string[];
  /** The `excludedNamespaces` of those contexts that need some. */
  readonly exclusions?: ReadonlyMap<string, readonly string[]>;
  readonly prefilter?: boolean;
  /** The folder for the manifests of `sync`, from that of the project. */
  readonly out?: string | undefined;
  /** The recommended settings for Flux or Argo CD. Clusters then join, so `contexts` only fill in the printed steps. */
  readonly isGitOps?: boolean;
  /** Makes a certificate and its key, in PEM. */
  certify(hosts: readonly string[]): Promise<{ readonly cert: string; readonly key: string }>;
}

export interface Created {
  /** What to type next, in the folder. */
  readonly steps: readonly SetupStep[];
  /** Files that were there already, with other content than the template. */
  readonly kept: readonly string[];
  /** The root of a Git repository above the folder, if the workflow must be moved there. */
  readonly repository: string | undefined;
}

const FIRST_POLICY = 'policies/latest-tag';

/** Writes the files of a new project into `folder`. Throws `InputError`. */
export async function createProject(folder: string, options: CreateOptions): Promise<Created> {
  const { source, contexts, detected, isGitOps = false, out = isGitOps ? OUT : undefined } = options;
  const { bucket, storeFolder } = chooseStore(folder, options.store);
  const target = deploymentTargetOf(bucket ?? storeFolder, options.url);
  const platform = platformOf(target, options.platform);
  await checkOptions(folder, { ...options, store: bucket }, target, platform);

  // Its place in the repository.
  const ci = options.ci ?? detectCi(folder, detected.gitHost);
  const hasBranch = bucket !== undefined && out !== undefined;
  const subfolder = hasBranch || ci === 'gitlab' ? subfolderOf(folder) : undefined;
  const name = await chooseName(folder, ci, subfolder, options.name);
  const branch = hasBranch ? `${namesOf(name).id}-manifests` : undefined;
  const place = { ci, subfolder, name, out, branch, stage: await stageFor(folder, subfolder) };

  // Its secrets. Clusters that join send snapshots, which need no unsealing key.
  const clustersJoin = hasBranch && platform.isCentral;
  const unseals = platform.unseals && !clustersJoin;
  const keys = await writeKeys(folder, unseals);
  const url = options.url ?? platform.defaultUrl;
  if (platform.hasCertificate && url !== undefined) {
    const { cert, key } = await options.certify(requiredHostsOf(url));
    await Promise.all([writeNew(folder, `${SECRETS}/tls.crt`, cert), writeNew(folder, `${SECRETS}/tls.key`, key)]);
  }

  // The files from the package.
  const settings = { ...target, ...detected, ...place, ...keys, unseals, wranglerVersion: WRANGLER_VERSION };
  await copyBuilt(source, folder, platform.copies, settings, false);
  const values = { ...settings, image: await releasedImage(folder), rollUps: bucket !== undefined };
  const kept = await writeTemplates(source, folder, platform, values);
  await ignoreStoreFolder(folder, storeFolder);
  const includeSteps = ci === 'gitlab' ? await includePipeline(folder, values) : [];
  const clusterFolder = clustersJoin ? clusterFolderBeside(out) : undefined;
  await writeFirstPolicies(source, folder, clusterFolder);

  const lastSteps = clustersJoin
    ? gitOpsSteps(values, repositoryOf(folder) !== undefined, contexts[0])
    : firstClusterSteps(options, url);
  const fields = {
    url,
    clusterFolder,
    hasCertificate: platform.hasCertificate,
    prefilter: options.prefilter,
  };
  await writeNew(
    folder,
    PROJECT_FILE,
    projectText({ ...values, ...fields, contexts: isGitOps ? [] : contexts, exclusions: options.exclusions }),
  );

  return {
    steps: [
      ...nodeSteps(platform, options.nodeVersion),
      ...setupSteps(platform, values, clustersJoin),
      ...includeSteps,
      ...lastSteps,
    ],
    kept,
    repository: subfolder === undefined ? repositoryAbove(folder) : undefined,
  };
}

/** Before anything is written. Throws `InputError`. */
async function checkOptions(
  folder: string,
  { store, out, isGitOps }: CreateOptions,
  target: DeploymentTarget,
  platform: PlatformScaffold,
): Promise<void> {
  if (store !== undefined) checkBucket(target);
  if (out !== undefined && !/^\w[\w.-]*(?:\/\w[\w.-]*)*$/.test(out))
    throw new InputError(`--out must be a folder inside the project, like \`${OUT}\`, not \`${out}\``);

  if (existsSync(join(folder, PROJECT_FILE)))
    throw new InputError(
      `\`${folder}\` has a ${PROJECT_FILE} already; \`postern init --upgrade ${folder}\` brings it this version of postern`,
    );
  if (store !== undefined) await refuseSiblingStore(folder, store);

  if (isGitOps && store === undefined) throw new InputError(`--gitops needs a bucket: give --store ${BUCKET_FORMS}`);
  if (isGitOps && !platform.isCentral)
    throw new InputError(
      '--gitops needs a function that CI and all clusters reach, which a Service is not: give --platform node, and the --url of an internal load balancer',
    );
}

/** Resolves to the files that were there already, with other content. */
async function writeTemplates(
  source: string,
  folder: string,
  platform: PlatformScaffold,
  values: ProjectValues,
): Promise<readonly string[]> {
  const templates = await renderTemplates(source, platform, values);

  const unmerged: string[] = [];
  for (const [name, text] of Object.entries(templates))
    if ((await writeNew(folder, name, text)) !== text) unmerged.push(name);

  await writeRecord(folder, { platform: platform.name, values, templates, unmerged });
  return unmerged;
}

async function writeFirstPolicies(source: string, folder: string, clusterFolder: string | undefined): Promise<void> {
  for (const policy of [FIRST_POLICY, ...(clusterFolder ? [DENYING_POLICY] : [])]) {
    const isNew = !existsSync(join(folder, policy));
    await cp(join(source, policy), join(folder, policy), { recursive: true, force: false });
    if (isNew) await recordCopy(join(folder, policy), join(source, policy));
  }
  if (clusterFolder === undefined) return;

  await writeNew(folder, `${clusterFolder}/README.md`, CLUSTERS_README);
  await writeNew(folder, `${DENYING_POLICY}/enforced.yaml`, FIRST_BINDING);
}

/** How a CI system gets the signing key and the branch of the manifests. */
const CI_SETUP: Readonly<Record<CiName, SetupStep>> = {
  github: [
    'bash postern/setup/github.sh',
    'gives the workflow the signing key, and protects the branch of the manifests',
  ],
  gitlab: [
    undefined,
    'protect the branch of the manifests, and add the variables and the schedule: docs/deploy/gitlab.md',
  ],
};

function nodeSteps({ tool }: PlatformScaffold, nodeVersion: string): readonly SetupStep[] {
  const isTooOld = nodeVersion.localeCompare(WRANGLER_NODE, 'en', { numeric: true }) < 0;
  if (tool !== 'wrangler' || !isTooOld) return [];

  return [[undefined, `first install Node ${WRANGLER_NODE} or newer, which wrangler needs; this is ${nodeVersion}`]];
}

function setupSteps(platform: PlatformScaffold, values: ProjectValues, clustersJoin: boolean): readonly SetupStep[] {
  if (!clustersJoin) return platform.steps(values);

  const byOneScript = values.ci === 'github' ? platform.setup?.(values) : undefined;
  return byOneScript ?? [...platform.steps(values), CI_SETUP[values.ci]];
}

/** A project with neither an address nor a cluster gets both from `connect`, so that nobody has to edit a file. */
function firstClusterSteps(options: CreateOptions, url: string | undefined): readonly SetupStep[] {
  if (url !== undefined || options.contexts.length > 0 || options.out !== undefined) return [syncStep(options)];

  return [
    ['postern publish', 'compiles, tests and uploads the policies; it also takes a bundle of `postern compile`'],
    ['postern connect prod --url "$URL"', "with the function's address, and your cluster's context in place of prod"],
    ['kubectl --context prod apply -f prod-webhooks.yaml', 'for many clusters, `postern sync` does these three steps'],
  ];
}

function syncStep({ contexts, out }: CreateOptions): SetupStep {
  const condition = contexts.length === 0 ? `after you list your clusters in ${PROJECT_FILE}: ` : '';
  const delivery = out ? `writes the manifests into ${out}/` : 'connects the clusters';
  return ['postern sync', `${condition}publishes the policies and ${delivery}`];
}

/** Its parts go into IAM patterns, the name of a secret, and shell commands. */
function checkBucket({ store, address: { bucket, prefix } }: DeploymentTarget): void {
  if (bucket === '')
    throw new InputError(`--store must be ${BUCKET_FORMS}, not \`${store}\`. Begin a folder with \`./\` or \`/\``);
  if (!/^[\w.-]+(?:\/[\w.+=@-]+)*$/.test(prefix ? `${bucket}/${prefix}` : bucket))
    throw new InputError(
      `--store \`${store}\`: use letters, digits, dots, dashes and underscores between single slashes`,
    );
}

function repositoryAbove(folder: string): string | undefined {
  const root = repositoryOf(folder);
  return root === resolve(folder) ? undefined : root;
}
