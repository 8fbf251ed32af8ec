/** `postern serve -f`: policies from their files, without a project. */
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { withoutBrackets } from '#runtime/http-client/proxy-settings.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import type { Arguments } from '../arguments.ts';
import { curlLines } from './curl-lines.ts';
import { LIVE_REFRESH_SECONDS, publishLive } from './live-policies.ts';
import { clusterOfFlags } from './one-cluster.ts';
import { DEFAULT_URL, type ServedProject } from './served.ts';
import { requireOwnFile, webhooksWriter } from './webhooks-file.ts';

type Flags = Arguments<'cluster' | 'facts' | 'host' | 'http' | 'policies' | 'url' | 'webhooks'>;

/** Prepares to serve the policy files of the command line from a store in memory. Throws `InputError`. */
export async function servedFiles(args: Flags, io: Io): Promise<ServedProject> {
  requireFittingFlags(args);
  const url = args.text('url')?.replace(/\/$/, '');
  const webhooksFile = args.text('webhooks');
  const isForCluster = webhooksFile !== undefined || url !== undefined;
  if (webhooksFile !== undefined) await requireOwnFile(webhooksFile);

  // The shell turns `-f *.yaml` into one value and further arguments.
  const paths = [...args.texts('policies'), ...args.paths];
  const { cluster, token, path } = clusterOfFlags(args, io);
  const store = memoryStore();
  const live = await publishLive({ paths, store, cluster, token, isForCluster }, io);

  // An API server speaks only HTTPS. For curl on this machine, plain HTTP is easier.
  const host = withoutBrackets(new URL(url ?? DEFAULT_URL).hostname);
  const ownTls = isForCluster || args.given('host') ? await selfSigned([host], io.now()) : undefined;

  return {
    store,
    clusters: [cluster],
    path,
    url,
    refreshSeconds: LIVE_REFRESH_SECONDS,
    readTls: async () => ownTls,
    async follow(listeners, tls) {
      io.err(curlLines(`${listeners.url.replace(/\[::\]|(?<=\/)0\.0\.0\.0/, '127.0.0.1')}${path}`, io));
      if (webhooksFile === undefined) return live.follow();

      const origin = url ?? `https://${host}:${listeners.port}`;
      const address = { url: `${origin}/v1/clusters/${cluster}/${token}`, ...(tls && { caBundle: tls.cert }) };
      const writeWebhooks = webhooksWriter(webhooksFile, address, io);
      await writeWebhooks(live.compiled);
      return live.follow(writeWebhooks);
    },
  };
}

function requireFittingFlags(args: Flags): void {
  if (args.given('facts')) throw new InputError('--facts is for --bundle: give Namespaces and params with -f');

  const url = args.text('url');
  if (url !== undefined && !(/^https:\/\/[^/?#@]+\/?$/.test(url) && URL.canParse(url)))
    throw new InputError(`--url must be like https://host.docker.internal:8443, not \`${url}\``);

  if (!args.given('webhooks') || url !== undefined) return;
  if (args.given('http'))
    throw new InputError('an API server calls only HTTPS: leave out --http, or give the --url of your proxy');
  if (args.given('host')) throw new InputError('--webhooks with --host needs the --url that the API server calls');
}
