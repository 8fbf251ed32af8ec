/**
 * Suspends one policy in some clusters, or resumes it. That is one write for each cluster. It takes no lease, so it
 * neither waits for a sync nor stops one.
 */
import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type Cluster, isInEffect, type PolicySuspension, readChannel, StoreError } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { iso } from '../documents/channels.ts';
import { changeSuspensions } from '../documents/clusters.ts';
import { formatOfFunction, olderFunctionText } from '../documents/deployed.ts';
import { type Fleet, IN_PARALLEL, requireSigner } from '../fleet.ts';
import { presentPins } from '../rollout/pins.ts';
import { SUSPENSION_FORMAT, suspensionGaps } from './suspension-gaps.ts';

type Clusters = ReadonlyMap<string, Cluster>;
/** `undefined` stands for one that the store has lost. */
type Bundles = readonly (CompiledPolicies | undefined)[];

export interface SuspensionResult {
  readonly policy: string;
  /** RFC 3339. Absent after `resumePolicy`. */
  readonly until?: string;
  /** A cluster with a `failure` may be as it was. After `resumePolicy`, only those in which it was suspended. */
  readonly clusters: readonly { readonly name: string; readonly failure?: string }[];
  /** What can still block requests. */
  readonly warnings: readonly string[];
}

/** A cluster's document keeps so many suspensions that have ended, for `history` and `why`. */
const MOST_ENDED = 20;

/** Replaces an earlier suspension of the policy. Throws `InputError` before any change. */
export async function suspendPolicy(
  fleet: Fleet,
  clusters: Clusters,
  policy: string,
  durationMs: number,
): Promise<SuspensionResult> {
  requireSigner(fleet);
  const bundles = await bundlesOf(fleet, clusters);
  const nameWarnings = checkPolicyName(bundles, policy);
  const functionWarnings = await checkFunction(fleet);

  const { author } = await fleet.origin();
  const now = fleet.now();
  const suspension = { policy, since: timeText(now), until: timeText(now + durationMs), ...(author && { author }) };
  const results = await changeEach(fleet, [...clusters.keys()], (stored) => [
    ...ended(stored, policy, now),
    suspension,
  ]);

  const isMutation = bundles.some((bundle) => bundle?.mutating.some(({ name }) => name === policy));
  const warnings = [
    ...nameWarnings,
    ...functionWarnings,
    ...(isMutation ? ['objects no longer get its patch, so a validation that relies on that can deny them'] : []),
    ...(await suspensionGaps(fleet, clusters, policy)),
  ];
  return { policy, until: suspension.until, clusters: results, warnings };
}

/** Ends a suspension early, also that of a policy which was removed since. Throws `InputError` before any change. */
export async function resumePolicy(fleet: Fleet, clusters: Clusters, policy: string): Promise<SuspensionResult> {
  requireSigner(fleet);
  const now = fleet.now();

  const suspendedIn = [...clusters]
    .filter(([, { suspensions }]) => suspensions?.some((suspension) => mayHold(suspension, policy, now)))
    .map(([name]) => name);
  if (suspendedIn.length === 0) checkPolicyName(await bundlesOf(fleet, clusters), policy);

  const results = await changeEach(fleet, suspendedIn, (stored) => ended(stored, policy, now));
  return { policy, clusters: results, warnings: [] };
}

/** This machine's clock can be so far ahead of the function's. */
const CLOCK_SKEW_MS = 5 * 60_000;

function mayHold(suspension: PolicySuspension, policy: string, now: number): boolean {
  return suspension.policy === policy && isInEffect(suspension, now - CLOCK_SKEW_MS);
}

/** The suspensions after that of `policy` has ended, without the oldest of those that have ended. */
function ended(stored: readonly PolicySuspension[], policy: string, now: number): readonly PolicySuspension[] {
  const all = stored.map((suspension) =>
    mayHold(suspension, policy, now)
      ? { ...suspension, endedAt: timeText(Math.min(now, Date.parse(suspension.until))) }
      : suspension,
  );

  const forgotten = all.filter((suspension) => !isInEffect(suspension, now)).slice(0, -MOST_ENDED);
  return all.filter((suspension) => !forgotten.includes(suspension));
}

/** A cluster that fails does not stop the others. */
function changeEach(
  { store }: Fleet,
  names: readonly string[],
  change: Parameters<typeof changeSuspensions>[2],
): Promise<SuspensionResult['clusters']> {
  const changeOne = async (name: string) => {
    try {
      await changeSuspensions(store, name, change);
      return { name };
    } catch (error) {
      if (error instanceof InputError || error instanceof StoreError) return { name, failure: error.message };
      throw error;
    }
  };
  return pMap(names, changeOne, IN_PARALLEL);
}

/** All that the clusters run or are about to: a pending cluster has an older bundle than its channel. */
async function bundlesOf({ store, archive }: Fleet, clusters: Clusters): Promise<Bundles> {
  const digests = new Set<string>();

  for (const channelName of new Set([...clusters.values()].map(({ channel }) => channel))) {
    const channel = (await unlessLost(readChannel(store, channelName)))?.channel;
    if (channel) digests.add(channel.digest).add((channel.candidate ?? channel).digest);

    for (const [name, cluster] of clusters) {
      if (cluster.channel !== channelName) continue;
      for (const { digest } of await presentPins(archive, channel, name, cluster)) digests.add(digest);
    }
  }

  return pMap(digests, (digest) => unlessLost(archive.policies(digest)), IN_PARALLEL);
}

/** A lost bundle gets only a warning: a running function still denies with it. Throws `InputError`. */
function checkPolicyName(bundles: Bundles, name: string): readonly string[] {
  const policies = bundles.flatMap((bundle) => (bundle ? [...bundle.validating, ...bundle.mutating] : []));
  const names = policies.map((policy) => policy.name);
  if (names.includes(name)) return [];
  if (bundles.includes(undefined))
    return ['a bundle is missing or damaged, so the name of the policy is not checked; `postern doctor` says more'];

  // A denial names the binding too.
  const ofBinding = policies.find(({ bindings }) => bindings.some((binding) => binding.name === name));
  throw new InputError(
    `no policy \`${name}\` is published for these clusters; ${nameHint(name, names, ofBinding?.name)}`,
  );
}

function nameHint(name: string, names: readonly string[], ofBinding: string | undefined): string {
  // An imported Kyverno policy has one policy for each rule.
  const longer = [...new Set(names)].filter((other) => other.startsWith(name)).map((other) => `\`${other}\``);
  if (ofBinding === undefined && longer.length > 1)
    return `these begin with that name, and each needs its own command: ${longer.join(', ')}`;

  const meant = ofBinding ?? nearest(name, names);
  return meant === undefined ? 'a denial and `postern why` name the policy' : `did you mean \`${meant}\`?`;
}

/** A function that this machine cannot reach gets only a warning: one that is too old ignores the suspension. */
async function checkFunction(fleet: Fleet): Promise<readonly string[]> {
  const format = await formatOfFunction(fleet);
  if (typeof format === 'string')
    return [`the function did not tell its version (${format}). Before 0.8.0 it ignores a suspension`];

  if (format < SUSPENSION_FORMAT)
    throw new InputError(`${olderFunctionText(fleet.project)}. Until then, use \`postern rollback\``);
  return [];
}

/** RFC 3339, in whole seconds. */
function timeText(time: number): string {
  return iso(time).replace(/\.\d+/, '');
}
