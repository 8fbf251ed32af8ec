/** Reads a cluster for an audit: one request at a time, at a limited rate, without Secrets, and without writing. */
import { type ClusterClient, type ClusterLister, type DiscoveredResource, hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, timeSince } from '#engine/values';
import type { Fleet } from '../fleet.ts';
import type { AuditGap } from './findings.ts';

export interface AuditReader extends ClusterLister, Pick<ClusterClient, 'list' | 'pages'> {
  /** The most bytes of JSON that its facts may have. */
  readonly maxFactsBytes?: number | undefined;
  /** Set if it reads the cluster's inventory, whose objects lack private values, and not the cluster itself. */
  readonly isInventory?: true;
}

/** Five requests a second, the default of client-go (`rest.DefaultQPS`). */
const REQUEST_INTERVAL_MS = 200;

class UnreadSecrets extends InputError {}

/**
 * Creates the reader for the cluster behind a context. It queues its requests, at most five a second.
 *
 * `page` reads the objects to judge, and refuses Secrets. `list` and `pages` read facts, of which `auditScope` has
 * already left Secrets out.
 */
export function auditReader({ cluster, now, sleep }: Fleet, context: string, maxFactsBytes?: number): AuditReader {
  const client = cluster(context);
  let queue: Promise<unknown> = Promise.resolve();
  let lastRequestAt = Number.NEGATIVE_INFINITY;

  const wait = async (): Promise<void> => {
    const pause = REQUEST_INTERVAL_MS - timeSince(lastRequestAt, now());
    if (pause > 0) await sleep(pause);
    lastRequestAt = now();
  };

  const enqueue = <T>(request: () => Promise<T>): Promise<T> => {
    const answer = queue.then(wait).then(request);
    queue = answer.catch(() => undefined);
    return answer;
  };

  async function* queuedPages(pages: AsyncIterable<readonly JsonObject[]>): AsyncGenerator<readonly JsonObject[]> {
    const iterator = pages[Symbol.asyncIterator]();
    for (let page = await enqueue(() => iterator.next()); !page.done; page = await enqueue(() => iterator.next()))
      yield page.value;
  }

  const { pages } = client;
  return {
    maxFactsBytes,
    pages: pages && ((query) => queuedPages(pages(query))),
    resources: () => enqueue(() => client.resources()),
    list: (query, onPage) => enqueue(() => client.list(query, onPage)),
    async page(request) {
      refuseSecrets(request.served);
      return enqueue(() => client.page(request));
    },
  };
}

/** Throws `InputError` for the resource of Secrets. */
export function refuseSecrets({ group, resource }: DiscoveredResource): void {
  if (group === '' && resource === 'secrets')
    throw new UnreadSecrets('audits read no Secret; `postern check --all` judges them with your own rights');
}

/**
 * Converts an error of the reader into a gap. The code matters: `secrets` does not make an audit incomplete, and
 * `forbidden` makes `--impact` turn to the sender.
 */
export function gapOf(what: string, error: Error): AuditGap {
  const reason = error.message;
  if (error instanceof UnreadSecrets) return { code: 'secrets', what, reason };
  return { code: hasCode(error, 'forbidden') ? 'forbidden' : 'failed', what, reason };
}
