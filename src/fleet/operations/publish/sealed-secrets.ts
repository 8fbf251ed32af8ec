/** Finds out whether the function can decrypt the Secrets that `facts push` has put into a snapshot. */

import { someOf } from '#authoring/output';
import { allPolicies } from '#engine/policy';
import type { Cluster } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { unlessLost } from '../bundles/archive.ts';
import type { SentFacts } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { probeCluster, SETTLE_MS } from '../observe/probe.ts';

/**
 * Probes through the cluster, and returns a warning if the function lacks the Secrets that were just sent. Webhooks
 * without a probe give no warning.
 */
export async function guardSealedSecrets(fleet: Fleet, cluster: Cluster, sent: SentFacts): Promise<readonly string[]> {
  const pin = cluster.routings?.at(-1);
  if (!pin || !sent.scope.params.some(isSecret) || sent.failures.length > 0) return [];

  await fleet.sleep(SETTLE_MS);
  const probed = await probeCluster(fleet.cluster(sent.context), 'installed');
  if (probed.kind !== 'answered' || probed.report.facts === undefined) return [];

  const { validating = [], mutating = [] } = (await unlessLost(fleet.archive.policies(pin.digest))) ?? {};
  const policies = allPolicies({ validating, mutating })
    .filter(({ paramKind }) => paramKind && isSecret(paramKind))
    .map(({ name }) => name);
  return [
    `the function cannot decide ${someOf(policies, 'policies')} with this snapshot (${probed.report.facts}). Check that \`sealingKey\` in postern.yaml belongs to its POSTERN_UNSEALING_KEY, and push again`,
  ];
}
