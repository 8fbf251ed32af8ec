/** A cluster whose content is given, so that no API server is asked. */

import { type Fact, type Facts, type Needs, NO_FACTS, type ObjectNeed } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { answerFrom, type FactSource, type Snapshot } from '#runtime/facts';
import { type WrittenImages, writtenImages } from './written-images.ts';

export interface AssumedCluster extends Snapshot {
  readonly images?: WrittenImages;
  /** The names of the Namespaces whose manifests the API server refuses. Nothing is assumed about their labels. */
  readonly droppedNamespaces?: readonly string[];
}

/** A cluster that has the objects of a snapshot, the namespaces of all requests, and nothing else. */
export function assumedCluster(cluster: AssumedCluster): FactSource {
  const findNamespace = (name: string): Fact<JsonObject> => {
    const value = cluster.namespaces?.get(name);
    if (!value && cluster.droppedNamespaces?.includes(name))
      return {
        kind: 'unknown',
        message: `the manifest of the Namespace \`${name}\` is invalid, so its labels are not known`,
      };
    return { kind: 'found', value: value ?? namespaceOf(name) };
  };

  return {
    images: cluster.images && writtenImages(cluster.images),
    atHand: (name) => (name ? { ...NO_FACTS, namespaces: new Map([[name, findNamespace(name)]]) } : NO_FACTS),
    answer: async (needs) => ({
      ...answerWithoutNamespaces(cluster, needs),
      namespaces: new Map(needs.namespaces.map((name) => [name, findNamespace(name)])),
    }),
  };
}

/** Answers one look-up as `assumedCluster` does. */
export function assumedLookup(cluster: Snapshot, need: ObjectNeed): Fact<readonly JsonObject[]> | undefined {
  const needs: Needs = { kind: 'needs', namespaces: [], params: [], access: [], objects: [need] };
  return answerWithoutNamespaces(cluster, needs).objects?.get(need.key);
}

function answerWithoutNamespaces(cluster: Snapshot, needs: Needs): Facts {
  const params = new Map(
    [...needs.params, ...(needs.objects ?? [])].map(({ apiVersion, kind }) => [
      `${apiVersion}/${kind}`,
      [] as readonly JsonObject[],
    ]),
  );
  for (const [kind, objects] of cluster.params) params.set(kind, objects);
  // Look-ups get the cluster's own namespaces: a copy for each request would make large checks quadratic.
  const namespaces = cluster.namespaces ?? new Map();
  return answerFrom({ ...cluster, namespaces, params }, { ...needs, namespaces: [] });
}

function namespaceOf(name: string): JsonObject {
  const labels = { 'kubernetes.io/metadata.name': name };
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  };
}
