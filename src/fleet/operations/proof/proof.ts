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
});
export type Proof = Omit<Read<typeof PROOF>, 'objects'> & { readonly objects: readonly JsonObject[] };

/** `undefined` when there is none. Rejects with `StoreError` or `BundleError`, also when neither the sender nor the project signed it. */
export async function readProof(store: BundleStore, name: string, cluster: Cluster): Promise<Proof | undefined> {
  const trusted = reportSigners(name, cluster);
  const got = await store.get(probeKey(name), { maxBytes: MAX_BUNDLE_BYTES, trusted });
  if (got.kind !== 'object') return undefined;
  const fields = parseDocument(await gunzip(got.bytes, MAX_BUNDLE_BYTES), 'probe', DOCUMENT_FORMAT);
  // INVARIANT: the objects were parsed from JSON
  return readFields(PROOF, fields, 'probe') as Proof;
}

/** Replaces the stored one, whoever signed that. Throws `InputError` when somebody else was first. */
export async function storeProof(store: BundleStore, name: string, proof: Proof): Promise<void> {
  const [key, bytes] = [probeKey(name), gzip(toBytes(JSON.stringify({ probe: 4, ...proof })))];
  const got = await store.get(key, { isUnverified: true });
  const put = await (got.kind === 'object' ? store.putIfMatch(key, bytes, got.etag) : store.putIfAbsent(key, bytes));
  if (put.kind === 'conflict')
    throw new InputError(`another sender reports for the cluster \`${name}\` at the same time`);
}
