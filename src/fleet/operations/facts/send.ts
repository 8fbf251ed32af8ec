/** Sends the snapshot of a cluster's facts: finds out from the cluster's document what it must hold, and leaves the rest to `#snapshots`. */

import type { ClusterClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type Cluster, canonicalJson, MAX_ROUTED_DOCUMENT_BYTES } from '#runtime/bundle';
import { type FactsScope, isSecret, joinScopes, MAX_PACKED_FACTS_BYTES } from '#runtime/facts';
import {
  createSendSnapshot,
  directReader,
  findNamespaces,
  ListFailure,
  type Mirrors,
  namedNamespaces,
  type Readers,
  readHead,
  readStored,
  type SendSnapshot,
} from '#snapshots';
import { existingCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf, lastDeliveryOf } from '../documents/connection.ts';
import { unusable } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { assumedRoutings, withWholeParams } from './older-snapshot.ts';
import { askFunction } from './readers.ts';

export interface Sent {
  /** Empty when the cluster needs no snapshot. */
  readonly scope: FactsScope;
  readonly context: string;
  /** What could not be read. The rest was sent. */
  readonly failures: readonly string[];
}

const MOST_ATTEMPTS = 3;

/**
 * A list must fail for so long before its source is stored as old. That is two retries of a sender, so that one lost
 * connection changes nothing. A mirror has the same time of its own.
 */
export const GRACE_MS = 4_000;

/** What a sender adds to the snapshot of a command. */
export interface SendOptions {
  /** Rejects to stop the send. */
  readonly check?: (cluster: Cluster, client: ClusterClient) => Promise<unknown>;
  /** By default each snapshot lists everything. */
  readonly mirrors?: Mirrors | undefined;
  /** Lists have failed for `GRACE_MS`, so they are stored as old. By default the send fails, and the stored snapshot stays. */
  readonly isPastGrace?: boolean;
  /** As in `SenderNote`. */
  readonly delayMs?: number | undefined;
  /** By default the function is asked. */
  readonly readers?: (cluster: Cluster) => Promise<Readers | undefined>;
  readonly send?: SendSnapshot;
}

/** Reads what the routings of a cluster need, and stores it. Throws `InputError` when the cluster does not answer, or has too many facts. */
export async function sendFacts(
  fleet: Fleet,
  name: string,
  givenContext?: string,
  options: SendOptions = {},
): Promise<Sent> {
  const { store, project } = fleet;
  const { check, mirrors, isPastGrace = false, delayMs, send = createSendSnapshot() } = options;
  const { readers = (cluster: Cluster) => askFunction(fleet, name, cluster) } = options;

  for (let attempt = 1; attempt <= MOST_ATTEMPTS; attempt++) {
    // Read before the scope: a sender that has an old scope must lose against a command that has sent a new one.
    const head = await readHead(store, name);
    const cluster = await existingCluster(store, name);
    const context = givenContext ?? contextOf(project, name, cluster);
    const scope = cluster.facts?.source === 'snapshot' ? await snapshotScope(fleet, name, cluster) : joinScopes([]);
    // An empty snapshot still replaces an old one, which may hold unneeded objects.
    if (cluster.facts?.source !== 'snapshot' && head.etag === undefined) return { scope, context, failures: [] };

    const client = fleet.cluster(context);
    await check?.(cluster, client);

    // An export cannot see for itself where Roles can be applied (render/namespace-roles.ts).
    const { provider, secretParams, service } = connectionOf(name, cluster);
    const isExported = lastDeliveryOf(fleet.project, name, cluster).kind === 'export';
    const named = await findNamespaces(client, isExported ? namedNamespaces(scope) : [], isPastGrace);

    const stored = () => readStored(store, name, cluster).catch((error: unknown) => void unusable(error));
    const reader = mirrors ?? directReader(client, fleet.now);
    const request = {
      scope,
      newest: cluster.routings ? providedScope(cluster.routings.slice(-1), secretParams) : scope,
      otherAuthorizers: provider !== 'self-managed',
      named,
      reader,
      lister: client,
      stored,
      isPastGrace,
    };
    const sent = await send(request, {
      store,
      name,
      head,
      now: fleet.now(),
      limits: { held: reader.maxBytes, packed: cluster.keys ? MAX_ROUTED_DOCUMENT_BYTES : MAX_PACKED_FACTS_BYTES },
      // The older form drops last states, so a function that does not answer keeps the form that it has.
      readers: async () => (await readers(cluster)) ?? { knowFormat8: head.version === 8 && service === undefined },
      // A sender with its own access to the bucket may write only the key of its snapshot.
      mayHaveBase: mirrors !== undefined && cluster.keys !== undefined,
      isFirstFormat: !cluster.routings,
      sealingKey: project.sealingKey,
      delayMs,
    });

    // R2 takes one write a second, so a busy sender is always first. By now it has begun a snapshot after this call did.
    const isCovered = async (): Promise<boolean> =>
      canonicalJson((await stored())?.scope ?? null) === canonicalJson(sent.scope);
    if (sent.isStored || (attempt === MOST_ATTEMPTS && (await isCovered())))
      return { scope: sent.failures.length > 0 ? scope : sent.scope, context, failures: sent.failures };
  }
  throw new InputError(`somebody else keeps sending facts of the cluster \`${name}\` at the same time`);
}

/**
 * `sendFacts` for a command, which has no next turn. If a list still fails after `GRACE_MS`, the other sources are sent
 * without it. An older function would then take all sources for old, so for that the send fails.
 */
export async function sendFactsOnce(
  fleet: Fleet,
  name: string,
  context?: string,
  options: Pick<SendOptions, 'check'> = {},
): Promise<Sent> {
  try {
    return await sendFacts(fleet, name, context, options);
  } catch (error) {
    if (!(error instanceof ListFailure && error.isPartial)) throw error;

    const readers = await askFunction(fleet, name, await existingCluster(fleet.store, name));
    if (!readers?.knowFormat8) throw error;

    await fleet.sleep(GRACE_MS);
    return sendFacts(fleet, name, context, { ...options, isPastGrace: true, readers: async () => readers });
  }
}

/** What is provided for some routings: all that they need, but Secrets only for a cluster that allows it. */
export function providedScope(routings: readonly { readonly facts?: FactsScope }[], secretParams = false): FactsScope {
  const scope = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  return secretParams ? scope : { ...scope, params: scope.params.filter((one) => !isSecret(one)) };
}

async function snapshotScope(fleet: Fleet, name: string, cluster: Cluster): Promise<FactsScope> {
  if (cluster.routings) return providedScope(cluster.routings, connectionOf(name, cluster).secretParams);
  return withWholeParams(providedScope(await assumedRoutings(fleet, name, cluster)));
}
