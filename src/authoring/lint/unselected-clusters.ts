/**
 * Finds clusters that get no version of an imported policy. Up to 0.10.0, `import --all` bound each version to just the
 * clusters that it had read, so one that joined later got none.
 */

import { someOf } from '#authoring/output';
import type { ViewRequest } from '#authoring/simulate';
import type { PolicyDocument } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { type Labels, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { CLUSTERS_ANNOTATION, clusterSelectorOf } from '#engine/policy';
import { groupBy, stringAt } from '#engine/values';

/** An import gives this label to clusters that it has read. Such a cluster lacks a policy because it had none. */
const IMPORTED_LABEL = 'imported-from';

/** Warnings. `declared` are the clusters of postern.yaml. */
export function unselectedClusters(
  documents: readonly PolicyDocument[],
  declared: ViewRequest['declared'] = {},
): readonly Diagnostic[] {
  const originals = new Map(documents.map((policy) => [`${policy.kind}Binding ${policy.name}`, originalName(policy)]));
  const byOriginal = groupBy(
    documents,
    ({ kind, object }) => originals.get(`${kind} ${stringAt(object, 'spec', 'policyName')}`) ?? '',
  );

  return [...byOriginal].flatMap(([original, bindings]): readonly Diagnostic[] => {
    const selectors = [...new Set(bindings.map(({ object }) => clusterSelectorOf(object) ?? ''))];
    const providesForLaterOnes = selectors.some((selector) => selector === '' || selector.includes(' notin '));
    if (original === '' || selectors.length < 2 || providesForLaterOnes) return [];

    const clusters = Object.entries(declared)
      .filter(([, { labels = {} }]) => !(IMPORTED_LABEL in labels) && !selectors.some((text) => selects(text, labels)))
      .map(([name]) => name);
    if (clusters.length === 0) return [];

    return [
      {
        severity: 'warning',
        code: 'imported-unbound',
        message: `no version of the imported ${original} is bound to ${someOf(clusters, 'clusters')}`,
        help: `run \`postern import --all --update\` into its folder. If a cluster is to have none, give it the label \`${IMPORTED_LABEL}\` with its own name`,
        span: bindings[0].span(['metadata', 'annotations', CLUSTERS_ANNOTATION]),
      },
    ];
  });
}

/** Returns a name such as `ClusterPolicy team label`, which is empty for a document that names no original. */
function originalName({ object }: PolicyDocument): string {
  const parts = ['kind', 'name', 'rule'].map((part) =>
    stringAt(object, 'metadata', 'annotations', `postern/original-${part}`),
  );
  return parts.join(' ').trim();
}

function selects(text: string, labels: Labels): boolean {
  const selector = parseSelectorText(text);
  return !('error' in selector) && selectorMatches(selector, labels);
}
