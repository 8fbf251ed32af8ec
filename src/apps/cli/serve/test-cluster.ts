/** The flags `--url` and `--webhooks`, with which a test cluster calls `postern serve -f` or `npm run dev`. */
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { withoutBrackets } from '#runtime/http-client/proxy-settings.ts';
import type { Tls } from '#runtime/serve/node';
import type { Arguments } from '../arguments.ts';
import type { LivePolicies } from './live-policies.ts';
import { DEFAULT_URL } from './served.ts';
import { requireOwnFile, webhooksWriter } from './webhooks-file.ts';

export interface TestCluster {
  /** Whether one of the two flags is given. */
  readonly isForCluster: boolean;
  /** Where the API server reaches this machine, without a final slash. */
  readonly url: string | undefined;
  /** The name or address that the certificate must have. */
  readonly host: string;
  readonly webhooksFile: string | undefined;
}

/** A server that listens already. */
interface CalledServer {
  readonly port: number;
  /** The path of the cluster's reviews, with its token. */
  readonly path: string;
  readonly tls: Tls | undefined;
}

/** Throws `InputError` for a wrong URL, and for a file that must not be overwritten. */
export async function readTestCluster(args: Arguments<'url' | 'webhooks'>): Promise<TestCluster> {
  const givenUrl = args.text('url');
  if (givenUrl !== undefined && !(/^https:\/\/[^/?#@]+\/?$/.test(givenUrl) && URL.canParse(givenUrl)))
    throw new InputError(`--url must be like https://host.docker.internal:8443, not \`${givenUrl}\``);

  const webhooksFile = args.text('webhooks');
  if (webhooksFile !== undefined) await requireOwnFile(webhooksFile);

  const url = givenUrl?.replace(/\/$/, '');
  const host = withoutBrackets(new URL(url ?? DEFAULT_URL).hostname);
  return { isForCluster: webhooksFile !== undefined || url !== undefined, url, host, webhooksFile };
}

/**
 * Publishes each edit of the policies. With `--webhooks`, it also writes that file, now and whenever an edit needs
 * other webhooks. Resolves to how to stop, or rejects with `InputError`.
 */
export async function followPolicies(
  live: LivePolicies,
  { url, host, webhooksFile }: TestCluster,
  { port, path, tls }: CalledServer,
  io: Io,
): Promise<() => Promise<void>> {
  if (webhooksFile === undefined) return live.follow();

  const origin = url ?? `https://${host}:${port}`;
  const writeWebhooks = webhooksWriter(
    webhooksFile,
    { url: `${origin}${path}`, ...(tls && { caBundle: tls.cert }) },
    io,
  );
  await writeWebhooks(live.compiled);
  return live.follow(writeWebhooks);
}
