/**
 * Opens what `check` and `diff` judge: the objects of files or of a cluster, and the cluster around them.
 *
 * A *subject* is an object to judge. The *surroundings* are what policies can read besides it, such as namespaces and
 * params. Files come from repository/, and a cluster's objects from stored/.
 */

import { type Io, oneLine } from '#authoring/output';
import { boundRules, CONTEXT_KINDS, clusterKindsFor, describeDrops, impersonate, typeOf } from '#authoring/simulate';
import type { ClusterClient, ClusterLister } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { dns1123Label, groupResourceText } from '#engine/kubernetes';
import { type CompiledPolicies, type FactRequirements, loadPolicies, pluralsOf, requirements } from '#engine/policy';
import { editAt, type JsonObject, once, stringAt } from '#engine/values';
import { type FactSource, type FactsScope, type ImageSource, scopeOf } from '#runtime/facts';
import { appliedUpdate } from './judge/applied-update.ts';
import type { MissingFacts } from './judge/missing-facts.ts';
import { REFERABLE_TYPES, ROLLOUT_TYPE, referenceOf, type WorkloadReference } from './judge/workload-refs.ts';
import { type ManifestRepository, openRepository } from './repository/repository.ts';
import type { RepositoryOptions } from './repository/survey.ts';
import { failsCheck, isSkipped, type ObjectToJudge, type Previous, type SkippedInput, skipped } from './results.ts';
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
}

/**
 * What can change the results of the judged objects: other objects, and the facts of a running cluster. Without `facts`
 * and `images` it is plain data.
 */
export interface CheckSurroundings {
  readonly objects: readonly JsonObject[];
  /** Those of `objects` that come from `--cluster-objects`. */
  readonly clusterObjects?: readonly JsonObject[];
  readonly missingFacts?: MissingFacts | undefined;
  readonly facts?: FactSource;
  /** The registries, for `--verify-images`. */
  readonly images?: ImageSource;
  /** The objects are those of an inventory, which leaves out values. */
  readonly isInventory?: boolean | undefined;
  /** Set if the Pods of custom workloads are judged. It has the objects that Rollouts name in `workloadRef`. */
  readonly customWorkloads?:
    | { readonly references: readonly WorkloadReference[]; readonly referencedWorkloads: readonly ObjectToJudge[] }
    | undefined;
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
  const oldByIdentity = oldObjects(await openRepository({ ...options, paths: options.old }, io), io);
  const clusterDocuments = await readClusterObjects(options, sets, io);
  const clusterObjects = clusterDocuments.map(inItsNamespace);
  const storedObjects = new Map(clusterObjects.map((object) => [subjectIdentity({ object }), object]));

  /** Returns what `--old` knows of an object, and with `orStored` also what `--cluster-objects` knows. */
  const previousOf = (subject: ObjectToJudge, orStored: boolean): Previous | undefined => {
    const identity = subjectIdentity(subject);
    const stored = orStored ? storedObjects.get(identity) : undefined;
    return stored ? { stored, ...oldByIdentity.get(identity) } : oldByIdentity.get(identity);
  };
  const afterApply = (object: JsonObject): JsonObject =>
    appliedUpdate(object, previousOf({ object }, true) ?? {}).object;

  /** Makes the subject an update, if its previous state is known. */
  const withPreviousState = (subject: ObjectToJudge, isOfCluster: boolean): ObjectToJudge => {
    // An object of `--cluster-objects` counts as the previous state only for a Namespace. Those files can be out of
    // date, and a workload that they made look unchanged would not have its Pods checked.
    const previous = previousOf(subject, subject.object['kind'] === 'Namespace');
    const oldObject = previous?.stored ?? previous?.manifest;
    if (!previous || !oldObject) return subject;

    // An object of a cluster is whole. A manifest is merged into `previous` when it is judged.
    return isOfCluster ? { ...subject, oldObject } : { ...subject, previous };
  };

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
        yield isSkipped(subject) ? subject : withPreviousState(subject, judgedCluster !== undefined);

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
      const policies = loadPolicies(compiled, { lazy: true });
      if ('error' in policies) throw new InputError(policies.error);
      const needed = requirements(policies);

      // Of two objects with one name the later counts, so the files come last.
      if (!cluster) {
        const lost = clusterDocuments.flatMap(({ lostNamespaces = [] }) => lostNamespaces);
        const objects = [...lost, ...clusterObjects, ...contextIn(repository, needed).map(afterApply)];
        const surroundings = { objects, clusterObjects, missingFacts: options.missingFacts };
        if (!options.withCustomWorkloads) return surroundings;

        const references = referencesIn(repository);
        const referencedWorkloads = referencedIn(references, repository, clusterDocuments, (subject) =>
          withPreviousState(subject, false),
        );
        return { ...surroundings, customWorkloads: { references, referencedWorkloads } };
      }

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
  const rules = sets.flatMap(cluster.isInventory ? storedRules : boundRules);
  io.progress('reading the objects');
  for await (const listed of objectsInCluster(cluster.reader, rules, { ...cluster, namespace })) {
    if ('error' in listed)
      yield skipped(listed.isNeededBy(rules) ? 'unchecked' : 'harmless', listed.error.message, undefined, listed.name);
    else if (listed.toJudge) yield listed.toJudge;
  }
}

/** A first pass over the files, which keeps only the objects that admission can read. */
function contextIn(
  repository: ManifestRepository,
  { paramKinds, access, lookups = [] }: FactRequirements,
): readonly JsonObject[] {
  const kinds = [
    ...CONTEXT_KINDS.definitions,
    ...CONTEXT_KINDS.plugins,
    ...CONTEXT_KINDS.namespaces,
    ...(access.length > 0 ? CONTEXT_KINDS.access : []),
    ...[...paramKinds, ...lookups].map(({ apiVersion, kind }) => `${apiVersion}/${kind}`),
  ];
  const objects: JsonObject[] = [];
  for (const document of repository(kinds)) {
    if (isSkipped(document)) continue;
    // Skip what an install does not deploy: an unused Namespace must not exempt anything. But a definition only
    // describes its kind, so it counts.
    if (document.role && document.object['kind'] !== 'CustomResourceDefinition') continue;

    objects.push(...(document.lostNamespaces ?? []));

    const isLookedUp = lookups.some(({ kind }) => kind === document.object['kind']);
    if (!kinds.includes(typeOf(document.object)) && !isLookedUp) continue;

    // A copy, whose strings do not keep the text of their file alive.
    objects.push(structuredClone(inItsNamespace(document)));
  }
  return objects;
}

/** Lists the `workloadRef` of each Rollout of the files. */
function referencesIn(repository: ManifestRepository): readonly WorkloadReference[] {
  const references: WorkloadReference[] = [];
  for (const document of repository([ROLLOUT_TYPE])) {
    const reference = isSkipped(document) ? undefined : referenceOf(inItsNamespace(document));
    if (reference) references.push(structuredClone(reference));
  }
  return references;
}

/**
 * Finds the objects whose names are in `references`: first those of `clusterDocuments`, and
 * then those of the files, each as `withPreviousState` makes it.
 */
function referencedIn(
  references: readonly WorkloadReference[],
  repository: ManifestRepository,
  clusterDocuments: readonly ObjectToJudge[],
  withPreviousState: (subject: ObjectToJudge) => ObjectToJudge,
): readonly ObjectToJudge[] {
  const names = new Set(references.map(({ name }) => name));
  if (names.size === 0) return [];

  const isReferenced = ({ object, role }: ObjectToJudge): boolean =>
    !role && REFERABLE_TYPES.includes(typeOf(object)) && names.has(stringAt(object, 'metadata', 'name'));

  // An object of the cluster is not applied, so it counts as an update that changes nothing.
  const found = clusterDocuments.filter(isReferenced).map((document): ObjectToJudge => {
    const object = inItsNamespace(document);
    return { object, oldObject: object };
  });
  for (const document of repository(REFERABLE_TYPES)) {
    if (isSkipped(document) || !isReferenced(document)) continue;
    found.push(structuredClone({ ...withPreviousState(document), object: inItsNamespace(document) }));
  }
  return found;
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

function inItsNamespace(subject: ObjectToJudge): JsonObject {
  return editAt(subject.object, ['metadata'], (metadata) => ({
    ...metadata,
    namespace: destinationNamespace(subject),
  }));
}

/**
 * Indexes the objects of `--old` by `subjectIdentity`. One with a uid came from a cluster, and any other is a manifest.
 * Throws `InputError` for an invalid document.
 */
function oldObjects(repository: ManifestRepository, io: Io): ReadonlyMap<string, Previous> {
  const objects = new Map<string, Previous>();
  for (const document of repository()) {
    if (document.role) continue;
    if (!isSkipped(document)) {
      const { object } = document;
      const previous = stringAt(object, 'metadata', 'uid') === '' ? { manifest: object } : { stored: object };
      if (stringAt(object, 'metadata', 'name') !== '') objects.set(subjectIdentity(document), previous);
      continue;
    }

    const { severity, name, reason } = document;
    // Skipping it would be unsafe: its objects would be judged as new, and pass every policy for updates.
    if (severity === 'invalid') throw new InputError(oneLine(`--old: ${name}: ${reason}`));
    if (severity === 'unchecked') io.err(`${oneLine(`--old: skipped ${name}: ${reason}`)}\n`);
  }
  return objects;
}

/** Returns the key by which an object is found again in `--old` and `--cluster-objects`. It has the API version. */
function subjectIdentity(subject: ObjectToJudge): string {
  const { object } = subject;
  const namespace = object['kind'] === 'Namespace' ? '' : destinationNamespace(subject);
  return `${typeOf(object)} ${namespace} ${stringAt(object, 'metadata', 'name')}`;
}

function destinationNamespace({ object, target }: ObjectToJudge): string {
  return stringAt(object, 'metadata', 'namespace') || (target?.namespace ?? 'default');
}
