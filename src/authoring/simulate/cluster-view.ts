/** The policies as one cluster of a fleet has them. A user names it as `prod`, by labels as `env=prod,region=eu`, or both. */
import { outside } from '#compiler/native';
import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import { type CompiledPolicies, hasGroups, paramConflicts, viewOf, withoutGroups } from '#engine/policy';

export interface ViewRequest {
  /** The cluster to judge for. Without it every binding applies, and no exception that is for some clusters only. */
  readonly cluster?: string | undefined;
  /** The clusters of postern.yaml. A name without labels must be one of them, if there are any or if labels matter. */
  readonly declared?: Readonly<Record<string, { readonly labels?: Labels }>> | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Returns the policies, params and exceptions that apply to a cluster. Throws `InputError` for an unknown cluster, and
 * when two params of one name apply to it.
 */
export function clusterView(compiled: CompiledPolicies, request: ViewRequest): CompiledPolicies {
  const { now } = request;
  if (!request.cluster) {
    const exceptions = compiled.exceptions?.filter(({ clusterSelector }) => clusterSelector === undefined);
    return viewOf(withoutGroups(exceptions ? { ...compiled, exceptions } : compiled), { now });
  }
  const { cluster, labels } = parseCluster(request);
  const lacksLabels =
    request.declared && !request.cluster.includes('=') && !Object.hasOwn(request.declared, cluster ?? '');
  if (lacksLabels && (hasGroups(compiled) || compiled.exceptions?.some((one) => one.clusterSelector)))
    throw new InputError(
      `a binding, a param or an exception depends on the labels of \`${cluster}\`, which are not known: give them, as in \`${cluster},env=prod\``,
    );
  const [conflict] = paramConflicts(compiled, labels);
  if (conflict !== undefined)
    throw new InputError(`${conflict} to \`${request.cluster}\`: narrow one of the two selectors`);
  return viewOf(compiled, { cluster, labels, now });
}

/** The name and all labels of the cluster. Throws `InputError`. */
export function parseCluster({ cluster: text = '', declared = {} }: ViewRequest): {
  readonly cluster: string | undefined;
  readonly labels: Labels;
} {
  const parts = text
    .split(',')
    .map((part) => part.trim())
    .filter(Boolean);
  const [cluster, second] = parts.filter((part) => !part.includes('='));
  if (second !== undefined || !parts.every((part) => /^[\w./-]+(?:=[\w.-]*)?$/.test(part)))
    throw new InputError(`\`${text}\` is neither the name of one cluster, nor labels like \`env=prod,region=eu\``);
  const given = Object.fromEntries(parts.filter((part) => part !== cluster).map((part) => part.split('=')));
  const names = Object.keys(declared);
  if (cluster !== undefined && parts.length === 1 && names.length > 0 && !names.includes(cluster))
    throw new InputError(`postern.yaml has no cluster \`${cluster}\`; there are ${names.join(', ')}`);
  return { cluster, labels: { ...declared[cluster ?? '']?.labels, ...given } };
}

/** The policies of a cluster whose webhooks leave out some namespaces. */
export function withoutNamespaces(view: CompiledPolicies, excluded: readonly string[]): CompiledPolicies {
  return {
    ...view,
    validating: view.validating.map((policy) => outside(excluded, policy)),
    mutating: view.mutating.map((policy) => outside(excluded, policy)),
  };
}
