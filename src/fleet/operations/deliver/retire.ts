/**
 * Stores the pins of the routings that leave a cluster's document (`runtime/bundle/retired.ts`). They are written
 * before that document, so the function can answer each routing at all times.
 */
import pMap from 'p-map';
import {
  type BundleStore,
  clusterKey,
  encodeRetired,
  FOLDERS,
  LOST_ROUTINGS,
  retiredKey,
  StoreError,
} from '#runtime/bundle';
import { Overtaken } from '../documents/lease.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import type { Plan } from '../plan/plan.ts';

/**
 * Stores the pin of each routing that the plan retires. After a change of the signing key, it first signs the cluster's
 * earlier ones again.
 */
export async function retireRoutings(
  fleet: Fleet,
  { request: { name }, retired, hasLostRoutings }: Plan,
): Promise<void> {
  const { store } = fleet;
  // The cluster's document is written after these, so its signature shows whether they have the present key's.
  const isKeyChanged = !(await fleet.hasPresentSignature(clusterKey(name)));
  if (isKeyChanged)
    await pMap(await store.list(`${FOLDERS.retired}${name}/`), (key) => signAgain(store, key), IN_PARALLEL);

  // This marker tells the function that the cluster has had routings which the store no longer knows.
  if (hasLostRoutings) await replaceObject(store, retiredKey(name, LOST_ROUTINGS), encodeRetired({}));

  // A retired pin is not updated when a trial ends, so it must not name a shadow.
  for (const { shadow: _, ...pin } of retired)
    await replaceObject(store, retiredKey(name, pin.routing), encodeRetired({ pin }));
}

/**
 * Writes a retired routing back, which signs it with the present key. If no trusted key has signed it, its pin is
 * dropped.
 */
async function signAgain(store: BundleStore, key: string): Promise<void> {
  const got = await store.get(key).catch((error: unknown) => {
    if (!(error instanceof StoreError && error.code === 'untrusted')) throw error;
  });
  await replaceObject(store, key, got?.kind === 'object' ? got.bytes : encodeRetired({}));
}

async function replaceObject(store: BundleStore, key: string, bytes: Uint8Array<ArrayBuffer>): Promise<void> {
  const got = await store.get(key, { isUnverified: true });
  const put = await (got.kind === 'object' ? store.putIfMatch(key, bytes, got.etag) : store.putIfAbsent(key, bytes));
  if (put.kind === 'conflict') throw new Overtaken(`somebody else changed \`${key}\` at the same time; try again`);
}
