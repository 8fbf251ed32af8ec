/**
 * Sends the snapshot of a cluster's facts. This file works out from the cluster's document what the snapshot must hold,
 * and leaves the rest to `#snapshots`.
 */

import type { ClusterClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type Cluster, canonicalJson, MAX_ROUTED_DOCUMENT_BYTES } from '#runtime/bundle';
import { type FactsScope, isSecret, joinScopes, MAX_PACKED_FACTS_BYTES } from '#runtime/facts';
import {
  createSendSnapshot,
  directReader,
  findNamespaces,
  ListFailure,
  MIRROR_TIMES,
  type Mirrors,
  namedNamespaces,
  readHead,
  readStored,
  type SendSnapshot,
} from '#snapshots';
import { existingCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf } from '../documents/connection.ts';
import { recordedWayOf } from '../documents/last-delivery.ts';
import { returnIfUnusable } from '../documents/reports.ts';
import type { Fleet } from '../fleet.ts';
import { assumedRoutings } from './older-snapshot.ts';
import { askReadLimit, type ReadLimit } from './read-limit.ts';

export interface SentFacts {
  /** The facts that the snapshot holds, or should hold if there are `failures`. Empty when the cluster needs none. */
  readonly scope: FactsScope;
  /** The cluster's kubectl context. */
  readonly context: string;
  /** What could not be read. The rest was sent. */
  readonly failures: readonly string[];
}

const MOST_ATTEMPTS = 3;

/**
 * How long a list must fail before its source is stored as old. That is two retries of a sender, so one lost connection
 * changes nothing.
 */
export const GRACE_MS = MIRROR_TIMES.graceMs;

/** The options in which a sender's snapshot differs from a command's. */
export interface SendOptions {
  /** Runs before the cluster's objects are read, and rejects to stop the send. */
  readonly check?: (cluster: Cluster, client: ClusterClient) => Promise<unknown>;
  /** The copies in memory that a sender's watches keep current. Without them, each snapshot lists everything. */
  readonly mirrors?: Mirrors | undefined;
  /**
   * Set once lists have failed for `GRACE_MS`: their sources are then stored as old. Without it, a failed list fails
   * the send, and the stored snapshot stays.
   */
  readonly isPastGrace?: boolean;
  /** Set by a sender that watches the cluster: a change reaches the store within this time. The snapshot notes it. */
  readonly delayMs?: number | undefined;
  /** Tells how large a snapshot the function can read. By default the function is asked. */
  readonly readLimit?: () => Promise<ReadLimit | undefined>;
  /** Stores the snapshot. It remembers what it has stored, so a sender passes the same one each time. */
  readonly send?: SendSnapshot;
}

/**
 * Reads the facts that a cluster's routings need, and stores them as its snapshot. If another writer was first, it
 * starts again, for up to `MOST_ATTEMPTS` attempts.
 *
 * Throws `InputError` if the cluster does not answer or has too many facts, or if other writers win every time.
 */
export async function sendFacts(
  fleet: Fleet,
  name: string,
  givenContext?: string,
  options: SendOptions = {},
): Promise<SentFacts> {
  const { store, project } = fleet;
  const { check, mirrors, isPastGrace = false, delayMs, send = createSendSnapshot() } = options;
  const { readLimit = () => askReadLimit(fleet) } = options;

  for (let attempt = 1; attempt <= MOST_ATTEMPTS; attempt++) {
    // `head` has the etag and the time of the stored snapshot; it is not `head.json`. Read it before the scope, so
    // that the write of a sender with an old scope fails if a command has stored a snapshot with a new one meanwhile.
    const head = await readHead(store, name);
    const cluster = await existingCluster(store, name);
    const context = givenContext ?? contextOf(project, name, cluster);
    const scope = cluster.facts?.source === 'snapshot' ? await snapshotScope(fleet, name, cluster) : joinScopes([]);
    // A cluster without snapshots gets an empty one if it has an old one, which may hold unneeded objects.
    if (cluster.facts?.source !== 'snapshot' && head.etag === undefined) return { scope, context, failures: [] };

    const client = fleet.cluster(context);
    await check?.(cluster, client);

    // For an exported cluster, the snapshot also says which of the named namespaces exist. An export cannot see for
    // itself where Roles can be applied (render/namespace-roles.ts).
    const { provider, secretParams, service, record } = connectionOf(name, cluster);
    const { needsNamespaceReport } = recordedWayOf(record);
    const named = await findNamespaces(client, needsNamespaceReport ? namedNamespaces(scope) : [], isPastGrace);

    const stored = () => readStored(store, name, cluster).catch((error: unknown) => void returnIfUnusable(error));
    const reader = mirrors ?? directReader(client, fleet.now);
    const request = {
      scope,
      // Lists outside of this may be forbidden: an export removes the rights that only older routings need.
      newest: cluster.routings ? providedScope(cluster.routings.slice(-1), secretParams) : scope,
      // A provider's IAM can allow what RBAC does not, so the snapshot's roles cannot prove that a user lacks a right.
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
      // A cluster with `keys` uploads through the function, which has a limit of its own.
      limits: { held: reader.maxBytes, packed: cluster.keys ? MAX_ROUTED_DOCUMENT_BYTES : MAX_PACKED_FACTS_BYTES },
      // The function's limit does not count for a cluster whose reviews another server decides.
      maxReadBytes: async () => (service === undefined ? (await readLimit())?.maxBytes : undefined),
      // A sender with its own access to the bucket may write only the key of its snapshot.
      mayHaveBase: mirrors !== undefined && cluster.keys !== undefined,
      sealingKey: project.sealingKey,
      delayMs,
    });

    // A command can lose every attempt to a busy sender, because R2 accepts only one write a second. But by the last
    // attempt, the winner has begun a snapshot after this call did. That is new enough, if it has the same scope.
    const isCovered = async (): Promise<boolean> =>
      canonicalJson((await stored())?.scope ?? null) === canonicalJson(sent.scope);
    if (sent.isStored || (attempt === MOST_ATTEMPTS && (await isCovered())))
      return { scope: sent.failures.length > 0 ? scope : sent.scope, context, failures: sent.failures };
  }
  throw new InputError(`somebody else keeps sending facts of the cluster \`${name}\` at the same time`);
}

/**
 * Calls `sendFacts` for a command, which unlike a sender does not try again later. If only some lists fail, it waits
 * for `GRACE_MS` and sends again, this time without the sources that still fail.
 */
export async function sendFactsOnce(
  fleet: Fleet,
  name: string,
  context?: string,
  options: Pick<SendOptions, 'check'> = {},
): Promise<SentFacts> {
  try {
    return await sendFacts(fleet, name, context, options);
  } catch (error) {
    if (!(error instanceof ListFailure && error.isPartial)) throw error;

    await fleet.sleep(GRACE_MS);
    return sendFacts(fleet, name, context, { ...options, isPastGrace: true });
  }
}

/**
 * Returns the facts that are provided for some routings: all that they need, but Secrets only with `secretParams`.
 *
 * The snapshot's content, the rights to read it (render/render.ts) and the tests for missing facts (render/stages.ts,
 * state/facts-condition.ts) all come from this, so that they agree.
 */
export function providedScope(routings: readonly { readonly facts?: FactsScope }[], secretParams = false): FactsScope {
  const scope = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  return secretParams ? scope : { ...scope, params: scope.params.filter((param) => !isSecret(param)) };
}

async function snapshotScope(fleet: Fleet, name: string, cluster: Cluster): Promise<FactsScope> {
  if (cluster.routings) return providedScope(cluster.routings, connectionOf(name, cluster).secretParams);
  return providedScope(await assumedRoutings(fleet, name, cluster));
}
