/**
 * Makes sure that a sender runs in the right cluster, before it stores anything.
 *
 * A backup of a cluster has the sender's key. So a sender in a copy of the cluster could replace the facts of the
 * original, whose requests would then be judged by the objects of the copy.
 *
 * A cluster is identified by the uid of its namespace `kube-system`, which differs in a copy.
 */
import { type ClusterClient, hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import {
  connectionOf,
  type Fleet,
  iso,
  isRecent,
  readCopyNotice,
  readReport,
  rebuiltFix,
  uidOf,
} from '#fleet/operations/for-sender.ts';
import { type Cluster, copyNoticeKey } from '#runtime/bundle';
import { copyNoticeText } from '#runtime/report-schemas';
import { replaceReport } from './replace-report.ts';

/** The sender runs in another cluster than the one that has its name. */
export class OtherCluster extends InputError {
  /** The uid of `kube-system` in the cluster where the sender runs. */
  readonly uid: string;
  constructor(name: string, uid: string, expectedUid: string) {
    super(
      `this cluster has the Secrets of \`${name}\`, but is another one: its uid is ${uid}, not ${expectedUid}. Its sender stores no facts, probes or audits. In a copy, stop the sender. ${rebuiltFix(name, uid)}`,
    );
    this.uid = uid;
  }
}

/**
 * Checks that `client` points to the cluster that is known as `name`, and returns its uid. For a sender that does not
 * probe and may not read the uid, it checks nothing and returns `''`.
 *
 * Rejects with `OtherCluster` if the uids differ, and with `InputError` or `StoreError`.
 */
export async function requireOwnCluster(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  client: ClusterClient,
): Promise<string> {
  const { record, sender: sendsProbes } = connectionOf(name, cluster);
  const uid = await uidOf(client).catch((error: unknown) => {
    // Somebody who runs `facts push` or `facts watch` with a kubeconfig may have rights for the facts alone. If a
    // sender that probes lacks the right, a restore may just not have reached its role yet, so the check is not skipped.
    if (hasCode(error, 'forbidden') && !sendsProbes) return '';
    throw error;
  });
  if (uid === '') return uid;

  // The expected uid is the one that a sync has recorded, or else that of the first sender that reported.
  const expectedUid = record.uid ?? (await firstClaim(fleet, name, cluster));
  if (expectedUid && expectedUid !== uid) throw new OtherCluster(name, uid, expectedUid);
  return uid;
}

/**
 * Returns the uid in the sender's stored report: until a sync has recorded a uid, the first cluster that reports owns
 * the name. A sender with the newest key ignores a claim made with another key, because a cluster that was rebuilt with
 * new credentials is no copy.
 */
async function firstClaim({ store, signer }: Fleet, name: string, cluster: Cluster): Promise<string | undefined> {
  const report = await readReport(store, name, cluster);
  const { uid, key } = (report instanceof Error ? undefined : report.sender) ?? {};

  const newestKey = cluster.keys?.at(-1);
  const signsWithNewestKey = newestKey !== undefined && signer?.publicKey === newestKey;
  return signsWithNewestKey && key !== newestKey ? undefined : uid;
}

/**
 * Stores a notice that a copy of the cluster exists, for `postern status`. Rejects with `InputError` or `StoreError`.
 */
export async function storeCopyNotice(
  { store, now }: Fleet,
  name: string,
  cluster: Cluster,
  uid: string,
): Promise<void> {
  const time = iso(now());
  const last = await readCopyNotice(store, name, cluster);
  const since = last && isRecent(last.time, now()) ? last.since : time;
  await replaceReport(store, copyNoticeKey(name), copyNoticeText({ time, since, uid }));
}
