/** Opens the bundle in a file. */

import { open, stat } from 'node:fs/promises';
import { readBytes } from '#authoring/files';
import { shellCommand } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { OpenBundle } from '#fleet/operations';
import { type Engine, loadEngine } from '#runtime/admission';
import {
  BundleError,
  bundleFormatOf,
  decodeBundle,
  digestOf,
  gunzip,
  MAX_BUNDLE_BYTES,
  statedFormat,
  unpackedSize,
} from '#runtime/bundle';
import { decidingLike } from './kubernetes-version.ts';

/** Opens a bundle in a file. Throws `InputError`. */
export async function openBundleFile(path: string): Promise<OpenBundle> {
  const bytes = await readBundleBytes(path);
  return named(path, async () => {
    const bundle = await decodeBundle(bytes, undefined);
    // Refuses malformed policies before anything else reads them.
    loadEngine(bundle.compiled, { lazy: true });
    return { bundle, digest: await digestOf(bytes), bytes };
  });
}

/**
 * Makes the engine of the bundle in a file, which decides like a version of Kubernetes if one is given. Throws `InputError` when the
 * engine refuses the bundle.
 */
export async function engineOfFile(
  path: string,
  kubernetes?: string,
  load: (compiled: CompiledPolicies) => Engine = loadEngine,
): Promise<Engine> {
  const { bundle } = await openBundleFile(path);
  return named(path, async () => load(decidingLike(bundle.compiled, kubernetes)));
}

/** RFC 1952: the first byte of gzip data. No text begins with it. */
const GZIP_ID = 0x1f;

/** Whether a path is a file that is meant as a bundle: it has gzip data or, as a damaged one may, only such a name. */
export async function isBundleFile(path: string): Promise<boolean> {
  // A pipe can be read only once, so it is not opened here.
  const found = await stat(path).catch(() => undefined);
  if (!found?.isFile()) return false;
  if (path.endsWith('.gz')) return true;

  const file = await open(path).catch(() => undefined);
  const first = await file?.read(Buffer.alloc(1)).finally(() => file.close());
  return first?.buffer[0] === GZIP_ID;
}

/**
 * Like `openBundleFile`, for a file whose bytes go into the store. It also refuses what only this machine would read,
 * and loads each policy, which the function does only at the first request for it. Throws `InputError`.
 */
export async function openPublishableFile(path: string): Promise<OpenBundle> {
  const opened = await openBundleFile(path);
  const { bytes, bundle } = opened;

  return named(path, async () => {
    // Node ignores bytes after the gzip data, and workerd fails on them.
    const unpacked = await gunzip(bytes, MAX_BUNDLE_BYTES);
    if (unpackedSize(bytes) !== unpacked.byteLength)
      throw new BundleError('corrupt', 'the file has other bytes after the bundle: compile or pull it again');

    // The guards of a publication compute the format from the policies, but the function goes by the stated one.
    if (statedFormat(new TextDecoder().decode(unpacked)) > bundleFormatOf(bundle.compiled))
      throw new BundleError('corrupt', 'the bundle states a newer format than its policies have: compile it again');

    loadEngine(bundle.compiled);
    return opened;
  });
}

/** Throws `InputError`, with the fix if the path has the sources of policies. */
async function readBundleBytes(path: string): Promise<Uint8Array<ArrayBuffer>> {
  const compile = shellCommand(['postern', 'compile', path, '--out', 'policies.json.gz']);
  const fix = `give policies with -f in place of --bundle, or make a bundle with \`${compile}\``;

  const found = await stat(path).catch(() => undefined);
  if (found?.isDirectory()) throw new InputError(`\`${path}\` is a folder, not a bundle: ${fix}`);

  const bytes = await readBytes(path);
  if (bytes[0] !== GZIP_ID && bytes.includes('apiVersion'))
    throw new InputError(`\`${path}\` is YAML or JSON, not a bundle: ${fix}`);
  return new Uint8Array(bytes);
}

/** Puts the name of the file before an error. */
async function named<T>(path: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof BundleError) throw new InputError(`\`${path}\`: ${error.message}`, { cause: error });
    throw error;
  }
}
