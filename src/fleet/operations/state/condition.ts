/**
 * A condition is one thing that must hold for a cluster to enforce its channel, as in a Kubernetes object's status.
 *
 * `status -o json` prints the types and states below, so they must keep their names (docs/reference/json.md). A
 * new type takes effect only with a row in `unmetConditions`, and a new state needs its rank in `STATES`
 * (conditions.ts).
 */

/**
 * - `identity`: what is known of the cluster is its own, and not that of a copy.
 * - `store`: the store has its revision, and the function can read it.
 * - `facts`: the function has fresh facts of it.
 * - `probe`: a probe through its API server has passed lately.
 * - `webhooks`: its webhooks and native policies are those of its revision and its settings.
 */
export type ConditionType = 'identity' | 'store' | 'facts' | 'probe' | 'webhooks';

/** Why a condition does not hold. */
export interface Problem {
  /**
   * The state that it gives the cluster. `failing`: something is broken. `pending`: a change has not arrived yet. `not
   * verified`: nothing is known to be wrong, but nothing proves that it enforces.
   */
  readonly state: 'failing' | 'pending' | 'not verified';
  /** What is wrong and how to fix it. It follows the cluster's name, as in "its facts are missing: …". */
  readonly reason: string;
}

/** A condition that does not hold. */
export interface UnmetCondition extends Problem {
  readonly type: ConditionType;
}

export const failing = (reason: string): Problem => ({ state: 'failing', reason });
export const pending = (reason: string): Problem => ({ state: 'pending', reason });
export const unverified = (reason: string): Problem => ({ state: 'not verified', reason });
