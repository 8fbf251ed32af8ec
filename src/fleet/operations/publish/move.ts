/**
 * Plans and writes a move: a publish, promotion, rollback or change of labels, which gives a channel a new revision.
 * `planMove` runs the guards for its policies. One write then changes what all clusters of the channel run.
 */

import { shortDigest } from '#authoring/output';
import { allPolicies } from '#engine/policy';
import type { CheckoutOrigin } from '#fleet/project';
import {
  type Channel,
  canonicalJson,
  channelKey,
  decodeBundle,
  moveChannel,
  nextRevision,
  readChannel,
  storeBundle,
} from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { fetchBundle } from '../bundles/bundles.ts';
import { iso } from '../documents/channels.ts';
import { readClusters, type StoredClusters } from '../documents/clusters.ts';
import { Overtaken } from '../documents/lease.ts';
import { noteBundleOrigin } from '../documents/published-files.ts';
import type { Fleet } from '../fleet.ts';
import { declaresClusters, deliveryFor, syncCommand, syncWouldReplace } from '../hints.ts';
import { refuseLargeNativeCopies } from '../installation/native-copies.ts';
import { changesBetween, changeText, shortened } from '../rollout/changes.ts';
import { formatChangesByPolicy } from '../rollout/changes-by-policy.ts';
import { wantedView } from '../rollout/views.ts';
import { without } from '../without.ts';
import { withBundleFormat } from './bundle-format.ts';
import { connectFixesFor } from './connect-fixes.ts';
import { type Effects, effectsOf } from './effects.ts';
import { bringsFile, type Intent, type MoveTarget, resolveMoveTarget, wayOf } from './intent.ts';
import { type ChannelMember, channelMembers, labelChanges } from './members.ts';
import { refuseOlderReaders } from './older-readers.ts';
import { guardPolicies, guardSecrets } from './policy-guards.ts';
import { commitOfBundle } from './restored-commit.ts';
import { rollbackFields } from './rolled-back.ts';

export interface MovePlan extends MoveTarget, Effects {
  readonly intent: Intent;
  /** The channel afterwards. */
  readonly channel: Channel;
  /** The channel has this content already, and does not move. */
  readonly isUnchanged: boolean;
  /** One line for each object that differs: `+ ValidatingAdmissionPolicy a`. */
  readonly changes: readonly string[];
  /** The same for people, with one line for each policy. */
  readonly changesByPolicy: readonly string[];
  /** The names of the policies afterwards. */
  readonly policyNames: readonly string[];
  /**
   * Some cluster gets other labels, in the channel or in its candidate. Labels come from the checkout, so make-move.ts
   * then checks the commit even for a promotion from another channel.
   */
  readonly changesLabels: boolean;
  /** The command that gives pending clusters their webhooks without undoing this move, in backticks. */
  readonly sync: string;
  /** How each pending cluster that postern.yaml lacks gets its webhooks, by its name. */
  readonly connectFixes: ReadonlyMap<string, string>;
  /** What the guards have found that does not stop this way of writing. */
  readonly warnings: readonly string[];
}

/** The value of a publish's `expires` that removes the channel's expiry date. */
export const NEVER = 'never';

/**
 * Plans a publish, promotion or rollback. It reads the store and writes nothing. Throws `InputError` if a guard
 * refuses.
 */
export async function planMove(fleet: Fleet, intent: Intent): Promise<MovePlan> {
  const { store, archive } = fleet;
  const way = wayOf(intent);
  if (intent.kind === 'publish') {
    const { digest, bytes } = intent.bundle;
    const { compiled } = await decodeBundle(bytes, digest);
    guardSecrets(way, compiled);
    archive.addPolicies(digest, compiled);
  }

  // Find what the channel should hold.
  const stored = await readClusters(store);
  const members = channelMembers(fleet.project, intent.channel, stored.clusters);
  const target = await resolveMoveTarget(fleet, intent, stored.clusters, members);
  const { content } = target;
  const current = target.found?.channel;

  // Choose what the guards and the list of changes compare with the channel's present bundle and labels: the next
  // revision's candidate, or its main bundle if it has no candidate or a publish only carries that over.
  const isTrial = content.candidate !== undefined && !(intent.kind === 'publish' && intent.keepsCandidate);
  const comparedSide = (isTrial && content.candidate) || content;
  const compiled = await archive.policies(comparedSide.digest);
  const policyNames = allPolicies(compiled).map(({ name }) => name);
  const expires = expiryOf(intent, current, fleet.now());

  // `labelLines` go into the list of changes, and can be about the candidate. `relabels` is always about the channel's
  // own labels. It is stored, so that a rollback does not skip this revision for having the same bundle.
  const labelLines = current ? labelChanges(current, comparedSide, members) : [];
  const relabels = current !== undefined && labelChanges(current, content, members).length > 0;
  const sync = await syncAfter(fleet, intent, target, stored);

  // A channel that holds this already gets no new revision. A channel that expires always gets one, because only that
  // renews or removes its date.
  const mayStay = intent.kind !== 'rollback' && !relabels && !expires && !current?.expires;
  const isSame = mayStay && current && hasSameBundles(current, content, members);
  // After a change of the signing key, the same content needs a new revision to get the new signature.
  if (isSame && (await fleet.hasPresentSignature(channelKey(intent.channel)))) {
    const effects = await effectsOf(fleet, intent, current, target, stored);
    return {
      ...target,
      ...effects,
      intent,
      channel: current,
      isUnchanged: true,
      changes: [],
      changesByPolicy: [],
      policyNames,
      changesLabels: false,
      sync,
      connectFixes: connectFixesFor(fleet, effects.pending, stored, compiled),
      warnings: [],
    };
  }

  // Run the guards. A bundle that is lost must not keep people from publishing a new one.
  const before = current && (await unlessLost(archive.policies(current.digest)));
  const differences = changesBetween(before, compiled);
  const guarded = { ...target, intent, stored, members, next: comparedSide, compiled, before, differences };
  const warnings = await guardPolicies(fleet, guarded);
  const changesByPolicy = [...labelLines, ...formatChangesByPolicy(differences, before, compiled)];
  const changes = [...labelLines, ...differences.map(changeText)];
  if (!target.restored)
    for (const { name, first } of members)
      await refuseLargeNativeCopies(fleet, name, stored.clusters.get(name), wantedView(content, name, first));

  // Make the revision.
  const changesLabels = relabels || labelLines.length > 0;
  const next: Channel = {
    revision: await nextRevision(store, intent.channel, current),
    createdAt: iso(fleet.now()),
    ...content,
    ...(expires === undefined ? {} : { expires }),
    changes: shortened(changes, 100),
    ...(await revisionOrigin(fleet, intent, target, comparedSide.digest)),
    // A rollback copies `relabels` from the revision that it restores, because a further rollback goes on from there.
    ...((target.restored ? target.restored.relabels : relabels) && { relabels: true }),
    ...(await rollbackFields(store, intent, target)),
  };

  // Add its pins, and the format of its bundles.
  const effects = await effectsOf(fleet, intent, next, target, stored);
  const channel = await withBundleFormat(archive, { ...next, pins: effects.pins }, compiled, current);
  await refuseOlderReaders(fleet, intent.channel, target, channel, stored.clusters);
  return {
    ...target,
    ...effects,
    intent,
    channel,
    isUnchanged: false,
    changes,
    changesByPolicy,
    policyNames,
    changesLabels,
    sync,
    connectFixes: connectFixesFor(fleet, effects.pending, stored, compiled),
    warnings,
  };
}

/**
 * Carries out a plan, and returns the channel. The new revision takes effect only with the last write. Throws
 * `Overtaken` if somebody else has moved the channel first.
 */
export async function applyMove(fleet: Fleet, { intent, found, channel, isUnchanged }: MovePlan): Promise<Channel> {
  const { store, archive } = fleet;
  if (intent.kind === 'publish') {
    // Also when the channel does not move: the bundle may have been lost or damaged.
    fleet.progress(`uploading ${intent.bundle.bytes.byteLength} bytes`);
    const { isRepaired } = await storeBundle(store, intent.bundle);
    if (isRepaired)
      fleet.notify(`the bundle ${shortDigest(intent.bundle.digest)} was damaged in the store, and is replaced`);
    // Read it back, so that the channel never names a bundle that cannot be loaded.
    await fetchBundle(store, intent.bundle.digest);
    await noteBundleOrigin(store, intent.channel, intent.bundle.digest, intent.isFromFile === true);
  }
  if (intent.kind === 'promote')
    await noteBundleOrigin(store, intent.channel, channel.digest, await bringsFile(store, intent, channel.digest));
  if (isUnchanged) return channel;

  await archive.storeRoutings((channel.pins ?? []).map(({ routing }) => routing));

  const { revision: _, createdAt, ...content } = channel;
  const now = iso(fleet.now());
  // Instances switch to a pin's new view a fixed time after `movedAt`. For the pins of this move, that must count from
  // the write, however long the plan and the upload took.
  const pins = content.pins?.map((pin) =>
    pin.before?.movedAt === createdAt ? { ...pin, before: { ...pin.before, movedAt: now } } : pin,
  );

  const moved = await moveChannel(store, intent.channel, found, { ...content, ...(pins ? { pins } : {}) }, createdAt);
  if (moved) return moved;
  throw new Overtaken(
    `somebody else moved the channel \`${intent.channel}\` at the same time; look at it and try again`,
  );
}

/**
 * Returns a revision's author and commit. A rollback gets the commit of the restored bundle, not the checkout's. A
 * bundle that was published as a file gets none, also when it is promoted: the checkout may have other policies.
 */
async function revisionOrigin(
  fleet: Fleet,
  intent: Intent,
  { restored }: MoveTarget,
  digest: string,
): Promise<CheckoutOrigin> {
  const origin = await fleet.origin();
  const withoutCommit = without(origin, 'commit');

  if (restored) {
    const commit = await commitOfBundle(fleet.store, intent.channel, restored);
    return { ...withoutCommit, ...(commit !== undefined && { commit }) };
  }

  return (await bringsFile(fleet.store, intent, digest)) ? withoutCommit : origin;
}

/** Returns the sync command to suggest after a move: one that does not undo it. */
async function syncAfter(
  { project, store }: Fleet,
  intent: Intent,
  { content, restored }: MoveTarget,
  { clusters }: StoredClusters,
): Promise<string> {
  // A rollback is a step of an emergency. Any other sync would end suspensions, and deliver changes of postern.yaml.
  if (restored && declaresClusters(project)) return syncCommand(project, deliveryFor(project, clusters), '--refresh');

  const projectChannel =
    intent.channel === project.channel ? content : (await unlessLost(readChannel(store, project.channel)))?.channel;
  const isFromFile = !restored && (await bringsFile(store, intent, content.digest));
  // The note about this move's own bundle is not written yet.
  const bringsSources = intent.kind !== 'relabel' && projectChannel === content && !content.candidate;
  // After a promotion or a rollback, the checkout can have any drafts.
  const mustKeep =
    intent.kind === 'promote' ||
    (intent.kind === 'publish' && intent.isFromPaths) ||
    restored ||
    isFromFile ||
    (!bringsSources && (await syncWouldReplace({ project, store }, projectChannel)));
  const flags = [...(declaresClusters(project) ? [] : ['--adopt']), ...(mustKeep ? ['--no-publish'] : [])];
  return syncCommand(project, deliveryFor(project, clusters), ...flags);
}

/** Returns when a new revision expires: as a publish asks, or else after the same period as the current revision. */
function expiryOf(intent: Intent, current: Channel | undefined, now: number): string | undefined {
  const asked = intent.kind === 'publish' ? intent.expires : undefined;
  if (asked !== undefined) return asked === NEVER ? undefined : asked;
  return current?.expires && iso(now + Date.parse(current.expires) - Date.parse(current.createdAt));
}

/** Whether both have the same bundle, candidate and labels. With a candidate, only its labels are compared. */
function hasSameBundles(current: Channel, content: MoveTarget['content'], members: readonly ChannelMember[]): boolean {
  const withoutLabels = (candidate: Channel['candidate']): string => canonicalJson({ ...candidate, labels: undefined });

  if (current.digest !== content.digest) return false;
  if (withoutLabels(current.candidate) !== withoutLabels(content.candidate)) return false;
  return labelChanges(current.candidate ?? current, content.candidate ?? content, members).length === 0;
}
