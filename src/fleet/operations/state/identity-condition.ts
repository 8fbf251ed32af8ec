/** Whether what is known of a cluster is its own. A copy of it, restored from a backup, has the same token and key. */
import { connectionOf } from '../documents/connection.ts';
import { rebuiltFix } from '../hints.ts';
import { MAX_REPORT_AGE_MS } from '../observe/by-sender.ts';
import type { ObservedCluster } from './cluster-state.ts';
import { failing, type Problem, unverified } from './condition.ts';

export function identityProblem(state: ObservedCluster): Problem | undefined {
  const { name, cluster, observed, now } = state;
  const { probed, reported, uid, copy } = observed;
  if (probed?.kind === 'answered' && probed.report.cluster !== name)
    return failing(`its context points to the cluster \`${probed.report.cluster}\``);
  const known = connectionOf(name, cluster).record.uid;
  if (!reported && uid && known && uid !== known)
    return failing(`its context points to another cluster than before: fix the context. ${rebuiltFix(name, uid)}`);
  if (!copy) return undefined;
  if (copy.replacesFacts)
    return failing(
      `${copyText(copy.uid)}, and the older sender there replaces its facts and reports: stop that sender. ${rebuiltFix(name, copy.uid)}`,
    );
  // In a drill the cluster goes on running, and in a rebuild the copy has taken its place. Only a sign of life from the
  // cluster tells the two apart.
  const heardAt = lastHeardAt(state);
  if (heardAt > Date.parse(copy.since) && now - heardAt <= MAX_REPORT_AGE_MS) return undefined;
  const reason = `${copyText(copy.uid)}, and its own sender has not reported since. ${rebuiltFix(name, copy.uid)}`;
  return now - heardAt > MAX_REPORT_AGE_MS ? failing(reason) : unverified(reason);
}

/** For a cluster that is well, although it has a copy. */
export function copyReminder(name: string, uid: string): string {
  return `${name}: ${copyText(uid)}. Its sender stores nothing, and its requests are judged by the facts of ${name} (docs/operate/troubleshooting.md#a-recovery-drill)`;
}

function copyText(uid: string): string {
  return `another cluster, with the uid ${uid}, has a copy of its Secrets`;
}

/** In milliseconds since the epoch. */
function lastHeardAt({ observed: { reported, uid, sender }, now }: ObservedCluster): number {
  if (!reported && uid) return now;
  return Date.parse(sender?.time ?? reported?.time ?? '') || 0;
}
