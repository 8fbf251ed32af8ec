/** Finds the imported denials that a rollback takes away. It needs no cluster. */

import { someOf } from '#authoring/output';
import type { CompiledPolicies } from '#engine/policy';
import { unique } from '../kinds.ts';
import { shortfallOf } from './coverage.ts';
import { findImportedCopies } from './enforced.ts';
import { type ImportedPolicy, originalTitle } from './original.ts';

/** The view of one cluster before and after a rollback. */
export interface ViewChange {
  readonly cluster: string;
  readonly before: CompiledPolicies;
  readonly after: CompiledPolicies;
}

/** Returns the warning, or `undefined` if each imported policy that denies is sure to go on denying the same. */
export function rollbackWarning(
  changes: readonly ViewChange[],
  imported: readonly ImportedPolicy[],
): string | undefined {
  const losses = changes.flatMap((change) =>
    imported
      .filter((policy) => losesDenials(policy, change, imported))
      .map(({ original }) => ({ cluster: change.cluster, title: originalTitle({ ...original, rule: '' }) })),
  );
  if (losses.length === 0) return undefined;

  const originals = someOf(unique(losses.map(({ title }) => title)), 'originals');
  const clusters = someOf(unique(losses.map(({ cluster }) => cluster)), 'clusters');
  return `this rollback takes away or changes the denials that were imported from ${originals}, in ${clusters}. Where you have removed those originals, no engine may deny until you apply them again: \`postern doctor\` prints the command (docs/guides/migration.md#the-way-back)`;
}

function losesDenials(
  { name, original, isMutating }: ImportedPolicy,
  { before, after }: ViewChange,
  imported: readonly ImportedPolicy[],
): boolean {
  const policy = isMutating ? undefined : before.validating.find((candidate) => candidate.name === name);
  const bindings = policy?.bindings.filter(({ validationActions }) => validationActions.includes('Deny')) ?? [];
  if (!policy || bindings.length === 0) return false;

  const wanted = { policy: { ...policy, bindings }, set: before };
  return findImportedCopies(original, { view: after, imported }).every(
    (copy) => copy.isMutating || shortfallOf({ policy: copy.policy, set: after }, wanted) !== undefined,
  );
}
