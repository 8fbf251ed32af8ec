/** The address of a cluster's API and the token of a service account, for a function that asks the cluster for facts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { InputError } from '#engine/diagnostics';
import { isList, isObject, objectAt, own, parseJson, stringAt, valueAt } from '#engine/values';
import type { ClusterCredentials } from './client.ts';
import type { ClientIo } from './io.ts';
import { kubectl } from './kubectl.ts';

/** Clusters with a limit give a shorter one. */
const TOKEN_DURATION = '8760h';
const WAIT_MS = 10_000;

/** Reads a context's endpoint, and gets a token of the service account there. Throws `InputError`. */
export async function readContextCredentials(
  io: ClientIo,
  context: string,
  namespace: string,
  account: string,
): Promise<ClusterCredentials> {
  return { ...(await readContextEndpoint(io, context)), token: await tokenOfAccount(io, context, namespace, account) };
}

/** Reads only the kubeconfig. Throws `InputError`. */
export async function readContextEndpoint(io: ClientIo, context: string): Promise<Omit<ClusterCredentials, 'token'>> {
  const config = parseJson(
    await kubectl(io, context, ['config', 'view', '--minify', '--flatten', '--raw', '--output=json']),
  );
  const clusters = valueAt(config, 'clusters');
  const cluster = isList(clusters) && isObject(clusters[0]) ? objectAt(clusters[0], 'cluster') : undefined;
  const certificate = Buffer.from(stringAt(cluster, 'certificate-authority-data'), 'base64').toString('utf8');
  const server = stringAt(cluster, 'server').replace(/\/$/, '');
  const instead = `give \`${context}\` another address, or use snapshots: \`facts: snapshot\` in postern.yaml, or connect --facts snapshot`;
  if (!server.startsWith('https://')) throw new InputError(`the function cannot ask ${server}: ${instead}`);
  if (certificate === '' && own(cluster ?? {}, 'insecure-skip-tls-verify') === true)
    throw new InputError(
      `the function would not trust ${server}: \`${context}\` has no certificate-authority-data. Add it, or use snapshots: \`facts: snapshot\` in postern.yaml, or connect --facts snapshot`,
    );
  return { server, ...(certificate === '' ? {} : { certificate }) };
}

/** The token of the Secret has no end. Where the cluster does not fill it in, one with an end must do. */
async function tokenOfAccount(io: ClientIo, context: string, namespace: string, account: string): Promise<string> {
  const started = performance.now();
  while (performance.now() - started < WAIT_MS) {
    io.progress('waiting for the token of the service account');
    const secret = ['get', 'secret', account, `--namespace=${namespace}`, '--output=jsonpath={.data.token}'];
    const token = Buffer.from(await kubectl(io, context, secret), 'base64').toString('utf8');
    if (token !== '') return token;
    await sleep(500);
  }
  const create = ['create', 'token', account, `--namespace=${namespace}`, `--duration=${TOKEN_DURATION}`];
  const token = (await kubectl(io, context, create)).trim();
  const [, payload = ''] = token.split('.');
  const end = valueAt(parseJson(Buffer.from(payload, 'base64url').toString('utf8')), 'exp');
  if (typeof end !== 'number') throw new InputError('the cluster gave a token that cannot be read');
  io.err(
    `the token of the service account ends at ${new Date(end * 1000).toISOString()}: before that, run \`postern sync\`\n`,
  );
  return token;
}
