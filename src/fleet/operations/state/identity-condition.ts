/** Whether what is known of a cluster is its own. A copy of it, restored from a backup, has the same token and key. */
import { connectionOf } from '../documents/connection.ts';
import { rebuiltFix } from '../hints.ts';
import { MAX_REPORT_AGE_MS } from '../observe/by-sender.ts';
import type { ObservedCluster } from './cluster-state.ts';
import { failing, type Problem, unverified } from './condition.ts';

/**
 * Returns a problem if the context leads to another cluster, or if a copy may have taken this cluster's place. A copy
 * is not reported while the original cluster still sends its reports.
 */
export function identityProblem(state: ObservedCluster): Problem | undefined {
  const { name, cluster, observed, now } = state;
  const { probed, reported, uid, copy } = observed;
  if (probed?.kind === 'answered' && probed.report.cluster !== name)
    return failing(`its context points to the cluster \`${probed.report.cluster}\``);

  // `reported` is set if the observation is from the sender. Otherwise this command has read `uid` through the context.
  const recordedUid = connectionOf(name, cluster).record.uid;
  if (!reported && uid && recordedUid && uid !== recordedUid)
    return failing(`its context points to another cluster than before: fix the context. ${rebuiltFix(name, uid)}`);

  if (!copy) return undefined;

  // In a drill the cluster goes on running, and in a rebuild the copy has taken its place. Only a sign of life from the
  // cluster tells the two apart.
  const heardAt = lastHeardAt(state);
  const isSilent = now - heardAt > MAX_REPORT_AGE_MS;
  if (heardAt > Date.parse(copy.since) && !isSilent) return undefined;

  const reason = `${copyText(copy.uid)}, and its own sender has not reported since. ${rebuiltFix(name, copy.uid)}`;
  return isSilent ? failing(reason) : unverified(reason);
}

/** Words the reminder that another cluster, with this `uid`, uses the Secrets of a cluster that itself is well. */
export function copyReminder(name: string, uid: string): string {
  return `${name}: ${copyText(uid)}. Its sender stores nothing, and its requests are judged by the facts of ${name} (docs/operate/recovery.md#a-recovery-drill)`;
}

function copyText(uid: string): string {
  return `another cluster, with the uid ${uid}, has a copy of its Secrets`;
}

/**
 * Returns when the cluster itself last gave a sign of life, in milliseconds since the epoch: `now` if this command has
 * reached it, and 0 if it never did.
 */
function lastHeardAt({ observed: { reported, uid, sender }, now }: ObservedCluster): number {
  if (!reported && uid) return now;
  return Date.parse(sender?.time ?? reported?.time ?? '') || 0;
}
