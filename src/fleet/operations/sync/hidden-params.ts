/**
 * Finds the params of a cluster that a param in a file begins to hide. A binding that finds a param in the bundle no
 * longer asks the cluster, so what the cluster's params forbade is then admitted.
 */

import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { objectReferenceText, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies, viewOf } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { BundleError, type Channel, canonicalJson } from '#runtime/bundle';
import { answerFrom, FactError, type ParamScope, paramNeedOf, paramScopeOf } from '#runtime/facts';
import { paramQuery, readStored } from '#snapshots';
import { unlessLost } from '../bundles/archive.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { presentPins } from '../rollout/pins.ts';
import { firstLabels, isSameView, wantedView } from '../rollout/views.ts';
import { targetOf } from '../target/target.ts';
import { without } from '../without.ts';
import { type ClusterChange, listChanges } from './new-refusals.ts';
import type { SyncJob } from './plan-channels.ts';
import type { ClusterSelection } from './select-clusters.ts';

export interface HiddenParams {
  /** The params that each cluster loses, by its name, such as "ConfigMap shop/limits of the cluster". */
  readonly lost: ReadonlyMap<string, readonly string[]>;
  readonly warnings: readonly string[];
}

/** A binding that has read these params from the cluster, and will find some in the bundle. */
interface ReplacedScope {
  readonly binding: string;
  readonly scope: ParamScope;
}

const FIX = 'keep all params of a binding in your files, or all of them in the cluster';

/**
 * Throws `InputError` if a cluster is seen to lose a param, unless the sync allows losses or publishes nothing. It only
 * warns for a cluster whose params it cannot read.
 */
export async function guardHiddenParams(
  fleet: Fleet,
  job: SyncJob,
  selection: ClusterSelection,
  channels: ReadonlyMap<string, Channel>,
): Promise<HiddenParams> {
  const lost = new Map<string, readonly string[]>();

  const examine = async (change: ClusterChange): Promise<readonly string[]> => {
    const { name } = change;
    const { scopes, bundled } = await findReplacedScopes(fleet, change);
    const warnings: string[] = [];

    for (const { binding, scope } of scopes) {
      const params = await readParams(fleet, job, change, scope);
      if (!params)
        warnings.push(
          `${name}: not checked whether a ${scope.kind} in your files hides some that binding ${binding} has read from the cluster; ${FIX}`,
        );

      const hidden = (params ?? [])
        .filter((param) => !bundled.some((copy) => isCopy(copy, param)))
        .map(objectReferenceText);
      if (hidden.length === 0) continue;

      const loss = `${name} would lose the param ${someOf(hidden, 'objects')} of binding ${binding}, because a param in your files hides those of the cluster: ${FIX}`;
      if (!job.allowAnyLoss && !job.noPublish) throw new InputError(`${loss}, or publish that with --allow-any-loss`);
      lost.set(name, [...new Set([...(lost.get(name) ?? []), ...hidden.map((text) => `${text} of the cluster`)])]);
      // A cluster that the sync leaves alone has no row in which the loss could stand.
      if (!change.settings) warnings.push(loss);
    }
    return warnings;
  };

  const warnings = await pMap(await listChanges(fleet, selection, channels), examine, IN_PARALLEL);
  return { lost, warnings: [...new Set(warnings.flat())] };
}

/** Compares the view that a cluster runs with its next one. `bundled` are the params of the next. */
async function findReplacedScopes(
  { archive }: Fleet,
  { name, cluster, present, next }: ClusterChange,
): Promise<{ readonly scopes: readonly ReplacedScope[]; readonly bundled: readonly JsonObject[] }> {
  const running = cluster && (await presentPins(archive, present, name, cluster)).at(-1);
  const wanted = cluster && wantedView(next, name, firstLabels(name, cluster));
  if (!running || !wanted || isSameView(running, wanted)) return { scopes: [], bundled: [] };

  const [old, current] = await Promise.all([running, wanted].map(({ digest }) => unlessLost(archive.policies(digest))));
  if (!old || !current) return { scopes: [], bundled: [] };

  const [before, after] = [viewOf(old, running), viewOf(current, wanted)];
  // A binding without a namespace in its `paramRef` looks in that of each request, so each of these counts apart.
  const namespaces = [...new Set(after.params.flatMap((param) => referenceOf(param).namespace ?? []))];
  const readBefore = new Set(listScopes(before, before, namespaces).map(({ scope }) => canonicalJson(scope)));
  const readAfter = new Set(listScopes(after, after, namespaces).map(({ scope }) => canonicalJson(scope)));
  const isReplaced = ({ scope }: ReplacedScope): boolean =>
    readBefore.has(canonicalJson(scope)) && !readAfter.has(canonicalJson(scope));
  return { scopes: listScopes(after, before, namespaces).filter(isReplaced), bundled: after.params };
}

/** Lists what the bindings of `view` would read from the cluster if the bundle had the params of `withParams`. */
function listScopes(
  view: CompiledPolicies,
  withParams: CompiledPolicies,
  namespaces: readonly string[],
): readonly ReplacedScope[] {
  return allPolicies(view).flatMap(({ paramKind, bindings }) =>
    bindings.flatMap(({ name: binding, paramRef }) => {
      const isPerNamespace = paramRef && paramKind?.resource?.namespaced && !paramRef.namespace;
      const references = isPerNamespace ? namespaces.map((namespace) => ({ ...paramRef, namespace })) : [paramRef];
      const scopes = references.flatMap((reference) => paramScopeOf(withParams, paramKind, reference) ?? []);
      return scopes.map((scope) => ({ binding, scope }));
    }),
  );
}

/** Reads a cluster's params directly, or else from its snapshot. `undefined` if neither tells. */
async function readParams(
  fleet: Fleet,
  { delivery }: SyncJob,
  { name, cluster, settings }: ClusterChange,
  scope: ParamScope,
): Promise<readonly JsonObject[] | undefined> {
  try {
    const client = settings && targetOf(fleet, delivery, name, settings.context).client;
    if (client) return await client.list(paramQuery(scope));

    const snapshot = cluster?.facts?.source === 'snapshot' ? await readStored(fleet.store, name, cluster) : undefined;
    if (!snapshot) return undefined;

    const need = paramNeedOf(scope);
    const fact = answerFrom(snapshot, { kind: 'needs', namespaces: [], params: [need], access: [] }).params.get(
      need.key,
    );
    return fact?.kind === 'found' ? fact.value : [];
  } catch (error) {
    if (error instanceof InputError || error instanceof FactError || error instanceof BundleError) return undefined;
    throw error;
  }
}

/** Whether a param has only moved into the files. The API server adds to its metadata and status. */
function isCopy(bundled: JsonObject, param: JsonObject): boolean {
  const formatContent = (object: JsonObject): string =>
    canonicalJson(without(object, 'apiVersion', 'metadata', 'status'));
  return objectReferenceText(bundled) === objectReferenceText(param) && formatContent(bundled) === formatContent(param);
}
