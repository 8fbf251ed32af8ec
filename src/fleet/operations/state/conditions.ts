/**
 * Computes the conditions of a cluster from its state, without I/O. `status`, `doctor`, the console and the plan all
 * print the result.
 */

import { wayOf } from '#fleet/project';
import type { ProbeReport } from '#runtime/admission';
import { isExpired } from '../documents/channels.ts';
import { declaredIn } from '../documents/connection.ts';
import { usesOnlyHandWritten } from '../objects/hand-written.ts';
import type { ObservedCluster, ObservedClusterState } from './cluster-state.ts';
import { type ConditionType, failing, type Problem, type UnmetCondition, unverified } from './condition.ts';
import { factsProblem } from './facts-condition.ts';
import { identityProblem } from './identity-condition.ts';
import { hasOldWebhooks } from './older-webhooks.ts';
import { webhooksProblem } from './webhooks-condition.ts';

/** The worst first. */
const STATES: readonly Problem['state'][] = ['failing', 'pending', 'not verified'];

/** The conditions that do not hold, the worst first. A cluster without any is enforcing. */
export function unmetConditions(state: ObservedClusterState): readonly UnmetCondition[] {
  return ranked([
    ['identity', identityProblem(state)],
    ['store', storeProblem(state)],
    ['facts', factsProblem(state)],
    ['probe', probeProblem(state)],
    ['webhooks', withReach(webhooksProblem(state), state)],
  ]);
}

/** Like `unmetConditions`, for a plan. It leaves out the conditions that the sync itself will meet. */
export function unmetBeforeSync(state: ObservedCluster): readonly UnmetCondition[] {
  return ranked([
    ['identity', identityProblem(state)],
    ['facts', factsProblem(state)],
    ['probe', probeProblem(state)],
  ]);
}

/**
 * Sorts problems with the worst first. Equally bad ones keep their order, so a cause comes before its effects.
 *
 * After the first, it keeps only failures and doubts about the identity: a cluster that fails is often also pending, or
 * not verified, for the same reason.
 */
function ranked(problems: readonly (readonly [ConditionType, Problem | undefined])[]): readonly UnmetCondition[] {
  return problems
    .flatMap(([type, problem]) => (problem ? [{ type, ...problem }] : []))
    .sort((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state))
    .filter(({ type, state }, index) => index === 0 || state === 'failing' || type === 'identity');
}

/** Adds to a pending change that the cluster does not answer, because the advised command would then fail too. */
function withReach(problem: Problem | undefined, { delivery, observed }: ObservedCluster): Problem | undefined {
  const { installed, reported, probed } = observed;
  const isOutOfReach = wayOf(delivery).proof === 'own-probe' && !installed && !reported && probed?.kind === 'unknown';
  if (problem?.state !== 'pending' || !isOutOfReach) return problem;
  return { ...problem, reason: `${problem.reason}. This machine cannot reach it: ${probed.reason}` };
}

function probeAnswer({ observed: { probed } }: ObservedCluster): ProbeReport | undefined {
  return probed?.kind === 'answered' ? probed.report : undefined;
}

function storeProblem(state: ObservedClusterState): Problem | undefined {
  const { cluster, channel, now } = state;
  if (isExpired(channel, now)) return failing(`channel ${cluster.channel} expired: publish it again`);
  // An older function also reports a problem with the store, whose documents it refuses.
  if (state.olderFunction !== undefined) return failing(state.olderFunction);
  if (state.storeProblem !== undefined) return failing(state.storeProblem);

  const { lostRevision } = state.observed.sender ?? {};
  if (lostRevision !== undefined)
    return failing(
      `the store has lost revision ${lostRevision}, as after a restore of the bucket: ${state.fix} (docs/operate/recovery.md#the-bucket-is-lost-or-restored)`,
    );

  // The answer to a probe has `store` only to say why the store cannot be read.
  const { store, revision } = probeAnswer(state) ?? {};
  if (store === undefined) return undefined;
  return failing(
    declaredIn(state.project, state.name)?.localCopy
      ? `its local copy cannot follow the function, and decides by revision ${revision}: ${store}`
      : `the function cannot read the store: ${store}`,
  );
}

function probeProblem({ cluster, delivery, observed, fix, functionProblem }: ObservedCluster): Problem | undefined {
  const { installed, probed, reported } = observed;
  if (probed?.kind === 'failed') return failing(probed.reason);

  // A probe that has just passed outweighs a problem that this machine sees. A sender's probe can be minutes old, so it
  // does not.
  const isProved = probed?.kind === 'answered' && !reported;
  if (!isProved && functionProblem !== undefined) return failing(functionProblem);

  if (usesOnlyHandWritten(installed, cluster))
    return unverified('its webhooks are written by hand and have no probe, so what they enforce is not checked');
  if (installed && hasOldWebhooks(installed))
    return unverified(
      `its webhooks have no probe, as when they are written by hand, so what they enforce is not checked. To replace them: ${fix}`,
    );
  if (!probed) return unverified('no probe was made');
  // A probe that did not call the function (`uncalled`) is left to the condition `webhooks`.
  if (probed.kind !== 'unknown') return undefined;

  const isOutOfReach = !installed && !reported && wayOf(delivery).proof === 'earlier-probe';
  return unverified(
    isOutOfReach
      ? 'this machine cannot reach it, and it has no sender: check its `context` in postern.yaml, or set `sender: true`'
      : probed.reason,
  );
}
