/** A condition is one thing that must hold for a cluster to enforce its channel, as in a Kubernetes object's status. */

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
  /** The state that it gives the cluster. */
  readonly state: 'failing' | 'pending' | 'not verified';
  /** With the fix. */
  readonly reason: string;
}

/** A condition that does not hold. */
export interface Unmet extends Problem {
  readonly type: ConditionType;
}

export const failing = (reason: string): Problem => ({ state: 'failing', reason });
export const pending = (reason: string): Problem => ({ state: 'pending', reason });
export const unverified = (reason: string): Problem => ({ state: 'not verified', reason });
