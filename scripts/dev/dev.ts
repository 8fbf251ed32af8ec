/** `npm run dev -- [flags] [<policies>...]`: the built function on this machine. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { readArguments } from '#apps/cli/arguments.ts';
import { CLUSTER_FLAG, viewRequest } from '#apps/cli/cluster-flag.ts';
import { exitCodeOf } from '#apps/cli/exit-code.ts';
import { PROJECT_FLAG } from '#apps/cli/project-flag.ts';
import { curlLines, onLoopback } from '#apps/cli/serve/curl-lines.ts';
import type { ListenAddress } from '#apps/cli/serve/listeners.ts';
import { LIVE_REFRESH_SECONDS, publishLive } from '#apps/cli/serve/live-policies.ts';
import { addressFor } from '#apps/cli/serve/served.ts';
import { followPolicies, readTestCluster } from '#apps/cli/serve/test-cluster.ts';
import { terminal } from '#apps/cli/terminal.ts';
import { type ExitCode, type Io, withoutControls } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { newToken } from '#fleet/operations';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import type { Listening } from '#runtime/serve/node/listen.ts';
import { startHttpsFront } from './https-front.ts';
import { startLambda } from './lambda.ts';
import type { LocalOptions } from './local-function.ts';
import { ownPoliciesWarning } from './own-policies.ts';
import { startWorker } from './worker.ts';

const FLAGS = {
  lambda: { help: 'run the Lambda handler with its S3 client, in place of the Worker' },
  cluster: CLUSTER_FLAG,
  project: PROJECT_FLAG,
  port: { value: 'number', help: 'the port; default 8787, or that of --url' },
  webhooks: { value: 'file', help: 'serve HTTPS, and write webhook configurations for kubectl to this file' },
  url: { value: 'url', help: 'where the API server reaches this machine; default https://127.0.0.1:8787' },
  help: { short: 'h', help: 'print this text' },
};

/** The address of `wrangler dev`. */
const DEFAULT_URL = 'http://127.0.0.1:8787';

const CLUSTER = 'dev';
/** Fixed, so that the README can show the URL. Only the store of this run knows it. */
const LOCAL_TOKEN = 'token';

const pathOf = (token: string): string => `/v1/clusters/${CLUSTER}/${token}`;

async function dev(root: string, io: Io): Promise<ExitCode> {
  const args = readArguments(process.argv.slice(2), FLAGS, (text) => io.err(`warning: ${text}\n`));
  if (args.given('help')) return printUsage(io);
  const paths = args.paths.length > 0 ? args.paths : [relative('.', join(root, 'examples/policies')) || '.'];
  const testCluster = await readTestCluster(args);
  const { isForCluster } = testCluster;
  const view = args.given('cluster') ? await viewRequest(args, io) : undefined;
  const address = addressFor(testCluster.url ?? DEFAULT_URL, args);

  const command = ['npm', 'run', 'dev', '--', ...process.argv.slice(2).filter((word) => !args.paths.includes(word))];
  io.err(ownPoliciesWarning({ root, typedIn: '.', command, served: paths }));

  // The key never leaves this process's memory, so no deployment can trust it.
  const signer = await readSigningKey(await createSigningKey());
  const variables = {
    POSTERN_PUBLIC_KEYS: signer.publicKey,
    POSTERN_REFRESH_SECONDS: String(LIVE_REFRESH_SECONDS),
    POSTERN_LOG_LEVEL: 'info',
    POSTERN_LOG_USERS: process.env['POSTERN_LOG_USERS'] ?? 'false',
  };

  const start = args.given('lambda') ? startLambda : startWorker;
  await requireFreePort(address);
  // For a cluster, the HTTPS server takes the chosen port.
  const place = isForCluster ? { port: 0 } : { port: address.port, answerRoot: rootPage(io) };
  const running = await start({ root, variables, ...place });
  let front: Listening | undefined;

  try {
    const token = isForCluster ? newToken() : LOCAL_TOKEN;
    const store = signedStore(running.store, { trusted: [signer.publicKey], signer });
    const live = await publishLive({ cluster: CLUSTER, token, paths, store, isForCluster, view }, io);

    const tls = isForCluster ? await selfSigned([testCluster.host], io.now()) : undefined;
    front = tls && (await startHttpsFront(running.url, address, tls));
    const { url, port } = front ?? { url: running.url, port: address.port };

    io.out(`${running.name} listens on ${url}. Edit the policies, or try in another terminal:\n`);
    io.out(`${curlLines(`${onLoopback(url)}${pathOf(token)}`, io)}\n`);
    const stopFollowing = await followPolicies(live, testCluster, { port, path: pathOf(token), tls }, io);
    await io.interrupted();
    await stopFollowing();
    return 0;
  } finally {
    await front?.stop(0);
    await running.stop();
  }
}

/** A review that is posted to `/` must not look successful. */
function rootPage(io: Io): NonNullable<LocalOptions['answerRoot']> {
  return ({ method, url }) => ({ status: method === 'GET' ? 200 : 404, text: describeCalls(new URL(url).origin, io) });
}

/** Says what to send to the function at `origin`. */
function describeCalls(origin: string, io: Io): string {
  const url = `${origin}${pathOf(LOCAL_TOKEN)}`;
  return `postern is running. POST an AdmissionReview to

  ${url}/validate    for the verdict
  ${url}/mutate      for the patch
${curlLines(url, io)}`;
}

/** Throws `InputError`. workerd itself would print a stack trace. */
async function requireFreePort({ host, port }: ListenAddress): Promise<void> {
  const server = createServer().listen(port, host);
  await once(server, 'listening').catch(({ message }: Error) => {
    throw new InputError(`${message}: choose another port with \`npm run dev -- --port <number>\``);
  });
  await once(server.close(), 'close');
}

function printUsage(io: Io): ExitCode {
  io.out('usage: npm run dev -- [flags] [<file|folder>...]\n\n');
  for (const [name, { help }] of Object.entries(FLAGS)) io.out(`  --${name.padEnd(10)}${help}\n`);
  return 0;
}

// npm runs a script in the root of the package, but the user's paths are from where they typed the command.
const root = process.cwd();
process.chdir(process.env['INIT_CWD'] ?? root);

const io = withoutControls({ ...terminal(), built: pathToFileURL(join(root, 'dist/')) });
process.exitCode = await exitCodeOf(() => dev(root, io), io);
