/** The namespaces in which mutations are tried. A mutation may patch only where a namespace has some label. */
import type { AssumedCluster } from '#authoring/simulate';
import { type CompiledMutatingPolicy, type CompiledPolicies, expressionsOf, readsName } from '#engine/policy';
import { objectAt } from '#engine/values';
import { TEAM_NAMESPACE } from './own-requests.ts';

const LABELLED_NAMESPACE = `${TEAM_NAMESPACE}-labelled`;

/** A word of a param, which can be the key of a label. */
const WORD = /[\w./-]+/g;
/** In CEL: a quoted word, or the field after `labels` or `annotations`. */
const KEY_IN_CEL = /(?<=['"])[\w./-]+(?=['"])|(?<=(?:labels|annotations)\.\??)\w+/g;

export function readsNamespace(policy: CompiledMutatingPolicy): boolean {
  return readsName(expressionsOf(policy), 'namespaceObject');
}

/** The first has no labels. The second has many, and is left out if no policy could tell. */
export function trialNamespacesFor(policies: readonly CompiledMutatingPolicy[]): readonly string[] {
  return policies.some(readsNamespace) ? [TEAM_NAMESPACE, LABELLED_NAMESPACE] : [TEAM_NAMESPACE];
}

/** Gives the second namespace, as a label and as an annotation, each key that a mutation or a param may name. */
export function trialCluster({ mutating, params }: CompiledPolicies): AssumedCluster {
  const sources = mutating.filter(readsNamespace).flatMap((policy) => expressionsOf(policy));
  const texts = params.flatMap((param) => Object.values(objectAt(param, 'data') ?? {}));
  const keys = [
    ...sources.flatMap(({ source }) => source.match(KEY_IN_CEL) ?? []),
    ...texts.flatMap((text) => String(text).match(WORD) ?? []),
  ];

  const labels = Object.fromEntries(keys.map((key) => [key, 'of-the-namespace']));
  const metadata = { name: LABELLED_NAMESPACE, labels, annotations: labels };
  return {
    params: new Map(),
    namespaces: new Map([[LABELLED_NAMESPACE, { apiVersion: 'v1', kind: 'Namespace', metadata }]]),
  };
}
