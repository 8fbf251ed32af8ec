/**
 * Applies and deletes native copies in a safe order. A native binding denies everything while the API server does not
 * see its param. So param watches, which make the API server watch a kind of param, are applied well before the
 * bindings. And the params that the connection record lists are deleted well after them.
 */

import { type ClusterClient, type ObjectReference, referenceOf } from '#cluster-client';
import { isParamWatch } from '#compiler/native';
import type { JsonObject } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { joinReferences } from '../objects/objects.ts';
import type { Plan } from '../plan/plan.ts';
import { updateRecord } from './record.ts';

/**
 * k8s: the API server reads its policies once a second, and only then begins to watch their params. It reports neither.
 */
const SETTLE_MS = 5_000;

/** Whether an object is a param watch, or a param: anything that is neither a policy nor a binding. */
const isForParams = (reference: ObjectReference): boolean =>
  isParamWatch(reference) || !reference.kind.includes('AdmissionPolicy');

/** Applies native objects: first the param watches and params, and after `SETTLE_MS` the policies and bindings. */
export function applyNative(fleet: Fleet, client: ClusterClient, objects: readonly JsonObject[]): Promise<void> {
  return inTwoSteps(fleet, objects, (object) => isForParams(referenceOf(object)), client.apply);
}

/** Applies native objects, and then waits until the API server has had the time to load them. */
export async function applyNativeAndWait(
  fleet: Fleet,
  client: ClusterClient,
  objects: readonly JsonObject[],
): Promise<void> {
  await applyNative(fleet, client, objects);
  await fleet.sleep(SETTLE_MS);
}

/** Deletes native objects: first the policies and bindings, and after `SETTLE_MS` their params. */
export function pruneNative(
  fleet: Fleet,
  client: ClusterClient,
  references: readonly ObjectReference[],
): Promise<void> {
  return inTwoSteps(fleet, references, (reference) => !isForParams(reference), client.delete);
}

/**
 * Adds a plan's native objects to the record of the stored `cluster`, and returns its updated document. Call it before
 * they are applied, so that the next sync finds them if this command is killed.
 */
export function recordNative(fleet: Fleet, plan: Plan, cluster: Cluster): Promise<Cluster> {
  const native = joinReferences(nativeReferences(plan), plan.connection.record.native);
  return updateRecord(fleet, plan.request.name, cluster, { native });
}

/**
 * The native objects to record, so that a later sync can prune them. A param watch must never be pruned: it is a policy
 * that matches nothing, and keeps the API server watching a kind of param.
 */
export function nativeReferences({ nativeCopies }: Plan): readonly ObjectReference[] {
  return nativeCopies.objects.map(referenceOf).filter((reference) => !isParamWatch(reference));
}

async function inTwoSteps<Item>(
  { sleep }: Fleet,
  items: readonly Item[],
  isFirst: (item: Item) => boolean,
  change: (batch: readonly Item[]) => Promise<void>,
): Promise<void> {
  const first = items.filter(isFirst);
  const second = items.filter((item) => !isFirst(item));

  await change(first);
  if (first.length > 0 && second.length > 0) await sleep(SETTLE_MS);
  await change(second);
}
