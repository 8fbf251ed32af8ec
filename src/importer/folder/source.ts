/**
 * A *source* is what an import has read from one cluster, or from files. A move takes originals out of the cluster, so
 * reading it again gives less than the first time. This file adds such a reading to what was saved.
 */

import type { Manifest } from '#compiler/manifest';
import { editAt, groupBy, stringAt, valueAt } from '#engine/values';
import { Input } from '../input.ts';
import { isController } from '../kyverno/exceptions/exception-flags.ts';
import { exceptedPolicies } from '../kyverno/exceptions/exceptions.ts';
import { isSettings } from '../kyverno/settings.ts';
import { engineOf, isSupporting, originalNamespaceOf, originalOf } from '../originals/original.ts';
import { withFormerRules } from './former-rules.ts';

export interface ImportSource {
  /** The cluster's name in an import of several. Otherwise empty. */
  readonly cluster: string;
  readonly context: string | undefined;
  /** Whether it is all that a cluster has, and not some files. */
  readonly isCluster: boolean;
  /** An earlier import bound its policies to this cluster without having read it. */
  readonly joinedLater: boolean;
  /** The first import into its folder has read it. Only such clusters decide what a later one gets. */
  readonly isFounder: boolean;
  /** The `entryKey` of each rule that an earlier run has written without `--warn`. */
  readonly enforced: readonly string[];
  /** All that is to be translated, also the originals that have been removed since. */
  readonly saved: readonly Manifest[];
  /** What the last reading has found. */
  readonly present: readonly Manifest[];
}

export function identityOf(manifest: Manifest): string {
  const { apiVersion, kind, name } = manifest;
  return [
    apiVersion.split('/')[0],
    kind,
    engineOf(apiVersion) ? originalNamespaceOf(manifest) : manifest.namespace,
    name,
  ].join('/');
}

/** Whether a document exempts requests in its cluster. Gatekeeper exempts a Namespace by a label. */
export function isExemption({ kind }: Manifest): boolean {
  return kind === 'PolicyException' || kind === 'Namespace';
}

/** Returns the source of a first reading. */
export function firstImportSource(
  place: Pick<ImportSource, 'cluster' | 'context' | 'isCluster'>,
  read: readonly Manifest[],
): ImportSource {
  return { ...place, joinedLater: false, isFounder: true, enforced: [], saved: read, present: read };
}

/** Adds a new reading to an earlier source. No policy and no rule is lost by that. */
export function mergeSources(earlier: ImportSource | undefined, read: ImportSource): ImportSource {
  if (!earlier) return read;

  const present = groupBy(read.present, identityOf);
  const known = new Map(earlier.saved.map((manifest) => [identityOf(manifest), manifest]));
  const updated = [...known].flatMap(
    ([identity, saved]) =>
      present.get(identity)?.map((found) => newerVersion(saved, found)) ?? (isWithdrawn(saved, read) ? [] : [saved]),
  );
  const added = read.present.filter((manifest) => !known.has(identityOf(manifest)));

  // The order of exceptions shows in a translation, and `sync` compares with that of the cluster's order.
  const order = added.some(isExemption) ? read.present.filter(isExemption).map(identityOf) : [];
  const rank = (manifest: Manifest): number => order.indexOf(identityOf(manifest));
  const saved = [...updated, ...added].sort((first, second) => rank(first) - rank(second));
  const { joinedLater, isFounder, enforced } = earlier;
  return { ...read, joinedLater, isFounder, enforced, saved };
}

/** Whether a document that is gone was removed for its own sake, and not along with its policy or its engine. */
function isWithdrawn(gone: Manifest, { present, isCluster }: ImportSource): boolean {
  if (isSettings(gone)) return present.some(isSettings);
  if (isController(gone)) return present.some(isController);
  if (gone.kind.endsWith('AdmissionPolicyBinding'))
    return present.some(
      ({ kind, name }) => `${kind}Binding` === gone.kind && name === stringAt(gone.object, 'spec', 'policyName'),
    );

  const policies = present.filter((manifest) => engineOf(manifest.apiVersion) && !isSupporting(manifest));
  if (gone.kind === 'Namespace' || gone.kind === 'Config')
    return isCluster && policies.some(({ apiVersion }) => engineOf(apiVersion) === 'Gatekeeper');
  if (gone.kind !== 'PolicyException') return false;

  const [group] = gone.apiVersion.split('/');
  const excepted = exceptedPolicies(new Input(gone));
  return policies.some(
    (policy) =>
      policy.apiVersion.startsWith(`${group}/`) &&
      excepted.some((name) => name === policy.name || name === originalOf(policy)?.name),
  );
}

/** Returns the version of a document to save. */
function newerVersion(saved: Manifest, found: Manifest): Manifest {
  const actsAtAdmission = ({ object }: Manifest): boolean =>
    valueAt(object, 'spec', 'evaluation', 'admission', 'enabled') !== false;
  if (actsAtAdmission(saved) && !actsAtAdmission(found)) return saved;

  // A duration counts from the first import of a file, or each run would prolong the exception.
  const creationTimestamp = stringAt(saved.object, 'metadata', 'creationTimestamp');
  if (found.kind === 'PolicyException' && creationTimestamp !== '')
    return { ...found, object: editAt(found.object, ['metadata'], (metadata) => ({ creationTimestamp, ...metadata })) };

  return engineOf(found.apiVersion) === 'Kyverno' ? withFormerRules(saved, found) : found;
}
