/** How the function gets the facts of a cluster, and what the cluster must have for that. */

import type { Diagnostic } from '#engine/diagnostics';
import { type JsonObject, stringAt } from '#engine/values';
import { isAddress } from '#fleet/project';
import type { Cluster, LiveFacts } from '#runtime/bundle';
import { type FactsScope, isEmptyScope } from '#runtime/facts';
import { FLOW_CONTROL_GROUP, priorityFor } from '../facts/priority.ts';
import { liveRights } from '../facts/rights.ts';
import { FACTS_MAX_AGE_SECONDS, trustedBy } from '../facts/send.ts';
import { unservedLookups } from '../facts/unserved.ts';
import type { Fleet } from '../fleet.ts';
import { marked } from '../objects/objects.ts';
import { senderKey, senderObjects } from '../pods/sender.ts';
import type { Connection } from '../stored/connection.ts';
import { chooseSenderKey } from './choose-sender.ts';

export interface ChosenFacts {
  readonly source: 'none' | 'live' | 'snapshot';
  /** For the cluster's document. Live facts have none while credentials must be fetched. */
  readonly field?: Cluster['facts'];
  /** The service account and its roles; for a snapshot in a bucket also the Deployment that sends it. */
  readonly objects: readonly JsonObject[];
  /** The Secret with the key of the sender, unless only the cluster has that key. */
  readonly secrets: readonly JsonObject[];
  /** What that key is derived from. */
  readonly salt?: string;
  /** What `sender: true` adds to `objects`, and the key of that sender. */
  readonly prober?: { readonly key: string; readonly objects: readonly JsonObject[] };
  readonly warnings?: readonly Diagnostic[];
}

interface Circumstances {
  /** Without access to the cluster, no token of a service account can be fetched. */
  readonly hasAccess: boolean;
  readonly rotates: boolean;
  readonly kubernetes: string;
}

export async function chooseFacts(
  fleet: Fleet,
  name: string,
  before: Pick<Cluster, 'facts' | 'connection'> | undefined,
  connection: Connection,
  scope: FactsScope,
  circumstances: Circumstances,
): Promise<ChosenFacts> {
  const chosen = await chooseSource(fleet, name, before, connection, scope, circumstances);
  const client = circumstances.hasAccess ? fleet.cluster(connection.context) : undefined;
  const unserved = client ? await unservedLookups(client, scope) : [];
  // Without objects there is no account: the sender runs with somebody's kubeconfig.
  const priority = chosen.objects.length > 0 ? await priorityFor(circumstances.kubernetes, client) : undefined;
  return {
    ...chosen,
    objects: [...chosen.objects, ...(priority?.objects ?? []).map(marked)],
    warnings: [
      ...unserved.map((message): Diagnostic => ({ severity: 'warning', code: 'unserved-look-up', message })),
      ...(priority?.warnings ?? []),
    ],
  };
}

async function chooseSource(
  fleet: Fleet,
  name: string,
  before: Pick<Cluster, 'facts' | 'connection'> | undefined,
  connection: Connection,
  scope: FactsScope,
  { hasAccess, rotates }: Circumstances,
): Promise<ChosenFacts> {
  const { project } = fleet;
  const live = before?.facts?.source === 'live' ? before.facts : undefined;
  if (connection.facts === 'live' && project.sealingKey !== undefined && (hasAccess || live)) {
    if (isEmptyScope(scope)) return NO_FACTS;
    const isOld = live && hasAccess && (await hasNewAuthority(fleet, connection.context, live));
    return { source: 'live', field: isOld ? undefined : live, objects: liveRights(scope).map(marked), secrets: [] };
  }
  const { key, derived } = await chooseSenderKey(fleet, name, before, connection, rotates);
  const field = { source: 'snapshot', maxAgeSeconds: FACTS_MAX_AGE_SECONDS, key } as const;
  const salt = derived && { salt: derived.salt };
  if (!isAddress(project.store)) return { source: 'snapshot', field, ...salt, objects: [], secrets: [] };
  return {
    source: 'snapshot',
    field,
    ...salt,
    objects: senderObjects(project, name, scope, key).map(marked),
    secrets: derived ? [senderKey(derived.pem)] : [],
  };
}

/** The `objects` of chosen facts, with no more rights than a smaller scope needs. */
export function objectsWithin(
  { project }: Fleet,
  name: string,
  { source, field, objects, prober }: ChosenFacts,
  scope: FactsScope,
): readonly JsonObject[] {
  if (objects.length === 0 || source === 'none') return objects;
  const [key = ''] = field ? trustedBy({ facts: field }) : [];
  const priority = objects.filter((one) => stringAt(one, 'apiVersion').startsWith(FLOW_CONTROL_GROUP));
  return [
    ...(source === 'live' ? liveRights(scope) : senderObjects(project, name, scope, key)).map(marked),
    ...priority,
    ...(prober?.objects ?? []),
  ];
}

/** Whether the kubeconfig has another certificate authority for the same address. During a rotation the old one still works. */
async function hasNewAuthority(fleet: Fleet, context: string, live: LiveFacts): Promise<boolean> {
  const { server, certificate = live.certificate } = await fleet
    .cluster(context)
    .endpoint()
    .catch(() => live);
  return server === live.server && certificate !== live.certificate;
}

export const NO_FACTS: ChosenFacts = { source: 'none', objects: [], secrets: [] };
