/**
 * The guards that compare a channel's next policies with its present ones, and a cluster's next view with its present
 * one. `guards.ts` says which of them stop a way, and which only warn.
 */
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { stringAt } from '#engine/values';
import { type Channel, readChannel } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { type LoadedView, unlessLost } from '../bundles/archive.ts';
import type { StoredClusters } from '../documents/clusters.ts';
import { declarationOf, declaredIn } from '../documents/connection.ts';
import { wasPublishedAsFile } from '../documents/published-files.ts';
import type { Fleet } from '../fleet.ts';
import { type BundleChange, refuseLoss } from '../rollout/changes.ts';
import { lostDenials, refuseLostDenials } from '../rollout/gains.ts';
import { wantedView } from '../rollout/views.ts';
import { failureObjection, findFailures, newFailures } from './failing-policies.ts';
import { guardStops, type Objection, runGuard, type Way } from './guards.ts';
import { bindingNamesFor, findIdleBindings, listBindings } from './idle-bindings.ts';
import { bringsFile, type Intent, type MoveTarget, wayOf } from './intent.ts';
import type { ChannelMember } from './members.ts';
import { rolledBackIn, UndoesRollback } from './rolled-back.ts';
import { checkExceptionNamespaces } from './wide-exceptions.ts';

/** A move as the guards see it. */
export interface GuardedMove extends MoveTarget {
  readonly intent: Intent;
  readonly stored: StoredClusters;
  readonly members: readonly ChannelMember[];
  /** The side of the next revision that has the new policies: its candidate, or the revision itself. */
  readonly next: NonNullable<Channel['candidate']>;
  /** The policies of `next`. */
  readonly compiled: CompiledPolicies;
  /** The channel's present policies. Absent if it is new, or its bundle is lost. */
  readonly before: CompiledPolicies | undefined;
  readonly differences: readonly BundleChange[];
}

/** Runs the guards for the policies of a move, and returns their warnings. Throws `InputError` if one stops it. */
export async function guardPolicies(fleet: Fleet, given: GuardedMove): Promise<readonly string[]> {
  // A change of labels brings no policies, so a running candidate is not judged again.
  const bringsBundle = given.intent.kind !== 'relabel';
  const move: GuardedMove = bringsBundle
    ? given
    : { ...given, next: given.content, compiled: given.before ?? given.compiled };

  const { intent, compiled, differences, next } = move;
  const { allowAnyLoss, allowDeletion, allowFailing, republishes } = intent;
  const way = wayOf(intent);
  const isEnforced = !next.shadow;
  const replacesFile = bringsBundle && (await replacesFileBySources(fleet, move));
  const warnings: string[] = [];

  if (!allowAnyLoss) warnings.push(...(await runGuard('idleBinding', way, () => checkIdleBindings(fleet, move))));
  if (!hasReportedIdleBindings(intent))
    warnings.push(...(await runGuard('newIdleBinding', way, () => checkNewBindings(fleet, move))));

  // This comes first, because a sync goes on after it. It then gives the clusters the webhooks for the rollback.
  if (isEnforced && !republishes)
    warnings.push(...(await runGuard('undoneRollback', way, () => checkRollbacks(fleet, move))));
  if (bringsBundle && isEnforced && !allowFailing) warnings.push(...(await guardFailures(fleet, move, way)));
  if (replacesFile && isEnforced && intent.kind === 'publish')
    warnings.push(...(await runGuard('replacedFile', way, () => replacedFileObjection(move))));
  if (intent.kind === 'publish' && move.before && !allowAnyLoss)
    await runGuard('exceptionEverywhere', way, () => checkExceptionNamespaces(differences, intent.bundle));

  if (guardStops('removal', way) && bringsBundle && !allowAnyLoss)
    refuseLoss(differences, compiled, { allowDeletion, replacesFile });
  if (guardStops('lostDenial', way) && !allowAnyLoss) await refuseDenialsLostByMove(fleet, move);

  return warnings;
}

/** Throws `InputError` if the bundle of a publish has a Secret. It runs first, also for a channel that does not move. */
export function guardSecrets(way: Way, { params }: CompiledPolicies): void {
  const secret = params.find(isSecret);
  if (secret && guardStops('secretInBundle', way))
    throw new InputError(
      `the Secret \`${stringAt(secret, 'metadata', 'name')}\` would be readable in the store: create it in the clusters instead, and give them \`secretParams: true\``,
    );
}

/**
 * Runs the guards for a cluster that `connect` gives another view, through its channel or its labels, and returns their
 * warnings. `before` is absent for a new cluster, and if its bundle is lost.
 */
export async function guardNewView(
  name: string,
  before: LoadedView | undefined,
  after: LoadedView,
): Promise<readonly string[]> {
  const checkDenials = (): Objection | undefined => {
    const kept = denyBindingNames(after);
    const lost = before ? denyBindingNames(before).filter((binding) => !kept.includes(binding)) : [];
    if (lost.length === 0) return undefined;
    return {
      warning: `${name} loses the Deny binding ${someOf(lost, 'bindings')}, and admits its violators from now on: unless you mean that, connect it to its former channel again`,
    };
  };

  const checkFailures = (): Objection | undefined => {
    const known = before ? findFailures(before.compiled, [before.labels ?? {}]) : [];
    return failureObjection(newFailures(findFailures(after.compiled, [after.labels ?? {}]), known));
  };

  return [
    ...(await runGuard('lostByChannel', 'connect', checkDenials)),
    ...(await runGuard('failingPolicy', 'connect', checkFailures)),
  ];
}

function denyBindingNames({ compiled, labels }: LoadedView): readonly string[] {
  return viewOf(compiled, { labels })
    .validating.flatMap(({ bindings }) => bindings)
    .filter(({ validationActions }) => validationActions.includes('Deny'))
    .map(({ name }) => name);
}

/** Returns the labels of all clusters, connected or declared, in any channel. */
function labelsOfFleet({ project }: Fleet, { stored }: GuardedMove): readonly Labels[] {
  const undeclared = [...stored.clusters]
    .filter(([name]) => !declaredIn(project, name))
    .map(([name, cluster]) => declarationOf(project, name, cluster));
  return [...undeclared, ...Object.values(project.clusters)].map(({ labels = {} }) => labels);
}

/** Objects to a binding that applied to some cluster, and would apply to none. That is as good as removing it. */
function checkIdleBindings(fleet: Fleet, move: GuardedMove): Objection | undefined {
  const { intent, before, compiled, found } = move;
  if (!before) return undefined;

  const labelSets = labelsOfFleet(fleet, move);
  // `connect` keeps the bundle, so there only a cluster's former labels can show that a binding was in use.
  const formerLabels = intent.command === 'connect' ? found?.channel.labels?.map(({ labels }) => labels) : undefined;
  const used = bindingNamesFor(before, formerLabels ?? labelSets);
  const lost = findIdleBindings(compiled, labelSets).flatMap(({ name }) => (used.has(name) ? [name] : []));
  if (lost.length === 0) return undefined;

  const problem = `${someOf(lost, 'bindings')} would apply to no cluster`;
  return {
    warning: `the binding ${problem}, so it is no longer enforced: unless you mean that, fix its \`postern/clusters\` or the clusters' labels`,
    error: new InputError(`${problem}: fix \`postern/clusters\`, or add --allow-any-loss`),
  };
}

/** `publish` and `sync` report the idle bindings of their sources, with the line. A candidate's were reported with it. */
function hasReportedIdleBindings(intent: Intent): boolean {
  if (intent.kind === 'promote') return intent.from === intent.channel;
  return intent.kind !== 'publish' || !(intent.isFromFile || intent.command === 'compile');
}

/** Objects to a new binding that applies to no cluster. Before the first cluster, that says nothing. */
function checkNewBindings(fleet: Fleet, move: GuardedMove): Objection | undefined {
  const labelSets = labelsOfFleet(fleet, move);
  if (labelSets.length === 0) return undefined;

  const known = new Set((move.before ? listBindings(move.before) : []).map(({ name }) => name));
  const idle = findIdleBindings(move.compiled, labelSets)
    .filter(({ name }) => !known.has(name))
    .map(({ name, clusterSelector }) => `${name} (\`${clusterSelector}\`)`);
  if (idle.length === 0) return undefined;
  return { warning: `the new binding ${someOf(idle, 'bindings')} selects no cluster, so it is not enforced` };
}

/**
 * Runs the guard for policies that refuse every request. One that the channel enforces already passes,
 * because its project must still be able to publish other changes.
 */
async function guardFailures(fleet: Fleet, move: GuardedMove, way: Way): Promise<readonly string[]> {
  const { project, store, archive } = fleet;
  const { intent, compiled, content, found, next } = move;
  const isSync = intent.command === 'sync';

  // A sync's policies are meant for the whole fleet. It fills a new channel with what the project's channel has.
  const labelSets = isSync ? labelsOfFleet(fleet, move) : (content.labels ?? []).map(({ labels }) => labels);
  const failures = findFailures(compiled, labelSets);
  if (failures.length === 0) return [];

  const active = (isSync ? await readChannel(store, project.channel) : found)?.channel;

  const failuresIn = async (side: { readonly digest: string } | undefined) => {
    if (!side) return [];
    const published = await unlessLost(archive.policies(side.digest));
    // Nobody can tell what a lost bundle had, and this move may be the one that restores it.
    return published ? findFailures(published, labelSets) : failures;
  };
  const inChannel = await failuresIn(active);
  const inCanary = await failuresIn(active?.candidate?.shadow ? undefined : active?.candidate);

  // A sync knows which clusters the canary has left out, and which serve a custom resource: see sync/new-refusals.ts.
  const reachesAll = next === content && !isSync;
  const added = newFailures(failures, reachesAll ? inChannel : [...inChannel, ...inCanary]);
  const certain = added.filter(({ hasBuiltInResource }) => hasBuiltInResource);
  const warnings = await runGuard('failingPolicy', way, () => failureObjection(certain));

  const inDoubt = isSync ? undefined : failureObjection(added.filter((failure) => !certain.includes(failure)));
  return inDoubt ? [...warnings, inDoubt.warning] : warnings;
}

async function checkRollbacks(
  fleet: Fleet,
  { intent: { channel, command }, found, members, next }: GuardedMove,
): Promise<Objection | undefined> {
  if (!found) return undefined;

  // A canary's labels count only for its own clusters.
  const reached = members.filter(({ name }) => next.clusters?.includes(name) ?? true);
  // These two go on without the move, and give their own advice (relabel.ts).
  const withholds = command === 'sync' || command === 'connect';
  // Only a sync clears the list of rollbacks, so for the others a change that the channel has had again no longer counts.
  const objects = await rolledBackIn(fleet, channel, found.channel, next, reached, !withholds);
  if (objects.length === 0) return undefined;

  const problem = `${channel} has rolled back ${someOf(objects, 'objects')}`;
  const warning = `${problem}, and this would bring that change back: revert it in your files, or add \`--republish\``;
  return { warning, error: new UndoesRollback(withholds ? problem : warning) };
}

/** Whether the channel has a bundle that was published as a file, and would get one that was made from sources. */
async function replacesFileBySources({ store }: Fleet, { intent, found, next }: GuardedMove): Promise<boolean> {
  if (!found || found.channel.digest === next.digest || intent.kind === 'rollback') return false;

  const hasFile = await wasPublishedAsFile(store, intent.channel, found.channel.digest);
  return hasFile && !(await bringsFile(store, intent, next.digest));
}

function replacedFileObjection({ intent: { channel }, found }: GuardedMove): Objection {
  return {
    warning: `${channel} has a bundle that was published as a file, and these sources replace it. To get it back, run \`postern rollback ${channel} --to ${found?.channel.revision}\``,
  };
}

async function refuseDenialsLostByMove(
  fleet: Fleet,
  { intent, found, content, stored, members }: GuardedMove,
): Promise<void> {
  if (!found) return;

  for (const { name, first } of members) {
    // A cluster that is only declared for the channel has nothing of it to lose.
    if (stored.clusters.get(name)?.channel !== intent.channel) continue;
    const view = wantedView(content, name, first);
    refuseLostDenials(name, view, await lostDenials(fleet, wantedView(found.channel, name, first), view));
  }
}
