/**
 * The Kubernetes roles for planning and for syncing. k8s: nobody may grant a right that they lack, except with the verbs `escalate` and
 * `bind`, which have no limit. So the role for syncing holds what it gives to the account for facts.
 */
import { referenceOf } from '#authoring/cluster';
import { backstopOf } from '#compiler/native';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { type DeclaredCluster, isAddress, type Project } from '#fleet/project';
import { type Cluster, readChannel } from '#runtime/bundle';
import { type FactsScope, isEmptyScope, scopeOf } from '#runtime/facts';
import { unlessLost } from '../archive/archive.ts';
import { auditRights } from '../audit/rights.ts';
import { NO_FACTS } from '../connect/choose-facts.ts';
import { withProber } from '../connect/with-prober.ts';
import { PRIORITY_OBJECTS } from '../facts/priority.ts';
import { boundRole, groupOf, liveRights, rule, senderRights } from '../facts/rights.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { senderKey, senderObjects } from '../pods/sender.ts';
import { firstLabels, sideView } from '../revisions/views.ts';
import { rollbackTarget } from '../stored/channels.ts';
import { readCluster } from '../stored/clusters.ts';
import { connectionOf, isAudited } from '../stored/connection.ts';
import { type Grant, PLAN_RULES, SYNC_RULES, TOKEN_GRANT, writeGrant } from './rules.ts';

/**
 * The ClusterRole `postern-plan`, the roles `postern-impact` for `--impact`, and their bindings to `subjects`. They read no Secret.
 * `views` are the policies whose objects `--impact` must be able to list, beside workloads.
 */
export function planRoles(subjects: readonly JsonObject[], views: readonly CompiledPolicies[]): readonly JsonObject[] {
  return [
    ...boundRole('postern-plan', undefined, PLAN_RULES, subjects),
    ...auditRights('postern-impact', views, subjects, true),
  ];
}

/**
 * The ClusterRole and the Roles `postern-sync`, and their bindings, for a sync of `compiled` to any of these clusters. Reads the store:
 * a canary, a rollback and older webhooks need facts too. Rejects with `StoreError`.
 */
export async function syncRoles(
  fleet: Fleet,
  compiled: CompiledPolicies,
  clusters: Project['clusters'],
  subjects: readonly JsonObject[],
): Promise<readonly JsonObject[]> {
  const grants: Grant[] = SYNC_RULES.map((one) => ({ rule: one }));
  for (const [name, declared] of Object.entries(clusters)) {
    const cluster = await readCluster(fleet.store, name);
    const views = [
      viewOf(compiled, { labels: declared.labels ?? {} }),
      ...(await publishedViews(fleet, name, declared, cluster)),
    ];
    const needs = [...views.map((view) => ({ facts: scopeOf(view) })), ...(cluster?.routings ?? [])];
    grants.push(
      ...factsGrants(fleet.project, name, declared, providedScope(needs, declared.secretParams), cluster),
      ...(declared.sender ? proberGrants(fleet.project, name, declared, views) : []),
      ...views.flatMap(nativeGrants),
    );
  }
  const distinct = [...new Map(grants.map((one) => [JSON.stringify([one.namespace, one.rule]), one])).values()];
  return [...new Set(distinct.map(({ namespace }) => namespace))].flatMap((namespace) =>
    boundRole(
      'postern-sync',
      namespace,
      distinct.filter((one) => one.namespace === namespace).map((one) => one.rule),
      subjects,
    ),
  );
}

/** The revision of a cluster's channel, its candidate, and the one before it. */
async function publishedViews(
  fleet: Fleet,
  name: string,
  { channel: channelName = fleet.project.channel, labels = {} }: DeclaredCluster,
  cluster: Cluster | undefined,
): Promise<readonly CompiledPolicies[]> {
  const { channel } = (await readChannel(fleet.store, channelName)) ?? {};
  const views: CompiledPolicies[] = [];
  for (const side of channel ? [channel, channel.candidate, await rollbackTarget(fleet, channelName, channel)] : []) {
    const compiled = side && (await unlessLost(fleet.archive.policies(side.digest)));
    if (!compiled) continue;
    const published = sideView(side, name, cluster ? firstLabels(name, cluster) : labels);
    views.push(viewOf(compiled, published), viewOf(compiled, { labels }));
  }
  return views;
}

/** Without `facts` in postern.yaml, a sync may fall back from live facts to snapshots. It reads the first snapshot itself. */
function factsGrants(
  project: Project,
  name: string,
  { facts }: DeclaredCluster,
  scope: FactsScope,
  cluster: Cluster | undefined,
): readonly Grant[] {
  const isNeeded = !isEmptyScope(scope);
  const isLive = isNeeded && facts !== 'snapshot' && project.sealingKey !== undefined;
  const isSent = isNeeded && !(isLive && facts === 'live');
  const live = isLive ? liveRights(scope) : [];
  const sender = isSent && isAddress(project.store) ? [...senderObjects(project, name, scope, ''), senderKey('')] : [];
  const account = [...live, ...sender];
  const priority = account.length > 0 ? PRIORITY_OBJECTS : [];
  const { rights: toPrune = [] } = connectionOf(name, cluster).record;
  return [
    ...[...live, ...(isSent ? senderRights(scope) : [])].flatMap(grantsIn),
    ...[...[...account, ...priority].map(referenceOf), ...toPrune].map(writeGrant),
    ...(isLive ? [TOKEN_GRANT] : []),
  ];
}

function proberGrants(
  project: Project,
  name: string,
  declared: DeclaredCluster,
  views: readonly CompiledPolicies[],
): readonly Grant[] {
  const key = { key: '', derived: { salt: '', pem: '' } };
  // Beside live facts, the sender has another account.
  const made = [NO_FACTS, { ...NO_FACTS, source: 'live' } as const].map((facts) =>
    withProber(project, name, facts, key, isAudited(declared) ? views : undefined),
  );
  return made.flatMap(({ objects, secrets }) => [
    ...objects.flatMap(grantsIn),
    ...[...objects, ...secrets].map(referenceOf).map(writeGrant),
  ]);
}

function grantsIn(role: JsonObject): readonly Grant[] {
  return objectsAt(role, 'rules').map((one) => ({ namespace: referenceOf(role).namespace, rule: one }));
}

/** k8s: whoever writes a policy with a `paramKind` must be allowed to get all objects of that kind. */
function nativeGrants(view: CompiledPolicies): readonly Grant[] {
  const { objects } = backstopOf(view, DEFAULT_VERSION, []);
  return view.validating.flatMap(({ paramKind }) => {
    if (!paramKind?.resource) return [];
    const { apiVersion, kind, resource } = paramKind;
    const isRead = objects.some((one) =>
      Object.entries({ apiVersion, kind }).every(([key, value]) => stringAt(one, 'spec', 'paramKind', key) === value),
    );
    return isRead ? [{ rule: rule(groupOf(apiVersion), [resource.name], ['get']) }] : [];
  });
}
