/**
 * Makes one cluster match its declaration. The order keeps the cluster protected if the run ends after any step: the store and the facts,
 * a probe through a temporary webhook, the webhooks, the native policies, what is no longer needed, a probe through the real webhooks.
 */

import { referenceOf } from '#authoring/cluster';
import { isParamWatch } from '#compiler/native';
import { NO_AKS_EXEMPTIONS } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { objectsAt } from '#engine/values';
import {
  applyConnection,
  type Connected,
  documentOf,
  isSaved,
  record,
  rightsChanges,
  type Verify,
} from '../connect/apply.ts';
import { probeEntry } from '../connect/configurations.ts';
import { RENEW_CREDENTIALS, withRenewal } from '../connect/live-facts.ts';
import { endRotation } from '../connect/operations.ts';
import type { ConnectionPlan } from '../connect/plan.ts';
import type { Fleet } from '../fleet.ts';
import { nativeChanges, wantedBackstop } from '../objects/backstop.ts';
import { asObject, installedIn, PREFLIGHT, PREFLIGHT_REFERENCE } from '../objects/installed.ts';
import { nativeTwins } from '../objects/native-twins.ts';
import { changesFor, joinReferences, type ObjectChanges, refuseForeign } from '../objects/objects.ts';
import { type ClusterOutage, outageIn } from '../objects/outage.ts';
import { whenUnbound } from '../objects/suspend.ts';
import { awaitServing, probeCluster } from '../proof/probe.ts';
import { explainFailure } from '../proof/probe-cause.ts';
import { storeProblem } from '../proof/store-problem.ts';
import { actionsOf, notes, settingChanges } from './describe.ts';
import { loosen, unneededNative } from './loosen.ts';
import { applyNative, pruneNative } from './native-order.ts';
import { hasNewRanges, RANGES_SETTLE_MS, restoreRanges } from './source-ranges.ts';

export interface ClusterResult {
  readonly name: string;
  /** What was done, or would be: `apply ValidatingWebhookConfiguration postern`. */
  readonly actions: readonly string[];
  readonly diagnostics: readonly Diagnostic[];
  /** The revision that a probe has proved. */
  readonly enforcing?: number;
  /** Once the cluster has its webhooks. */
  readonly outage?: ClusterOutage;
  readonly failure?: string;
}

interface ClusterChanges extends Readonly<Record<'rights' | 'webhooks' | 'native', ObjectChanges>> {
  readonly backstop: Awaited<ReturnType<typeof wantedBackstop>>;
}

/** Throws `InputError` when the cluster cannot be read or changed. */
export async function syncCluster(fleet: Fleet, planned: ConnectionPlan, isDryRun: boolean): Promise<ClusterResult> {
  const {
    request: { name, channel },
    before,
  } = planned;
  const client = fleet.cluster(planned.connection.context);
  const changes = await changesOf(fleet, planned, isDryRun);
  const actions = [
    ...(await settingChanges(fleet, planned)),
    ...[changes.rights, changes.webhooks, changes.native].flatMap(actionsOf),
  ];
  const outage = await outageIn(fleet, name, planned.document, planned.served);
  const twins = await nativeTwins(client, fleet.archive, planned.served);
  const ofTwins = [...twins.found.map((text) => (isDryRun ? `after this sync, ${text}` : text)), ...twins.needed].map(
    (message): Diagnostic => ({ severity: 'warning', code: 'native-twin', message }),
  );
  const resultOf = (done: ConnectionPlan): ClusterResult => ({
    name,
    actions,
    ...outage,
    diagnostics: [...done.diagnostics, ...notes(fleet, done, changes.backstop.leftOut), ...ofTwins],
  });
  if (isDryRun) return resultOf(planned);

  const isSettled =
    before &&
    channel &&
    actions.length === 0 &&
    (await isSaved(fleet, name, before, documentOf(planned))) &&
    !(await storeProblem(fleet, name, before, channel).catch(String));
  const verify: Verify = changes.webhooks.apply.length > 0 || hasNewRanges(planned) ? preflight : async () => undefined;
  const connected: Connected = isSettled
    ? { plan: planned, cluster: before, failure: undefined }
    : await applyConnection(fleet, planned, verify);
  // The fallback to snapshots can bring other webhooks.
  const { plan } = connected;
  const { connection, served } = plan;
  const { webhooks, native, backstop } =
    served.routing === planned.served.routing ? changes : await changesOf(fleet, plan);
  const result = resultOf(plan);
  if (connected.failure) {
    const loosened = await loosen(fleet, plan, native, connected.failure);
    const restored = await restoreRanges(fleet, plan, connected.cluster);
    const reason = await explainFailure(fleet, name, connected.cluster, connected.failure, {
      token: plan.token,
      routing: served.routing,
    });
    const left = loosened.length > 0 ? 'only what needs no probe was done' : 'its webhooks were left as they are';
    return { ...result, actions: loosened, failure: `${reason}${restored}; ${left}` };
  }

  const wanted = backstop.objects.map(referenceOf).filter((one) => !isParamWatch(one));
  let cluster = await record(fleet, name, connected.cluster, {
    native: joinReferences(wanted, connection.record.native),
  });
  await client.apply(webhooks.apply);
  await applyNative(fleet, client, native.apply);
  await client.delete(webhooks.prune);
  if (connection.record.hasSender)
    await whenUnbound(fleet.sleep, async () => client.apply((await rightsChanges(fleet, plan)).apply));
  const checked = await withRenewal(fleet, plan, cluster, () =>
    awaitServing(fleet, () => probeCluster(client, 'installed'), served),
  );
  const { failure } = checked;
  ({ cluster } = checked);
  if (connected.isRenewed || checked.isRenewed) actions.push(RENEW_CREDENTIALS);
  if (failure) {
    await pruneNative(fleet, client, await unneededNative(fleet, plan, native.prune));
    return {
      ...result,
      failure: await explainFailure(fleet, name, cluster, failure, {
        token: plan.token,
        routing: served.routing,
      }),
    };
  }
  // A policy leaves the API server only after the function has proved that it runs the revision.
  await pruneNative(fleet, client, native.prune);
  cluster = await record(fleet, name, cluster, {
    native: wanted,
    backstop: backstop.digest,
    applied: served.routing,
    mayFailClosed: true,
  });
  if (connection.isRotating && !(await endRotation(fleet, name, cluster, await installedIn(client, name))))
    return { ...result, failure: 'another webhook configuration still has the old token, so that stays valid' };
  return { ...result, enforcing: served.revision };
}

/** Reads only. Throws `InputError`. */
async function changesOf(fleet: Fleet, plan: ConnectionPlan, isDryRun = false): Promise<ClusterChanges> {
  const { request, connection, served } = plan;
  const client = fleet.cluster(connection.context);
  const backstop = await wantedBackstop(fleet, request.name, documentOf(plan), served);
  const configurations = plan.configurations.map(({ object }) => asObject(object));
  const [rights, webhooks, native] = await Promise.all([
    rightsChanges(fleet, plan, isDryRun),
    changesFor(
      client,
      configurations.filter((one) => objectsAt(one, 'webhooks').length > 0),
      [...configurations.map(referenceOf), PREFLIGHT_REFERENCE],
      connection.provider,
    ),
    nativeChanges(client, backstop, connection),
  ]);
  refuseForeign([...webhooks.foreign, ...native.foreign]);
  return { rights, webhooks, native, backstop };
}

/** Proves that the API server reaches the function with the new address, token and routing, before any real request depends on them. */
const preflight: Verify = async (fleet, { connection, address, served }) => {
  const client = fleet.cluster(connection.context);
  const webhooks = [probeEntry('preflight', address, connection.timeoutSeconds)];
  // Through `changesFor`, so that a foreign configuration of this name is not replaced.
  const { apply, foreign } = await changesFor(client, [
    asObject({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: PREFLIGHT, labels: NO_AKS_EXEMPTIONS },
      webhooks,
    }),
  ]);
  refuseForeign(foreign);
  await client.apply(apply);
  if (connection.sourceRanges) await fleet.sleep(RANGES_SETTLE_MS);
  const failure = await awaitServing(fleet, () => probeCluster(client, 'preflight'), served);
  await client.delete([PREFLIGHT_REFERENCE]);
  return failure;
};
