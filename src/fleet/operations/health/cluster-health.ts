/**
 * Sums up the conditions of a cluster. It is `enforcing` only if all of them hold, which needs a probe through its API
 * server.
 */
import type { Fleet } from '../fleet.ts';
import { areFilesSuspended } from '../gitops/suspend.ts';
import type { ClusterOutage } from '../installation/outage.ts';
import { failsClosed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { Observation } from '../observe/observation.ts';
import type { OutageRisks } from '../render/outage-risks.ts';
import type { ObservedClusterState } from '../state/cluster-state.ts';
import type { UnmetCondition } from '../state/condition.ts';
import { unmetConditions } from '../state/conditions.ts';
import { lacksSender } from '../state/facts-condition.ts';
import { hasOldWebhooks } from '../state/older-webhooks.ts';
import { denyingBindings } from '../state/suspension.ts';
import { without } from '../without.ts';

/**
 * A part of each cluster in `status -o json`. Fields may be added, but existing ones must keep their names
 * (docs/reference/json.md).
 */
export interface Health extends OutageRisks {
  readonly state: 'enforcing' | UnmetCondition['state'];
  /** The revision that answered the probe. */
  readonly revision?: number;
  /** The revision of the reserve, if the instance that answered has lately started without its store. */
  readonly reserve?: number | undefined;
  /** Why it is not enforcing, and the fix. */
  readonly reason?: string;
  /** The unmet conditions. `state` and `reason` are those of the first. Absent for a cluster that is enforcing. */
  readonly unmet?: readonly UnmetCondition[];
  /**
   * Whether some webhook in the cluster fails closed. Absent if the webhooks were not read. status.ts relies on that,
   * to tell whether the cluster was reached.
   */
  readonly failClosed?: boolean | undefined;
  /** What an outage would do. Present if the cluster's routing has a prefilter, or fails closed. */
  readonly outage?: ClusterOutage;
  /** How to update the webhooks of an enforcing cluster, if they were made for other rules or exceptions. */
  readonly fix?: string;
  /** Set if its webhooks or native copies lack a change that its channel has. */
  readonly behind?: true;
  /** Set after `postern suspend`. The state is `failing`. */
  readonly suspended?: true;
  /** The native bindings that still deny in a suspended cluster. Absent if none was seen. */
  readonly remainingBindings?: readonly string[];
  /** Its webhooks have no probe entry, because they are hand-written or very old. */
  readonly lacksProbe?: true;
  /** It needs snapshots, but postern has installed no sender there, and none reports. */
  readonly lacksSender?: true;
  readonly missedRules?: ObservedClusterState['missedRules'];
  /** Present while another cluster has a copy of its Secrets. `time` is when that was last heard of. */
  readonly copy?: { readonly uid: string; readonly time: string };
  /** Present when this machine cannot reach the cluster, and its sender should tell instead. */
  readonly sender?: NonNullable<Observation['reported']>;
}

/**
 * Sums up a cluster's state for `status`, `doctor` and the console. If its present webhooks were not seen, suspended
 * files count as a suspension. The fail mode then stays, because the cluster may not have applied the files.
 */
export async function readHealth(fleet: Fleet, state: ObservedClusterState): Promise<Health> {
  const health = healthOf(state);
  const doubt = whyWebhooksAreUnknown(state, health);
  if (doubt === undefined || !(await areFilesSuspended(fleet, state.name, state.cluster))) return health;

  const reason = `its files admit everything since \`postern suspend\`, but ${doubt}`;
  const rest = without(health, 'outage', 'denyBindings', 'outageWarnings', 'unmet');
  return { ...rest, state: 'failing', suspended: true, reason };
}

/** Says why only a cluster's files can show a suspension. `undefined` if its present webhooks were seen. */
function whyWebhooksAreUnknown(
  { observed, functionProblem }: ObservedClusterState,
  health: Health,
): string | undefined {
  // A sender reports through the function, so in an outage even a recent report can be out of date.
  if (functionProblem !== undefined && health.sender)
    return `its sender cannot report whether the cluster has applied them: ${functionProblem}`;
  return observed.installed ? undefined : `whether the cluster has applied them is not checked: ${health.reason}`;
}

function healthOf(state: ObservedClusterState): Health {
  const { outage, fix, isBehind } = state;
  const { installed, probed, reported, copy } = state.observed;
  const observedFields = {
    ...(installed && { failClosed: failsClosed(installed.configurations) }),
    ...(reported && { sender: reported }),
    ...(copy && { copy: { uid: copy.uid, time: copy.time } }),
  };

  const unmet = unmetConditions(state);
  if (installed && isSuspended(installed)) {
    // Nothing else matters while its webhooks are off.
    const suspension = unmet.filter(({ type }) => type === 'webhooks');
    const remainingBindings = denyingBindings(state);
    return {
      ...observedFields,
      ...summarizeUnmet(suspension),
      suspended: true,
      ...(remainingBindings.length > 0 && { remainingBindings }),
    };
  }

  const needsSync = unmet.length === 0 && outage?.outdated;
  return {
    ...observedFields,
    ...(outage && { outage }),
    ...state.risks,
    ...summarizeUnmet(unmet),
    ...(probed?.kind === 'answered' && { revision: probed.report.revision, reserve: probed.report.reserve }),
    ...(installed && hasOldWebhooks(installed) && { lacksProbe: true }),
    ...(lacksSender(state) && { lacksSender: true }),
    ...(state.missedRules && { missedRules: state.missedRules }),
    ...(needsSync && { fix }),
    ...(isBehind && { behind: true }),
  };
}

function summarizeUnmet(unmet: readonly UnmetCondition[]): Pick<Health, 'state' | 'reason' | 'unmet'> {
  const [worst] = unmet;
  return worst ? { state: worst.state, reason: worst.reason, unmet } : { state: 'enforcing' };
}
