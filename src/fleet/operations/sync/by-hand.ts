/** What a user does to one cluster by hand: connect it, or rotate its token. The user applies the webhooks. */

import { InputError } from '#engine/diagnostics';
import { credentialsModeOf, type DeclaredCluster, isLeaked, keepingSystemNamespaces, modeOf } from '#fleet/project';
import { type Cluster, channelKey, clusterKey, readChannel } from '#runtime/bundle';
import { type LoadedView, unlessLost } from '../bundles/archive.ts';
import { byHand } from '../deliver/by-hand.ts';
import { deliverPlan, planCluster } from '../deliver/converge.ts';
import type { Preparation } from '../deliver/prepare.ts';
import { endRotation, keepNewestToken } from '../deliver/record.ts';
import { existingChannel } from '../documents/channels.ts';
import { existingCluster, readCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf, declarationOf, declaredIn } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { connectCommand, deliverFix } from '../hints.ts';
import { handWrittenIn } from '../objects/hand-written.ts';
import { installedIn } from '../objects/installed.ts';
import { checkChannelKey, checkKey, throughGate } from '../publish/gate.ts';
import { guardStops } from '../publish/guards.ts';
import { channelMembers } from '../publish/members.ts';
import { applyMove } from '../publish/move.ts';
import { guardNewView } from '../publish/policy-guards.ts';
import { planRelabel } from '../publish/relabel.ts';
import type { ClusterRequest } from '../render/input.ts';
import { requirePublishedCommit } from '../rollout/published-commit.ts';
import { firstLabels, wantedView } from '../rollout/views.ts';
import { requireSourceAddress } from './source-address.ts';

/**
 * Runs `postern connect` under the lease: stores the cluster's document, and returns the plan with the webhooks for the
 * user to apply. A setting that `changes` lacks comes from postern.yaml or, for an undeclared cluster, from the store.
 * Throws `InputError`.
 */
export function connectCluster(
  fleet: Fleet,
  name: string,
  changes: DeclaredCluster,
  options: ConnectOptions = {},
): Promise<Preparation> {
  const write = { way: 'connect', command: 'connect', replaces: [clusterKey(name)] } as const;
  // `--fail-open` is a way out of an outage, so it must not change the order of mutations too.
  const opens = async (leasedFleet: Fleet): Promise<boolean> =>
    changes.failClosed === false && (await readCluster(leasedFleet.store, name)) !== undefined;

  return throughGate(fleet, write, async (leasedFleet) =>
    connect(leasedFleet, name, changes, { keepsDefaults: await opens(leasedFleet), ...options }),
  );
}

interface ConnectOptions extends Pick<ClusterRequest, 'rotates' | 'forgets' | 'asksForUrls'> {
  /** Uses only the store and the function. */
  readonly withoutCluster?: boolean;
  /** The command is one for incidents, so it gives the cluster no new default (documents/defaults.ts). */
  readonly keepsDefaults?: boolean;
}

/** Plans a cluster with its present settings and `changes`, and prepares the function for it. */
async function connect(
  fleet: Fleet,
  name: string,
  changes: DeclaredCluster,
  { withoutCluster = false, keepsDefaults = false, ...options }: ConnectOptions,
): Promise<Preparation> {
  const before = await readCluster(fleet.store, name);
  if (withoutCluster && hasJoined(fleet, name, before))
    throw new InputError(
      `${name} has joined, so only that cluster knows its token: leave out --without-cluster, or ${deliverFix(fleet.project)}`,
    );

  const present = declaredIn(fleet.project, name) ?? (before && declarationOf(fleet.project, name, before));
  if (!present && changes.channel === undefined) await refuseLostSettings(fleet, name);

  // A list that 0.17.0 has stored can lack the namespaces that it would gain today.
  const inherited = keepingSystemNamespaces(present ?? {}, fleet.project.clusterDefaults?.excludedNamespaces);
  const settings = { ...present, ...keepingSystemNamespaces(changes, inherited.excludedNamespaces) };
  await requireSourceAddress(fleet, [[name, settings]]);
  const isNewContext = changes.context !== undefined;
  const formerView = before && (await readWantedView(fleet, name, before));
  const channelName = settings.channel ?? fleet.project.channel;
  if (before && !options.rotates) await relabel(fleet, name, before, channelName);

  const { channel } = await existingChannel(fleet.store, channelName);
  if (before?.channel !== channelName) await checkChannelKey(fleet, 'connect', name, channelName);

  const mode = modeOf(fleet.project, settings, { kind: 'by-hand', withoutCluster });
  const delivery = byHand(withoutCluster, keepsDefaults);
  const plan = await planCluster(fleet, delivery, { name, settings, ...mode, ...options, isNewContext }, channel);
  printWarnings(fleet, await guardNewView(name, formerView, plan.published.views.wanted));

  const connected = await deliverPlan(fleet, delivery, plan, channel);
  // If another command has taken the lease meanwhile, these webhooks may be out of date already.
  await fleet.requireLease();
  return connected;
}

/**
 * Throws `InputError` if the cluster's only settings were in a document that a leaked key has signed. With the
 * defaults, it would move to the project's channel, and could get another fail mode.
 */
async function refuseLostSettings({ store, project: { leakedKeys = [] } }: Fleet, name: string): Promise<void> {
  const got = leakedKeys.length > 0 ? await store.get(clusterKey(name), { isUnverified: true }) : undefined;
  if (got?.kind !== 'object' || !(await isLeaked(clusterKey(name), got.bytes, leakedKeys))) return;

  throw new InputError(
    `the stored settings of ${name} were given up with a leaked key. Give --channel, and repeat the other flags with which you connected it, such as --fail-open`,
  );
}

/** Publishes a revision if postern.yaml gives the cluster other labels than its channel does. */
async function relabel(fleet: Fleet, name: string, cluster: Cluster, channelName: string): Promise<void> {
  const { channel } = await existingChannel(fleet.store, channelName);
  const members = channelMembers(fleet.project, channelName, new Map([[name, cluster]])).filter(
    (member) => member.name === name,
  );
  const { move, withheld } = await planRelabel(fleet, channelName, channel, members, {
    command: 'connect',
    delivery: { kind: 'apply' },
  });
  if (withheld !== undefined) fleet.notify(withheld);
  if (!move) return;

  // The gate has checked only the cluster's document, because most runs leave the channel alone.
  printWarnings(fleet, [...(await checkKey(fleet, 'connect', [channelKey(channelName)])), ...move.warnings]);
  await requirePublishedCommit(fleet, fleet.project.channel, !guardStops('commitOrder', 'connect'));
  await applyMove(fleet, move);
}

/** Reads the view that a cluster's present channel gives it. `undefined` if that channel or its bundle is lost. */
async function readWantedView(
  { store, archive }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<LoadedView | undefined> {
  const found = await unlessLost(readChannel(store, cluster.channel));
  if (!found) return undefined;

  const view = wantedView(found.channel, name, firstLabels(name, cluster));
  const compiled = await unlessLost(archive.policies(view.digest));
  return compiled && { ...view, compiled };
}

function printWarnings({ notify }: Fleet, warnings: readonly string[]): void {
  for (const warning of warnings) notify(`warning: ${warning}`);
}

/**
 * Does the next step of a token's rotation. The first call returns the plan with new webhooks for the user to apply.
 * Later calls return `waiting` until the cluster has only those, and then end the old token and return `ended`. For
 * hand-written webhooks they return `waiting-for-urls`. With `again`, the rotation begins anew. Throws `InputError`.
 */
export function rotateToken(
  unleasedFleet: Fleet,
  name: string,
  changes: Pick<DeclaredCluster, 'context'>,
  again = false,
): Promise<Preparation | 'waiting' | 'waiting-for-urls' | 'ended'> {
  const write = { way: 'connect', command: 'rotate', replaces: [clusterKey(name)] } as const;
  return throughGate(unleasedFleet, write, async (fleet) => {
    const cluster = await existingCluster(fleet.store, name);
    if (credentialsModeOf(declaredIn(fleet.project, name) ?? {}).kind === 'joined') throw ownTokenError(name);

    const installed = await installedIn(
      fleet.cluster(changes.context ?? contextOf(fleet.project, name, cluster)),
      name,
    );
    if (!installed.tokenDigests.some((digest) => cluster.tokens.includes(digest)))
      throw new InputError(
        `the webhook configurations of ${name} have no valid token; ${connectCommand(name)} writes new ones`,
      );

    if (again || !connectionOf(name, cluster).isRotating)
      return connect(fleet, name, changes, { rotates: true, keepsDefaults: true });
    if (await endRotation(fleet, name, cluster, installed)) return 'ended';
    return handWrittenIn(installed, cluster).length > 0 ? 'waiting-for-urls' : 'waiting';
  });
}

/**
 * Begins a rotation without reading the cluster, and returns the plan with the new webhooks. During a rotation it
 * returns the same ones, unless `again` is set. Only `endOldToken` ends it. Throws `InputError`.
 */
export function rotateWithoutCluster(unleasedFleet: Fleet, name: string, again = false): Promise<Preparation> {
  const write = { way: 'connect', command: 'rotate', replaces: [clusterKey(name)] } as const;
  return throughGate(unleasedFleet, write, async (fleet) => {
    const cluster = await existingCluster(fleet.store, name);
    if (hasJoined(fleet, name, cluster)) throw ownTokenError(name);

    const rotates = again || !connectionOf(name, cluster).isRotating;
    return connect(fleet, name, {}, { rotates, keepsDefaults: true, withoutCluster: true });
  });
}

/** Ends all tokens of a cluster but the newest, without reading it. False if it has only one. Throws `InputError`. */
export function endOldToken(unleasedFleet: Fleet, name: string): Promise<boolean> {
  const write = { way: 'revoke', command: 'rotate', replaces: [clusterKey(name)] } as const;
  return throughGate(unleasedFleet, write, async (fleet) => {
    const cluster = await existingCluster(fleet.store, name);
    if (hasJoined(fleet, name, cluster)) throw ownTokenError(name);
    if (cluster.tokens.length === 1) return false;

    await keepNewestToken(fleet, name, cluster);
    return true;
  });
}

/** Whether a cluster makes its own token. The store counts too, because this checkout may be older than the join. */
function hasJoined({ project }: Fleet, name: string, cluster: Cluster | undefined): boolean {
  const isDeclaredSo = credentialsModeOf(declaredIn(project, name) ?? {}).kind === 'joined';
  return isDeclaredSo || connectionOf(name, cluster).record.callerDigest !== undefined;
}

function ownTokenError(name: string): InputError {
  return new InputError(`${name} makes its own token: run \`postern join ${name} --rotate\``);
}
