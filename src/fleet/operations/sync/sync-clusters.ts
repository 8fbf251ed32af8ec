/** Plans and delivers many clusters with deliver/converge.ts, and makes each one's row of the report. */

import pMap from 'p-map';
import { DeniedWritesError, hasCode } from '#cluster-client';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { BundleError, type Channel, StoreError } from '#runtime/bundle';
import { chooseDelivery } from '../deliver/choose.ts';
import { deliverPlan, planCluster } from '../deliver/converge.ts';
import type { DeliveryResult } from '../deliver/delivery.ts';
import { changeLines } from '../diff/diff.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { rolesCommand } from '../hints.ts';
import { adviseOnDenials } from '../installation/denied-writes.ts';
import { type ClusterOutage, outageIn } from '../installation/outage.ts';
import { OWN_OBJECT_DENIED } from '../installation/own-exceptions.ts';
import { getWantedPolicies } from '../plan/denied-objects.ts';
import type { Plan } from '../plan/plan.ts';
import type { ClusterRequest } from '../render/input.ts';
import { waitingText } from '../render/stages.ts';
import { newerVersionWarnings } from '../rollout/time-warnings.ts';
import { without } from '../without.ts';

/**
 * A cluster in `sync -o json`. Fields may be added, but existing ones must keep their names
 * (docs/reference/json.md).
 */
export interface ClusterResult {
  readonly name: string;
  /** What was done, or would be: `apply ValidatingWebhookConfiguration postern`. */
  readonly actions: readonly string[];
  readonly diagnostics: readonly Diagnostic[];
  /** The revision that a probe has proved. */
  readonly enforcing?: number;
  /** What an outage of the function would do once the cluster has the planned webhooks. Absent if it admits all. */
  readonly outage?: ClusterOutage;
  /** What a later sync needs in order to finish the change, like "waits for its sender". It is no failure. */
  readonly waiting?: string;
  readonly failure?: string;
  /** The `failure` is an outage of the function, and the changes were delivered in spite of it. */
  readonly delivered?: true;
}

/** One cluster of a sync. */
export interface ClusterJob {
  readonly request: ClusterRequest;
  /** The channel that it should follow. */
  readonly channel: Channel;
  /** Throws `InputError` if the cluster must be left alone. It gets the plan before anything is written for that. */
  readonly guard?: (plan: Plan) => Promise<void>;
  /** Its plan, if that was made before the channel was written. */
  readonly planned?: Plan | PlanFailure | undefined;
}

/** A cluster that has no plan. */
interface PlanFailure extends ClusterResult {
  /** The account of this machine lacks a right in the cluster. */
  readonly lacksRight: boolean;
}

const ROLES_FIX = `apply the output of ${rolesCommand('sync')} again, or for a dry run that of \`--roles plan\``;

/**
 * Plans all clusters before anything is written, and tries each change as a dry run. `refused` has the rows of the
 * clusters in which this account lacks a right.
 */
export async function planAhead(
  fleet: Fleet,
  jobs: readonly ClusterJob[],
): Promise<{ readonly jobs: readonly ClusterJob[]; readonly refused: readonly ClusterResult[] }> {
  const planJob = createJobPlanner(fleet, jobs);
  const planAndTry = async (job: ClusterJob): Promise<Plan> => {
    const plan = await planJob(job);
    const { rights, webhooks, native } = plan.changes;
    await fleet.cluster(plan.connection.context).checkRights([rights, webhooks, native].flatMap(({ apply }) => apply));
    return plan;
  };

  const plans = await pMap(
    jobs,
    (job) => planAndTry(job).catch((error: unknown) => planFailure(job, error)),
    IN_PARALLEL,
  );
  return {
    jobs: jobs.map((job, index) => ({ ...job, planned: plans[index] })),
    refused: plans.flatMap((plan) => (isPlanFailure(plan) && plan.lacksRight ? [without(plan, 'lacksRight')] : [])),
  };
}

/**
 * Brings each cluster to its channel, or in a dry run only describes its plan. A cluster that fails does not stop the
 * others. One without a plan is planned when its turn comes, so that only a few plans are in memory: each holds its old
 * and its new webhooks.
 */
export function syncClusters(fleet: Fleet, jobs: readonly ClusterJob[]): Promise<readonly ClusterResult[]> {
  const planJob = createJobPlanner(fleet, jobs);

  let finished = 0;
  const syncCluster = async (job: ClusterJob): Promise<ClusterResult> => {
    const plan = job.planned ?? (await planJob(job).catch((error: unknown) => planFailure(job, error)));
    if (isPlanFailure(plan)) return without(plan, 'lacksRight');

    fleet.progress(`${finished} of ${jobs.length} clusters; now ${job.request.name}`);
    const result = await deliverCluster(fleet, job, plan);
    finished += 1;
    return result;
  };
  return pMap(jobs, syncCluster, IN_PARALLEL);
}

async function deliverCluster(fleet: Fleet, { request, channel }: ClusterJob, plan: Plan): Promise<ClusterResult> {
  try {
    const delivered = request.isDryRun
      ? { plan, actions: changeLines(request, plan.changes) }
      : await deliverPlan(fleet, chooseDelivery(request.delivery), plan, channel);
    return await clusterResult(fleet, delivered);
  } catch (error) {
    const result = failureResult(request.name, error);
    return hasCode(error, 'denied') ? { ...result, diagnostics: await listDiagnostics(plan, error) } : result;
  }
}

/** Returns a function that plans one of the `jobs`. It throws `InputError` if two contexts lead to one cluster. */
function createJobPlanner(fleet: Fleet, jobs: readonly ClusterJob[]): (job: ClusterJob) => Promise<Plan> {
  const namesByUid = new Map<string, string>();

  return async (job) => {
    const { request, channel, guard } = job;
    fleet.progress(`planning ${request.name}, cluster ${jobs.indexOf(job) + 1} of ${jobs.length}`);
    const plan = await planCluster(fleet, chooseDelivery(request.delivery), request, channel);
    await guard?.(plan);

    // A report can come from a copy of the cluster, so only a uid that this command has read counts.
    const { uid, reported } = plan.observed;
    if (!uid || reported) return plan;
    if (namesByUid.has(uid))
      throw new InputError(`its context points to the same cluster as that of \`${namesByUid.get(uid)}\``);
    namesByUid.set(uid, request.name);
    return plan;
  };
}

function planFailure({ request }: ClusterJob, error: unknown): PlanFailure {
  return { ...failureResult(request.name, error), lacksRight: hasCode(error, 'forbidden') };
}

function isPlanFailure(plan: Plan | PlanFailure): plan is PlanFailure {
  return 'lacksRight' in plan;
}

/** Builds the row of a cluster in the sync's report. A failure of the delivery replaces one that the plan foresaw. */
async function clusterResult(
  fleet: Fleet,
  { plan, actions, denied, ...outcome }: DeliveryResult,
): Promise<ClusterResult> {
  const {
    request: { name },
    document,
    served,
    waitsFor,
    obstacle,
  } = plan;
  const newerVersion = newerVersionWarnings(document.kubernetes).map(
    (message): Diagnostic => ({ severity: 'warning', code: 'newer-kubernetes', message }),
  );

  return {
    name,
    actions,
    ...(await outageIn(fleet, name, document, served)),
    diagnostics: [...(await listDiagnostics(plan, denied)), ...newerVersion],
    ...(waitsFor.length > 0 && { waiting: waitingText(waitsFor) }),
    ...(obstacle !== undefined && { failure: obstacle }),
    ...outcome,
    ...(denied && { failure: `${denied.message}; ${outcome.failure}` }),
  };
}

/** Returns a plan's warnings. If `error` is a denial, the exceptions for that replace the predicted ones. */
async function listDiagnostics(plan: Plan, error: unknown): Promise<readonly Diagnostic[]> {
  const { diagnostics, input, changes, present } = plan;
  if (!(error instanceof DeniedWritesError) || !present.objects) return diagnostics;

  const wanted = getWantedPolicies(input, plan);
  const advice = await adviseOnDenials(error.denials, changes.rights.apply, present.objects, wanted, input.now);
  return advice.length > 0 ? [...diagnostics.filter(({ code }) => code !== OWN_OBJECT_DENIED), ...advice] : diagnostics;
}

/** Turns an expected error into a cluster's row. It rethrows any other, which is a bug and stops the whole sync. */
export function failureResult(name: string, error: unknown): ClusterResult {
  if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
  const failure = hasCode(error, 'forbidden') ? `${error.message}; ${ROLES_FIX}` : error.message;
  return { name, actions: [], diagnostics: [], failure };
}
