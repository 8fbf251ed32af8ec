/** The function as the store of one cluster, on Node: for its sender, and for its local copy of the function. */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  type BundleStore,
  CLUSTER_KEY_FILES,
  clusterKey,
  FOLDERS,
  isName,
  readSigningKey,
  type Signer,
} from '#runtime/bundle';
import { fetchTrusting } from '#runtime/http-client/send-request.ts';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { functionStore } from '#runtime/store/function.ts';
import { readVariableText } from './variables.ts';

/** Whether the address of a store is the URL of a function. */
export function isFunctionUrl(address: string): boolean {
  return /^https?:\/\//.test(address);
}

/** The key in a file, and then the one that a rotation has left beside it. Rejects when a file cannot be read, or holds no key. */
export async function readClusterKeys(path: string): Promise<readonly [Signer, ...Signer[]]> {
  const read = async (file: string): Promise<Signer> =>
    readSigningKey(await readFile(file, 'utf8')).catch(() => {
      throw new Error(`${file} is not an Ed25519 key in PEM form`);
    });
  const newest = await read(path).catch((error: Error) => {
    throw new Error(
      `POSTERN_CLUSTER_KEY cannot be used: ${withoutMisplacedSecret(error)}. \`postern join\` makes the key`,
    );
  });
  const previous = await read(join(dirname(path), CLUSTER_KEY_FILES.previous)).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  return previous ? [newest, previous] : [newest];
}

/**
 * The store of a local copy, by `POSTERN_CLUSTERS`, `POSTERN_CLUSTER_KEY` and `POSTERN_STORE_CA`. It reads the files again for each request,
 * so it follows a rotation and a renewed certificate. Rejects when a setting cannot be used.
 */
export async function openClusterStore(url: string, variables: object): Promise<BundleStore> {
  const cluster = readVariableText(variables, 'POSTERN_CLUSTERS');
  if (!isName(cluster)) throw new Error('with a function as the store, POSTERN_CLUSTERS must name exactly one cluster');
  const keyPath = readVariableText(variables, 'POSTERN_CLUSTER_KEY');
  if (keyPath === '')
    throw new Error("with a function as the store, POSTERN_CLUSTER_KEY must be the file of the cluster's key");
  const caPath = readVariableText(variables, 'POSTERN_STORE_CA');
  const readCertificate = async (): Promise<string | undefined> =>
    caPath === ''
      ? undefined
      : readFile(caPath, 'utf8').catch((error: Error) => {
          throw new Error(`POSTERN_STORE_CA cannot be read: ${withoutMisplacedSecret(error)}`);
        });
  const signers = (): Promise<readonly Signer[]> => readClusterKeys(keyPath);
  await Promise.all([signers(), readCertificate()]);
  const store = functionStore({
    url: url.replace(/\/+$/, ''),
    cluster,
    signers,
    fetch: async (address, call) => fetchTrusting(await readCertificate(), address, call),
  });
  // Any Pod can send reviews in made-up names. They must not use up the cluster's quota at the function.
  const isOfAnother = (key: string): boolean => key.startsWith(FOLDERS.clusters) && key !== clusterKey(cluster);
  return { ...store, get: async (key, options) => (isOfAnother(key) ? { kind: 'missing' } : store.get(key, options)) };
}
