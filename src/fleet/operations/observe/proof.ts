/**
 * What the sender of a cluster last saw there: the result of a probe through its own API server, and postern's objects. With it, commands
 * on a machine without access to the cluster can still prove what it enforces. The sender signs it. No function reads it.
 */
import * as v from 'valibot';
import { InputError } from '#engine/diagnostics';
import type { Read } from '#engine/schema';
import type { JsonObject } from '#engine/values';
import { PROVIDERS } from '#fleet/project';
import {
  type BundleStore,
  type Cluster,
  DOCUMENT_FORMAT,
  gunzip,
  gzip,
  MAX_BUNDLE_BYTES,
  MINOR_VERSION,
  parseDocument,
  probeKey,
  readFields,
  toBytes,
} from '#runtime/bundle';
import { reportSigners } from '../facts/signers.ts';

const REPORT = v.object({
  cluster: v.string(),
  routing: v.string(),
  revision: v.number(),
  digest: v.string(),
  facts: v.exactOptional(v.string()),
  store: v.exactOptional(v.string()),
});

/** Readers of store format 4 ignore it, so a report that has it is still of that format. */
const SENDER_STATUS = v.object({
  /** By the sender's clock, RFC 3339. */
  time: v.pipe(v.string(), v.isoTimestamp()),
  /** The newest store format that the sender reads. */
  format: v.number(),
  /** The public key that it signs with. */
  key: v.exactOptional(v.string()),
  /** Why a job fails, for each that does. */
  failures: v.object({
    snapshot: v.exactOptional(v.string()),
    probe: v.exactOptional(v.string()),
    audit: v.exactOptional(v.string()),
  }),
});
export type SenderStatus = Read<typeof SENDER_STATUS>;

const PROOF = v.object({
  /** When the sender began to look, by its clock, RFC 3339. */
  time: v.pipe(v.string(), v.isoTimestamp()),
  /** As in `Observed`. */
  uid: v.string(),
  version: v.string(),
  kubernetes: v.exactOptional(MINOR_VERSION),
  provider: v.picklist(PROVIDERS),
  probed: v.variant('kind', [
    v.object({ kind: v.literal('answered'), report: REPORT }),
    v.object({ kind: v.picklist(['failed', 'uncalled', 'unknown']), reason: v.string() }),
  ]),
  /** The webhook configurations and native policies of postern. Each token in a URL is replaced by its digest. */
  objects: v.array(v.record(v.string(), v.unknown())),
  /** Absent from a sender of store format 4. */
  sender: v.exactOptional(SENDER_STATUS),
});
export type Proof = Omit<Read<typeof PROOF>, 'objects'> & { readonly objects: readonly JsonObject[] };

/** What a sender stores. One that has never probed has only its status to report. */
export type SenderReport = Proof | { readonly time: string; readonly sender: SenderStatus };

/** `undefined` when there is none. Rejects with `StoreError` or `BundleError`, also when neither the sender nor the project signed it. */
export async function readProof(store: BundleStore, name: string, cluster: Cluster): Promise<Proof | undefined> {
  const fields = await readReport(store, name, cluster);
  if (!fields || ('sender' in fields && !('probed' in fields))) return undefined;
  // INVARIANT: the objects were parsed from JSON
  return readFields(PROOF, fields, 'probe') as Proof;
}

/** What the sender last said of itself; `undefined` without a report, and for a sender of store format 4. Rejects like `readProof`. */
export async function readSenderStatus(
  store: BundleStore,
  name: string,
  cluster: Cluster,
): Promise<SenderStatus | undefined> {
  const { sender } = (await readReport(store, name, cluster)) ?? {};
  return sender === undefined ? undefined : readFields(SENDER_STATUS, sender, 'probe');
}

async function readReport(store: BundleStore, name: string, cluster: Cluster): Promise<JsonObject | undefined> {
  const got = await store.get(probeKey(name), { maxBytes: MAX_BUNDLE_BYTES, trusted: reportSigners(name, cluster) });
  if (got.kind !== 'object') return undefined;
  return parseDocument(await gunzip(got.bytes, MAX_BUNDLE_BYTES), 'probe', DOCUMENT_FORMAT);
}

/** Replaces the stored report, whoever signed that. Throws `InputError` when somebody else was first. */
export async function storeProof(store: BundleStore, name: string, { time, ...rest }: SenderReport): Promise<void> {
  const [key, bytes] = [probeKey(name), gzip(toBytes(JSON.stringify({ probe: 4, time, ...rest })))];
  const got = await store.get(key, { isUnverified: true });
  const put = await (got.kind === 'object' ? store.putIfMatch(key, bytes, got.etag) : store.putIfAbsent(key, bytes));
  if (put.kind === 'conflict')
    throw new InputError(`another sender reports for the cluster \`${name}\` at the same time`);
}
