/**
 * Checks the policies against the declarations of all clusters, for mistakes that only the whole fleet shows: a
 * selector or a name that matches nothing, a misspelt field, or credentials that two clusters share.
 */

import { meantPath } from '#authoring/check';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, paramsOfOthers, viewOf } from '#engine/policy';
import { groupBy, stringAt } from '#engine/values';
import type { DeclaredCluster } from '#fleet/project';
import { findIdleBindings, listBindings } from '../publish/idle-bindings.ts';
import { labelsText } from '../rollout/views.ts';

type DeclaredClusters = Readonly<Record<string, DeclaredCluster>>;

/**
 * Warnings of bindings without a cluster, of exceptions for an unknown cluster, and of clusters without any binding or
 * the param that others have.
 */
export function unmatchedWarnings(compiled: CompiledPolicies, clusters: DeclaredClusters): readonly string[] {
  const labelSets = Object.values(clusters).map(({ labels = {} }) => labels);
  const warnings = findIdleBindings(compiled, labelSets).map(
    (binding) => `binding ${binding.name}: \`${binding.clusterSelector}\` selects no cluster`,
  );

  for (const exception of compiled.exceptions ?? [])
    for (const cluster of exception.clusters ?? [])
      if (!Object.hasOwn(clusters, cluster))
        warnings.push(`exception ${exception.name}: there is no cluster \`${cluster}\``);

  for (const [name, settings] of Object.entries(clusters)) warnings.push(...labelWarnings(compiled, name, settings));
  return warnings;
}

/** Warns if a cluster's labels select no binding at all, or a binding without the param that other clusters get. */
function labelWarnings(compiled: CompiledPolicies, name: string, { labels }: DeclaredCluster): readonly string[] {
  const bindings = listBindings(viewOf(compiled, { labels }));
  if (bindings.length === 0) return [`${name}: no binding applies to it, with the labels ${labelsText(labels)}`];

  const unselectedParams = paramsOfOthers(compiled, labels).map((param) => stringAt(param, 'metadata', 'name'));
  return bindings.flatMap(({ name: binding, paramRef }) => {
    if (!paramRef?.name || !unselectedParams.includes(paramRef.name)) return [];
    return [`${name}: its labels select no param \`${paramRef.name}\`, so binding ${binding} needs one in the cluster`];
  });
}

/**
 * A warning for each path in `inventoryFields` that looks like a typo. The inventory would lack the field that was
 * meant.
 */
export function misspeltFields(clusters: DeclaredClusters): readonly string[] {
  const uses = Object.entries(clusters).flatMap(([name, { inventoryFields = [] }]) =>
    inventoryFields.map((path) => ({ name, path })),
  );
  return [...groupBy(uses, ({ path }) => path)].flatMap(([path, group]) => {
    const meant = meantPath(path);
    if (meant === undefined) return [];
    const names = group.map(({ name }) => name);
    return `${someOf(names, 'clusters')}: no built-in kind has the path \`${path}\` of \`inventoryFields\`; did you mean \`${meant}\`?`;
  });
}

/**
 * Throws `InputError` if two clusters declare the same token or key, as after copying a cluster's file. One could then
 * call the function and report in the name of the other.
 */
export function refuseSharedCredentials(clusters: DeclaredClusters): void {
  const owners = new Map<string, string>();
  for (const [name, { credentials = [] }] of Object.entries(clusters))
    for (const secret of credentials.flatMap(({ token, key }) => [token, key])) {
      const owner = owners.get(secret) ?? name;
      if (owner !== name)
        throw new InputError(
          `\`${owner}\` and \`${name}\` have the same credentials: run \`postern join\` for each with its own context`,
        );
      owners.set(secret, name);
    }
}
