/** Writes the table of what differs between the clusters of an import. */

import { table } from '#authoring/output';
import { groupsOf, type JsonObject, objectAt, stringsAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { unique } from '../kinds.ts';
import type { NativePolicy } from '../native.ts';
import { LATER_CLUSTER } from './cluster-selectors.ts';
import type { PolicyVersion } from './merge-clusters.ts';

type Row = readonly [policy: string, difference: string, clusters: string];

/**
 * Writes the table. `policies` has the versions of each policy (`mergeClusters`), and `all` the imported clusters. A
 * policy that all of them have in the same form gets no row.
 */
export function differencesText(policies: readonly (readonly PolicyVersion[])[], all: readonly string[]): string {
  const rows = policies.flatMap((versions) => rowsOf(versions, all));
  if (rows.length === 0) return 'All clusters have the same policies, and a later cluster gets them too\n';

  const lines = table([['policy', 'action, and difference', 'clusters'], ...rows], Number.POSITIVE_INFINITY);
  return `What differs between the clusters\n${lines.replace(/^(?=.)/gm, '  ')}`;
}

/** Builds the rows of one policy: one for each version and set of bindings, and one for the clusters that lack it. */
function rowsOf(versions: readonly PolicyVersion[], all: readonly string[]): readonly Row[] {
  const [usual] = versions;
  if (!usual) return [];

  const rows = versions.flatMap((version) => {
    const fields = version === usual ? [] : differingFields(usual.value, version.value);
    const groups = groupsOf(version.clusters, (cluster) => canonicalJson(bindingsIn(version, cluster)));
    const actions = groups.map(([cluster]) => actionsOf(bindingsIn(version, cluster)));

    return groups.map((clusters, index): Row => {
      const action = actions[index] ?? '';
      // If an earlier row has the same action, their bindings differ in something else.
      const others = actions.indexOf(action) < index ? [...fields, 'binding'] : fields;
      const difference = others.length > 0 ? `${action}, other ${others.join(' and ')}` : action;
      return [version.value.name, difference, withLaterCluster(clusters, all)];
    });
  });

  const absent = [...all, LATER_CLUSTER].filter(
    (cluster) => !versions.some(({ clusters }) => clusters.includes(cluster)),
  );
  if (absent.length > 0) return [...rows, [usual.value.name, 'absent', withLaterCluster(absent, all)]];
  return rows.length > 1 ? rows : [];
}

function bindingsIn({ bindings }: PolicyVersion, cluster: string): readonly JsonObject[] {
  return bindings.filter(({ clusters }) => clusters.includes(cluster)).map(({ value }) => value);
}

function actionsOf(bindings: readonly JsonObject[]): string {
  return unique(bindings.flatMap((binding) => stringsAt(binding, 'spec', 'validationActions'))).join('+') || 'mutates';
}

/** Names the fields of `spec` in which two versions differ. If none does, they differ in their `original`. */
function differingFields(usual: NativePolicy, other: NativePolicy): readonly string[] {
  const [first = {}, second = {}] = [usual, other].map(({ policy }) => objectAt(policy, 'spec'));
  const fields = Object.keys({ ...first, ...second }).filter(
    (field) => canonicalJson(first[field] ?? null) !== canonicalJson(second[field] ?? null),
  );
  return fields.length > 0 ? fields : ['original'];
}

function withLaterCluster(clusters: readonly string[], all: readonly string[]): string {
  const imported = clusters.filter((cluster) => cluster !== LATER_CLUSTER);
  if (imported.length === 0) return LATER_CLUSTER;
  return `${clustersText(imported, all)}${imported.length < clusters.length ? `; ${LATER_CLUSTER}` : ''}`;
}

/** Names the clusters, or the others if those are much fewer. */
export function clustersText(clusters: readonly string[], all: readonly string[]): string {
  const others = all.filter((cluster) => !clusters.includes(cluster));
  if (others.length === 0) return 'all clusters';
  return clusters.length > others.length + 2 ? `all but ${others.join(', ')}` : clusters.join(', ');
}
