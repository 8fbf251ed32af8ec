/**
 * Finds the policies that have a native copy in a cluster. It reads the store and exported files, never a cluster.
 * `report` and `why` use it to say that a copy's denials and patches leave no record, and `sync` to warn of suspended policies.
 */
import { join } from 'node:path';
import { type ObjectReference, referenceOf } from '#cluster-client';
import { type CompiledPolicies, type Phase, viewOf } from '#engine/policy';
import type { BundleStore, Cluster } from '#runtime/bundle';
import { createArchive, type LoadedView, unlessLost } from '../bundles/archive.ts';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import { lastSyncOf } from '../documents/last-delivery.ts';
import { readReport } from '../documents/reports.ts';
import { DISK, type Fleet } from '../fleet.ts';
import { NATIVE, sharedObjectsIn } from '../gitops/folder.ts';
import { nativeCopiesAt } from '../installation/native-copies.ts';

export const BINDING_KINDS: Readonly<Record<Phase, string>> = {
  mutate: 'MutatingAdmissionPolicyBinding',
  validate: 'ValidatingAdmissionPolicyBinding',
};

export type NativePolicies = Readonly<Record<Phase, readonly string[]>>;

type CopySources = Pick<Fleet, 'store' | 'project' | 'readFile' | 'now'>;

/**
 * Returns, by phase, the sorted names of the policies that have a native copy in any of the named clusters, or without
 * `names` in any cluster. With `checkout`, it also finds the copies that a sync has kept in an outage. Rejects with
 * `StoreError`.
 */
export async function nativePolicies(
  store: BundleStore,
  names: readonly string[],
  checkout?: Pick<Fleet, 'project' | 'now'> & Partial<Pick<Fleet, 'readFile'>>,
): Promise<NativePolicies> {
  const archive = createArchive(store);
  const sources = checkout && { readFile: DISK.readFile, ...checkout, store };
  const validations = new Set<string>();
  const mutations = new Set<string>();
  for (const [name, cluster] of (await readClusters(store, names)).clusters) {
    // The last sync wrote this pin and the native copies. `backstop` is their digest, and `native` lists applied ones.
    const pin = cluster.routings?.at(-1);
    const { record } = connectionOf(name, cluster);
    if (!pin || !(record.backstop || record.native?.length)) continue;
    const compiled = await unlessLost(archive.policies(pin.digest));
    if (!compiled) continue;

    const view = { digest: pin.digest, labels: pin.labels ?? {}, compiled };
    const wanted = record.backstop ? nativeCopiesAt(checkout?.now() ?? Date.now(), name, cluster, view) : undefined;
    const kept = sources ? await keptPolicies(sources, name, cluster, view) : [];
    for (const policy of [...(wanted?.policies ?? []), ...kept]) validations.add(policy);
    for (const { policy } of wanted?.mutations ?? []) mutations.add(policy.name);
  }
  return { validate: [...validations].sort(), mutate: [...mutations].sort() };
}

/** Names the policies whose copies a cluster has kept. It may also name those whose copies `view` asks for. */
async function keptPolicies(
  sources: CopySources,
  name: string,
  cluster: Cluster,
  view: LoadedView,
): Promise<readonly string[]> {
  // Reports are large, so they are not read for an export that has just the wanted copies.
  const isExported = lastSyncOf(sources.project, name, cluster).kind === 'export';
  const { record } = connectionOf(name, cluster);
  if (isExported && (record.backstop ?? '') === nativeCopiesAt(sources.now(), name, cluster, view).digest) return [];

  const policies = viewOf(view.compiled, view);
  const natives = await lastKnownNatives(sources, name, cluster);
  return policies.validating
    .map((policy) => policy.name)
    .filter((policy) => copiedBindings(policies, policy, natives, 'validate').length > 0);
}

/**
 * Lists the native objects that a cluster may have, although its revision no longer asks for them: a sync in an outage
 * keeps a copy until the function can take its policy over.
 *
 * A sync that applies objects records them. An export does not, so its file and the sender's last report must tell.
 */
export async function lastKnownNatives(
  fleet: CopySources,
  name: string,
  cluster: Cluster,
): Promise<readonly ObjectReference[]> {
  const { sender, record } = connectionOf(name, cluster);
  const delivery = lastSyncOf(fleet.project, name, cluster);
  if (delivery.kind === 'apply') return record.native ?? [];

  const exported = sharedObjectsIn(await fleet.readFile(join(delivery.folder, name, NATIVE)));
  // A report that cannot be read must not hide the other warnings.
  const report = sender ? await readReport(fleet.store, name, cluster).catch((error: Error) => error) : {};
  const reported =
    report instanceof Error ? [] : [report.proof?.objects ?? [], report.proof?.mutatingCopies ?? []].flat();
  return [...exported, ...reported].map(referenceOf);
}

/**
 * Returns the names of the `natives` that are copies of a policy's bindings. A copy has the name of its binding, with
 * `.<namespace>.<param>` after it if there are several params.
 */
export function copiedBindings(
  { validating, mutating }: CompiledPolicies,
  policy: string,
  natives: readonly ObjectReference[],
  phase: Phase,
): readonly string[] {
  // Names can have dots, so the longest match counts: `a.b` is a copy of the binding `a.b`, if there is one, not of
  // `a`.
  const longestFirst = (phase === 'validate' ? validating : mutating)
    .flatMap(({ name: policyName, bindings }) => bindings.map(({ name }) => ({ name, policyName })))
    .sort((a, b) => b.name.length - a.name.length);
  const isOfPolicy = (copy: string): boolean =>
    longestFirst.find(({ name }) => `${copy}.`.startsWith(`${name}.`))?.policyName === policy;

  const copies = natives.filter(({ kind }) => kind === BINDING_KINDS[phase]).map(({ name }) => name);
  return [...new Set(copies.filter(isOfPolicy))];
}
