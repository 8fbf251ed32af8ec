/** Reads a cluster for an audit: one request at a time, at a limited rate, without Secrets, and without writing. */
import { type ClusterClient, type ClusterLister, hasCode, type ServedResource } from '#cluster-client';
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

/** Creates the reader for the cluster behind a context. It queues its requests, at most five a second. */
export function auditReader({ cluster, now, sleep }: Fleet, context: string, maxFactsBytes?: number): AuditReader {
  const client = cluster(context);
  let turn: Promise<unknown> = Promise.resolve();
  let lastAt = Number.NEGATIVE_INFINITY;

  const wait = async (): Promise<void> => {
    const pause = REQUEST_INTERVAL_MS - timeSince(lastAt, now());
    if (pause > 0) await sleep(pause);
    lastAt = now();
  };

  const inTurn = <T>(request: () => Promise<T>): Promise<T> => {
    const answer = turn.then(wait).then(request);
    turn = answer.catch(() => undefined);
    return answer;
  };

  async function* pagesInTurn(pages: AsyncIterable<readonly JsonObject[]>): AsyncGenerator<readonly JsonObject[]> {
    const iterator = pages[Symbol.asyncIterator]();
    for (let page = await inTurn(() => iterator.next()); !page.done; page = await inTurn(() => iterator.next()))
      yield page.value;
  }

  const { pages } = client;
  return {
    maxFactsBytes,
    pages: pages && ((query) => pagesInTurn(pages(query))),
    resources: () => inTurn(() => client.resources()),
    list: (query, onPage) => inTurn(() => client.list(query, onPage)),
    async page(request) {
      refuseSecrets(request.served);
      return inTurn(() => client.page(request));
    },
  };
}

/** Throws `InputError` for the resource of Secrets. */
export function refuseSecrets({ group, resource }: ServedResource): void {
  if (group === '' && resource === 'secrets')
    throw new UnreadSecrets('audits read no Secret; `postern check --all` judges them with your own rights');
}

/** The gap that an error of the reader leaves. */
export function gapOf(what: string, error: Error): AuditGap {
  const code = error instanceof UnreadSecrets ? 'secrets' : hasCode(error, 'forbidden') ? 'forbidden' : 'failed';
  return { code, what, reason: error.message };
}
