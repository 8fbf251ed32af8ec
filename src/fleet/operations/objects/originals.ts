/**
 * A team that moves from native policies can leave the originals in the cluster. The API server runs those whatever postern decides, so
 * they overrule its exceptions and rollbacks.
 */

import { shellCommand, someOf } from '#authoring/output';
import type { ClusterReader } from '#cluster-client';
import { replacementBy } from '#compiler/webhook';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import type { ForeignPolicies, ForeignPolicy } from '#runtime/report-schemas';
import type { Archive, View } from '../bundles/archive.ts';
import { digestOfValidations, foreignPolicies, nativeResources } from './foreign-policies.ts';

export interface Originals {
  /** Native policies that the user can delete. Each has a sentence with the command. */
  readonly found: readonly string[];
  /** Native policies that must stay, because the copy does not replace them. Each has a sentence with the reason. */
  readonly needed: readonly string[];
  /** A sentence for each kind of native policy that the user may not list. */
  readonly unchecked: readonly string[];
}

/** The cluster itself, or what its sender has reported. The printed commands name the `context`. */
export type OriginalSource = { readonly context: string } & (
  | { readonly client: ClusterReader }
  | { readonly reported: ForeignPolicies | undefined }
);

const KINDS = { validating: 'ValidatingAdmissionPolicy', mutating: 'MutatingAdmissionPolicy' };

/**
 * The foreign native policies that deny or patch, and have the name or the expressions of one that the cluster is served. Throws
 * `InputError`, `StoreError` or `BundleError`.
 */
export async function findOriginals(
  source: OriginalSource,
  archive: Archive,
  served: View & { readonly routing: string },
): Promise<Originals> {
  const compiled = viewOf(await archive.policies(served.digest), served);
  const found: string[] = [];
  const needed: string[] = [];
  const unchecked: string[] = [];
  for (const phase of ['validating', 'mutating'] as const) {
    if (compiled[phase].length === 0) continue;
    const listed = 'client' in source ? await foreignPolicies(source.client, phase) : source.reported?.[phase];
    if (!listed) {
      const sender = 'client' in source ? '' : 'a sender of this release with ';
      unchecked.push(
        `not checked whether a native ${phase} policy overrules one of postern's: that needs ${sender}the right to list ${nativeResources(phase).join(' and ')}`,
      );
      continue;
    }
    for (const policy of listed) {
      const [kind, name] = [KINDS[phase], policy.name];
      const imported = compiled[phase].find((one) => one.name === name) ?? withValidationsOf(policy, compiled);
      if (!imported) continue;
      const routing = await archive.routing(served.routing);
      const copy = replacementBy(imported.name, phase === 'mutating' ? 'mutate' : 'validate', compiled, routing);
      if (copy.obstacle !== undefined) needed.push(`keep the native ${kind} ${name}: postern's ${copy.obstacle}`);
      else
        found.push(
          `the native ${kind} ${name}, which postern did not make, overrules the exceptions and rollbacks of ${imported.name}: ${howToDelete(source.context, kind, policy, routing.excluded, copy.isSkippedInOutage)}`,
        );
    }
  }
  return { found, needed, unchecked };
}

/** Tells the user how to delete a native policy. It also says where postern does not enforce the copy, such as in `kube-system`. */
function howToDelete(
  context: string,
  kind: string,
  { name, hasWildcard }: ForeignPolicy,
  excluded: readonly string[],
  isSkippedInOutage: boolean,
): string {
  const command = shellCommand(['kubectl', '--context', context, 'delete', kind.toLowerCase(), name]);
  const gaps = [
    ...(excluded.length > 0 ? [`in ${someOf(excluded, 'namespaces')}`] : []),
    ...(hasWildcard
      ? [
          'for what its wildcard does not send, such as nodes and leases (docs/reference/webhooks.md#what-is-never-sent)',
        ]
      : []),
    ...(isSkippedInOutage ? ['while the function is down (docs/guides/fail-modes.md)'] : []),
  ];
  const after = gaps.length > 0 ? `. Then nothing enforces it ${gaps.join(', or ')}` : '';
  return `run \`${command}\`, and delete its bindings${after}`;
}

/** A policy that was renamed on its way to postern. */
function withValidationsOf(
  { validations: digest }: ForeignPolicy,
  { validating }: CompiledPolicies,
): { readonly name: string } | undefined {
  return validating.find(
    ({ validations }) => digestOfValidations(validations.map(({ expression }) => expression.source)) === digest,
  );
}
