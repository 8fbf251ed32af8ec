/**
 * Does the part of an import that needs no I/O: it translates the policies of one cluster or of some files, and chooses
 * the steps for the originals.
 */

import type { Manifest } from '#compiler/manifest';
import type { Entry } from './entry.ts';
import { type Step, stepsFor } from './originals/steps.ts';
import { unsentRequests, type WebhookLimits } from './originals/unsent.ts';
import { withPlaceholderNote } from './source-faults.ts';
import { inventoryOf, translate } from './translate.ts';
import { forTrial } from './trial.ts';

export interface PlanOptions {
  /** The manifests are all that a cluster has. */
  readonly isCluster: boolean;
  readonly warn: boolean;
  readonly limits: WebhookLimits;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

export interface ImportPlan {
  readonly entries: readonly Entry[];
  readonly steps: readonly Step[];
}

/**
 * Translates the manifests. The steps are chosen from the full translation, before `warn` removes its mutations. Throws
 * `InputError`.
 */
export function planImport(manifests: readonly Manifest[], { isCluster, warn, limits, now }: PlanOptions): ImportPlan {
  const entries = translate(manifests, isCluster, now).map(withPlaceholderNote);
  const inventory = inventoryOf(manifests, isCluster, now);
  const steps = stepsFor(entries, inventory, (entry) =>
    warn
      ? 'with --warn postern enforces nothing'
      : (entry.differences?.[0]?.text ?? unsentRequests(entry, inventory, limits)),
  );
  return { entries: warn ? entries.map(forTrial) : entries, steps };
}
