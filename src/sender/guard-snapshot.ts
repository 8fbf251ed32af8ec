/** Keeps a snapshot that the function would refuse from replacing one that it accepts. */
import {
  checkAfterWrite,
  checkKey,
  type Fleet,
  guardSealedSecrets,
  requireSigner,
  type SentFacts,
  senderKeyOf,
} from '#fleet/operations/for-sender.ts';
import { type Cluster, factsKey } from '#runtime/bundle';

/** Throws `InputError` if the key for a cluster's snapshot is missing, or the function distrusts it. */
export async function guardSnapshotKey(fleet: Fleet, name: string, cluster: Cluster): Promise<void> {
  requireSigner(fleet);
  if (signsWithOwnKey(fleet, name, cluster)) return;
  for (const warning of await checkKey(fleet, 'sign', [factsKey(name)])) fleet.notify(`warning: ${warning}`);
}

/** Warns if the function cannot use the snapshot that was just stored. */
export async function warnOfUnusableSnapshot(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  sent: SentFacts,
): Promise<void> {
  if (signsWithOwnKey(fleet, name, cluster)) return;

  const { unseen } = await checkAfterWrite(fleet, 'sign');
  const warnings = unseen ? [unseen] : await guardSealedSecrets(fleet, cluster, sent);
  for (const warning of warnings) fleet.notify(`warning: ${warning}`);
}

/** The function trusts a cluster's own keys through the cluster's document, and does not list them at `/formats`. */
function signsWithOwnKey({ signer }: Fleet, name: string, cluster: Cluster): boolean {
  return [senderKeyOf(name, cluster), ...(cluster.keys ?? [])].includes(signer?.publicKey);
}
