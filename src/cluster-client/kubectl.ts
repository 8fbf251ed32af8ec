/** Reads clusters with kubectl: it has the user's kubeconfig, and the login plugins of all providers (docs/adr/0006-kubectl.md). */
import { execFile } from 'node:child_process';
import { type Json, type JsonObject, objectsAt, parseDeepJson, parseJson, stringAt } from '#engine/values';
import { ClusterError, errorOfKubectl, withoutTokens } from './cluster-error.ts';
import { toolEnvironment } from './environment.ts';
import type { ClientIo } from './io.ts';

const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;
const TIMEOUT_MS = 60_000;

/**
 * Runs kubectl with a context of the kubeconfig, and returns what it prints. Without a context it uses the present one, or the
 * service account of the Pod that it runs in. Throws `ClusterError` with its error, unless `isEnough` accepts that error: then what it
 * printed counts.
 */
export async function kubectl(
  io: ClientIo,
  context: string,
  args: readonly string[],
  input = '',
  isEnough: (error: string) => boolean = () => false,
): Promise<string> {
  const { stdout, stderr, failure } = await runKubectl(io, context, args, input);
  if (failure === undefined || isEnough(stderr)) return stdout;
  throw failure;
}

export interface KubectlResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly failure?: ClusterError;
}

/** The same with all that it prints. Errors of webhooks quote their URLs, so tokens are taken out of `stderr`. Never rejects. */
export function runKubectl(
  io: ClientIo,
  context: string,
  args: readonly string[],
  input: string,
): Promise<KubectlResult> {
  return new Promise((resolve) => {
    const options = { env: toolEnvironment(io.env), maxBuffer: MAX_OUTPUT_BYTES, timeout: io.timeoutMs ?? TIMEOUT_MS };
    const child = execFile('kubectl', inContext(context, args), options, (error, stdout, printed) => {
      const stderr = withoutTokens(printed);
      if (!error) return resolve({ stdout, stderr });
      const isMissing = error.code === 'ENOENT';
      resolve({
        stdout,
        stderr,
        failure: isMissing
          ? new ClusterError('other', 'kubectl is not installed; it reads the cluster')
          : errorOfKubectl(stderr, context),
      });
    });
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}

export function inContext(context: string, args: readonly string[]): string[] {
  return [...(context === '' ? [] : [`--context=${context}`]), ...args];
}

/** The objects that `kubectl get … -o json` finds. */
export async function getObjects(
  io: ClientIo,
  context: string,
  ...args: readonly string[]
): Promise<readonly JsonObject[]> {
  const found: Json = parseDeepJson(await kubectl(io, context, ['get', ...args, '--output=json']));
  return objectsAt(found, 'items');
}

/** The names of the contexts in the kubeconfig. `undefined` when kubectl does not tell. */
export async function contextNames(io: ClientIo): Promise<ReadonlySet<string> | undefined> {
  const config = await kubectl(io, '', ['config', 'view', '--output=json'])
    .then((text): Json => parseJson(text))
    .catch(() => undefined);
  if (stringAt(config, 'kind') !== 'Config') return undefined;
  return new Set(objectsAt(config, 'contexts').map((one) => stringAt(one, 'name')));
}
