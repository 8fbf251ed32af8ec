/** The sender's side: probes its own cluster, and stores what it saw. */

import { type JsonObject, objectAt, stringAt } from '#engine/values';
import { iso } from '#fleet/operations/documents/channels.ts';
import { existingCluster } from '#fleet/operations/documents/clusters.ts';
import { connectionOf, contextOf } from '#fleet/operations/documents/connection.ts';
import { readReport } from '#fleet/operations/documents/reports.ts';
import type { Fleet } from '#fleet/operations/fleet.ts';
import { asObject, type Installed, nativeObjectsIn } from '#fleet/operations/objects/installed.ts';
import { observe } from '#fleet/operations/observe/directly.ts';
import { probeCluster } from '#fleet/operations/observe/probe.ts';
import { tokenDigest } from '#fleet/operations/tokens.ts';
import { DOCUMENT_FORMAT, probeKey } from '#runtime/bundle';
import { type Proof, type SenderReport, type SenderStatus, senderReportText } from '#runtime/report-schemas';
import { replaceReport } from './replace-report.ts';

export interface SentProbe extends SenderReport {
  readonly context: string;
  readonly proof: Proof;
}

/**
 * `undefined` for a cluster without `sender: true`. A probe that fails is stored too, and so are the `failures` of the sender's other jobs.
 * Throws `InputError` when the cluster cannot be read, and rejects with `StoreError`.
 */
export async function sendProbe(
  fleet: Fleet,
  name: string,
  givenContext?: string,
  failures: SenderStatus['failures'] = {},
): Promise<SentProbe | undefined> {
  const cluster = await existingCluster(fleet.store, name);
  if (!connectionOf(name, cluster).sender) return undefined;
  const context = givenContext ?? contextOf(fleet.project, name, cluster);
  const client = fleet.cluster(context);
  const time = iso(fleet.now());
  const { uid, version, kubernetes, provider, installed } = await observe(client, name);
  const objects = [...installed.configurations.map(asObject), ...(await nativeObjectsIn(client))].map(essential);
  const probed = await probeCluster(client, 'installed');
  const proof = withoutTokens(
    {
      time,
      uid,
      version,
      ...(kubernetes && { kubernetes }),
      provider,
      probed,
      objects,
    },
    installed,
  );
  const report = { proof, sender: withoutTokens({ ...statusOf(fleet, failures), time }, installed) };
  await replaceReport(fleet.store, probeKey(name), senderReportText(report));
  return { context, ...report };
}

/**
 * Stores the sender's status without a new probe. The last probe stays with its own time, so that it still grows old. Throws `InputError`,
 * and rejects with `StoreError`.
 */
export async function sendStatus(fleet: Fleet, name: string, failures: SenderStatus['failures']): Promise<void> {
  const cluster = await existingCluster(fleet.store, name);
  const last = await readReport(fleet.store, name, cluster);
  const report = { ...(last instanceof Error ? {} : last), sender: statusOf(fleet, failures) };
  await replaceReport(fleet.store, probeKey(name), senderReportText(report));
}

function statusOf({ now, signer }: Fleet, failures: SenderStatus['failures']): SenderStatus {
  return { time: iso(now()), format: DOCUMENT_FORMAT, ...(signer && { key: signer.publicKey }), failures };
}

/** Without the status, the field managers, and kubectl's copy of the whole object. */
function essential({ status: _, ...object }: JsonObject): JsonObject {
  const labels = objectAt(object, 'metadata', 'labels') ?? {};
  const { 'kubectl.kubernetes.io/last-applied-configuration': __, ...annotations } =
    objectAt(object, 'metadata', 'annotations') ?? {};
  return { ...object, metadata: { name: stringAt(object, 'metadata', 'name'), labels, annotations } };
}

/** Whoever may read the store must not learn a token. */
function withoutTokens<Part>(part: Part, { tokens }: Installed): Part {
  const hide = (text: string, token: string): string => text.replaceAll(`/${token}/`, `/${tokenDigest(token)}/`);
  // INVARIANT: only the insides of strings change
  return JSON.parse(tokens.reduce(hide, JSON.stringify(part))) as Part;
}
