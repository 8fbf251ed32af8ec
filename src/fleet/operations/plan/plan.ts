/**
 * The plan for one cluster: what it should have, what it has, and the difference. deliver/converge.ts makes plans from
 * the parts in this folder, none of which writes anything.
 */

import type { ClusterClient } from '#cluster-client';
import type { Diagnostic } from '#engine/diagnostics';
import { wayOf } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { type Changes, diffCluster } from '../diff/diff.ts';
import type { ClusterTarget, PresentState } from '../diff/sides.ts';
import type { RenderInput } from '../render/input.ts';

/** All that was read for a plan. The rest of the plan follows from it without I/O. */
export interface PlanBasis {
  readonly input: RenderInput;
  readonly present: PresentState;
  /** Warnings that `render` cannot give, because they need a look at the cluster or the folder. */
  readonly advice: readonly Diagnostic[];
  /** The client that has observed the cluster, if the further reads of this plan should use it too. */
  readonly client?: ClusterClient;
  /** Whether `present` has all that the comparison needs. Most of that can be read only after a first rendering. */
  readonly isComplete: boolean;
}

export interface Plan extends ClusterTarget, PlanBasis, Pick<RenderInput, 'published'> {
  /** The cluster's document in the store. Absent for a new cluster. */
  readonly before: Cluster | undefined;
  readonly changes: Changes;
}

/** Compares what a cluster should have with what it has. `target` is the rendering of the basis' input. */
export function compare(basis: PlanBasis, target: ClusterTarget): Plan {
  const { published } = basis.input;
  return {
    ...target,
    ...basis,
    published,
    before: published.documents.before,
    changes: diffCluster(target, basis.present),
    diagnostics: [...target.diagnostics, ...basis.advice],
  };
}

/** Adds a warning to a plan. It stays if the plan is rendered again. */
export function withWarning(plan: Plan, warning: Diagnostic): Plan {
  return { ...plan, advice: [...plan.advice, warning], diagnostics: [...plan.diagnostics, warning] };
}

/** Whether the credentials for live facts must be fetched from the cluster. */
export function needsCredentials({ request, facts, document, changes }: Plan): boolean {
  const { fetchesCredentials } = wayOf(request.delivery);
  if (facts.source !== 'live' || fetchesCredentials === 'never') return false;

  // Applying the account or its Secret can give it another token.
  const mayGetNewToken = changes.rights.apply.length > 0;
  return !document.facts || mayGetNewToken || fetchesCredentials === 'always';
}
