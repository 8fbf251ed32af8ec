/** `postern serve -f`: policies from their files, without a project. */
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import type { Arguments } from '../arguments.ts';
import { curlLines, onLoopback } from './curl-lines.ts';
import { LIVE_REFRESH_SECONDS, publishLive } from './live-policies.ts';
import { clusterOfFlags } from './one-cluster.ts';
import type { ServedProject } from './served.ts';
import { followPolicies, readTestCluster } from './test-cluster.ts';

type Flags = Arguments<'cluster' | 'facts' | 'host' | 'http' | 'policies' | 'url' | 'webhooks'>;

/** Prepares to serve the policy files of the command line from a store in memory. Throws `InputError`. */
export async function servedFiles(args: Flags, io: Io): Promise<ServedProject> {
  requireFittingFlags(args);
  const testCluster = await readTestCluster(args);
  const { isForCluster, url, host } = testCluster;

  // The shell turns `-f *.yaml` into one value and further arguments.
  const paths = [...args.texts('policies'), ...args.paths];
  const { cluster, token, path } = clusterOfFlags(args, io);
  const store = memoryStore();
  const live = await publishLive({ paths, store, cluster, token, isForCluster }, io);

  // An API server speaks only HTTPS. For curl on this machine, plain HTTP is easier.
  const ownTls = isForCluster || args.given('host') ? await selfSigned([host], io.now()) : undefined;

  return {
    store,
    clusters: [cluster],
    path,
    url,
    refreshSeconds: LIVE_REFRESH_SECONDS,
    readTls: async () => ownTls,
    async follow(listeners, tls) {
      io.err(curlLines(`${onLoopback(listeners.url)}${path}`, io));

      // `path` can hide the token.
      const server = { port: listeners.port, path: `/v1/clusters/${cluster}/${token}`, tls };
      return followPolicies(live, testCluster, server, io);
    },
  };
}

function requireFittingFlags(args: Flags): void {
  if (args.given('facts')) throw new InputError('--facts is for --bundle: give Namespaces and params with -f');

  if (!args.given('webhooks') || args.given('url')) return;
  if (args.given('http'))
    throw new InputError('an API server calls only HTTPS: leave out --http, or give the --url of your proxy');
  if (args.given('host')) throw new InputError('--webhooks with --host needs the --url that the API server calls');
}
