/** Makes the folder of a fleet. Nothing is overwritten, and `postern.yaml` comes last, so a run that was killed can be repeated. */
import { createPublicKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { reasonOf } from '#authoring/files';
import { InputError } from '#engine/diagnostics';
import { newToken, tokenDigest } from '#fleet/operations';
import { namesOf, PROJECT_FILE, releasedImage, repositoryOf, SECRETS } from '#fleet/project';
import { createSealingKey, createSigningKey, readSigningKey } from '#runtime/bundle';
import { BUCKET_FORMS } from '#runtime/settings/schemes.ts';
import { chooseName } from './choose-name.ts';
import { copyBuilt, HOOK, renderTemplates } from './files.ts';
import { CLUSTERS_README, clusterFolderBeside, DENYING_POLICY, FIRST_BINDING, gitOpsSteps, OUT } from './gitops.ts';
import { platformOf } from './platforms.ts';
import { projectText } from './project-file.ts';
import { refuseSiblingStore } from './siblings.ts';
import { type Step, subfolderOf, type Target, targetOf } from './values.ts';

export interface CreateOptions {
  /** The folder of the package. */
  readonly source: string;
  /** The address of a bucket. Without one, the store is a folder of the project. */
  readonly store: string | undefined;
  readonly url: string | undefined;
  /** By default none, unless the repository has a project already. */
  readonly name?: string | undefined;
  readonly defaultBranch: string;
  readonly region: string | undefined;
  readonly contexts: readonly string[];
  readonly prefilter?: boolean;
  /** The folder for the manifests of `sync`, from that of the project. */
  readonly out?: string | undefined;
  /** The recommended settings for Flux or Argo CD. Clusters then join, so `contexts` only fill in the printed steps. */
  readonly isGitOps?: boolean;
  /** Makes a certificate and its key, in PEM. */
  certify(hosts: readonly string[]): { readonly cert: string; readonly key: string };
}

export interface Created {
  /** What to type next, in the folder. */
  readonly steps: readonly Step[];
  /** Files that were there already, with other content than the template. */
  readonly kept: readonly string[];
  /** The root of a Git repository above the folder, if the workflow must be moved there. */
  readonly repository: string | undefined;
}

const FIRST_POLICY = 'policies/latest-tag';

/** Throws `InputError`. */
export async function createProject(folder: string, options: CreateOptions): Promise<Created> {
  const { source, store, contexts, region, isGitOps = false, out = isGitOps ? OUT : undefined } = options;
  const target = targetOf(store ?? 'store', options.url);
  if (store !== undefined) checkBucket(target);
  if (out !== undefined && !/^\w[\w.-]*(?:\/\w[\w.-]*)*$/.test(out))
    throw new InputError(`--out must be a folder inside the project, like \`${OUT}\`, not \`${out}\``);
  if (existsSync(join(folder, PROJECT_FILE)))
    throw new InputError(
      `\`${folder}\` has a ${PROJECT_FILE} already; \`postern init --upgrade ${folder}\` brings it this version of postern`,
    );
  if (store !== undefined) await refuseSiblingStore(folder, store);
  const platform = platformOf(target);
  if (isGitOps && !platform.setup)
    throw new InputError(
      `--gitops is for a function on Lambda or Workers: give --store ${BUCKET_FORMS}, and no --url of a Service`,
    );
  const hasBranch = store !== undefined && out !== undefined;
  const subfolder = hasBranch ? subfolderOf(folder) : undefined;
  const name = await chooseName(folder, subfolder, options.name);
  const branch = hasBranch ? `${namesOf(name).id}-manifests` : undefined;
  const setup = branch === undefined ? undefined : platform.setup;
  const { hasCertificate, defaultUrl } = platform;
  // Clusters that join send snapshots, which need no such key.
  const unseals = platform.unseals && !setup;
  const url = options.url ?? defaultUrl;
  const secret = (name: string, text: string): Promise<string> => writeNew(folder, `${SECRETS}/${name}`, text);
  const signingKey = await secret('signing-key.pem', await createSigningKey());
  const { publicKey: publicKeys } = await readSigningKey(signingKey).catch(() => notKey('signing-key.pem'));
  const statusDigests = tokenDigest((await secret('status-token', `${newToken()}\n`)).trim());
  const sealingKey = unseals
    ? sealingKeyOf(await secret('unsealing-key.pem', (await createSealingKey()).privateKey))
    : undefined;
  if (hasCertificate && url !== undefined) {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
    // The API server expects the short name of a Service.
    const { cert, key } = options.certify([
      ...new Set([host, host.replace(/\.svc\..*/, '.svc'), 'localhost', '127.0.0.1']),
    ]);
    await Promise.all([secret('tls.crt', cert), secret('tls.key', key)]);
  }

  const values = {
    ...target,
    publicKeys,
    statusDigests,
    region,
    out,
    branch,
    subfolder,
    name,
    defaultBranch: options.defaultBranch,
    unseals,
  };
  const kept: string[] = [];
  for (const [name, text] of Object.entries(await renderTemplates(source, platform, values)))
    if ((await writeNew(folder, name, text)) !== text) kept.push(name);
  for (const policy of [FIRST_POLICY, ...(setup ? [DENYING_POLICY] : [])])
    await cp(join(source, policy), join(folder, policy), { recursive: true, force: false });
  await copyBuilt(source, folder, platform, values, false);
  const hasImage = (await releasedImage(folder)) !== undefined;
  const clusterFolder = setup && out && clusterFolderBeside(out);
  if (clusterFolder) {
    await writeNew(folder, `${clusterFolder}/README.md`, CLUSTERS_README);
    await writeNew(folder, `${DENYING_POLICY}/enforced.yaml`, FIRST_BINDING);
  }
  const joining = setup && gitOpsSteps(values, repositoryOf(folder) !== undefined, contexts[0]);
  const settings = { url, hasCertificate, sealingKey, clusterFolder, prefilter: options.prefilter || isGitOps };
  await writeNew(folder, PROJECT_FILE, projectText({ ...values, ...settings, contexts: isGitOps ? [] : contexts }));
  if (joining) return { steps: [...setup(hasImage), ...joining], kept, repository: undefined };
  const sync = `${contexts.length === 0 ? `after you list your clusters in ${PROJECT_FILE}: ` : ''}publishes the policies and ${out ? `writes the manifests into ${out}/` : 'connects the clusters'}`;
  return {
    steps: [...platform.steps(values, hasImage), ['postern sync', sync]],
    kept,
    repository: branch ? undefined : repositoryAbove(folder),
  };
}

/** Its parts go into IAM patterns, the name of a secret, and shell commands. */
function checkBucket({ store, address: { bucket, prefix } }: Target): void {
  if (bucket === '') throw new InputError(`--store must be ${BUCKET_FORMS}, not \`${store}\``);
  if (!/^[\w.-]+(?:\/[\w.+=@-]+)*$/.test(prefix ? `${bucket}/${prefix}` : bucket))
    throw new InputError(
      `--store \`${store}\`: use letters, digits, dots, dashes and underscores between single slashes`,
    );
}

/** An uncompressed P-256 point, with which the DER form of a public key ends. */
const POINT_BYTES = 65;

function sealingKeyOf(privateKey: string): string {
  try {
    const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
    return `p256:${der.subarray(-POINT_BYTES).toString('base64')}`;
  } catch {
    return notKey('unsealing-key.pem');
  }
}

function notKey(name: string): never {
  throw new InputError(`${SECRETS}/${name} is there already, and is not a key of postern: move it away`);
}

/** Writes a file unless it is there, and returns what it then holds. */
async function writeNew(folder: string, name: string, text: string): Promise<string> {
  const path = join(folder, name);
  const publicMode = name === HOOK ? 0o755 : 0o644;
  try {
    if (existsSync(path)) return await readFile(path, 'utf8');
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text, { flag: 'wx', mode: dirname(name) === SECRETS ? 0o600 : publicMode });
    return text;
  } catch (error) {
    throw new InputError(`cannot write \`${path}\`: ${reasonOf(error)}`);
  }
}

function repositoryAbove(folder: string): string | undefined {
  const root = repositoryOf(folder);
  return root === resolve(folder) ? undefined : root;
}
