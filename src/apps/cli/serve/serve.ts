/** `postern serve`: a webhook server for a project, for all clusters of a store, for one bundle, or for files. */
import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { createApp } from '#runtime/serve';
import { createPool, renewTls, type Tls } from '#runtime/serve/node';
import { readThreads, withClientCa } from '#runtime/settings/listener.ts';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { startSpanExport } from '#runtime/settings/span-export.ts';
import type { Arguments, Flag } from '../arguments.ts';
import { PROJECT_FLAG } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { type Listeners, openListeners } from './listeners.ts';
import { oneCluster } from './one-cluster.ts';
import { tlsReader } from './read-tls.ts';
import { ANY_CLUSTER_PATH, servedProject } from './serve-project.ts';
import { readServeSettings } from './serve-settings.ts';
import { addressFor, type ServedProject } from './served.ts';

const FLAGS = {
  project: PROJECT_FLAG,
  policies: { short: 'f', value: 'path', many: true, help: 'serve these policies, and follow their edits' },
  webhooks: { value: 'file', help: 'with -f: serve HTTPS, and write webhook configurations for kubectl to this file' },
  url: { value: 'url', help: 'with -f: where the API server reaches this machine; default https://127.0.0.1:8443' },
  store: { value: 'store', help: 'serve the clusters of a folder or s3://<bucket>[/<prefix>]' },
  bundle: { short: 'b', value: 'file', help: 'serve this bundle' },
  facts: { value: 'file', help: 'with --bundle: facts of the cluster (docs/guides/facts.md)' },
  cluster: { value: 'name', help: 'with -f or --bundle: the name of the cluster; default `default`' },
  host: { value: 'address', help: 'address to listen on; default 127.0.0.1, or all for a project with a real host' },
  port: { value: 'number', help: 'port to listen on; default 8443, or that of the project' },
  'tls-cert': { value: 'file', help: 'certificate, PEM' },
  'tls-key': { value: 'file', help: 'its key, PEM' },
  'self-signed': { value: 'host', many: true, help: 'make a certificate for these hosts, and show it' },
  http: { help: 'plain HTTP, for use behind a proxy that ends TLS' },
} satisfies Readonly<Record<string, Flag>>;

export const serve: Verb = defineVerb({
  name: 'serve',
  usage: '[flags]',
  description: [
    'In a project it serves the clusters of its store, with the certificate and at the address of postern.yaml. With',
    '--store it serves the clusters of any store. With -f or --bundle it serves one cluster, whose token is POSTERN_TOKEN,',
    'or a new one that it prints. With -f it speaks plain HTTP on loopback, and Namespaces and params among the files are',
    'its facts. It follows changes of the store, and logs one line of JSON for each decision to standard',
    'output. On SIGTERM it ends the running requests and stops. docs/reference/settings.md lists the environment variables.',
  ].join(' '),
  flags: FLAGS,
  usualFlags: ['port', 'policies', 'project'],
  examples: [
    ['postern serve -f policies/', 'try policies with curl'],
    ['postern serve -f policies/ --webhooks hooks.yaml --url https://host.docker.internal:8443', 'in a test cluster'],
    ['postern serve', 'the project that `postern init` made'],
    ['postern serve --bundle policies.json.gz --self-signed 127.0.0.1', 'try a bundle'],
    [
      'postern serve --store /var/lib/postern --host :: --tls-cert tls.crt --tls-key tls.key',
      'a folder, with POSTERN_PUBLIC_KEYS',
    ],
  ],
  async run(args, io): Promise<ExitCode> {
    const served = await servedBy(args, io);
    const { store, clusters, statusTokens = [], unsealingKey, refreshSeconds } = served;
    const address = addressFor(served.url, args);
    const { app: settings, credentials } = asInput(() => readServeSettings(served, io));

    const readCertificate = await tlsReader(args, served.readTls, io);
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
      credentials,
    });
    const keepsRecords = io.env['POSTERN_VIOLATIONS'] ? settings.keepsViolations : served.keepsRecords;
    const app = createApp({
      store,
      decider: pool,
      ...(refreshSeconds && { refreshSeconds }),
      ...settings,
      now: io.now,
      // Nobody could read what is written to a store in memory.
      keepsViolations: keepsRecords === true && clusters === undefined,
      clusters: clusters ?? settings.clusters ?? [],
      statusTokens: [...statusTokens, ...(settings.statusTokens ?? [])],
    });
    await app.warm();
    const spans = await startSpanExport(io.env, (message) => io.err(`warning: ${message}\n`));

    let listeners: Listeners | undefined;
    try {
      listeners = await openListeners(app, address, tls);
      const interrupted = io.interrupted();
      io.err(`listening on ${listeners.url}${served.path}/{validate,mutate}\n`);
      const stopFollowing = await served.follow?.(listeners, tls);
      const renewal = renewTls(listeners, tls, readTls, settings.log);

      await interrupted;
      renewal.stop();
      await stopFollowing?.();
      return 0;
    } finally {
      await listeners?.stop();
      await app.flush();
      await pool.close();
      await spans?.stop();
    }
  },
});

async function servedBy(args: Arguments<keyof typeof FLAGS>, io: Io): Promise<ServedProject> {
  const [first, second] = (['policies', 'bundle', 'store'] as const).filter(args.given);
  if (second) throw new InputError(`give either --${first} or --${second}`);

  // Only this way needs the compiler, so the others do not load it.
  if (first === 'policies') return (await import('./serve-files.ts')).servedFiles(args, io);
  if (args.given('webhooks') || args.given('url'))
    throw new InputError('--webhooks and --url go with -f; in a project, `postern sync` installs the webhooks');

  const file = args.text('bundle');
  if (file !== undefined) return oneCluster(file, args, io);

  const address = args.text('store');
  if (address === undefined) return servedProject(args, io);
  const store = await openTrustedStore(address, io.env).catch(({ message }: Error) => {
    throw new InputError(message);
  });
  return { store, path: ANY_CLUSTER_PATH };
}

function asInput<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error));
  }
}
