/**
 * The project that `postern init` makes: `postern.yaml` says where the bundles are and how clusters reach the function. All verbs for a
 * fleet read it.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { decodeText, readBytes, readOptionalText, readSettingsDocument } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type Read, readBy } from '#engine/schema';
import { type BundleStore, readSigningKey, type Signer, StoreError, signedStore, withHead } from '#runtime/bundle';
import { openStore } from '#runtime/settings/open-store.ts';
import { type BrokenClusters, type Emergency, usableSettings } from './broken.ts';
import { withClusterFiles, withDefaultSettings } from './cluster-files.ts';
import { describeFault } from './describe-fault.ts';
import { keepingSystemNamespaces } from './excluded-namespaces.ts';
import { releasedImage } from './released-image.ts';
import { isKeyAddress, openRemoteSigner, remoteKeyOf } from './remote-signer.ts';
import { KEY_CHANGE_GUIDE, withRemovedKeys } from './removed-keys.ts';
import { PROJECT_SCHEMA } from './schema.ts';

/** The fields of `postern.yaml`. Paths are absolute, except `policies` and `out`, which are from the working folder. `clusters` has all, with their defaults. */
export interface Project extends Read<typeof PROJECT_SCHEMA> {
  /** The folder of `postern.yaml`. */
  readonly folder: string;
  /** Declarations with an error. They must not count as removed, although `clusters` lacks them. Absent if there is none. */
  readonly broken?: BrokenClusters;
}

export const PROJECT_FILE = 'postern.yaml';
/** The folder of the project for keys and tokens. Git ignores it. */
export const SECRETS = '.postern';

/**
 * Reads the project of a folder; without one, of the working folder or the next above it. Throws `InputError`, except
 * for an error in a cluster's file, which `broken` lists.
 */
export async function loadProject(given: string | undefined, emergency?: Emergency): Promise<Project> {
  const path = await findProject(given);
  if (path === undefined) {
    const where = given === undefined ? 'here or in a folder above' : `in \`${given}\``;
    throw new InputError(`found no ${PROJECT_FILE} ${where}; \`postern init <folder>\` makes one`);
  }

  const written = readSettingsDocument(path, decodeText(await readBytes(path), path));
  const { document, skipped } = emergency
    ? usableSettings(written, emergency.needs)
    : { document: written, skipped: [] };
  const broken = new Map<string, string>();
  for (const fault of skipped) {
    const [section, name] = fault.path;
    const message = `\`${path}\`: ${describeFault(fault)}`;
    if (section === 'clusters' && name !== undefined) broken.set(String(name), message);
    else emergency?.warn(message);
  }

  const read = readBy(PROJECT_SCHEMA, document);
  if ('faults' in read) {
    const faults = read.faults.map(describeFault).join('; ');
    throw new InputError(`\`${path}\`: ${faults}. docs/reference/settings.md lists the fields`);
  }
  const folder = dirname(path);
  const { store, url, certificate, policies, signingKey, out, clusters } = read.value;
  const clusterDefaults = read.value.clusterDefaults && keepingSystemNamespaces(read.value.clusterDefaults);
  const clusterFolder = read.value.clusterFolder && resolve(folder, read.value.clusterFolder);
  const declared = clusterFolder
    ? await withClusterFiles(clusters, clusterFolder, (name, message) => broken.set(name, message))
    : clusters;
  // Of two declarations of a cluster, either may be the wrong one. Only an emergency goes by the first.
  const usable = Object.entries(declared).filter(([name]) => emergency || !broken.has(name));
  const all = withDefaultSettings(Object.fromEntries(usable), clusterDefaults);
  // With an image, `sync` deploys Pods and needs more rights. So that of the release counts only once a cluster asks for a Pod.
  const wantsPod = Object.values(all).some(({ sender, localCopy }) => sender || localCopy);
  const image = read.value.image ?? (wantsPod ? await releasedImage(folder) : undefined);
  return {
    ...read.value,
    ...(image === undefined ? {} : { image }),
    folder,
    store: isAddress(store) ? store : resolve(folder, store),
    policies: (policies.length === 0 ? ['policies'] : policies).map((item) => relative('.', resolve(folder, item))),
    ...(url === undefined ? {} : { url: url.replace(/\/+$/, '') }),
    ...(certificate === undefined ? {} : { certificate: resolve(folder, certificate) }),
    signingKey: isKeyAddress(signingKey) ? signingKey : resolve(folder, signingKey),
    ...(out && { out: relative('.', resolve(folder, out)) || '.' }),
    ...(clusterFolder && { clusterFolder }),
    ...(clusterDefaults && { clusterDefaults }),
    clusters: all,
    ...(broken.size > 0 && { broken }),
  };
}

/** Whether the store is a bucket, not a folder of this machine. */
export function isAddress(store: string): boolean {
  return /^[a-z0-9]+:\/\//.test(store);
}

/** The path of `postern.yaml`, if there is one. */
export async function findProject(given: string | undefined): Promise<string | undefined> {
  const start = resolve(given ?? '.');
  for (let folder = start; ; folder = dirname(folder)) {
    const path = join(folder, PROJECT_FILE);
    if (
      await readFile(path).then(
        () => true,
        () => false,
      )
    )
      return path;
    if (given !== undefined || dirname(folder) === folder) return undefined;
  }
}

/** The certificate that the clusters of the project trust, if it is not one of a public authority. */
export async function trustOf({ certificate }: Project): Promise<{ readonly certificate?: string }> {
  if (certificate === undefined) return {};
  const bytes = await readBytes(certificate).catch((cause: Error) => {
    throw new InputError(
      `${cause.message}. It is public: whoever ran \`postern init\` can commit it with \`git add --force\``,
      { cause },
    );
  });
  // The webhooks hold these bytes, so a checkout with CRLF must come to the same ones.
  return { certificate: decodeText(bytes, certificate).replaceAll('\r\n', '\n') };
}

/** The token for `/status` and `/metrics`; empty when there is none. */
export function readStatusToken(project: Project, io: Io): Promise<string> {
  return readSecret(project, io, 'POSTERN_STATUS_TOKEN', 'status-token');
}

/** The private key for what was encrypted with `sealingKey`; empty when there is none. */
export function readProjectUnsealingKey(project: Project, io: Io): Promise<string> {
  return readSecret(project, io, 'POSTERN_UNSEALING_KEY', 'unsealing-key.pem');
}

async function readSecret({ folder }: Project, io: Io, variable: string, file: string): Promise<string> {
  return io.env[variable] || (readOptionalText(join(folder, SECRETS, file)) ?? '').trim();
}

/** The store of the project without its signatures. Throws `InputError`. */
export async function openRawStore({ store }: Project, io: Io): Promise<BundleStore> {
  return openStore(store, io.env).catch((error: unknown) => {
    throw new InputError(error instanceof Error ? error.message : String(error));
  });
}

/**
 * The store of the project. Reading checks the signatures; writing needs the signing key. `anyKey` accepts one that the function
 * does not trust for everything: those for facts. Throws `InputError`.
 */
export async function openProjectStore(project: Project, io: Io, anyKey = false): Promise<BundleStore> {
  const store = withHead(await openRawStore(project, io), io.now);
  if (project.publicKeys.length === 0) {
    if (isAddress(project.store))
      throw new InputError(`${PROJECT_FILE} has no \`publicKeys\`; a bucket must be signed`);
    return store;
  }
  // A command that only reads must not need the key's service.
  const find = (): Promise<Signer | undefined> => findSigner(project, io, anyKey);
  const signer = remoteKeyOf(project.signingKey, io.env) ? find : await find();
  const signed = signedStore(store, { trusted: project.publicKeys, ...(signer ? { signer } : {}) });
  return withRemovedKeys(signed, project.leakedKeys);
}

/** Whether today's key signed a document that the project's store has accepted, and not only a key that is being replaced. */
export async function hasPresentSignature(
  project: Project,
  io: Io,
  signer: Signer | undefined,
  key: string,
): Promise<boolean> {
  const possibleSigners = [...project.publicKeys, ...(project.leakedKeys ?? [])];
  if (!signer || possibleSigners.every((publicKey) => publicKey === signer.publicKey)) return true;
  const store = signedStore(await openRawStore(project, io), { trusted: [signer.publicKey] });
  return store.get(key).then(
    () => true,
    (error: unknown) => {
      if (error instanceof StoreError && error.code === 'untrusted') return false;
      throw error;
    },
  );
}

/**
 * The signing key, if this machine has it. Throws `InputError` for one that cannot be used, and `StoreError` if its
 * service does not answer.
 */
export async function findSigner(
  { signingKey, publicKeys }: Project,
  io: Io,
  anyKey: boolean,
): Promise<Signer | undefined> {
  const remote = remoteKeyOf(signingKey, io.env);
  if (remote) return openRemoteSigner(remote, publicKeys, io.env);

  const pem = io.env['POSTERN_SIGNING_KEY'] || (readOptionalText(signingKey) ?? '');
  if (pem === '') return undefined;
  const signer = await readSigningKey(pem).catch(() => {
    throw new InputError('the signing key is not an Ed25519 key in PEM form');
  });
  if (anyKey || publicKeys.includes(signer.publicKey)) return signer;
  throw new InputError(
    `the signing key is not one of \`publicKeys\` in ${PROJECT_FILE}. If that key was removed, sign with its successor. If it is a new key, run \`postern keys add ${signer.publicKey}\`, which also adds it to POSTERN_PUBLIC_KEYS, and deploy the function (${KEY_CHANGE_GUIDE})`,
  );
}
