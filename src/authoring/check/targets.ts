/**
 * Opens what `check` and `diff` judge: the objects of files or of a cluster, and the cluster around them.
 *
 * A *subject* is an object to judge. The *surroundings* are what policies can read besides it, such as namespaces and
 * params. Files come from repository/, and a cluster's objects from stored/.
 */

import { type Io, oneLine } from '#authoring/output';
import { boundRules, CONTEXT_KINDS, clusterKindsFor, describeDrops, impersonate } from '#authoring/simulate';
import type { ClusterClient, ClusterLister } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { dns1123Label, groupResourceText } from '#engine/kubernetes';
import { type CompiledPolicies, loadPolicies, pluralsOf } from '#engine/policy';
import { type JsonObject, once } from '#engine/values';
import { type FactSource, type FactsScope, scopeOf } from '#runtime/facts';
import { openManifests } from './judge/manifests.ts';
import type { MissingFacts } from './judge/missing-facts.ts';
import type { CheckSurroundings } from './judge/surroundings.ts';
import { rulesForUpkeep } from './outage/upkeep.ts';
import { type ManifestRepository, openRepository } from './repository/repository.ts';
import type { RepositoryOptions } from './repository/survey.ts';
import { failsCheck, isSkipped, type ObjectToJudge, type SkippedInput, skipped } from './results.ts';
import {
  type ClusterScope,
  needsDefaultsOf,
  objectsInCluster,
  readAdmissionPluginObjects,
} from './stored/cluster-objects.ts';
import { storedRules } from './stored/stored-requests.ts';
import type { StoredWorkload } from './stored/workloads.ts';

export interface TargetOptions extends RepositoryOptions {
  /** A cluster to read instead of `paths`. */
  readonly cluster?: ClusterToCheck | undefined;
  /** The manifests before a change. */
  readonly old: readonly string[];
  /** Files with objects of the cluster, which policies read. They are not judged. */
  readonly clusterObjects?: readonly string[];
  readonly missingFacts?: MissingFacts | undefined;
  /** Whether the Pods of custom workloads in the files are judged too. It has no effect with a `cluster`. */
  readonly withCustomWorkloads?: boolean;
  readonly user: string | undefined;
  readonly groups: readonly string[];
}

/** A cluster to read objects and facts from, directly or through its stored inventory. */
export interface ClusterToCheck extends Omit<ClusterScope, 'namespace'> {
  readonly context: string;
  readonly reader: ClusterLister & Pick<ClusterClient, 'list'>;
  /** `reader` has the cluster's inventory, which leaves out values. */
  readonly isInventory?: boolean;
  /** Returns a source for the facts that the policies need. */
  facts(needed: FactsScope): Promise<FactSource>;
  /** The objects to judge. By default, all objects of the cluster that a policy could match. */
  readonly subjects?: readonly ObjectToJudge[] | undefined;
  /** The objects of `paths` are judged, with the facts of this cluster. */
  readonly suppliesFactsOnly?: boolean;
  /** Also lists the objects whose eviction or scaling a policy could match. */
  readonly withUpkeep?: boolean;
}

/** The objects to judge, and what is known of the cluster around them. */
export interface Targets {
  /** Yields each object to judge, and a skip for whatever cannot be judged. */
  subjects(): AsyncIterable<ObjectToJudge | SkippedInput> | Iterable<ObjectToJudge | SkippedInput>;
  /** Reads what these policies need besides the judged object. Rejects with `InputError`. */
  surroundings(compiled: CompiledPolicies): Promise<CheckSurroundings>;
  /** The Namespaces of the files or of the cluster. Rejects with `InputError`. */
  namespaces(): Promise<readonly JsonObject[]>;
  /** An object of the cluster. `undefined` if it is not found. Rejects with `InputError`. */
  storedObject(object: Omit<StoredWorkload, 'apiVersion'>): Promise<JsonObject | undefined>;
  /** The user of `--as`: a name, or `{username, groups}`. Without one, requests come from the placeholder `tester`. */
  readonly user: string | JsonObject | undefined;
  /** Whether the flags are those of the GitHub Action, the GitLab CI job and the pre-commit hook. */
  readonly isAppRepositoryCheck?: boolean;
}

/**
 * Opens the files or the cluster that the options name. `sets` are the policies that will judge the objects; their
 * rules determine which resources of a cluster are listed. Throws `InputError`.
 */
export async function openTargets(options: TargetOptions, sets: readonly CompiledPolicies[], io: Io): Promise<Targets> {
  const { paths, cluster, namespace } = options;
  if (paths.length === 0 && !cluster)
    throw new InputError('give files or folders, `-` for standard input, or --context');
  if (paths.length > 0 && cluster && !cluster.suppliesFactsOnly)
    throw new InputError('--context reads the objects of the cluster: give either that or files');
  requireTargetOptions(options);

  const user = options.user === undefined ? undefined : impersonate(options.user, options.groups);
  const repository = await openRepository(options, io);
  const old = readOldObjects(await openRepository({ ...options, paths: options.old }, io), io);
  const clusterDocuments = await readClusterObjects(options, sets, io);
  const manifests = openManifests({ repository, old, clusterDocuments });

  /** A skip for each resource whose defaults `surroundings` could not read. `subjects` reports them at its end. */
  const unread = new Map<string, SkippedInput>();
  const resources = once(async () => cluster?.reader.resources());

  return {
    user,
    isAppRepositoryCheck: options.render === true && options.missingFacts !== undefined,

    async *subjects() {
      const judgedCluster = cluster?.suppliesFactsOnly ? undefined : cluster;
      const chosen = judgedCluster?.subjects;
      const subjects = judgedCluster ? (chosen ?? subjectsInCluster(judgedCluster, namespace, sets, io)) : repository();
      for await (const subject of subjects)
        yield isSkipped(subject) ? subject : manifests.withPreviousState(subject, judgedCluster !== undefined);

      // A caller that has chosen its objects gets only those, so these skips become notes.
      if (chosen) for (const { name, reason } of unread.values()) io.err(`${name}: ${reason}\n`);
      else yield* unread.values();
    },

    async namespaces() {
      if (cluster) return cluster.reader.list({ resource: 'namespaces' });
      const all = [...repository(CONTEXT_KINDS.namespaces)].flatMap((document) =>
        isSkipped(document) ? [] : [document.object],
      );
      return all.filter(({ kind }) => kind === 'Namespace');
    },

    async storedObject({ kind, namespace, name }) {
      const { served = [] } = (await resources()) ?? {};
      for (const candidate of served.filter(({ resource }) => pluralsOf(kind).includes(resource))) {
        const query = { resource: groupResourceText(candidate), name, ...(namespace && { namespace }) };
        const [found] = (await cluster?.reader.list(query)) ?? [];
        if (found) return found;
      }
      return undefined;
    },

    async surroundings(compiled) {
      if (!cluster) {
        const customWorkloads = options.withCustomWorkloads ? manifests.customWorkloads() : undefined;
        return { ...manifests.surroundings(compiled), missingFacts: options.missingFacts, customWorkloads };
      }

      const policies = loadPolicies(compiled, { lazy: true });
      if ('error' in policies) throw new InputError(policies.error);
      return {
        isInventory: cluster.isInventory,
        facts: await cluster.facts(scopeOf(policies.compiled)),
        objects: await readAdmissionPluginObjects(cluster.reader, namespace, ({ resource }, { message }) => {
          const reason = `objects are judged without their defaults: ${message}`;
          if (needsDefaultsOf(resource, boundRules(compiled)))
            unread.set(resource, skipped('unchecked', reason, undefined, resource));
        }),
      };
    },
  };
}

/** Throws `InputError` for options that are wrong whatever is judged. */
export function requireTargetOptions({ namespace, user, groups }: TargetOptions): void {
  if (namespace && dns1123Label(namespace).length > 0)
    throw new InputError(`--namespace: \`${namespace}\` is not the name of a namespace`);
  if (user === undefined && groups.length > 0) throw new InputError('--as-group needs --as');
}

async function* subjectsInCluster(
  cluster: ClusterToCheck,
  namespace: string | undefined,
  sets: readonly CompiledPolicies[],
  io: Io,
): AsyncGenerator<ObjectToJudge | SkippedInput> {
  const ofObjects = sets.flatMap(cluster.isInventory ? storedRules : boundRules);
  const rules = cluster.withUpkeep ? [...ofObjects, ...rulesForUpkeep(ofObjects)] : ofObjects;
  io.progress('reading the objects');
  for await (const listed of objectsInCluster(cluster.reader, rules, { ...cluster, namespace })) {
    if ('error' in listed)
      yield skipped(listed.isNeededBy(rules) ? 'unchecked' : 'harmless', listed.error.message, undefined, listed.name);
    else if (listed.toJudge) yield listed.toJudge;
  }
}

/**
 * Reads the files of `--cluster-objects`. Throws `InputError` for a document that cannot be read, since a policy could
 * depend on it.
 */
async function readClusterObjects(
  { clusterObjects: paths = [], namespace }: TargetOptions,
  sets: readonly CompiledPolicies[],
  io: Io,
): Promise<readonly ObjectToJudge[]> {
  const repository = await openRepository({ paths, exclude: [], namespace }, io);
  const kinds = clusterKindsFor(sets[0] ?? {});
  return [...repository()].flatMap((document) => {
    if (!isSkipped(document)) {
      for (const drop of describeDrops(document.object, kinds))
        io.err(`warning: --cluster-objects: ${oneLine(drop)}\n`);
      return [document];
    }
    if (!failsCheck(document)) return [];
    throw new InputError(oneLine(`--cluster-objects: ${document.name}: ${document.reason}`));
  });
}

/** Lists the objects of `--old`. Throws `InputError` for an invalid document. */
function readOldObjects(repository: ManifestRepository, io: Io): readonly ObjectToJudge[] {
  return [...repository()].flatMap((document) => {
    if (document.role) return [];
    if (!isSkipped(document)) return [document];

    const { severity, name, reason } = document;
    // Skipping it would be unsafe: its objects would be judged as new, and pass every policy for updates.
    if (severity === 'invalid') throw new InputError(oneLine(`--old: ${name}: ${reason}`));
    if (severity === 'unchecked') io.err(`${oneLine(`--old: skipped ${name}: ${reason}`)}\n`);
    return [];
  });
}
