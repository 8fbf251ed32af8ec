/**
 * Recovers the credentials of an exported cluster after the store is lost. An export cannot read the token from the
 * cluster's webhooks, so Chart.yaml says how to derive it again. Its salts and digests are of no use without the
 * signing key.
 */

import * as v from 'valibot';
import { InputError } from '#engine/diagnostics';
import { readBy } from '#engine/schema';
import { type JsonObject, stringAt } from '#engine/values';
import type { CredentialsMode, DeclaredCluster } from '#fleet/project';
import { type Cluster, isDigest } from '#runtime/bundle';
import { readCluster, wasRemoved } from '../documents/clusters.ts';
import { connectionOf, senderKeyOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { failsClosed, installedIn } from '../objects/installed.ts';
import { tokenDigest } from '../tokens.ts';
import type { Exported } from './folder.ts';

/**
 * What `chartAnnotations` writes. Such charts stay in users' repositories, so a new field must be optional.
 * Helm allows only strings as annotations.
 */
const CHART = v.object({
  annotations: v.object({
    tokenDigests: v.pipe(
      v.string(),
      v.check((text) => text.split(' ').every(isDigest)),
    ),
    salt: v.string(),
    factsSalt: v.exactOptional(v.string()),
    factsKey: v.exactOptional(v.string()),
    /**
     * Absent in older files. Those failed closed only after a probe, so their webhooks tell. Newer webhooks do not,
     * because a prefilter fails closed without a probe.
     */
    mayFailClosed: v.exactOptional(v.string()),
  }),
});

interface Declaration {
  readonly name: string;
  readonly settings: DeclaredCluster;
  readonly credentials: CredentialsMode;
  readonly rotates?: boolean;
}

/** Returns the annotations for Chart.yaml that `recoverExport` reads. */
export function chartAnnotations({ name, credentials }: Declaration, cluster: Cluster): JsonObject {
  const { salt = '', factsSalt, mayFailClosed = false } = connectionOf(name, cluster).record;
  // Git has the credentials of a joined cluster.
  if (credentials.kind === 'joined') return { mayFailClosed: String(mayFailClosed) };
  const factsKey = senderKeyOf(name, cluster);
  return {
    tokenDigests: cluster.tokens.join(' '),
    salt,
    mayFailClosed: String(mayFailClosed),
    ...(factsKey && { factsKey, ...(factsSalt && { factsSalt }) }),
  };
}

/**
 * Rebuilds the credentials in a cluster's document from its exported files. Returns `undefined` unless the cluster has
 * files and the store has lost it. Throws `InputError` if its token cannot be recovered and `rotates` is not set.
 */
export async function recoverExport(
  fleet: Fleet,
  { name, settings, credentials, rotates }: Declaration,
  { chart, secrets, webhooks }: Exported,
): Promise<Pick<Cluster, 'tokens' | 'facts' | 'connection'> | undefined> {
  if (!chart || (await readCluster(fleet.store, name)) || (await wasRemoved(fleet.store, name))) return undefined;

  const isClosed = failsClosed(webhooks);
  if (credentials.kind === 'joined')
    return {
      tokens: [],
      connection: { record: { mayFailClosed: stringAt(chart, 'annotations', 'mayFailClosed') === 'true' } },
    };

  const read = readBy(CHART, chart);
  if ('value' in read) {
    const { tokenDigests, factsKey: key, mayFailClosed = String(isClosed), ...salts } = read.value.annotations;
    return {
      tokens: tokenDigests.split(' '),
      ...(key && { facts: { source: 'snapshot', key } }),
      connection: { record: { ...salts, mayFailClosed: mayFailClosed === 'true' } },
    };
  }

  // The files lack the annotations. Look for the token in the cluster and the secrets.
  const installed = await installedIn(fleet.cluster(settings.context ?? name), name).catch(() => undefined);
  const tokens = [...(installed?.tokens ?? []), stringAt(secrets[0], 'stringData', 'POSTERN_TOKEN')].filter(Boolean);
  if (tokens.length === 0 && !rotates)
    throw new InputError(
      'the store has lost its token: sync once with access to the cluster, or add --rotate and update its Secret at once',
    );
  return { tokens: [...new Set(tokens.map(tokenDigest))], connection: { record: { mayFailClosed: isClosed } } };
}
