/**
 * Builds the roles that `postern sync --roles` prints, for the accounts that plan and sync.
 * k8s: nobody may grant a right that they lack, except with the verbs `escalate` and `bind`, which have no limit. So
 * the role for syncing itself holds each right that it gives to the account for facts.
 */

import { referenceOf } from '#cluster-client';
import { nativeCopiesOf } from '#compiler/native';
import { apiGroupOf, DEFAULT_VERSION } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { credentialsModeOf, type DeclaredCluster, type FactsMode, factsModeOf, type Project } from '#fleet/project';
import { type Cluster, readChannel } from '#runtime/bundle';
import { type FactsScope, isEmptyScope, scopeOf } from '#runtime/facts';
import { rule } from '#runtime/facts/reader-rights.ts';
import { reportAccessOf } from '../audit/report-rights.ts';
import { auditRights } from '../audit/rights.ts';
import { unlessLost } from '../bundles/archive.ts';
import { rollbackTarget } from '../documents/channels.ts';
import { readCluster } from '../documents/clusters.ts';
import { connectionOf, isAudited, OWN_NAMESPACE } from '../documents/connection.ts';
import { boundRole, snapshotRoles } from '../facts/rights.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import type { FactsSource } from '../installation/installation.ts';
import { type Installation, installedObjects, installedSecrets } from '../installation/installation.ts';
import { isMutatingCopy } from '../objects/installed.ts';
import { tokenSecretIn } from '../objects/token-secret.ts';
import { firstLabels, sideView } from '../rollout/views.ts';
import { type Grant, MUTATING_COPIES_GRANT, PLAN_RULES, SYNC_RULES, TOKEN_GRANT, writeGrant } from './rules.ts';

/**
 * Builds the ClusterRole `postern-plan`, the roles `postern-impact` for `--impact`, and their bindings to `subjects`.
 * They can read no Secret. `views` are the policies whose objects `--impact` must be able to list, besides workloads.
 */
export function planRoles(subjects: readonly JsonObject[], views: readonly CompiledPolicies[]): readonly JsonObject[] {
  return [
    ...boundRole('postern-plan', undefined, PLAN_RULES, subjects),
    ...auditRights('postern-impact', views, subjects, true),
  ];
}

/**
 * Builds the ClusterRole and the Roles `postern-sync`, and their bindings, for a sync of `compiled` to any of these
 * clusters. It reads the store, because a canary, a rollback and older webhooks need facts too. Rejects with
 * `StoreError`.
 */
export async function syncRoles(
  fleet: Fleet,
  compiled: CompiledPolicies,
  clusters: Project['clusters'],
  subjects: readonly JsonObject[],
): Promise<readonly JsonObject[]> {
  const grants: Grant[] = SYNC_RULES.map((rule) => ({ rule }));
  for (const [name, declared] of Object.entries(clusters)) {
    const cluster = await readCluster(fleet.store, name);
    const views = [
      viewOf(compiled, { labels: declared.labels ?? {} }),
      ...(await publishedViews(fleet, name, declared, cluster)),
    ];
    const needs = [...views.map((view) => ({ facts: scopeOf(view) })), ...(cluster?.routings ?? [])];
    grants.push(
      ...installationGrants(fleet.project, name, declared, providedScope(needs, declared.secretParams), views, cluster),
      ...views.flatMap(nativeGrants),
      ...(mayHaveMutatingCopies(name, cluster, views) ? [MUTATING_COPIES_GRANT] : []),
    );
  }

  return rolesGranting(grants, subjects);
}

/** Builds one bound role for each namespace of the grants, and a ClusterRole for those without. No rule repeats. */
function rolesGranting(grants: readonly Grant[], subjects: readonly JsonObject[]): readonly JsonObject[] {
  const distinct = [...new Map(grants.map((grant) => [JSON.stringify([grant.namespace, grant.rule]), grant])).values()];
  const namespaces = new Set(distinct.map(({ namespace }) => namespace));

  return [...namespaces].flatMap((namespace) => {
    const rules = distinct.filter((grant) => grant.namespace === namespace).map((grant) => grant.rule);
    return boundRole('postern-sync', namespace, rules, subjects);
  });
}

/**
 * Returns a cluster's views of its channel's bundle, of the candidate, and of the bundle that a rollback would restore.
 * Each comes twice: with the published labels, and with the declared ones.
 */
async function publishedViews(
  fleet: Fleet,
  name: string,
  { channel: channelName = fleet.project.channel, labels = {} }: DeclaredCluster,
  cluster: Cluster | undefined,
): Promise<readonly CompiledPolicies[]> {
  const { channel } = (await readChannel(fleet.store, channelName)) ?? {};
  if (!channel) return [];

  const views: CompiledPolicies[] = [];
  for (const side of [channel, channel.candidate, await rollbackTarget(fleet, channelName, channel)]) {
    const compiled = side && (await unlessLost(fleet.archive.policies(side.digest)));
    if (!compiled) continue;
    const published = sideView(side, name, cluster ? firstLabels(name, cluster) : labels);
    views.push(viewOf(compiled, published), viewOf(compiled, { labels }));
  }
  return views;
}

/** The sources of facts that a sync may give a cluster, by its mode. */
const POSSIBLE_SOURCES: Readonly<Record<FactsMode['kind'], readonly FactsSource[]>> = {
  live: ['live'],
  detected: ['live', 'snapshot'],
  snapshot: ['snapshot'],
};

/**
 * Returns the grants for every way in which `render` may install the cluster. There are several: without `facts` in
 * postern.yaml a sync may fall back from live facts to snapshots, and the sender's store depends on the version of the
 * function. A sync also reads the first snapshot itself.
 */
function installationGrants(
  project: Project,
  name: string,
  settings: DeclaredCluster,
  scope: FactsScope,
  views: readonly CompiledPolicies[],
  cluster: Cluster | undefined,
): readonly Grant[] {
  const sources: readonly FactsSource[] = [
    'none',
    ...(isEmptyScope(scope) ? [] : POSSIBLE_SOURCES[factsModeOf(project, settings).kind]),
  ];
  const { record } = connectionOf(name, cluster);
  const { rights: made = [] } = record;
  const isJoined = credentialsModeOf(settings).kind === 'joined';
  // The values of `keys` to try. Without keys the sender's store is the bucket, and with any key it is the function.
  const stores = project.image === undefined || project.url === undefined ? [undefined] : [undefined, ['']];
  const audited = isAudited(settings) ? views : undefined;

  // Render the objects for each source of facts and each store that the sender could get.
  const objects = sources.flatMap((source) =>
    stores.flatMap((keys) => {
      const credentials = { senderKey: '', derivedKey: { salt: '', pem: '' }, keys };
      const installation: Required<Installation> = {
        project,
        name,
        settings,
        source,
        credentials,
        made,
        audited,
        reports: reportAccessOf(settings.reports, record),
        hasPriority: true,
        hasCopy: settings.localCopy === true,
        certificate: undefined,
        reserve: undefined,
        kubernetes: DEFAULT_VERSION,
      };
      return [...installedObjects(installation, scope), ...installedSecrets(installation)];
    }),
  );

  return [
    ...objects.flatMap(grantsIn),
    ...(sources.includes('snapshot') ? snapshotRoles(scope, []).flatMap(grantsIn) : []),
    ...[...objects.map(referenceOf), ...made].map(writeGrant),
    ...(sources.includes('live') ? [TOKEN_GRANT] : []),
    // The Secret is in one of two namespaces, and a Role needs its namespace to exist.
    ...(isJoined ? [{ rule: rule('', ['secrets'], ['get'], [tokenSecretIn(OWN_NAMESPACE).name]) }] : []),
  ];
}

/** Returns the rules of a Role or ClusterRole, which whoever applies it must hold too. Empty for other objects. */
function grantsIn(role: JsonObject): readonly Grant[] {
  return objectsAt(role, 'rules').map((rule) => ({ namespace: referenceOf(role).namespace, rule }));
}

/**
 * Returns the rights to read the params of a view's native copies.
 * k8s: whoever writes a policy with a `paramKind` must be allowed to get all objects of that kind.
 */
function nativeGrants(view: CompiledPolicies): readonly Grant[] {
  const { objects } = nativeCopiesOf(view, DEFAULT_VERSION, []);
  return view.validating.flatMap(({ paramKind }) => {
    if (!paramKind?.resource) return [];
    const { apiVersion, kind, resource } = paramKind;
    const isRead = objects.some(
      (object) =>
        stringAt(object, 'spec', 'paramKind', 'apiVersion') === apiVersion &&
        stringAt(object, 'spec', 'paramKind', 'kind') === kind,
    );
    return isRead ? [{ rule: rule(apiGroupOf(apiVersion), [resource.name], ['get']) }] : [];
  });
}

/** Whether a sync may have to apply a copy of a mutation, or to delete one. */
function mayHaveMutatingCopies(
  name: string,
  cluster: Cluster | undefined,
  views: readonly CompiledPolicies[],
): boolean {
  const { native = [] } = connectionOf(name, cluster).record;
  return native.some(isMutatingCopy) || views.some(({ mutating }) => mutating.some(({ backstop }) => backstop));
}
