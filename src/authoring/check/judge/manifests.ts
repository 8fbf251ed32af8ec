/**
 * Prepares parsed manifests for judge.ts: it finds the objects that policies read among them, and the previous state of
 * each. It reads no file, so `check` and the playground both use it.
 */
import { CONTEXT_KINDS, typeOf } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, type FactRequirements, loadPolicies, requirements } from '#engine/policy';
import { editAt, type JsonObject, stringAt } from '#engine/values';
import type { ManifestRepository } from '../repository/repository.ts';
import { isSkipped, type ObjectToJudge, type Previous } from '../results.ts';
import { appliedUpdate } from './applied-update.ts';
import type { CheckSurroundings } from './surroundings.ts';
import { REFERABLE_TYPES, ROLLOUT_TYPE, referenceOf, type WorkloadReference } from './workload-refs.ts';

export interface ManifestInput {
  /** The manifests to judge. */
  readonly repository: ManifestRepository;
  /** The objects before a change. One with a uid came from a cluster, and any other is a manifest. */
  readonly old: readonly ObjectToJudge[];
  /** Objects that the cluster has. Policies read them, and they are not judged. */
  readonly clusterDocuments: readonly ObjectToJudge[];
}

export interface Manifests {
  /** Makes the subject an update, if its previous state is known. `isOfCluster` says that it is not a manifest. */
  withPreviousState(subject: ObjectToJudge, isOfCluster: boolean): ObjectToJudge;
  /** Collects what these policies can read. Throws `InputError` if they cannot run. */
  surroundings(compiled: CompiledPolicies): Required<Pick<CheckSurroundings, 'objects' | 'clusterObjects'>>;
  /** Collects what is needed to predict the Pods of custom workloads. */
  customWorkloads(): NonNullable<CheckSurroundings['customWorkloads']>;
}

export function openManifests({ repository, old, clusterDocuments }: ManifestInput): Manifests {
  const named = old.filter(({ object }) => stringAt(object, 'metadata', 'name') !== '');
  const oldByIdentity = new Map(named.map((document) => [subjectIdentity(document), asPrevious(document.object)]));
  const clusterObjects = clusterDocuments.map(inItsNamespace);
  const storedObjects = new Map(clusterObjects.map((object) => [subjectIdentity({ object }), object]));

  /** Returns what `old` knows of an object, and with `orStored` also what `clusterDocuments` know. */
  const previousOf = (subject: ObjectToJudge, orStored: boolean): Previous | undefined => {
    const identity = subjectIdentity(subject);
    const stored = orStored ? storedObjects.get(identity) : undefined;
    return stored ? { stored, ...oldByIdentity.get(identity) } : oldByIdentity.get(identity);
  };
  const afterApply = (object: JsonObject): JsonObject =>
    appliedUpdate(object, previousOf({ object }, true) ?? {}).object;

  const withPreviousState: Manifests['withPreviousState'] = (subject, isOfCluster) => {
    // An object of `clusterDocuments` counts as the previous state only for a Namespace. Those files can be out of
    // date, and a workload that they made look unchanged would not have its Pods checked.
    const previous = previousOf(subject, subject.object['kind'] === 'Namespace');
    const oldObject = previous?.stored ?? previous?.manifest;
    if (!previous || !oldObject) return subject;

    // An object of a cluster is whole. A manifest is merged into `previous` when it is judged.
    return isOfCluster ? { ...subject, oldObject } : { ...subject, previous };
  };

  return {
    withPreviousState,

    surroundings(compiled) {
      const policies = loadPolicies(compiled, { lazy: true });
      if ('error' in policies) throw new InputError(policies.error);

      // Of two objects with one name the later counts, so the manifests come last.
      const lost = clusterDocuments.flatMap(({ lostNamespaces = [] }) => lostNamespaces);
      const applied = contextIn(repository, requirements(policies)).map(afterApply);
      return { objects: [...lost, ...clusterObjects, ...applied], clusterObjects };
    },

    customWorkloads() {
      const references = referencesIn(repository);
      const referencedWorkloads = referencedIn(references, repository, clusterDocuments, (subject) =>
        withPreviousState(subject, false),
      );
      return { references, referencedWorkloads };
    },
  };
}

function asPrevious(object: JsonObject): Previous {
  return stringAt(object, 'metadata', 'uid') === '' ? { manifest: object } : { stored: object };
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

function inItsNamespace(subject: ObjectToJudge): JsonObject {
  return editAt(subject.object, ['metadata'], (metadata) => ({
    ...metadata,
    namespace: destinationNamespace(subject),
  }));
}

/** Returns the key by which an object is found again among the old objects and those of the cluster. It has the API version. */
export function subjectIdentity(subject: ObjectToJudge): string {
  const { object } = subject;
  const namespace = object['kind'] === 'Namespace' ? '' : destinationNamespace(subject);
  return `${typeOf(object)} ${namespace} ${stringAt(object, 'metadata', 'name')}`;
}

function destinationNamespace({ object, target }: ObjectToJudge): string {
  return stringAt(object, 'metadata', 'namespace') || (target?.namespace ?? 'default');
}
