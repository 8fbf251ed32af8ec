/**
 * Finds originals: native policies that a team has imported into postern, and left in the cluster. The API server runs
 * them whatever postern decides, so they overrule its exceptions and rollbacks.
 *
 * In this file, a "copy" is the imported policy that postern runs. It is not a native copy.
 */

import { shellCommand, someOf } from '#authoring/output';
import type { ClusterReader } from '#cluster-client';
import { type Routing, replacementBy } from '#compiler/webhook';
import { type CompiledPolicies, type CompiledPolicy, viewOf } from '#engine/policy';
import type { ForeignPolicies, ForeignPolicy } from '#runtime/report-schemas';
import type { Archive, View } from '../bundles/archive.ts';
import { digestOfValidations, foreignPolicies, nativeResources, type PolicyPhase } from './foreign-policies.ts';
import { findGap } from './native-coverage.ts';

/** The advice for a cluster. `doctor` fails for `found`, passes for `needed`, and skips `unchecked`. */
export interface Originals {
  /** Native policies that the user can delete. Each has a sentence with the command. */
  readonly found: readonly string[];
  /** Native policies that must stay, because the copy does not replace them. Each has a sentence with the reason. */
  readonly needed: readonly string[];
  /** A sentence for each kind of native policy that the user may not list, and for each that could not be compared. */
  readonly unchecked: readonly string[];
}

/** The cluster itself, or what its sender has reported. The printed commands name the `context`. */
export type OriginalSource = { readonly context: string } & (
  | { readonly client: ClusterReader }
  | { readonly reported: ForeignPolicies | undefined }
);

const KINDS = { validating: 'ValidatingAdmissionPolicy', mutating: 'MutatingAdmissionPolicy' };
const PHASES = { validating: 'validate', mutating: 'mutate' } as const;

/**
 * Finds the foreign native policies that deny or patch, and share their name or validations with a policy that postern
 * serves to the cluster. The user can delete one only if that policy covers it. Throws `InputError`, `StoreError` or
 * `BundleError`.
 */
export async function findOriginals(
  source: OriginalSource,
  archive: Archive,
  served: View & { readonly routing: string },
): Promise<Originals> {
  const compiled = viewOf(await archive.policies(served.digest), served);
  const originals: Record<keyof Originals, string[]> = { found: [], needed: [], unchecked: [] };
  for (const phase of ['validating', 'mutating'] as const) {
    if (compiled[phase].length === 0) continue;
    const listed = 'client' in source ? await foreignPolicies(source.client, phase) : source.reported?.[phase];
    if (!listed) {
      const sender = 'client' in source ? '' : 'a sender of this release with ';
      originals.unchecked.push(
        `not checked whether a native ${phase} policy overrules one of postern's: that needs ${sender}the right to list ${nativeResources(phase).join(' and ')}`,
      );
      continue;
    }

    for (const policy of listed) {
      const copies = possibleCopies(policy, compiled[phase]);
      if (copies.length === 0) continue;

      const routing = await archive.routing(served.routing);
      const advice = await adviceOn(policy, copies, { source, phase, compiled, routing });
      if (advice) originals[advice.list].push(advice.text);
    }
  }
  return originals;
}

interface OriginalComparison {
  readonly source: OriginalSource;
  readonly phase: PolicyPhase;
  readonly compiled: CompiledPolicies;
  readonly routing: Routing;
}

/**
 * Returns the advice on one native policy: delete it, keep it, or that it could not be checked. Returns `undefined` if
 * it only shares its expressions with a policy that does another job.
 */
async function adviceOn(
  policy: ForeignPolicy,
  copies: readonly CompiledPolicy[],
  { source, phase, compiled, routing }: OriginalComparison,
): Promise<{ readonly list: keyof Originals; readonly text: string } | undefined> {
  const { name, terms } = policy;
  const kind = KINDS[phase];
  if (!terms) {
    const text = `not checked whether the native ${kind} ${name} overrules one of postern's: that needs a sender of this release`;
    return { list: 'unchecked', text };
  }

  const params = { bundled: compiled.params, client: 'client' in source ? source.client : undefined };
  let reasonToKeep: string | undefined;
  for (const copy of copies) {
    const { obstacle, isSkippedInOutage } = replacementBy(copy.name, PHASES[phase], compiled, routing);
    const gap = await findGap(terms, copy, params);
    if (obstacle === undefined && gap === undefined) {
      const how = howToDelete(source.context, kind, policy, routing.excluded, isSkippedInOutage);
      const text = `the native ${kind} ${name}, which postern did not make, overrules the exceptions and rollbacks of ${copy.name}: ${how}`;
      return { list: 'found', text };
    }
    if (copy.name === name) reasonToKeep = obstacle ?? `\`${name}\` does not cover it: ${gap}`;
  }

  return reasonToKeep === undefined
    ? undefined
    : { list: 'needed', text: `keep the native ${kind} ${name}: postern's ${reasonToKeep}` };
}

/**
 * Tells the user how to delete a native policy, and where postern does not enforce the copy, such as in `kube-system`.
 */
function howToDelete(
  context: string,
  kind: string,
  { name, hasWildcard }: ForeignPolicy,
  excluded: readonly string[],
  isSkippedInOutage: boolean,
): string {
  const command = shellCommand(['kubectl', '--context', context, 'delete', kind.toLowerCase(), name]);

  const gaps: string[] = [];
  if (excluded.length > 0) gaps.push(`in ${someOf(excluded, 'namespaces')}`);
  if (hasWildcard)
    gaps.push(
      'for what its wildcard does not send, such as nodes and leases (docs/reference/webhooks.md#what-is-never-sent)',
    );
  if (isSkippedInOutage) gaps.push('while the function is down (docs/guides/fail-modes.md)');

  const after = gaps.length > 0 ? `. Then nothing enforces it ${gaps.join(', or ')}` : '';
  return `run \`${command}\`, and delete its bindings${after}`;
}

/** Returns postern's policies with the same name or the same validations, since an import may have renamed it. */
function possibleCopies(
  { name, validations }: ForeignPolicy,
  policies: readonly CompiledPolicy[],
): readonly CompiledPolicy[] {
  const hasItsValidations = (policy: CompiledPolicy): boolean =>
    'validations' in policy &&
    digestOfValidations(policy.validations.map(({ expression }) => expression.source)) === validations;
  return policies.filter((policy) => policy.name === name || hasItsValidations(policy));
}
