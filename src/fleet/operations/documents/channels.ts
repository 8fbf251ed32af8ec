/** Reads the channels of a project, their revisions and their bundles. */

import { shortDigest } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import {
  type BundleStore,
  type Candidate,
  type Channel,
  FOLDERS,
  readChannel,
  readRevision,
  type StoredChannel,
  StoreError,
} from '#runtime/bundle';
import { fetchBundle } from '../bundles/bundles.ts';
import type { Fleet } from '../fleet.ts';

/**
 * Reads the policies that a channel has now. Returns `undefined` if its bundle is lost or damaged, since that must not
 * keep people from publishing a new one. Rejects with `StoreError` if the store does not answer.
 */
export async function policiesOf(
  store: BundleStore,
  found: { readonly channel: Pick<Channel, 'digest'> } | undefined,
): Promise<CompiledPolicies | undefined> {
  if (!found) return undefined;
  try {
    return (await fetchBundle(store, found.channel.digest)).bundle.compiled;
  } catch (error) {
    if (error instanceof StoreError && error.code === 'unavailable') throw error;
    return undefined;
  }
}

/** Formats a candidate for messages: `sha256-0123… for dev-1, dev-2`. */
export function candidateText({ digest, clusters, percent, shadow }: Candidate): string {
  const share = percent === undefined ? [] : [`${percent} % of the clusters`];
  const names = clusters ? [clusters.join(', ') || 'none'] : [];
  const scope = shadow ? 'as a shadow' : `for ${[...share, ...names].join(': ')}`;
  return `${shortDigest(digest)} ${scope}`;
}

/** A channel that must exist. Throws `InputError`. */
export async function existingChannel(store: BundleStore, name: string): Promise<StoredChannel> {
  const found = await readChannel(store, name);
  if (found) return found;
  const names = await channelNames(store);
  const known = names.length === 0 ? 'the store has none yet' : `there are ${names.join(', ')}`;
  throw new InputError(`the channel \`${name}\` does not exist; ${known}`);
}

export async function channelNames(store: BundleStore): Promise<readonly string[]> {
  return listDocumentNames(store, FOLDERS.channels);
}

/** How many characters of a channel's name the names of its holding channels have kept. */
const KEPT_OF_NAME = 44;

/**
 * Whether a name is that of a holding channel, such as `stable.held-at-7`. No command makes one, but a store can have
 * them: each is a copy of a revision, for clusters whose Pods could not read the next one.
 */
export function isHoldingChannel(name: string): boolean {
  return /\.held-at-\d+$/.test(name);
}

/**
 * Returns the channel that a holding channel was made from: `stable` for `stable.held-at-7`. Any other name is returned
 * unchanged, and so is one whose first part may have been cut.
 */
export function channelBeforeHolding(name: string): string {
  const start = isHoldingChannel(name) ? name.slice(0, name.lastIndexOf('.')) : name;
  return start.length < KEPT_OF_NAME ? start : name;
}

export async function listDocumentNames(store: BundleStore, folder: string): Promise<readonly string[]> {
  const names = (await store.list(folder)).map((key) => key.slice(folder.length));
  return names.filter((name) => !name.includes('/')).map((name) => name.replace(/\.json$/, ''));
}

/** Whether functions refuse a channel because it is too old. */
export function isExpired({ expires }: Channel, now: number): boolean {
  return expires !== undefined && now > Date.parse(expires);
}

/** RFC 3339 of a time in milliseconds. */
export function iso(time: number): string {
  return new Date(time).toISOString();
}

/** Reads the revision before this one. For a rollback, that is the one before the revision that it restored. */
async function revisionBefore(store: BundleStore, name: string, channel: Channel): Promise<Channel> {
  const number = (channel.restored ?? channel.revision) - 1;
  if (number < 1) throw new InputError(`the channel \`${name}\` has no earlier bundle`);
  return revisionOf(store, name, number);
}

/**
 * Walks back to the newest revision that has another bundle than `channel`, or other labels for a cluster. Revisions
 * that only changed the candidate are skipped. Throws `InputError` if the history has none.
 */
export async function previousRevision(store: BundleStore, name: string, channel: Channel): Promise<Channel> {
  let found = channel;
  while (found.digest === channel.digest) {
    const { relabels } = found;
    found = await revisionBefore(store, name, found);
    if (relabels) break;
  }
  return found;
}

/** The last revision before a candidate was published. */
export async function revisionWithoutCandidate(store: BundleStore, name: string, channel: Channel): Promise<Channel> {
  let found = channel;
  while (found.candidate) found = await revisionBefore(store, name, found);
  return found;
}

/** One revision that must exist. Throws `InputError`, and `StoreError` when the store does not answer. */
export async function revisionOf(store: BundleStore, name: string, number: number): Promise<Channel> {
  const hint = `\`postern history ${name}\` lists those for --to`;
  const revision = await readRevision(store, name, number).catch((error: Error) => {
    if (error instanceof StoreError && error.code === 'unavailable') throw error;
    throw new InputError(`revision ${number} of the channel \`${name}\` cannot be read: ${error.message}; ${hint}`);
  });
  if (revision) return revision;
  throw new InputError(`the channel \`${name}\` has no revision ${number}; ${hint}`);
}

/**
 * Reads a revision of the history. `undefined` if its copy is missing, damaged, or signed by a key that no longer
 * counts.
 */
export function revisionIfKept(store: BundleStore, name: string, revision: number): Promise<Channel | undefined> {
  return readRevision(store, name, revision).catch((error: unknown) => {
    if (error instanceof StoreError && error.code === 'unavailable') throw error;
    return undefined;
  });
}

/**
 * Returns the revision that a rollback would restore once the channel has no candidate: `previousRevision`, or
 * `undefined` if the history has none.
 */
export async function rollbackTarget({ store }: Fleet, name: string, channel: Channel): Promise<Channel | undefined> {
  try {
    return await previousRevision(store, name, channel);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}
