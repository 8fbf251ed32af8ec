/** What a user can ask of a channel, and the content that the channel then gets. */

import { createHash } from 'node:crypto';
import { InputError } from '#engine/diagnostics';
import { order } from '#engine/values';
import type { BundleStore } from '#runtime/bundle';
import {
  type Candidate,
  type Channel,
  type Cluster,
  type EncodedBundle,
  isName,
  readChannel,
  type StoredChannel,
} from '#runtime/bundle';
import { existingChannel, previousRevision, revisionOf, revisionWithoutCandidate } from '../documents/channels.ts';
import { declaredIn } from '../documents/connection.ts';
import { wasPublishedAsFile } from '../documents/published-files.ts';
import {
  CANDIDATE_PROMOTION_REASON,
  CANDIDATE_REASON,
  PUBLISH_REASON,
  promotionReason,
} from '../documents/revision-reasons.ts';
import type { Fleet } from '../fleet.ts';
import { without } from '../without.ts';
import type { Way } from './guards.ts';
import { type ChannelMember, labelsAfter } from './members.ts';

/** What all intents have: the channel, and the flags that overrule a guard. */
interface IntentBase {
  readonly channel: string;
  /** The command that asks, unless it has the name of the intent's kind. */
  readonly command?: 'sync' | 'compile' | 'connect';
  /** `--allow-deletion`: policies and bindings may be removed, but not by sources from a bundle that was a file. */
  readonly allowDeletion?: boolean;
  /** `--allow-any-loss`: that too, and a cluster may lose a Deny binding through a label, a selector or a wide exception. */
  readonly allowAnyLoss?: boolean;
  /** `--allow-failing`: a policy may refuse every request. */
  readonly allowFailing?: boolean;
  /** `--republish`: the move may undo a rollback. */
  readonly republishes?: boolean;
}

/** A bundle to publish, with what only its sources show. */
export interface BundleToPublish extends EncodedBundle {
  /** The names of its exceptions that lack their `namespaces`. In a bundle, `["*"]` looks the same. */
  readonly exceptionsWithoutNamespaces?: readonly string[];
}

/** What to do to a channel. */
export type Intent = IntentBase &
  (
    | {
        readonly kind: 'publish';
        readonly bundle: BundleToPublish;
        /** The bundle was given as a file, so the project's sources may have other policies. */
        readonly isFromFile?: boolean;
        /** The command has named its paths, which need not be the project's sources. */
        readonly isFromPaths?: boolean;
        /** Makes it a canary or a shadow. */
        readonly candidate?: Omit<Candidate, 'digest'> | undefined;
        /**
         * When the revision expires: RFC 3339, or `never`. By default it gets the same lifetime as the current revision.
         */
        readonly expires?: string | undefined;
        /** The clusters that get their declared labels; by default all. */
        readonly relabelled?: readonly string[] | undefined;
        /** Clears the channel's list of rollbacks. Only a sync does that. */
        readonly settlesRollbacks?: boolean;
        /** The channel's present candidate stays. */
        readonly keepsCandidate?: boolean;
      }
    /** `from` is another channel, or the same one for its candidate. */
    | { readonly kind: 'promote'; readonly from: string }
    /** Gives these clusters their declared labels, and keeps the bundles. */
    | { readonly kind: 'relabel'; readonly clusters: readonly string[] }
    | { readonly kind: 'rollback'; readonly to?: number | undefined }
  );

/** Returns the column of `GUARDS` that applies to an intent. */
export function wayOf(intent: Intent): Way {
  if (intent.kind === 'rollback') return 'rollback';
  if (intent.command === 'connect') return 'connect';
  return intent.kind === 'publish' && intent.command === 'sync' && intent.candidate?.shadow ? 'shadow' : 'publish';
}

/** Whether the bundle `digest` of a move was published as a file: now, or to the channel that it comes from. */
export async function bringsFile(store: BundleStore, intent: Intent, digest: string): Promise<boolean> {
  if (intent.kind === 'publish') return intent.isFromFile === true;
  return wasPublishedAsFile(store, intent.kind === 'promote' ? intent.from : intent.channel, digest);
}

/** What a move, that is a publish, promotion, rollback or change of labels, starts from and leads to. */
export interface MoveTarget {
  /** The channel as it is stored now, if it exists. */
  readonly found: StoredChannel | undefined;
  /** The fields of the next revision. Its `restored` is the number of the revision that a rollback goes back to. */
  readonly content: Pick<Channel, 'digest' | 'labels' | 'candidate' | 'reason' | 'restored'>;
  /** The revision that a rollback goes back to. */
  readonly restored?: Channel;
}

/**
 * Works out the content that an intent gives its channel. `clusters` has all clusters of the store. Throws
 * `InputError`.
 */
export async function resolveMoveTarget(
  fleet: Fleet,
  intent: Intent,
  clusters: ReadonlyMap<string, Cluster>,
  members: readonly ChannelMember[],
): Promise<MoveTarget> {
  if (!isName(intent.channel))
    throw new InputError(`invalid channel name \`${intent.channel}\`: use a-z, 0-9, dots and dashes`);

  switch (intent.kind) {
    case 'rollback':
      return restorationTarget(fleet, intent);
    case 'relabel':
      return relabelTarget(fleet, intent, members);
    case 'promote':
      return promotionTarget(fleet, intent, members);
    case 'publish':
      return publicationTarget(fleet, intent, clusters, members);
  }
}

type IntentTo<Kind extends Intent['kind']> = Extract<Intent, { readonly kind: Kind }>;

async function restorationTarget({ store }: Fleet, { channel: name, to }: IntentTo<'rollback'>): Promise<MoveTarget> {
  const found = await existingChannel(store, name);
  const findDefault = found.channel.candidate ? beforeCandidate : previousRevision;
  const restored = await (to === undefined ? findDefault(store, name, found.channel) : revisionOf(store, name, to));

  // A rollback restores no canary, so it must not restore the pins of one. A gap in the history does not stop it.
  const { pins = [] } = await revisionWithoutCandidate(store, name, restored).catch((error: unknown) => {
    if (error instanceof InputError) return restored;
    throw error;
  });

  const { digest, revision, labels = [] } = restored;
  // If that revision was itself a rollback, note the one that it restored. A further rollback goes on from there.
  const content = { digest, labels, reason: `rollback to ${revision}`, restored: restored.restored ?? revision };
  return { found, restored: { ...restored, pins }, content };
}

async function relabelTarget(
  { store }: Fleet,
  intent: IntentTo<'relabel'>,
  members: readonly ChannelMember[],
): Promise<MoveTarget> {
  const found = await existingChannel(store, intent.channel);
  const { digest, candidate } = found.channel;

  const labels = labelsAfter(found.channel, members, intent.clusters);
  const kept = candidate && { candidate: relabelCandidate(candidate, members, intent.clusters) };
  return { found, content: { digest, labels, ...kept, reason: 'change labels' } };
}

async function promotionTarget(
  { store }: Fleet,
  { channel: name, from }: IntentTo<'promote'>,
  members: readonly ChannelMember[],
): Promise<MoveTarget> {
  const source = await existingChannel(store, from);
  const { digest, revision, candidate } = source.channel;

  if (from !== name) {
    const found = await readChannel(store, name);
    const everyMember = members.map((member) => member.name);
    const labels = labelsAfter(found?.channel, members, everyMember);
    return { found, content: { digest, labels, reason: promotionReason(from, revision) } };
  }

  if (!candidate) throw new InputError(`the channel \`${name}\` has no candidate`);
  const labels = labelsAfter(candidate, members);
  return { found: source, content: { digest: candidate.digest, labels, reason: CANDIDATE_PROMOTION_REASON } };
}

async function publicationTarget(
  fleet: Fleet,
  intent: IntentTo<'publish'>,
  clusters: ReadonlyMap<string, Cluster>,
  members: readonly ChannelMember[],
): Promise<MoveTarget> {
  const { channel: name } = intent;
  const { digest } = intent.bundle;
  const found = await readChannel(fleet.store, name);
  const labels = labelsAfter(found?.channel, members, intent.relabelled ?? members.map((member) => member.name));

  if (!intent.candidate) {
    const running = intent.keepsCandidate ? found?.channel.candidate : undefined;
    const kept = running && { candidate: relabelCandidate(running, members, intent.relabelled) };
    return { found, content: { digest, labels, ...kept, reason: PUBLISH_REASON } };
  }

  // The bundle becomes the candidate, beside the one that the channel has.
  if (!found) throw new InputError(`a candidate needs a channel; publish to \`${name}\` first`);
  const { percent, clusters: named = [] } = intent.candidate;
  for (const cluster of named) requireMember(fleet, name, cluster, clusters.get(cluster));

  const connected = [...clusters].flatMap(([cluster, { channel }]) => (channel === name ? [cluster] : []));
  const candidate = {
    digest,
    ...intent.candidate,
    labels,
    ...(percent === undefined ? {} : { clusters: pickShare(connected, percent) }),
  };
  return {
    found,
    content: {
      digest: found.channel.digest,
      labels: labelsAfter(found.channel, members),
      candidate,
      reason: CANDIDATE_REASON,
    },
  };
}

/** The candidate with the declared labels for the clusters in `relabelled`; by default for all. */
function relabelCandidate(
  candidate: Candidate,
  members: readonly ChannelMember[],
  relabelled: readonly string[] = members.map(({ name }) => name),
): Candidate {
  return { ...candidate, labels: labelsAfter(candidate, members, relabelled) };
}

/**
 * Returns what a rollback of a candidate restores: the channel without it. If another bundle was published while the
 * candidate ran, that bundle stays.
 */
async function beforeCandidate(store: BundleStore, name: string, channel: Channel): Promise<Channel> {
  const base = await revisionWithoutCandidate(store, name, channel);
  return base.digest === channel.digest
    ? base
    : { ...without(channel, 'candidate', 'pins'), ...(base.pins && { pins: base.pins }) };
}

/** Picks `percent` of the names, rounded up. It orders them by a hash, so a cluster stays in a share that grows. */
function pickShare(names: readonly string[], percent: number): readonly string[] {
  const hash = (name: string): string => createHash('sha256').update(name).digest('hex');
  const shuffled = [...names].sort((a, b) => order(hash(a), hash(b)));
  return shuffled.slice(0, Math.ceil((names.length * percent) / 100)).sort();
}

/**
 * Throws `InputError` unless a cluster follows the channel. One that `postern.yaml` declares for the channel counts
 * even before it is connected.
 */
function requireMember({ project }: Fleet, channel: string, name: string, cluster: Cluster | undefined): void {
  const declared = declaredIn(project, name);
  if (cluster?.channel === channel || (declared && (declared.channel ?? project.channel) === channel)) return;
  if (!cluster) throw new InputError(`the cluster \`${name}\` does not exist; \`postern status\` lists them`);
  throw new InputError(`the cluster \`${name}\` follows the channel \`${cluster.channel}\`, not \`${channel}\``);
}
