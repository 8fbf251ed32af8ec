/** `postern serve`: a webhook server for a project, for all clusters of a store, or for one bundle. */
import { isIP } from 'node:net';
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { openProjectStore, type Project, readStatusToken, readUnsealingKey } from '#fleet/project';
import { type BundleStore, digestOf, toBytes } from '#runtime/bundle';
import { createApp, logLine, NODE_SERVER } from '#runtime/serve';
import { createPool, listen, renewTls, type Tls } from '#runtime/serve/node';
import { readRegistryAuth, readSettings } from '#runtime/settings';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { readThreads, withClientCa } from '#runtime/settings/server.ts';
import type { Arguments } from '../arguments.ts';
import { PROJECT_FLAG, readProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { oneCluster } from './one-cluster.ts';
import { tlsReader } from './read-tls.ts';

export const serve: Verb = defineVerb({
  name: 'serve',
  summary: 'answer AdmissionReviews over HTTPS',
  usage: '[flags]',
  description: [
    'In a project it serves the clusters of its store, with the certificate and at the address of postern.yaml. With',
    '--store it serves the clusters of any store. With --bundle it serves one cluster, whose token is POSTERN_TOKEN, or a',
    'new one that it prints. It follows changes of the store, and logs one line of JSON for each decision to standard',
    'output. On SIGTERM it ends the running requests and stops. docs/reference/settings.md lists the environment variables.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    store: { value: 'store', help: 'serve the clusters of a folder or s3://<bucket>[/<prefix>]' },
    bundle: { short: 'b', value: 'file', help: 'serve this bundle' },
    facts: { value: 'file', help: 'with --bundle: facts of the cluster (docs/guides/facts.md)' },
    cluster: { value: 'name', help: 'with --bundle: the name of the cluster; default `default`' },
    host: { value: 'address', help: 'address to listen on; default 127.0.0.1, or all for a project with a real host' },
    port: { value: 'number', help: 'port to listen on; default 8443, or that of the project' },
    'tls-cert': { value: 'file', help: 'certificate, PEM' },
    'tls-key': { value: 'file', help: 'its key, PEM' },
    'self-signed': { value: 'host', many: true, help: 'make a certificate for these hosts, and show it' },
    http: { help: 'plain HTTP, for use behind a proxy that ends TLS' },
  },
  examples: [
    ['postern serve', 'the project that `postern init` made'],
    ['postern serve --bundle policies.json.gz --self-signed 127.0.0.1', 'try a bundle'],
    [
      'postern serve --store /var/lib/postern --host :: --tls-cert tls.crt --tls-key tls.key',
      'a folder, with POSTERN_PUBLIC_KEYS',
    ],
  ],
  async run(args, io): Promise<ExitCode> {
    const { store, clusters, path, statusTokens = [], unsealingKey, ...defaults } = await servedBy(args, io);
    const port = Number(args.text('port') ?? defaults.port ?? 8443);
    if (!Number.isInteger(port) || port < 0 || port > 65_535)
      throw new InputError('--port must be a number from 0 to 65535');
    const host = args.text('host') ?? defaults.host ?? '127.0.0.1';
    const settings = asInput(() => readSettings(io.env, (record) => io.out(`${logLine(record, io.now())}\n`)));
    const readCertificate = tlsReader(args, defaults.certificate, io);
    const readTls = async (): Promise<Tls | undefined> => {
      const own = await readCertificate();
      return asInput(() => withClientCa(own, io.env));
    };
    const tls = await readTls();
    const threads = asInput(() => readThreads(io.env));
    const pool = createPool({
      thread: new URL('node/thread.mjs', io.built),
      threads,
      unsealingKey,
      credentials: readRegistryAuth(io.env),
    });
    const app = createApp({
      store,
      decider: pool,
      ...settings,
      now: io.now,
      platform: NODE_SERVER,
      // A bundle is served from memory: nobody could read what is written there.
      keepsViolations: settings.keepsViolations === true && args.text('bundle') === undefined,
      clusters: clusters ?? settings.clusters ?? [],
      statusTokens: [...statusTokens, ...(settings.statusTokens ?? [])],
    });
    await app.warm();
    const server = await listen(app, { host, port, ...(tls ? { tls } : {}) }).catch(async (error: unknown) => {
      await pool.close();
      throw new InputError(`cannot listen on port ${port}: ${error instanceof Error ? error.message : ''}`);
    });
    io.err(`listening on ${server.url}${path}/{validate,mutate}\n`);
    const renewal = renewTls(server, tls, readTls, settings.log);
    await io.interrupted();
    renewal.stop();
    await server.stop();
    await app.flush();
    await pool.close();
    return 0;
  },
});

/** What to serve, and where when no flag says something else. */
interface Served {
  readonly store: BundleStore;
  readonly clusters?: readonly string[];
  /** The path of reviews, for the user. */
  readonly path: string;
  readonly host?: string;
  readonly port?: string;
  /** The path of a `.crt` file, with its `.key` beside it. */
  readonly certificate?: string;
  /** Digests of the tokens for `/status`. */
  readonly statusTokens?: readonly string[];
  readonly unsealingKey?: string;
}

const PATH = '/v1/clusters/<cluster>/<token>';

async function servedBy(
  args: Arguments<'bundle' | 'cluster' | 'facts' | 'project' | 'store'>,
  io: Io,
): Promise<Served> {
  const file = args.text('bundle');
  const address = args.text('store');
  if (file !== undefined && address !== undefined) throw new InputError('give either --bundle or --store');
  if (file !== undefined) return oneCluster(file, args, io);
  if (address === undefined) return project(await readProject(args), io);
  const store = await openTrustedStore(address, io.env).catch(({ message }: Error) => {
    throw new InputError(message);
  });
  return { store, path: PATH };
}

async function project(found: Project, io: Io): Promise<Served> {
  const token = await readStatusToken(found, io);
  const { hostname, port } = new URL(found.url ?? 'https://127.0.0.1:8443');
  const isLocal = hostname === 'localhost' || (isIP(hostname) === 4 && hostname.startsWith('127.'));
  const { certificate } = found;
  const unsealingKey = await readUnsealingKey(found, io);
  return {
    store: await openProjectStore(found, io),
    path: PATH,
    host: isLocal ? '127.0.0.1' : '',
    port: port || '443',
    ...(unsealingKey === '' ? {} : { unsealingKey }),
    statusTokens: token === '' ? [] : [await digestOf(toBytes(token))],
    ...(certificate === undefined ? {} : { certificate }),
  };
}

function asInput<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error));
  }
}
