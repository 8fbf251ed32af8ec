/** How the function gets the facts of a cluster. */

import type { Cluster, ClusterRouting } from '#runtime/bundle';
import { isEmptyScope } from '#runtime/facts';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';
import type { Connection } from '../documents/connection.ts';
import { providedScope } from '../facts/send.ts';
import type { FactsSource, Installation } from '../installation/installation.ts';
import type { RenderInput } from './input.ts';

/** Decides how the function gets the cluster's facts. `routings` are those of the cluster's next document. */
export function factsSource(
  input: RenderInput,
  connection: Connection,
  routings: readonly ClusterRouting[],
): FactsSource {
  if (!routings.some(({ facts }) => facts)) return 'none';
  if (usesSnapshots(input, connection)) return 'snapshot';
  // Secrets are provided only with `secretParams`, so there may be nothing left to read.
  return isEmptyScope(providedScope(routings, connection.secretParams)) ? 'none' : 'live';
}

/**
 * Whether facts, if any are needed, come in snapshots. Live facts need the token of a service account, which only a
 * command with access to the cluster can fetch. So an export keeps live facts if the cluster has them, but cannot start
 * them.
 */
export function usesSnapshots(
  {
    request,
    published: {
      documents: { last },
    },
    given,
  }: RenderInput,
  connection: Connection,
): boolean {
  // `any` means that this command has access to the cluster.
  const hasToken = given.facts === 'any' || last?.facts?.source === 'live';

  switch (request.facts.kind) {
    case 'live':
      return !hasToken;
    case 'detected':
      return !hasToken || connection.facts === 'snapshot';
    case 'snapshot':
      return true;
  }
}

/**
 * Returns the field `facts` of the cluster's next document. It is `undefined` without facts, and for live facts whose
 * credentials the delivery must first fetch from the cluster.
 */
export function factsField(
  {
    published: {
      documents: { last },
    },
    given,
  }: RenderInput,
  { source, credentials }: Installation,
): Cluster['facts'] {
  if (source === 'snapshot') return { source, maxAgeSeconds: FACTS_MAX_AGE_SECONDS, key: credentials.senderKey };

  const keepsCredentials = source === 'live' && last?.facts?.source === 'live' && !given.hasNewAuthority;
  return keepsCredentials ? last.facts : undefined;
}
