/**
 * Words the warnings about where a suspended policy can still block requests. A suspension changes only what the
 * function answers. This file reads the store and exported files, and never a cluster.
 */

import pMap from 'p-map';
import { sayingWhenNeeded } from '#authoring/lint';
import { shellCommand } from '#authoring/output';
import { referenceOf } from '#cluster-client';
import { outageOf } from '#compiler/webhook';
import { allPolicies, type Phase, viewOf } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { type Cluster, isInEffect, StoreError } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { connectionOf, contextOf } from '../documents/connection.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { nativeCopiesAt } from '../installation/native-copies.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import { describeSuspension, suspensionsIn } from '../rollout/suspensions.ts';
import { BINDING_KINDS, copiedBindings, lastKnownNatives, nativePolicies } from './native-policies.ts';

/**
 * Describes each way in which a suspended policy can still block requests, with the clusters concerned: a native copy,
 * or an outage. The suspension is stored already, so a `StoreError` becomes a line too.
 */
export async function suspensionGaps(
  fleet: Fleet,
  clusters: ReadonlyMap<string, Cluster>,
  policy: string,
): Promise<readonly string[]> {
  const gapsOf = async ([name, cluster]: readonly [string, Cluster]) => {
    const texts = await Promise.all([
      nativeCopyGap(fleet, name, cluster, policy, 'mutate'),
      nativeCopyGap(fleet, name, cluster, policy, 'validate'),
      outageGap(fleet, name, cluster, policy),
    ]).catch((error: unknown) => {
      if (error instanceof StoreError) return [`it is not known what else can block requests: ${error.message}`];
      throw error;
    });
    return texts.flatMap((text) => (text === undefined ? [] : { name, text }));
  };

  const gaps = (await pMap(clusters, gapsOf, IN_PARALLEL)).flat();
  return groupsOf(gaps, ({ text }) => text).map(
    (group) => `in ${group.map(({ name }) => name).join(', ')}, ${group[0].text}`,
  );
}

/**
 * Warns that local copies cannot learn of a suspension, or of its end, while the function does not answer. They read
 * the store through it.
 */
export function localCopyWarnings(
  clusters: ReadonlyMap<string, Cluster>,
  change: 'suspension' | 'end',
): readonly string[] {
  const names = [...clusters]
    .filter(([name, cluster]) => connectionOf(name, cluster).service === LOCAL_SERVICE)
    .map(([name]) => name);
  if (names.length === 0) return [];

  const cause = `in ${names.join(', ')}, the local copy learns of this only through the function, which did not answer`;
  if (change === 'end') return [`${cause}. While that is down, the copy keeps the suspension until its time is over`];

  const command = shellCommand(['postern', 'suspend', ...names]);
  return [
    `${cause}. While that is down, the copy still enforces the policy. \`${command}\` switches off all policies there`,
  ];
}

/**
 * Returns a sync's warning for each suspension that is in effect: the sync does not end it, and keeps any native copy
 * of its policy. Rejects with `StoreError`.
 */
export function suspensionWarnings(
  { store, now }: Fleet,
  clusters: ReadonlyMap<string, Cluster>,
): Promise<readonly string[]> {
  const inEffect = suspensionsIn(clusters).filter((suspension) => isInEffect(suspension, now()));

  return Promise.all(
    inEffect.map(async (suspension) => {
      const line = `the policy ${describeSuspension(suspension, now())}. A sync does not end that`;
      const { validate, mutate } = await nativePolicies(store, suspension.clusters);
      if (![...validate, ...mutate].includes(suspension.policy)) return line;

      const effect = validate.includes(suspension.policy) ? 'denies' : 'patches';
      return `${line}, but unless it is a refresh, it keeps or restores its native copy, which ${effect}`;
    }),
  );
}

const EFFECTS_OF_COPIES: Readonly<Record<Phase, { readonly delivered: string; readonly kept: string }>> = {
  mutate: { delivered: 'still patches', kept: 'of an earlier sync may still patch' },
  validate: { delivered: 'still denies', kept: 'of an earlier sync may still deny' },
};

/** Says how to stop the policy's native copy, if the cluster has one. A suspension does not affect that. */
async function nativeCopyGap(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  policy: string,
  phase: Phase,
): Promise<string | undefined> {
  // The last sync wrote this pin and the native copies.
  const pin = cluster.routings?.at(-1);
  const compiled = pin && (await unlessLost(fleet.archive.policies(pin.digest)));
  if (!pin || !compiled) return undefined;

  const view = viewOf(compiled, pin);
  const { objects } = nativeCopiesAt(fleet.now(), name, cluster, { ...pin, labels: pin.labels ?? {}, compiled });
  const wanted = copiedBindings(view, policy, objects.map(referenceOf), phase);
  // `backstop` is the digest of the delivered copies, and empty if there were none.
  const areDelivered = wanted.length > 0 && connectionOf(name, cluster).record.backstop;
  const bindings = areDelivered
    ? wanted
    : copiedBindings(view, policy, await lastKnownNatives(fleet, name, cluster), phase);
  if (bindings.length === 0) return undefined;

  const kubectl = ['kubectl', '--context', contextOf(fleet.project, name, cluster)];
  const command = shellCommand([...kubectl, 'delete', BINDING_KINDS[phase].toLowerCase(), ...bindings]);
  const effect = EFFECTS_OF_COPIES[phase][areDelivered ? 'delivered' : 'kept'];
  return `its native copy ${effect}. \`${command}\` stops that, until a sync, Flux or Argo CD restores it`;
}

const REFUSES_VIOLATORS = 'the prefilter still has the policy, so an outage of the function can refuse its violators';
const REFUSES_UNPATCHED =
  'the prefilter still has the policy, so an outage of the function can refuse objects that need its patch';
const REFUSES_ALL = 'the webhooks fail closed, so an outage of the function still refuses requests';

/** Says what an outage of the function would still refuse because of the policy, if anything. */
async function outageGap(
  { archive }: Fleet,
  name: string,
  cluster: Cluster,
  policy: string,
): Promise<string | undefined> {
  const { prefilter, failClosed, record } = connectionOf(name, cluster);
  if (!prefilter) return failClosed ? REFUSES_ALL : undefined;

  // Flux or Argo CD may not have applied the newest webhooks yet.
  const { routings = [] } = cluster;
  const possiblePins = routings.filter((pin) => pin === routings.at(-1) || pin.routing === record.applied);
  for (const pin of possiblePins) {
    const routing = await unlessLost(archive.routing(pin.routing));
    const compiled = await unlessLost(archive.policies(pin.digest));
    if (!routing || !compiled) return REFUSES_VIOLATORS;

    const view = viewOf(compiled, pin);
    const bindings = allPolicies(view).flatMap((candidate) =>
      candidate.name === policy ? candidate.bindings.map((binding) => binding.name) : [],
    );
    const {
      refusesAll,
      refusesViolators,
      refusesUnpatched = [],
      outdated,
    } = outageOf(routing, view, [], { saysWhenNeeded: sayingWhenNeeded(view) });
    const refused = [...refusesViolators, ...refusesUnpatched, ...(outdated?.stillRefused ?? [])];
    const isMutation = view.mutating.some((candidate) => candidate.name === policy);
    if (bindings.some((binding) => refusesAll.includes(binding))) return REFUSES_ALL;
    if (bindings.some((binding) => refused.includes(binding)))
      return isMutation ? REFUSES_UNPATCHED : REFUSES_VIOLATORS;
  }
  return undefined;
}
