/** The dependencies of operations on a fleet: a store, clusters, the function and a clock. Tests supply their own. */

import { readdirSync } from 'node:fs';
import { mkdir, rm, rmdir } from 'node:fs/promises';
import { dirname, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readOptionalText, reasonOf, writeWhole } from '#authoring/files';
import type { Io } from '#authoring/output';
import { readTestFiles, type TestText } from '#authoring/simulate/samples';
import { type ClusterClient, contextNames, kubectlClient, toolEnvironment } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { once } from '#engine/values';
import {
  type Checkout,
  type CheckoutOrigin,
  callFromHere,
  checkoutOf,
  findSigner,
  hasPresentSignature,
  isKeyAddress,
  openProjectStore,
  type Project,
  readCheckoutOrigin,
  readStatusToken,
  remoteKeyOf,
  trustOf,
} from '#fleet/project';
import { type BundleStore, type Signer, StoreError } from '#runtime/bundle';
import { isBrokenConnection, RETRIES, retryForStatus, withRetries } from '#runtime/retry';
import { type Reply, type RequestOptions, sendRequest } from '#runtime/serve/node';
import { type Archive, createArchive } from './bundles/archive.ts';
import { onSignal } from './signals.ts';

/**
 * Everything through which an operation reaches the outside world. A new member needs a stand-in in
 * test/fleet/operations/world.ts. One that writes must also be wrapped by `fenced` in documents/lease.ts, or it would
 * go on writing after the lease is lost.
 */
export interface Fleet {
  readonly project: Project;
  readonly store: BundleStore;
  /** Reads bundles and routings from `store`, and caches them. */
  readonly archive: Archive;
  /** Absent on a machine without the signing key. */
  readonly signer: Signer | undefined;
  /** Why the key's service does not sign for this machine. Only a write fails for that. */
  readonly signerFault?: Error | undefined;
  /** A key in PEM signs in place of the project's key service, as during an outage of that. */
  readonly isOfflineKey?: boolean;
  /** The bearer token for the function's `/status`. Empty on a machine without it. */
  readonly statusToken: string;
  /** The user asserts that the deployed function has this version. Used only where the function cannot be asked. */
  readonly isDeployed: boolean;
  /** Returns a client for the cluster behind a kubectl context. */
  cluster(context: string): ClusterClient;
  /** True if the kubeconfig surely has no such context. The contexts are listed once, not for each cluster. */
  lacksContext(context: string): Promise<boolean>;
  /**
   * Calls a path of the function from this machine, and resolves to the reply whatever its status. Rejects when the
   * function does not answer, and with `InputError` if it cannot be asked, as in a project without `url`.
   */
  call(
    path: string,
    options?: Pick<RequestOptions, 'headers' | 'body'> & { readonly timeoutMs?: number },
  ): Promise<Reply>;
  /** The certificate that clusters trust, in PEM; `undefined` for one of a public authority. */
  certificate(): Promise<string | undefined>;
  /**
   * Whether a document that was read from `store` is signed by the current key, and not only by one that is being
   * replaced.
   */
  hasPresentSignature(key: string): Promise<boolean>;
  /** Returns the author and the Git commit that a new revision, a lease or a suspension records. */
  origin(): Promise<CheckoutOrigin>;
  /**
   * Reads the project's Git checkout. `undefined` for a project without Git. Rejects with `InputError` when Git fails.
   */
  checkout(): Promise<Checkout | undefined>;
  /** Reads the objects in the project's tests, which a warning can name as examples. Absent if it has no tests. */
  testedObjects?(): Promise<readonly TestText[]>;
  /** Inside `withLease`, rejects once the lease is lost. Outside, it does nothing. */
  requireLease(): Promise<unknown>;
  /** Reads a file of an export. Returns `undefined` if it cannot be read. */
  readFile(path: string): Promise<string | undefined>;
  /** Lists a folder's entries: none if it does not exist. Throws `InputError` if it cannot be read. */
  listFolder(path: string): Promise<readonly { readonly name: string; readonly isFolder: boolean }[]>;
  writeFile(path: string, text: string, options: { readonly mode?: number }): Promise<void>;
  /** Removes a file, and also its folder if that is then empty. */
  removeFile(path: string): Promise<void>;
  /** Milliseconds since the epoch. */
  now(): number;
  sleep(milliseconds: number): Promise<void>;
  /** Starts a timer that repeats, and returns how to stop it. */
  every(milliseconds: number, tick: () => void): () => void;
  /** Runs `cleanUp` before Ctrl-C or a signal ends the process. Returns how to stop listening. */
  onSignal(cleanUp: () => Promise<unknown>): () => void;
  /** Shows what the command is doing at the moment. Use `notify` for what the user must not miss. */
  progress(text: string): void;
  /** A line that the user must see now, also in a log. */
  notify(text: string): void;
}

export interface FleetOptions {
  /** The flag `--deployed`: the user asserts that the deployed function has this version. */
  readonly isDeployed?: boolean;
  /** Accepts a signing key that the function trusts for the facts of one cluster only. */
  readonly anyKey?: boolean;
  /** The store to use in place of the project's. */
  readonly store?: BundleStore;
}

/** Options for `pMap`: how many clusters, or objects of the store, are worked on at the same time. */
export const IN_PARALLEL = { concurrency: 8 };

const CALL_TIMEOUT_MS = 10_000;

export type Disk = Pick<Fleet, 'readFile' | 'listFolder' | 'writeFile' | 'removeFile'>;

/**
 * The real file system. Reads are synchronous, because an export has thousands of small files and an asynchronous read
 * takes four turns in the thread pool.
 */
export const DISK: Disk = {
  async readFile(path) {
    return readOptionalText(path)?.replaceAll('\r\n', '\n');
  },
  async listFolder(path) {
    try {
      const entries = readdirSync(path, { withFileTypes: true });
      return entries.map((entry) => ({ name: entry.name, isFolder: entry.isDirectory() }));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw new InputError(`cannot read \`${path}\`: ${reasonOf(error)}`, { cause: error });
    }
  },
  async writeFile(path, text, options) {
    await mkdir(dirname(path), { recursive: true });
    await writeWhole(path, text, options);
  },
  async removeFile(path) {
    await rm(path, { force: true });
    await rmdir(dirname(path)).catch(() => undefined);
  },
};

/** Creates the `Fleet` of a project, which reaches clusters with the user's kubectl. Throws `InputError`. */
export async function openFleet(
  project: Project,
  io: Io,
  { isDeployed = false, anyKey = false, store: given }: FleetOptions = {},
): Promise<Fleet> {
  const store = given ?? (await openProjectStore(project, io, anyKey));
  const signing = await openSigner(project, io, anyKey);
  const trust = once(() => trustOf(project));
  const toolIo = once((): Io => ({ ...io, env: toolEnvironment(io.env, project.store) }));
  const contexts = once(() => contextNames(toolIo()));

  return {
    project,
    store,
    archive: createArchive(store),
    ...signing,
    statusToken: await readStatusToken(project, io),
    isDeployed,
    cluster: (context) => kubectlClient(toolIo(), context),
    lacksContext: async (context) => context !== '' && (await contexts())?.has(context) === false,
    call: async (path, options) =>
      callFromHere(project, `${urlOf(project)}${path}`, async (url) =>
        callFunction(url, { timeoutMs: CALL_TIMEOUT_MS, ...options, ...(await trust()) }),
      ),
    certificate: async () => (await trust()).certificate,
    hasPresentSignature: (key) => hasPresentSignature(project, io, signing.signer, key),
    origin: once(() => readCheckoutOrigin(project, io)),
    checkout: () => checkoutOf(project, io),
    testedObjects: once(() => readTestFiles(project.policies, io)),
    requireLease: async () => undefined,
    ...DISK,
    now: io.now,
    sleep,
    every(milliseconds, tick) {
      const timer = setInterval(tick, milliseconds);
      return () => clearInterval(timer);
    },
    onSignal,
    progress: io.progress,
    notify: (text) => io.err(`${text}\n`),
  };
}

/** Finds the signer. If its service fails, the command goes on like one without the key. Throws `InputError`. */
async function openSigner(
  project: Project,
  io: Io,
  anyKey: boolean,
): Promise<Pick<Fleet, 'signer' | 'signerFault' | 'isOfflineKey'>> {
  const remote = remoteKeyOf(project.signingKey, io.env);
  // An unsigned folder needs no key, unless postern.yaml names one in a service.
  if (project.publicKeys.length === 0 && !isKeyAddress(project.signingKey)) return { signer: undefined };

  // A secret that was left in a workflow would otherwise go on signing in silence.
  const replaced = remoteKeyOf(project.signingKey, { ...io.env, POSTERN_SIGNING_KEY: '' });
  if (replaced && !remote && !anyKey)
    io.err(
      `warning: POSTERN_SIGNING_KEY signs in place of ${'address' in replaced ? replaced.address : 'POSTERN_SIGNING_COMMAND'}\n`,
    );

  try {
    return { signer: await findSigner(project, io, anyKey), isOfflineKey: replaced !== undefined && !remote };
  } catch (error) {
    if (!remote || !(error instanceof InputError || error instanceof StoreError)) throw error;
    return { signer: undefined, signerFault: error };
  }
}

/** The address of the function. Throws `InputError`. */
export function urlOf({ url }: Pick<Project, 'url'>): string {
  if (url === undefined)
    throw new InputError(
      'postern.yaml has no `url`: add the address of the function, or give it to `postern connect --url`',
    );
  return url;
}

/**
 * Throws `InputError` if the project needs a signing key and this machine lacks it. Call it before the first change, so
 * that an operation does not stop halfway. If the key's service has failed, it throws that error.
 */
export function requireSigner({ signer, signerFault, project }: Fleet): void {
  if (signerFault) throw signerFault;
  if (signer || project.publicKeys.length === 0) return;

  // A project that a flag has made up, as for `compile --publish`, reads no file.
  const file = project.signingKey
    ? `${relative('.', project.signingKey)} (\`signingKey\` in postern.yaml), or into `
    : '';
  throw new InputError(
    `the signing key is missing: put it into ${file}POSTERN_SIGNING_KEY. Whoever ran \`postern init\` has it`,
  );
}

/**
 * Sends a request to the function, with retries. A command's calls change nothing, so each may be repeated. A 503 is
 * not retried, because it is the function's own diagnosis.
 */
function callFunction(...request: Parameters<typeof sendRequest>): ReturnType<typeof sendRequest> {
  return withRetries(() => sendRequest(...request), {
    afterReply: ({ status, retryAfter }) => (status === 503 ? undefined : retryForStatus(status, retryAfter)),
    afterError: (error) => (isBrokenConnection(error) ? { schedule: RETRIES.fault } : undefined),
  });
}
