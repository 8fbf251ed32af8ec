/**
 * Keeps a key in a service, `ed25519-sha256:…`, from readers before store format 11. They cannot verify what it signs.
 * With such a key in its list, a function or a local copy does not start, and a sender keeps its former settings.
 */

import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { FIRST_FORMAT, StoreError } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import { requireDeployed } from '../documents/deployed.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { type OlderReader, olderReaderIn } from './older-readers.ts';

/**
 * Throws `InputError` while the function or a reporting Pod is too old for `key`. Rejects with `StoreError`, except in a
 * new project: that takes the key first, so that its setup script uploads no private key.
 */
export async function refuseOlderReaders(fleet: Fleet, key: string): Promise<void> {
  try {
    await requireDeployed(fleet, FIRST_FORMAT.digestKeys);
    refuseOlderPods(await podsWithoutDigestKeys(fleet), key);
  } catch (error) {
    if (!(error instanceof StoreError && isBeforeSetup(fleet, error))) throw error;
    fleet.notify(
      `not checked whether a function or a Pod is too old for this key, which does not matter in a new project: ${error.message}`,
    );
  }
}

/** A project gets its `url` with the first deployment, unless it has a domain of its own. */
function isBeforeSetup({ project }: Fleet, { cause }: StoreError): boolean {
  return project.url === undefined || (cause instanceof Error && cause.name === 'NoSuchBucket');
}

/** Finds the Pods that are too old for such a key, and still report. Rejects with `StoreError`. */
export async function podsWithoutDigestKeys(fleet: Fleet): Promise<readonly OlderReader[]> {
  const { clusters } = await readClusters(fleet.store);
  const readers = await pMap(
    clusters,
    ([name, cluster]) => olderReaderIn(fleet, name, cluster, FIRST_FORMAT.digestKeys),
    IN_PARALLEL,
  );
  return readers.flatMap((reader) => (reader && !reader.isSilent ? [reader] : []));
}

export function olderPodsText(pods: readonly OlderReader[], key: string): string {
  const names = pods.map(({ text }) => text);
  return `${someOf(names, 'clusters')} cannot use a key like ${key}`;
}

/** Throws `InputError` if there are such `pods`. */
export function refuseOlderPods(pods: readonly OlderReader[], key: string): void {
  if (pods.length === 0) return;
  throw new InputError(
    `upgrade first: ${olderPodsText(pods, key)}, so nothing was changed. Sync with your present key, which gives postern's Pods the \`image\` of this version. Once they have reported with it, run this again`,
  );
}
