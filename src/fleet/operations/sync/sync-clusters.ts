/** The two steps of a sync for each cluster: the plan, and its delivery. */

import pMap from 'p-map';
import { DeniedWritesError, hasCode } from '#cluster-client';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { hasAccess } from '#fleet/project';
import { BundleError, type Channel, StoreError } from '#runtime/bundle';
import { applyPlan } from '../deliver/apply.ts';
import type { DeliveryResult } from '../deliver/prepare.ts';
import { writePlan } from '../deliver/write-files.ts';
import { changeLines } from '../diff/diff.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { rolesCommand } from '../hints.ts';
import { adviseOnDenials } from '../installation/denied-writes.ts';
import { type ClusterOutage, outageIn } from '../installation/outage.ts';
import { OWN_OBJECT_DENIED } from '../installation/own-exceptions.ts';
import { getWantedPolicies } from '../plan/denied-objects.ts';
import { afterMove, type Plan, planCluster } from '../plan/plan.ts';
import type { ClusterRequest } from '../render/input.ts';
import { waitingText } from '../render/stages.ts';
import { newerVersionWarnings } from '../rollout/time-warnings.ts';
import { without } from '../without.ts';

/**
 * A cluster in `sync -o json`. Fields may be added, but existing ones must keep their names
 * (docs/reference/interfaces.md).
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

/** A cluster that has no plan. */
export interface PlanFailure extends ClusterResult {
  /** The account of this machine lacks a right in the cluster. */
  readonly lacksRight: boolean;
}

const ROLES_FIX = `apply the output of ${rolesCommand('sync')} again, or for a dry run that of \`--roles plan\``;

/** Gives the plan for one cluster. It rejects only for a bug. */
export type LazyPlan = () => Promise<Plan | PlanFailure>;

interface LazyPlans {
  /** One for each request. */
  readonly all: readonly LazyPlan[];
  /** The plans for the clusters in which this account lacks a right. Only `checksRights` finds them. */
  readonly refused: readonly LazyPlan[];
}

/**
 * Returns a function for each cluster that yields its plan. With `checksRights`, all clusters are planned now, and each
 * change is tried as a dry run. Otherwise a cluster is planned when its turn comes, so that only a few plans are in
 * memory: each holds its old and its new webhooks.
 */
export async function planClusters(
  fleet: Fleet,
  requests: readonly ClusterRequest[],
  channelOf: (request: ClusterRequest) => Channel,
  { isDryRun, checksRights }: Readonly<Record<'isDryRun' | 'checksRights', boolean>>,
): Promise<LazyPlans> {
  const namesByUid = new Map<string, string>();

  const planAndCheck = async (request: ClusterRequest): Promise<Plan> => {
    fleet.progress(`planning ${request.name}, cluster ${requests.indexOf(request) + 1} of ${requests.length}`);
    const plan = await planCluster(fleet, request, channelOf(request), { isDryRun });
    const { observed, connection, changes } = plan;
    if (!hasAccess(request.delivery)) return plan;

    const uid = observed.uid || request.name;
    if (namesByUid.has(uid))
      throw new InputError(`its context points to the same cluster as that of \`${namesByUid.get(uid)}\``);
    namesByUid.set(uid, request.name);

    const objects = [changes.rights, changes.webhooks, changes.native].flatMap(({ apply }) => apply);
    if (checksRights) await fleet.cluster(connection.context).checkRights(objects);
    return plan;
  };

  const planOrFailure = (request: ClusterRequest): Promise<Plan | PlanFailure> =>
    planAndCheck(request).catch((error: unknown) => ({
      ...failureResult(request.name, error),
      lacksRight: hasCode(error, 'forbidden'),
    }));
  if (!checksRights) return { all: requests.map((request) => () => planOrFailure(request)), refused: [] };

  const plans = await pMap(requests, planOrFailure, IN_PARALLEL);
  const refused = plans.filter((plan) => isPlanFailure(plan) && plan.lacksRight);
  return { all: plans.map(asLazyPlan), refused: refused.map(asLazyPlan) };
}

function asLazyPlan(plan: Plan | PlanFailure): LazyPlan {
  return async () => plan;
}

function isPlanFailure(plan: Plan | PlanFailure): plan is PlanFailure {
  return 'lacksRight' in plan;
}

/**
 * Applies each plan, or writes its files. `channelOf` gives the channels as they were written. A dry run only describes
 * the plans. A cluster that fails does not stop the others.
 */
export function deliverClusters(
  fleet: Fleet,
  plans: readonly LazyPlan[],
  channelOf: (request: ClusterRequest) => Channel,
  isDryRun: boolean,
): Promise<readonly ClusterResult[]> {
  const deliver = async (planned: Plan): Promise<DeliveryResult> => {
    if (isDryRun) return { plan: planned, actions: changeLines(planned.request, planned.changes) };
    const plan = await afterMove(fleet, planned, channelOf(planned.request));
    const { exported } = plan.present;
    return exported ? writePlan(fleet, plan, exported) : applyPlan(fleet, plan);
  };

  let done = 0;
  const planAndDeliver = async (getPlan: LazyPlan): Promise<ClusterResult> => {
    const plan = await getPlan();
    if (isPlanFailure(plan)) return without(plan, 'lacksRight');

    const { name } = plan.request;
    fleet.progress(`${done} of ${plans.length} clusters; now ${name}`);
    const result = await deliver(plan)
      .then((delivered) => clusterResult(fleet, delivered))
      .catch(async (error: unknown) => ({
        ...failureResult(name, error),
        ...(hasCode(error, 'denied') && { diagnostics: await listDiagnostics(plan, error) }),
      }));
    done += 1;
    return result;
  };

  return pMap(plans, planAndDeliver, IN_PARALLEL);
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
function failureResult(name: string, error: unknown): ClusterResult {
  if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
  const failure = hasCode(error, 'forbidden') ? `${error.message}; ${ROLES_FIX}` : error.message;
  return { name, actions: [], diagnostics: [], failure };
}
