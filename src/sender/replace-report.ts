/** Stores a small document of the sender: its report with the last probe, or the notice that the cluster has a copy. */
import { InputError } from '#engine/diagnostics';
import { type BundleStore, gzip, toBytes } from '#runtime/bundle';

/**
 * Somebody else has written a report since this sender read it. `prober.ts` retries once after this error, and builds
 * the report anew, because the other writer may be a copy of the cluster.
 */
export class ReportConflict extends InputError {}

/**
 * Gzips `json`, and stores it under `key` in place of the present document, whoever signed that. Rejects with
 * `ReportConflict` if somebody else has written since the read, and with `StoreError`.
 */
export async function replaceReport(store: BundleStore, key: string, json: string): Promise<void> {
  const bytes = gzip(toBytes(json));

  // Only the etag is needed. A check of the signature would refuse a report of an earlier key, which could then never
  // be replaced.
  const got = await store.get(key, { isUnverified: true });
  const put = await (got.kind === 'object' ? store.putIfMatch(key, bytes, got.etag) : store.putIfAbsent(key, bytes));
  if (put.kind === 'conflict') throw new ReportConflict(`another sender writes \`${key}\` at the same time`);
}
