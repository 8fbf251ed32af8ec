/** Says which documents depend on which signing key, so that nobody removes a key that is still needed. */

import pMap from 'p-map';
import { channelKey, clusterKey, factsKey, verifiedDocument } from '#runtime/bundle';
import { readClusters, relevantChannelNames } from '../documents/clusters.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import type { HealthFinding } from './checks.ts';

const CHECK = 'signing key';

/**
 * Returns one finding for each of the project's `publicKeys`, or none if it has only one. A finding is a warning if this
 * machine signs with another key. Rejects with `StoreError`.
 */
export async function signingKeyFindings(fleet: Fleet): Promise<readonly HealthFinding[]> {
  const { store, project, signer } = fleet;
  if (project.publicKeys.length < 2) return [];

  const clusters = [...(await readClusters(store)).clusters.keys()];
  const channels = await relevantChannelNames(store);
  const documents = [...channels.map(channelKey), ...clusters.map(clusterKey), ...clusters.map(factsKey)];
  const signedBy = await pMap(documents, (document) => keyThatSigned(fleet, document), IN_PARALLEL);

  return project.publicKeys.map((key): HealthFinding => {
    const signed = documents.filter((_, index) => signedBy[index] === key);
    if (signed.length === 0) return { check: CHECK, result: 'ok', message: `nothing needs ${key}` };

    const message = `${key} is needed for ${signed.join(', ')}`;
    if (!signer || signer.publicKey === key) return { check: CHECK, result: 'ok', message };

    const fix = 'Before you remove that key, publish each such channel again, and sync or connect each such cluster';
    return { check: CHECK, result: 'ok', message: `${message}. ${fix}`, warning: true };
  });
}

/** Returns `undefined` for a missing document, and for one that no key of the project has signed, such as a sender's. */
async function keyThatSigned({ store, project }: Fleet, document: string): Promise<string | undefined> {
  const got = await store.get(document, { isUnverified: true });
  if (got.kind !== 'object') return undefined;

  for (const key of project.publicKeys) {
    const verified = await verifiedDocument(document, got.bytes, [key]).catch(() => undefined);
    if (verified) return key;
  }
  return undefined;
}
