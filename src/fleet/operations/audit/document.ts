/** Reads and stores the audit of a cluster, which its sender signs. */

import { gzipSync } from 'node:zlib';
import { InputError } from '#engine/diagnostics';
import { HOUR_MS, type JsonObject } from '#engine/values';
import { auditKey, BundleError, type BundleStore, type Cluster, FIRST_FORMAT } from '#runtime/bundle';
import { type Audit, auditIn } from '#runtime/report-schemas';
import { reportSigners, returnIfUnusable, signedReport } from '../documents/reports.ts';

export type { Audit };

/**
 * The time between a sender's audits. It also audits after each new revision. Commands count an audit as old after
 * three intervals (standing.ts), also that of a sender of another release.
 */
export const AUDIT_INTERVAL_MS = HOUR_MS;

/**
 * Reads a cluster's audit; `undefined` if there is none. Returns the error for one that is damaged, or that neither the
 * sender nor the project signed. Rejects with `StoreError` if the store does not answer.
 */
export function readAudit(store: BundleStore, name: string, cluster: Cluster): Promise<Audit | Error | undefined> {
  return signedReport(store, auditKey(name), reportSigners(name, cluster), parseAudit)
    .then((document) => document && auditIn(document))
    .catch(returnIfUnusable);
}

/**
 * Replaces the audit with this etag, or stores the first one. Throws `InputError` when somebody else was first.
 *
 * `time` must be the first field of `audit`. The function's store routes refuse a document that does not begin with its
 * format and its time (`runtime/serve/store-routes/check-document.ts`).
 */
export async function storeAudit(store: BundleStore, name: string, audit: Audit, etag?: string): Promise<void> {
  const key = auditKey(name);
  const bytes = new Uint8Array(gzipSync(JSON.stringify({ audit: FIRST_FORMAT.senderReports, ...audit })));

  const put = await (etag === undefined ? store.putIfAbsent(key, bytes) : store.putIfMatch(key, bytes, etag));
  if (put.kind === 'conflict') throw new InputError(`somebody else audited the cluster \`${name}\` at the same time`);
}

/** Parses an audit with `JSON.parse`, which loses no precision here because all its numbers are small integers. */
function parseAudit(bytes: Buffer): JsonObject {
  try {
    return { ...JSON.parse(bytes.toString()) };
  } catch (cause) {
    throw new BundleError('corrupt', 'the audit document is not JSON', cause);
  }
}
