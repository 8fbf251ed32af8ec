/**
 * Merges the imports of several clusters into one set of policies, in which each cluster finds what its own import has.
 *
 * Equal documents are kept once. The different *versions* of a document get names of their own. Bindings, exceptions
 * and params get the annotation `postern/clusters`, unless all clusters have them.
 */

import { CLUSTERS_ANNOTATION } from '#engine/policy';
import {
  editAt,
  type Group,
  groupsOf,
  type JsonObject,
  objectAt,
  parseJson,
  stringAt,
  stringifyJson,
} from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { replaceAttestor } from '../kyverno/images/attestors.ts';
import { isMutatingPolicy, type NativePolicy, policyDocumentsOf } from '../native.ts';
import { importedPolicies } from '../originals/original.ts';
import { LATER_CLUSTER } from './cluster-selectors.ts';
import { kindAndName, type NameGiver, nameGiver, type VersionNames } from './version-names.ts';

export interface ClusterPolicies {
  readonly cluster: string;
  readonly policies: readonly NativePolicy[];
}

/** A value, and the clusters that have it. */
interface Shared<Value> {
  readonly value: Value;
  readonly clusters: readonly string[];
}

/** One version of a policy, under its new name. */
export interface PolicyVersion extends Shared<NativePolicy> {
  /** Its bindings, by the clusters that have them. */
  readonly bindings: readonly Shared<JsonObject>[];
}

type SelectorOf = (clusters: readonly string[]) => string | undefined;

interface InCluster<Value> {
  readonly cluster: string;
  readonly value: Value;
}

export interface MergedClusters {
  /** The versions of each policy, the usual one first. */
  readonly versions: readonly (readonly PolicyVersion[])[];
  readonly names: VersionNames;
}

/**
 * Merges the imports. `selectorOf` gives the selector for some clusters, or `undefined` for all. `earlier` has the names
 * of the last run into the same folder.
 */
export function mergeClusters(
  imports: readonly ClusterPolicies[],
  selectorOf: SelectorOf,
  earlier: VersionNames,
): MergedClusters {
  const given = imports.flatMap(({ cluster, policies }) => policies.map((value) => ({ cluster, value })));
  const { nameOf: newName, given: names } = nameGiver(
    given.flatMap(({ value }) => policyDocumentsOf(value)),
    earlier,
  );
  const policies = withAttestorVersions(given, newName);
  const withClusters = ({ value, clusters }: Shared<JsonObject>): JsonObject =>
    withSelector(value, selectorOf(clusters));

  // Two policies can share a param or an attestor, and the project must have it once.
  const params = new Map(
    sharedDocuments(policies, ({ params = [] }) => params).map((param) => [canonicalJson(param.value), param]),
  );
  const attestors = new Map(
    policies.flatMap(({ value }) => value.attestors).map((attestor) => [canonicalJson(attestor), attestor]),
  );

  /** Builds one version from its copies in several clusters. Its bindings and exceptions refer to its new name. */
  const versionOf = (copies: Group<InCluster<NativePolicy>>): PolicyVersion => {
    const [{ value: first }] = copies;
    const name = newName(first.policy, clustersOf(copies));
    const renamed = (reference: JsonObject) => (document: Shared<JsonObject>) => ({
      ...document,
      value: editAt(withName(document.value, newName(document.value, document.clusters)), ['spec'], (spec) => ({
        ...spec,
        ...reference,
      })),
    });

    const bindings = sharedDocuments(copies, (policy) => policy.bindings).map(renamed({ policyName: name }));
    const excepted = { [isMutatingPolicy(first) ? 'mutations' : 'policies']: [name] };
    const exceptions = sharedDocuments(copies, (policy) => policy.exceptions ?? []).map(renamed(excepted));
    const value = {
      ...first,
      name,
      policy: withName(first.policy, name),
      bindings: bindings.map(withClusters),
      exceptions: exceptions.map(withClusters),
      params: takeOut(
        params,
        copies.flatMap((copy) => copy.value.params ?? []),
      ).map(withClusters),
      attestors: takeOut(attestors, first.attestors),
    };
    return { value, clusters: clustersOf(copies), bindings };
  };

  // If a version splits in a later run, the part that new clusters get is named first, and so keeps the name.
  const keepsName = (copies: readonly InCluster<unknown>[]): number =>
    Number(earlier.size > 0 && copies.length > 1 && clustersOf(copies).includes(LATER_CLUSTER));
  const versions = groupsOf(policies, ({ value }) => kindAndName(value.policy)).map((namesakes) =>
    mostCommonFirst(groupsOf(namesakes, ({ value }) => contentOf(value)))
      .toSorted((first, second) => keepsName(second) - keepsName(first))
      .map(versionOf),
  );
  return { versions, names };
}

/**
 * Returns a key that is equal for equal versions of a policy. A title or a description does not count, but the original
 * does.
 */
function contentOf({ policy }: NativePolicy): string {
  return canonicalJson(policy['spec'] ?? null) + JSON.stringify(importedPolicies([policy]));
}

function clustersOf(copies: readonly InCluster<unknown>[]): readonly string[] {
  return [...new Set(copies.map(({ cluster }) => cluster))];
}

function mostCommonFirst<Copies extends readonly InCluster<unknown>[]>(groups: readonly Copies[]): readonly Copies[] {
  const count = (copies: Copies): number => copies.filter(({ cluster }) => cluster !== LATER_CLUSTER).length;
  return groups.toSorted((first, second) => count(second) - count(first));
}

/** Collects the distinct documents that `pick` finds in the policies, each with its clusters, the most common first. */
function sharedDocuments(
  policies: readonly InCluster<NativePolicy>[],
  pick: (policy: NativePolicy) => readonly JsonObject[],
): readonly Shared<JsonObject>[] {
  const copies = policies.flatMap(({ cluster, value }) =>
    pick(value).map((document) => ({ cluster, value: document })),
  );
  return mostCommonFirst(groupsOf(copies, ({ value }) => canonicalJson(value))).map((group) => ({
    value: group[0].value,
    clusters: clustersOf(group),
  }));
}

/** Returns the values that `pool` still has for these documents, and removes them from it. */
function takeOut<Value>(pool: Map<string, Value>, documents: readonly JsonObject[]): readonly Value[] {
  return documents.map(canonicalJson).flatMap((key) => {
    const value = pool.get(key);
    pool.delete(key);
    return value === undefined ? [] : [value];
  });
}

/**
 * Gives each version of an attestor a name of its own, also in the CEL of its clusters. An attestor holds for all
 * clusters, so a selector cannot tell versions apart.
 */
function withAttestorVersions(
  policies: readonly InCluster<NativePolicy>[],
  newName: NameGiver['nameOf'],
): readonly InCluster<NativePolicy>[] {
  const attestors = sharedDocuments(policies, (policy) => policy.attestors);
  const renamings = attestors
    .map(({ value, clusters }) => ({
      clusters,
      from: stringAt(value, 'metadata', 'name'),
      to: newName(value, clusters),
    }))
    .filter(({ from, to }) => from !== to);

  const rename = (native: NativePolicy, { from, to }: (typeof renamings)[number]): NativePolicy => ({
    ...native,
    policy: editAt(
      native.policy,
      ['spec'],
      (spec) => parseJson(replaceAttestor(stringifyJson(spec), from, to)) as JsonObject,
    ),
    attestors: native.attestors.map((attestor) =>
      stringAt(attestor, 'metadata', 'name') === from ? withName(attestor, to) : attestor,
    ),
  });
  return policies.map(({ cluster, value }) => ({
    cluster,
    value: renamings.filter(({ clusters }) => clusters.includes(cluster)).reduce(rename, value),
  }));
}

function withName(document: JsonObject, name: string): JsonObject {
  return editAt(document, ['metadata'], (metadata) => ({ ...metadata, name }));
}

function withSelector(document: JsonObject, selector: string | undefined): JsonObject {
  if (selector === undefined) return document;
  return editAt(document, ['metadata'], (metadata) => ({
    ...metadata,
    annotations: { ...objectAt(metadata, 'annotations'), [CLUSTERS_ANNOTATION]: selector },
  }));
}
